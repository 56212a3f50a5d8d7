package fix

// A slot is the place in a Message of a tag that this package reads.
type slot uint8

// The slots have the names of the specification.
const (
	noSlot slot = iota
	account
	bodyLength
	clOrdID
	cumQty
	execID
	execRefID
	execTransType
	execType
	lastPx
	lastQty
	maturityDate
	maturityDay
	maturityMonthYear
	msgSeqNum
	msgType
	multiLegReportingType
	newSeqNo
	gapFillFlag
	ordStatus
	orderID
	orderQty
	origClOrdID
	origSendingTime
	possDupFlag
	possResend
	price
	putOrCall
	securityID
	senderCompID
	sendingTime
	side
	strikePrice
	symbol
	symbolSfx
	targetCompID
	tradeDate
	transactTime
	slotCount
)

const checkSumTag = 10

// tags has the number of each slot's tag.
var tags = [slotCount]int{
	account: 1, bodyLength: 9, clOrdID: 11, cumQty: 14, execID: 17, execRefID: 19, execTransType: 20, lastPx: 31,
	lastQty: 32, msgSeqNum: 34, msgType: 35, newSeqNo: 36, orderID: 37, orderQty: 38, ordStatus: 39, origClOrdID: 41,
	possDupFlag: 43, price: 44, securityID: 48, senderCompID: 49, sendingTime: 52, side: 54, symbol: 55,
	targetCompID: 56, transactTime: 60, symbolSfx: 65, tradeDate: 75, possResend: 97, origSendingTime: 122,
	gapFillFlag: 123, execType: 150, maturityMonthYear: 200, putOrCall: 201, strikePrice: 202, maturityDay: 205,
	multiLegReportingType: 442, maturityDate: 541,
}

// dataTags are the tags of FIX 5.0 SP2 whose values may contain any byte, by the tag of the length that precedes them.
var dataTags = map[int]uint16{
	90: 91, 93: 89, 95: 96, 212: 213, 348: 349, 350: 351, 352: 353, 354: 355, 356: 357, 358: 359, 360: 361, 362: 363,
	364: 365, 445: 446, 618: 619, 621: 622, 1184: 1185, 1277: 1278, 1280: 1281, 1282: 1283, 1359: 1360, 1397: 1398,
	1401: 1402, 1403: 1404, 1468: 1469, 1618: 1619, 1620: 1621,
}

// A tagRole is what the parser does with a tag.
type tagRole struct {
	slot slot
	data uint16 // the tag whose length it gives
}

// roles is tags and dataTags as one table, indexed by tag.
var roles = func() (table [2048]tagRole) {
	for s, tag := range tags {
		table[tag].slot = slot(s)
	}
	for length, data := range dataTags {
		table[length].data = data
	}
	return table
}()
