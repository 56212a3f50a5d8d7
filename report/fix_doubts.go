package report

import (
	"context"
	"fmt"
	"hash/maphash"
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A FIX import stores its doubts: as marks in records, and as entries for a symbol and a day. This file finds those
// that no later record and no rule has settled.

// A markedDoubt is a doubt about each record for which a condition holds.
type markedDoubt struct {
	records query.Pred
	isNet   bool // the condition is one for net fills, so a bust or correction can end the doubt
	hasLegs bool // the record may change the positions in other symbols than its own
	cells   cellSet
	reason  doubt // with a verb for the record's number
}

// remedy returns the end of a note about a stored doubt.
func remedy(cause string) string {
	return fmt.Sprintf("if what is stored is right, import with the FIX rule 'accept %s'", cause)
}

func (x *execution) executionField(name string) string { return roleName(x.view.Snapshots[0], name) }

// hasMark holds for the records with a mark of package fixrecord.
func (x *execution) hasMark(mark int64) query.Pred {
	flags := x.executionField("flags")
	if field, _ := x.schema.Member(flags); field.Kind.Size() < 4 || field.Kind == schema.I32 {
		return query.Or()
	}
	marked := query.Ge(flags, int64(fixrecord.Doubted)) // the bounds of most segments decide this part
	if mark == fixrecord.Doubted {
		return marked
	}
	bit, _ := query.ParseWhere(x.schema, fmt.Sprintf("%s & %d != 0", flags, mark&^fixrecord.Doubted)) // it is valid
	return query.And(marked, bit)
}

// unaccepted holds for the records for which no rule has settled the doubts of a cause.
func (x *execution) unaccepted(m *fixMemory, cause string) query.Pred {
	var accepted []query.Pred
	for key := range m.accepted {
		if key[0] != cause {
			continue
		}
		if key[1] == "" {
			return query.Or()
		}
		if day, err := strconv.ParseInt(key[1], 10, 32); err == nil {
			accepted = append(accepted, query.Eq(x.executionField("day"), day))
		}
		if code, isSymbol := m.names.Number(x.sym, key[1]); isSymbol {
			accepted = append(accepted, query.Eq(x.sym, code))
		}
	}
	return query.Not(query.Or(accepted...))
}

// markedDoubts returns the kinds of marked record that the stream has.
func (x *execution) markedDoubts(ctx context.Context, m *fixMemory) (doubts []markedDoubt) {
	if !m.hasMarks {
		return nil
	}
	for _, d := range []markedDoubt{
		{records: query.And(x.hasMark(fixrecord.Duplicate), x.unaccepted(m, fixrecord.CauseDuplicates)),
			cells: allCells, reason: doubt("record %d may repeat another fill; run ledgerctl import --again " +
				"with the rule that the import prints, or " + remedy(fixrecord.CauseDuplicates))},
		{records: query.And(x.hasMark(fixrecord.Unpriced), x.unaccepted(m, fixrecord.CausePrices)), cells: moneyCells,
			reason: doubt("record %d has no sure price per unit; import a correction, or " +
				remedy(fixrecord.CausePrices))},
	} {
		d.records, d.isNet = query.And(x.isFill(), d.records), true
		if _, _, found := x.findAnywhere(ctx, d.records, "ts"); found { // cheaper than a net query
			doubts = append(doubts, d)
		}
	}
	kind := x.executionField("kind")
	memos := query.And(x.hasMark(fixrecord.Doubted), query.Eq(kind, int64(shapes.Memo)),
		x.unaccepted(m, fixrecord.CauseMemos))
	plain, multileg := x.unansweredMemos(ctx, memos)
	reason := doubt("the memo %d may be a trade; import its fill, or " + remedy(fixrecord.CauseMemos))
	for i, seqs := range [][]stream.Seq{plain, multileg} {
		if len(seqs) > 0 {
			doubts = append(doubts, markedDoubt{records: query.And(memos, query.In("seq", seqs...)), hasLegs: i == 1,
				cells: allCells, reason: reason})
		}
	}
	return doubts
}

// A linkedRecord has hashes of the IDs by which a trade answers a marked memo, each within its session and day.
type linkedRecord struct {
	seq                 stream.Seq
	day, flags          int64
	exec, order, client uint64 // the last two also cover whether it is, or stands for, an amendment
}

// linkedRecords yields the readable records for which p holds, up to the end of the query.
func (x *execution) linkedRecords(ctx context.Context, seed maphash.Seed, p query.Pred) iter.Seq[linkedRecord] {
	var fields []string
	for _, name := range []string{"session", "day", "flags", "exec", "order", "client"} {
		fields = append(fields, x.executionField(name))
	}
	_, to := x.bounds()
	q := x.from(x.view).Seqs(0, to).Where(p).OnMissing(func(*stream.DroppedError) {})
	return func(yield func(linkedRecord) bool) {
		var id []byte
		for rows, err := range q.Rows(ctx, fields...) {
			if err != nil { // the query itself fails for it
				return
			}
			for i, flags := range rows.Bits(2) {
				r := linkedRecord{seq: rows.Seq(i), day: rows.Bits(1)[i], flags: flags}
				amends := flags&(shapes.FlagBust|shapes.FlagCorrect) != 0 ||
					flags&fixrecord.OfAmendment == fixrecord.OfAmendment
				hash := func(column int, amends bool) uint64 {
					id = rows.AppendID(id[:0], i, column)
					if len(id) == 0 {
						return 0
					}
					id = fmt.Appendf(id, "\x00%d %d %d %t", column, rows.Bits(0)[i], r.day, amends)
					return maphash.Bytes(seed, id)
				}
				r.exec, r.order, r.client = hash(3, false), hash(4, amends), hash(5, amends)
				if !yield(r) {
					return
				}
			}
		}
	}
}

// unansweredMemos returns those of some marked memos whose trade the stream lacks.
func (x *execution) unansweredMemos(ctx context.Context, memos query.Pred) (plain, multileg []stream.Seq) {
	seed, days, isAnswered := maphash.MakeSeed(), map[int64]bool{}, map[uint64]bool{}
	list := slices.Collect(x.linkedRecords(ctx, seed, memos))
	if len(list) == 0 {
		return nil, nil
	}
	for _, memo := range list {
		days[memo.day] = true
		isAnswered[memo.exec], isAnswered[memo.order], isAnswered[memo.client] = false, false, false
	}
	onDays := query.In(x.executionField("day"), slices.Collect(maps.Keys(days))...)
	for trade := range x.linkedRecords(ctx, seed, query.And(onDays, x.isFill())) {
		for _, id := range [...]uint64{trade.exec, trade.order, trade.client} {
			if _, isSought := isAnswered[id]; isSought && id != 0 {
				isAnswered[id] = true
			}
		}
	}
	for _, memo := range list {
		isOfOrder := memo.flags&fixrecord.OfOrder == fixrecord.OfOrder
		switch {
		case isAnswered[memo.exec], isOfOrder && (isAnswered[memo.order] || isAnswered[memo.client]):
		case isOfOrder && memo.flags&fixrecord.Status == 0:
			multileg = append(multileg, memo.seq)
		default:
			plain = append(plain, memo.seq)
		}
	}
	return plain, multileg
}

// isUnread reports whether the doubt is about a message without a record, whose symbol may lack its terms.
func (d storedDoubt) isUnread() bool {
	return strings.HasPrefix(d.cause, "35=") ||
		slices.Contains([]string{fixrecord.CauseUnreadable, fixrecord.CauseRejected, fixrecord.CauseMissing}, d.cause)
}

func (d storedDoubt) reason() doubt {
	var finding string
	switch d.cause {
	case fixrecord.CauseInstruments:
		finding = "fills may belong to another instrument"
	case fixrecord.CauseLegs:
		finding = "the legs of a sale may have the sides of a purchase"
	case fixrecord.CauseRepeats:
		finding = "a report that passed for a repeat may be a fill"
	case fixrecord.CausePrices:
		finding = "a fill has no sure price per unit"
	case fixrecord.CauseUnmapped:
		return "the import has not stored some fees; run ledgerctl import --again on their log with --map"
	case fixrecord.CauseDuplicates:
		finding = "a fill may repeat another"
	case fixrecord.CauseMissing:
		return doubtf("a drop copy has missed messages; import the venue's log of them, "+
			"with the FIX rule 'accept %s %s'", d.cause, d.day)
	case fixrecord.CauseRejected:
		finding = "a rejected message may be a trade"
	default:
		finding = "a message that does not count may be a trade"
	}
	if place := strings.TrimSpace(d.symbol + " " + d.day); place != "" {
		finding += " (" + place + ")"
	}
	if strings.HasPrefix(d.cause, "35=") {
		return doubt(fmt.Sprintf("%s; run ledgerctl import --again with the rule 'read %s' or 'skip %[2]s', "+
			"or give 'accept %[2]s'", finding, d.cause))
	}
	if d.cause == fixrecord.CauseRejected {
		return doubt(finding + "; correct it and run ledgerctl import --again, or " + remedy(d.cause))
	}
	return doubt(finding + "; " + remedy(d.cause))
}

// symbolsOf returns the codes of the symbols that a stored doubt concerns, or anyCode.
func (x *execution) symbolsOf(ctx context.Context, m *fixMemory, d storedDoubt) (codes []uint64) {
	if d.symbol == "" {
		return []uint64{anyCode}
	}
	if d.isUnread() {
		for code := range uint64(m.names.Len(x.sym)) {
			name, _ := m.names.Text(x.sym, code+1)
			if name == d.symbol || strings.HasPrefix(name, d.symbol+" ") {
				codes = append(codes, code+1)
			}
		}
		return codes
	}
	code, isKnown := m.names.Number(x.sym, d.symbol)
	if !isKnown {
		return nil
	}
	other, hasOther := m.names.Number(x.sym, d.other)
	if !hasOther || d.other == "" {
		return []uint64{code}
	}
	if !hasRecord(ctx, *x.from(x.view).Amend(query.AmendmentOptions{}), query.And(x.isFill(), query.Eq(x.sym, code))) {
		return nil
	}
	return []uint64{code, other}
}

// timesOf returns the first and the last time of the records that a stored doubt may concern.
func (x *execution) timesOf(d storedDoubt) (first, last int64) {
	day, err := strconv.ParseInt(d.day, 10, 32)
	if err != nil {
		return math.MinInt64, math.MaxInt64
	}
	start, end := dateOf(day), dateOf(day).AddDate(0, 0, 1)
	if !d.isUnread() || d.cause == fixrecord.CauseRejected { // a trading day may begin on the evening before
		start = start.Add(-12 * time.Hour)
	}
	if d.cause == fixrecord.CauseMissing {
		return math.MinInt64, stamp(end, x.schema.Unit()) - 1
	}
	return stamp(start, x.schema.Unit()), stamp(end, x.schema.Unit()) - 1
}

// fixTradeDoubts returns the stored doubts about the selected fills.
func (x *execution) fixTradeDoubts(ctx context.Context) ([]tradeDoubt, error) {
	if !x.holdsExecutions() || x.args["amendments"] == "ignore" {
		return nil, nil
	}
	names, err := x.idStrings(ctx, x.source)
	if err != nil {
		return nil, err
	}
	var harmless []string
	if x.args.has("select") && !mentions(x.args["select"]+" "+x.args["having"], x.px) {
		harmless = append(harmless, fixrecord.CausePrices)
	}
	memos := func() query.Pred { return x.guarded(ctx).records }
	return x.storedTradeDoubts(ctx, x.readFIXMemory(names), memos, harmless)
}

// storedTradeDoubts is fixTradeDoubts without the causes that do not matter to the result. memos selects the memos that
// may stand for a selected fill.
func (x *execution) storedTradeDoubts(ctx context.Context, m *fixMemory, memos func() query.Pred,
	harmless []string) (doubts []tradeDoubt, _ error) {
	for _, d := range x.markedDoubts(ctx, m) {
		isHarmlessPrice := d.cells == moneyCells && slices.Contains(harmless, fixrecord.CausePrices)
		isHarmlessSpread := d.hasLegs && slices.Contains(harmless, fixrecord.CauseLegs)
		if isHarmlessPrice || isHarmlessSpread {
			continue
		}
		found, err := x.doubtsOfMarks(ctx, d, memos)
		if err != nil {
			return nil, err
		}
		doubts = append(doubts, found...)
	}
	for _, d := range m.doubts {
		if d.cause == fixrecord.CauseUnmapped || slices.Contains(harmless, d.cause) {
			continue
		}
		first, last := x.timesOf(d)
		for _, code := range x.symbolsOf(ctx, m, d) {
			concerned := query.Between("ts", first, last)
			if code != anyCode {
				concerned = query.And(concerned, query.Eq(x.sym, code))
			}
			if _, _, isSelected := x.findLast(ctx, query.And(x.testable(), concerned), "ts"); isSelected {
				doubts = append(doubts, tradeDoubt{doubt: d.reason(), symbol: code, anySymbol: code == anyCode,
					from: first, to: last})
			}
		}
	}
	return doubts, nil
}

func (x *execution) doubtsOfMarks(ctx context.Context, d markedDoubt, memos func() query.Pred) (doubts []tradeDoubt,
	_ error) {
	q := x.from(x.view).Seqs(x.bounds()).Where(d.records).OnMissing(func(*stream.DroppedError) {})
	if d.isNet {
		q.Where(x.testable()).Amend(query.AmendmentOptions{})
	} else { // the condition of a query of fills leaves out every memo
		q.Where(memos())
	}
	for rows, err := range q.Rows(ctx, "ts", x.sym) {
		if err != nil {
			return nil, err
		}
		for i, ts := range rows.Bits(0) {
			doubts = append(doubts, tradeDoubt{doubt: doubtf(string(d.reason), rows.Seq(i)), from: ts, to: ts,
				symbol: uint64(rows.Bits(1)[i]), anySymbol: d.hasLegs})
		}
	}
	return doubts, nil
}

// doubtFIXRecords adds the doubts that FIX imports have stored.
func (r *positionsRun) doubtFIXRecords(ctx context.Context, list iter.Seq[query.Position]) {
	for _, d := range r.markedDoubts(ctx, r.fixMemory) {
		q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.counted(), d.records))
		if d.isNet {
			q = r.countedFills(d.records)
		}
		r.withholdWhere(ctx, q, positionDoubt{Cells: d.cells, Reason: d.reason})
		if d.hasLegs {
			r.withholdWhere(ctx, q, positionDoubt{Symbol: anyCode, Cells: d.cells, Reason: d.reason})
		}
	}
	if len(r.fixMemory.doubts) == 0 {
		return
	}
	hasRow := map[uint64]bool{}
	for p := range list {
		hasRow[p.Instrument], hasRow[anyCode] = true, true
	}
	for _, d := range r.fixMemory.doubts {
		if r.includes(d) {
			r.doubtSymbols(d, r.symbolsOf(ctx, r.fixMemory, d), hasRow)
		}
	}
}

