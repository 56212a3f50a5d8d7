package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// An AmendmentMode selects whether the field flags marks busts and corrections.
type AmendmentMode uint8

const (
	// AmendmentsBySchema applies them if the schema has flags:u32 and a trade that is u64 or an ID, like the
	// shapes trade and mbo, or if the stream holds executions.
	AmendmentsBySchema AmendmentMode = iota
	// ApplyAmendments accepts the fields flags and trade with other types. It is ErrInvalid without them.
	ApplyAmendments
	// IgnoreAmendments takes every record as it is stored.
	IgnoreAmendments
)

// Applies reports whether busts and corrections take effect in a stream with schema s.
func (m AmendmentMode) Applies(s *schema.Schema) bool {
	if roles.HasExecutionFields(s) {
		return m != IgnoreAmendments
	}
	flags, ok := amendmentFlags(s)
	trade, hasTrade := s.Member("trade")
	return ok && hasTrade && (m == ApplyAmendments ||
		m == AmendmentsBySchema && s.Field(flags).Kind == schema.U32 && (trade.Kind == schema.U64 || trade.Kind.IsID()))
}

func (m AmendmentMode) check(q *Query) error {
	s := q.s
	flags, _ := s.Member("flags")
	switch {
	case m > IgnoreAmendments:
		return fmt.Errorf("%w: amendment mode %d", ErrInvalid, m)
	case m != IgnoreAmendments && flags.Kind.IsID() && hasField(s, "trade"):
		return fmt.Errorf("%w: flags is an ID (%v), which cannot mark busts and corrections; "+
			"choose --amendments ignore", ErrInvalid, flags.Kind)
	case m == ApplyAmendments && !q.applies(m):
		return fmt.Errorf("%w: amendments need a field trade and a field flags of at least 16 bits", ErrInvalid)
	}
	return nil
}

// AmendmentOptions configures how Amend, candles, bars, volume at price, positions and Lifecycle treat
// records with shapes.FlagBust or shapes.FlagCorrect.
//
// Such a record is not a trade. It refers to the latest earlier trade with the same trade, sym and
// venue. A bust voids that trade. A correction replaces all its fields except seq and ts. The last
// amendment of a trade decides. The query's condition applies to the amended trades, so an
// amendment need not satisfy it. The exception is an upper bound on seq, which hides later amendments.
//
// In executions (see HoldsExecutions), an amendment has the kind shapes.Execute. It refers to a fill or an
// amendment with the same session and sym, whose exec is its ref and whose ts is not later. Among several it
// prefers the same order, then the same day, then the latest. Within its order, it can also refer to a bust, or to
// a record with a later ts or another sym. Amendments count by ts wherever they are stored, but after their target.
// A bust does not refer to a fill of an earlier day that it contradicts in both price and quantity.
// A correction also keeps the fill's IDs and day. If it has no account, side or value of a further ID, it keeps that of
// the previous correction or the fill. It changes sym only if it names another complete instrument.
//
// In a stream of order states that have their last fill, a repeated report counts once, and a negative quantity with a
// lower total busts a fill. OnAmendment is not called for those.
type AmendmentOptions struct {
	Mode AmendmentMode
	// OnAmendment, if not nil, is called for each amendment that the query examines.
	OnAmendment func(Amendment)
}

// An Amendment is a bust or a correction.
type Amendment struct {
	Stream int // index of the snapshot
	Seq    stream.Seq
	Time   int64
	Trade  uint64 // the trade's id, if that is a number
	ID     string // otherwise its text; in executions, the amendment's ref
	Bust   bool
	// Matched means that the trade was found. Otherwise the amendment has no effect.
	Matched bool
	// Ambiguous means that several earlier trades have the id. The id 0 matches none of them.
	// In executions it means that the records do not single out the fill, or the last of its corrections.
	Ambiguous bool
	// Selected means that the condition holds for the trade before or after the amendment. If the
	// trade was not found, it holds for the amendment itself.
	Selected  bool
	TradeTime int64 // if Matched
	// TradeSymbol is the stored symbol of the trade, if it is Matched and that field is a number. The record of an
	// amendment may have only a part of the symbol.
	TradeSymbol uint64
	// Cleared lists the fields, among those that the query reads, that a correction has changed to 0. Its record
	// cannot tell whether the sender has only omitted them.
	Cleared string
	// Moved means that a correction has given its fill another sym.
	Moved bool
}

