package fills

import (
	"context"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A FIX import stores its doubts: as marks in records, and as entries for a symbol and a day. This file finds those
// that no later record and no rule has settled.

// A MarkedDoubt is a doubt about each record for which a condition holds.
type MarkedDoubt struct {
	Records   query.Pred
	IsNet     bool   // the condition is one for net fills, so a bust or correction can end the doubt
	HasLegs   bool   // the record may change the positions in other symbols than its own
	IsOfPrice bool   // the quantity is sure
	Reason    string // with a verb for the record's number
}

// FIXRemedy returns the end of a note about a stored doubt.
func FIXRemedy(cause string) string {
	return fmt.Sprintf("if what is stored is right, import with the FIX rule 'accept %s'", cause)
}

// HasMark holds for the records with a mark of package fixrecord.
func (s *Stream) HasMark(mark int64) query.Pred {
	flags := s.present("flags")
	if field, _ := s.Schema.Member(flags); field.Kind.Size() < 4 || field.Kind == schema.I32 {
		return query.Or()
	}
	marked := query.Ge(flags, int64(fixrecord.Doubted)) // the bounds of most segments decide this part
	if mark == fixrecord.Doubted {
		return marked
	}
	bit, _ := query.ParseWhere(s.Schema, fmt.Sprintf("%s & %d != 0", flags, mark&^fixrecord.Doubted)) // it is valid
	return query.And(marked, bit)
}

// Unaccepted holds for the records for which no rule has settled the doubts of a cause.
func (s *Stream) Unaccepted(m *FIXMemory, cause string) query.Pred {
	var accepted []query.Pred
	for key := range m.accepted {
		if key[0] != cause {
			continue
		}
		if key[1] == "" {
			return query.Or()
		}
		if day, err := strconv.ParseInt(key[1], 10, 32); err == nil {
			accepted = append(accepted, query.Eq(s.present("day"), day))
		}
		if code, isSymbol := m.names.Number(s.Field(roles.Symbol), key[1]); isSymbol {
			accepted = append(accepted, query.Eq(s.Field(roles.Symbol), code))
		}
	}
	return query.Not(query.Or(accepted...))
}

// MarkedDoubts returns the kinds of marked record that the stream has.
func (s *Stream) MarkedDoubts(ctx context.Context, m *FIXMemory) (doubts []MarkedDoubt, _ error) {
	if !m.HasMarks {
		return nil, nil
	}
	for _, d := range []MarkedDoubt{
		{Records: query.And(s.HasMark(fixrecord.Duplicate), s.Unaccepted(m, fixrecord.CauseDuplicates)),
			Reason: "record %d may repeat another fill; run ledgerctl import --again with the rule that the import " +
				"prints, or " + FIXRemedy(fixrecord.CauseDuplicates)},
		{Records: query.And(s.HasMark(fixrecord.Unpriced), s.Unaccepted(m, fixrecord.CausePrices)), IsOfPrice: true,
			Reason: "record %d has no sure price per unit; import a correction, or " + FIXRemedy(fixrecord.CausePrices)},
	} {
		d.Records, d.IsNet = query.And(s.HasFillKind(), d.Records), true
		found, err := s.ExistsAnywhere(ctx, d.Records) // cheaper than a net query
		if err != nil {
			return nil, err
		}
		if found {
			doubts = append(doubts, d)
		}
	}
	memos := query.And(s.HasMark(fixrecord.Doubted), query.Eq(s.present("kind"), int64(shapes.Memo)),
		s.Unaccepted(m, fixrecord.CauseMemos))
	plain, multileg, err := s.unansweredMemos(ctx, memos)
	reason := "the memo %d may be a trade; import its fill, or " + FIXRemedy(fixrecord.CauseMemos)
	for i, seqs := range [][]stream.Seq{plain, multileg} {
		if len(seqs) > 0 {
			doubts = append(doubts, MarkedDoubt{Records: query.And(memos, query.In("seq", seqs...)), HasLegs: i == 1,
				Reason: reason})
		}
	}
	return doubts, err
}

// A linkedRecord has hashes of the IDs by which a trade answers a marked memo, each within its session and day.
type linkedRecord struct {
	seq                 stream.Seq
	day, flags          int64
	exec, order, client uint64 // the last two also cover whether it is, or stands for, an amendment
}

// eachLinked calls visit with the records for which p holds, up to the end of the request.
func (s *Stream) eachLinked(ctx context.Context, seed maphash.Seed, p query.Pred, visit func(linkedRecord)) error {
	var fields []string
	for _, name := range []string{"session", "day", "flags", "exec", "order", "client"} {
		fields = append(fields, s.present(name))
	}
	var id []byte
	for rows, err := range s.Query().Seqs(0, s.To).Where(p).OnMissing(skipDropped).Rows(ctx, fields...) {
		if err != nil {
			return err
		}
		for i, flags := range rows.Bits(2) {
			r := linkedRecord{seq: rows.Seq(i), day: rows.Bits(1)[i], flags: flags}
			amends := flags&(shapes.FlagBust|shapes.FlagCorrect) != 0 || flags&fixrecord.OfAmendment == fixrecord.OfAmendment
			hash := func(column int, amends bool) uint64 {
				id = rows.AppendID(id[:0], i, column)
				if len(id) == 0 {
					return 0
				}
				id = fmt.Appendf(id, "\x00%d %d %d %t", column, rows.Bits(0)[i], r.day, amends)
				return maphash.Bytes(seed, id)
			}
			r.exec, r.order, r.client = hash(3, false), hash(4, amends), hash(5, amends)
			visit(r)
		}
	}
	return nil
}

// unansweredMemos returns those of some marked memos whose trade the stream lacks.
func (s *Stream) unansweredMemos(ctx context.Context, memos query.Pred) (plain, multileg []stream.Seq, _ error) {
	seed, days, isAnswered := maphash.MakeSeed(), map[int64]bool{}, map[uint64]bool{}
	var list []linkedRecord
	err := s.eachLinked(ctx, seed, memos, func(memo linkedRecord) { list = append(list, memo) })
	if err != nil || len(list) == 0 {
		return nil, nil, err
	}
	for _, memo := range list {
		days[memo.day] = true
		isAnswered[memo.exec], isAnswered[memo.order], isAnswered[memo.client] = false, false, false
	}
	onDays := query.In(s.present("day"), slices.Collect(maps.Keys(days))...)
	err = s.eachLinked(ctx, seed, query.And(onDays, s.HasFillKind()), func(trade linkedRecord) {
		for _, id := range [...]uint64{trade.exec, trade.order, trade.client} {
			if _, isSought := isAnswered[id]; isSought && id != 0 {
				isAnswered[id] = true
			}
		}
	})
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
	return plain, multileg, err
}

// IsUnread reports whether the doubt is about a message without a record, whose symbol may lack its terms.
func (d StoredDoubt) IsUnread() bool {
	return strings.HasPrefix(d.Cause, "35=") ||
		slices.Contains([]string{fixrecord.CauseUnreadable, fixrecord.CauseRejected, fixrecord.CauseMissing}, d.Cause)
}

// Reason returns the cause of the doubt and its remedy.
func (d StoredDoubt) Reason() string {
	var finding string
	switch d.Cause {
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
		return fmt.Sprintf("a drop copy has missed messages; import the venue's log of them, "+
			"with the FIX rule 'accept %s %s'", d.Cause, d.Day)
	case fixrecord.CauseRejected:
		finding = "a rejected message may be a trade"
	default:
		finding = "a message that does not count may be a trade"
	}
	if place := strings.TrimSpace(d.symbol + " " + d.Day); place != "" {
		finding += " (" + place + ")"
	}
	if strings.HasPrefix(d.Cause, "35=") {
		return fmt.Sprintf("%s; run ledgerctl import --again with the rule 'read %s' or 'skip %[2]s', "+
			"or give 'accept %[2]s'", finding, d.Cause)
	}
	if d.Cause == fixrecord.CauseRejected {
		return finding + "; correct it and run ledgerctl import --again, or " + FIXRemedy(d.Cause)
	}
	return finding + "; " + FIXRemedy(d.Cause)
}

// AnyCode stands for all symbols or all accounts.
const AnyCode = math.MaxUint64

// SymbolsOf returns the codes of the symbols that a stored doubt concerns, or AnyCode.
func (s *Stream) SymbolsOf(ctx context.Context, m *FIXMemory, d StoredDoubt) (codes []uint64, _ error) {
	sym := s.Field(roles.Symbol)
	if d.symbol == "" {
		return []uint64{AnyCode}, nil
	}
	if d.IsUnread() {
		for code := range uint64(m.names.Len(sym)) {
			name, _ := m.names.Text(sym, code+1)
			if name == d.symbol || strings.HasPrefix(name, d.symbol+" ") {
				codes = append(codes, code+1)
			}
		}
		return codes, nil
	}
	code, isKnown := m.names.Number(sym, d.symbol)
	if !isKnown {
		return nil, nil
	}
	other, hasOther := m.names.Number(sym, d.other)
	if !hasOther || d.other == "" {
		return []uint64{code}, nil
	}
	net := s.Query().Amend(query.AmendmentOptions{})
	if fill, err := First(ctx, *net, query.And(s.HasFillKind(), query.Eq(sym, code)), "ts"); !fill.IsFound {
		return nil, err
	}
	return []uint64{code, other}, nil
}

// TimesOf returns the first and the last time of the records that a stored doubt may concern.
func (s *Stream) TimesOf(d StoredDoubt) (first, last int64) {
	start, err := time.Parse("20060102", d.Day)
	if err != nil {
		return math.MinInt64, math.MaxInt64
	}
	perSecond := s.Schema.Unit().PerSecond()
	last = start.AddDate(0, 0, 1).Unix()*perSecond - 1
	if d.Cause == fixrecord.CauseMissing {
		return math.MinInt64, last
	}
	if !d.IsUnread() || d.Cause == fixrecord.CauseRejected { // a trading day may begin on the evening before
		start = start.Add(-12 * time.Hour)
	}
	return start.Unix() * perSecond, last
}
