package fix

// A slot is the place in a Message of a tag that this package reads.
type slot uint8

// The slots have the names of the specification.
const (
	noSlot slot = iota
	account
	avgPx
	bodyLength
	clOrdID
	cumQty
	execID
	execRefID
	execTransType
	lastPx
	lastQty
	msgSeqNum
	msgType
	newSeqNo
	orderID
	orderQty
	ordStatus
	origClOrdID
	possDupFlag
	price
	senderCompID
	sendingTime
	side
	symbol
	targetCompID
	transactTime
	symbolSfx
	tradeDate
	possResend
	origSendingTime
	gapFillFlag
	execType
	multiLegReportingType
	onBehalfOfCompID
	leavesQty
	timeInForce
	expireDate
	expireTime

	// Only rules fill these.
	symbolName
	sessionName

	// These two repeat. Message.fill sorts the parties by role.
	partyID
	partyRole

	// A message with any of the following is unusual. Those that are read for each report come first.
	priceType
	factor
	grossTradeAmt
	noFills
	noLegs
	securityDesc
	strikePrice
	maturityMonthYear
	maturityDate
	securityType
	product
	settlDate2
	settlType
	settlDate
	currency
	securityIDSource
	securityID
	clientID
	settlCurrency
	putOrCall
	maturityDay
	optAttribute
	securityExchange
	xmlData
	couponRate
	issueDate
	contractMultiplier
	clearingAccount
	cfiCode
	tradeReportTransType
	secondaryExecID
	noSides
	tradeReportID
	tradeReportRefID
	massStatusReqID
	contractSettlMonth
	lastParPx
	pool
	securitySubType
	ordStatusReqID
	qtyType
	tradeReportType
	trdMatchID
	endDate
	trdRptStatus
	strikeCurrency
	unitOfMeasure
	tradeID
	origTradeID
	settlMethod
	exerciseStyle
	restructuringType
	seniority

	// The PartyIDs of partyRoles.
	customerAccount
	positionAccount
	clientParty
	clearingParty

	slotCount
)

const checkSumTag = 10

// partyRoles has the PartyRole of each slot from customerAccount on.
var partyRoles = [...]string{"24", "38", "3", "83"}

// tags has the number of each slot's tag.
var tags = [slotCount]int{
	account: 1, avgPx: 6, bodyLength: 9, clOrdID: 11, cumQty: 14, execID: 17, execRefID: 19, execTransType: 20,
	lastPx: 31, lastQty: 32, msgSeqNum: 34, msgType: 35, newSeqNo: 36, orderID: 37, orderQty: 38, ordStatus: 39,
	origClOrdID: 41, possDupFlag: 43, price: 44, senderCompID: 49, sendingTime: 52, side: 54, symbol: 55,
	targetCompID: 56, transactTime: 60, symbolSfx: 65, tradeDate: 75, possResend: 97, origSendingTime: 122,
	gapFillFlag: 123, execType: 150, multiLegReportingType: 442, partyID: 448, partyRole: 452, currency: 15,
	securityIDSource: 22, securityID: 48, settlType: 63, settlDate: 64, securityDesc: 107, clientID: 109,
	settlCurrency: 120, securityType: 167, settlDate2: 193, maturityMonthYear: 200, putOrCall: 201,
	strikePrice: 202, maturityDay: 205, optAttribute: 206, securityExchange: 207, xmlData: 213, couponRate: 223,
	issueDate: 225, contractMultiplier: 231, priceType: 423, clearingAccount: 440, product: 460, cfiCode: 461,
	tradeReportTransType: 487, secondaryExecID: 527, maturityDate: 541, noSides: 552, noLegs: 555,
	tradeReportID: 571, tradeReportRefID: 572, massStatusReqID: 584, contractSettlMonth: 667, lastParPx: 669,
	pool: 691, securitySubType: 762, ordStatusReqID: 790, qtyType: 854, tradeReportType: 856, trdMatchID: 880,
	endDate: 917, trdRptStatus: 939, strikeCurrency: 947, unitOfMeasure: 996, tradeID: 1003, origTradeID: 1126,
	settlMethod: 1193, exerciseStyle: 1194, noFills: 1362, restructuringType: 1449, seniority: 1450,
	factor: 228, onBehalfOfCompID: 115, leavesQty: 151, grossTradeAmt: 381, timeInForce: 59, expireDate: 432,
	expireTime: 126,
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
		if tag != 0 {
			table[tag].slot = slot(s)
		}
	}
	for length, data := range dataTags {
		table[length].data = data
	}
	return table
}()