// An amender matches the amendments that concern a query with their trades.
type amender struct {
	q        *Query
	o        AmendmentOptions
	opening  openingEnds
	filter   *Filter
	from, to uint64       // the query's sequence numbers
	pinned   []stream.Seq // if not nil, replaces to in each snapshot
	flags    int
	symbol   schema.Member   // its Name is empty if there is none
	trade    schema.Member   // holds a trade's id
	roles    *executionRoles // nil unless the stream holds executions
	identity []int           // the columns that all records of a trade agree in
	needed   []int           // the fields to read
	values   []schema.Member // those of them that a correction may replace
	sides    roles.Codes
	own      int // the snapshots from this index on are other partitions, of which only the amendments count

	asker uint64 // its number for findings; 0 until it asks

	groups    map[tradeKey]int // indexes in histories
	histories [][]tradeRecord  // all records of an amended id, by snapshot and sequence number
	edits     []editList       // by snapshot

	// onMatched, if not nil, gets each amendment whose trade was found, with its record as stored.
	onMatched func(m Amendment, rec []byte, trade *tradeRecord)
}

// A tradeKey has the values of the columns of amender.identity, in 8 bytes each.
type tradeKey string

func (k tradeKey) word(i int) uint64 {
	return binary.LittleEndian.Uint64([]byte(k[wordSize*i:][:wordSize]))
}

// A tradeRecord is a trade or an amendment. Only the needed fields are set.
type tradeRecord struct {
	rec       []byte
	stream    int
	seq       stream.Seq
	flags     int64 // the amendment bits
	arrival   int64 // orders the records of different snapshots
	ambiguous bool  // of an amendment of executions
}

// amended returns a copy of q that reads the amended records, of which the caller needs the named fields. q must
// come from oneBudget. o and open may be nil.
func (q *Query) amended(ctx context.Context, o *AmendmentOptions, fields []string, open openingEnds) (*Query, error) {
	a := &amender{q: q, opening: open, pinned: q.env.pins}
	return a.run(ctx, o, fields)
}

func (a *amender) run(ctx context.Context, o *AmendmentOptions, fields []string) (*Query, error) {
	q := a.q
	if q.join != nil || q.having.n != nil {
		return nil, fmt.Errorf("%w: AsOf and Having apply only to Run", ErrInvalid)
	}
	a.o = *cmp.Or(o, q.pending, new(AmendmentOptions))
	out := *q
	out.pending = nil
	netsReports := q.netsReports(a.o.Mode)
	if err := q.checkAmendments(a.o.Mode); err != nil && !netsReports {
		return nil, err
	}
	find := a.amendTrades
	if q.holdsExecutions() && a.o.Mode != IgnoreAmendments {
		find = a.amendExecutions
	} else if netsReports {
		find = a.amendReports
	} else if !q.applies(a.o.Mode) {
		return &out, nil
	}
	a.own = len(q.snapshots())
	if len(q.env.Others) > 0 && !netsReports {
		a.includeOthers()
	}
	a.edits = make([]editList, len(a.q.snapshots()))
	if err := find(ctx, fields); err != nil {
		return nil, err
	}
	edits := map[*stream.Snapshot]editList{}
	for i, list := range a.edits[:a.own] {
		if len(list) > 0 {
			slices.SortFunc(list, func(x, y tradeEdit) int { return cmp.Compare(x.seq, y.seq) })
			// A cancel of both sides of a trade is removed twice.
			edits[q.snapshots()[i]] = slices.CompactFunc(list, func(x, y tradeEdit) bool { return x.seq == y.seq })
			out.edits = edits
		}
	}
	return &out, nil
}