func (r *positionsRun) doubtSymbols(d storedDoubt, codes []uint64, hasRow map[uint64]bool) {
	// Each query reads the entry again, so saved positions need not bring the doubt back.
	found := positionDoubt{Account: anyCode, Cells: allCells, Reason: d.reason(), Since: math.MaxInt64}
	switch d.cause {
	case fixrecord.CausePrices:
		found.Cells = moneyCells
	case fixrecord.CauseUnmapped:
		found.Cells = feeCells
	}
	isShown := false
	for _, found.Symbol = range codes {
		r.withhold(found)
		isShown = isShown || hasRow[found.Symbol]
	}
	if d.isUnread() && !isShown && !r.args.has("where") { // the message may have opened a position
		found.Account, found.Symbol = 0, 0
		r.withhold(found)
	}
}

// includes reports whether the day of a stored doubt is after the opening statement, and not after the period.
func (r *positionsRun) includes(d storedDoubt) bool {
	day, err := strconv.ParseInt(d.day, 10, 32)
	if err != nil {
		return true
	}
	first, last := r.timesOf(d)
	opening, end := r.chain[0].cut, r.end
	isOlder := day <= opening.Day
	if opening.Until != nil {
		isOlder = last < *opening.Until
	}
	isLater := end.Day > 0 && day > end.Day && d.cause != fixrecord.CauseMissing
	if end.Until != nil {
		isLater = first >= *end.Until
	}
	return !isOlder && !isLater
}