// includeOthers extends the search from one partition to its set.
func (a *amender) includeOthers() {
	set := *a.q
	set.several = append([]*stream.Snapshot{set.v}, set.env.Others...)
	a.q = &set
	if a.opening != nil {
		a.opening = append(openingEnds{a.opening.end(0)}, set.env.OthersOpened...)
	}
}

// edit replaces a stored record by rec, or removes it if that is nil.
func (a *amender) edit(stored *tradeRecord, rec []byte) {
	a.edits[stored.stream] = append(a.edits[stored.stream], tradeEdit{seq: stored.seq, rec: rec})
}

// end returns the sequence number from which a snapshot's records do not count.
func (a *amender) end(snapshot int) uint64 {
	if snapshot < len(a.pinned) {
		return uint64(a.pinned[snapshot])
	}
	if snapshot >= a.own {
		return math.MaxUint64
	}
	return a.to
}

// amendTrades records the edits for a stream whose amendments have the id of their trade.
func (a *amender) amendTrades(ctx context.Context, fields []string) error {
	a.trade = a.q.role("trade")
	if err := a.bind(fields, "trade", "sym", "venue"); err != nil {
		return err
	}
	split := a.bindParties()
	if err := a.search(ctx); err != nil {
		return err
	}
	for _, history := range a.histories {
		for _, ofParty := range split(history) {
			if err := a.resolve(ofParty); err != nil {
				return err
			}
		}
	}
	return nil
}

// recordPlan binds only the query's condition.
func (q *Query) recordPlan() (*plan, error) {
	if q.err != nil {
		return nil, q.err
	}
	plain := From(q.snapshots()...)
	plain.pred, plain.session, plain.nulls = q.pred, q.session, q.nulls
	plain.env.Names, plain.env.Roles, plain.env.Holds = q.env.Names, q.env.Roles, q.env.Holds
	return plain.plan(nil)
}

func (a *amender) bind(fields []string, identity ...string) error {
	p, err := a.q.recordPlan()
	if err != nil {
		return err
	}
	s := a.q.s
	a.filter, a.groups = &Filter{s: s, t: p.where}, map[tradeKey]int{}
	a.from, a.to = p.seqs()
	a.flags, _ = amendmentFlags(s)
	a.symbol = a.q.role(roles.Symbol)
	if err := a.q.checkRetired(identity...); err != nil {
		return err
	}
	for _, name := range identity {
		a.identity = append(a.identity, a.q.columnsOf(a.q.role(name))...)
	}
	used := p.where.columns(slices.Concat([]int{a.flags}, a.identity, a.q.columnsOf(a.symbol)))
	for id := range s.NumFields() {
		if slices.Contains(used, id) || slices.Contains(fields, s.MemberOf(id).Name) {
			a.needed = append(a.needed, id)
		}
	}
	a.values, a.sides = a.correctable(a.needed), a.q.codes(roles.Side)
	return nil
}

// resolve splits the records of one id into trades, each with its amendments.
func (a *amender) resolve(history []tradeRecord) error {
	slices.SortStableFunc(history, func(x, y tradeRecord) int { return cmp.Compare(x.arrival, y.arrival) })
	isTrade := func(r tradeRecord) bool { return r.flags == 0 }
	// Partitions have no common order, so an amendment in another partition may seem to come first.
	if i := slices.IndexFunc(history, isTrade); i > 0 &&
		!slices.ContainsFunc(history[:i], func(r tradeRecord) bool { return r.stream == history[i].stream }) {
		trade := history[i]
		copy(history[1:], history[:i])
		history[0] = trade
	}
	for trades := 0; len(history) > 0; {
		var trade *tradeRecord
		if isTrade(history[0]) {
			trade, history = &history[0], history[1:]
			if trades++; trades > 1 && a.lacksID(trade) {
				trade = nil
			}
		}
		n := slices.IndexFunc(history, isTrade)
		if n < 0 {
			n = len(history)
		}
		if err := a.apply(trade, history[:n], trades > 1); err != nil {
			return err
		}
		history = history[n:]
	}
	return nil
}

func (a *amender) lacksID(r *tradeRecord) bool { return isZeroBytes(a.trade.Bytes(r.rec)) }

// describe returns what an amendment's own record says.
func (a *amender) describe(r *tradeRecord) Amendment {
	m := Amendment{Stream: r.stream, Seq: r.seq, Time: schema.Time(r.rec), Bust: r.flags&shapes.FlagBust != 0}
	switch {
	case a.roles != nil:
		m.ID = textOf(a.roles.ref, r.rec)
	case a.trade.Kind.IsID():
		m.ID = textOf(a.trade, r.rec)
	default:
		m.Trade = uint64(storedBits(a.q.s, r.rec, a.identity[0]))
	}
	return m
}

func (m Amendment) tradeName() string { return cmp.Or(m.ID, strconv.FormatUint(m.Trade, 10)) }

// apply records the edits for the amendments of one trade, which is nil if it was not found.
func (a *amender) apply(trade *tradeRecord, amendments []tradeRecord, ambiguous bool) error {
	if len(amendments) == 0 {
		return nil
	}
	if trade != nil && trade.stream >= a.own {
		for i := range amendments {
			a.edit(&amendments[i], nil)
		}
		return nil
	}
	stored := trade != nil && a.filter.selects(trade.rec)
	selected := stored
	var version, current []byte // the trade's last values, and the same if the query has them
	if trade != nil {
		version = trade.rec
	}
	for i := range amendments {
		r := &amendments[i]
		m := a.describe(r)
		m.Matched, m.Ambiguous = trade != nil, ambiguous || r.ambiguous
		if m.Selected = a.filter.selects(r.rec); m.Selected {
			a.edit(r, nil)
		}
		if current = nil; trade != nil {
			m.TradeTime = schema.Time(trade.rec)
			if a.symbol.Name != "" && !a.symbol.Kind.IsID() {
				m.TradeSymbol = uint64(storedBits(a.q.s, version, a.symbol.Index))
			}
			if a.onMatched != nil {
				a.onMatched(m, slices.Clone(r.rec), trade)
			}
			schema.PutSeq(r.rec, uint64(trade.seq))
			schema.PutTime(r.rec, m.TradeTime)
			r.rec[a.q.s.Offset(a.flags)+1] &^= amendmentBits >> 8
			if !m.Bust {
				a.complete(&m, r.rec, version)
				version = r.rec
			}
			if !m.Bust && a.filter.selects(r.rec) {
				current = r.rec
			}
			m.Selected, selected = selected || current != nil, current != nil
		}
		if a.inOpening(r) {
			continue
		}
		if err := a.checkOpening(m, trade); err != nil {
			return err
		}
		a.report(m, r, trade)
	}
	if (stored || current != nil) && !a.inOpening(trade) {
		a.edit(trade, current)
	}
	return nil
}

// report passes an amendment to those who have asked for it. trade may be nil.
func (a *amender) report(m Amendment, r, trade *tradeRecord) {
	if trade == nil && r.stream >= a.own {
		return
	}
	if a.o.OnAmendment != nil {
		a.o.OnAmendment(m)
	}
	f := a.q.env.Unselected
	if f == nil || m.Selected {
		return
	}
	concernsTrade := trade != nil && f.Match(trade.rec)
	if concernsTrade || f.Match(r.rec) {
		a.q.env.OnUnselected(m)
	}
}

// selects is Match with the evaluator of scans, which knows the query's nulls.
func (f *Filter) selects(rec []byte) bool {
	g := segment.FromRows(f.s, uint64(storedBits(f.s, rec, colSeq)), rec)
	found, _ := f.Select(nil, g) // only files can fail
	return len(found) > 0
}
