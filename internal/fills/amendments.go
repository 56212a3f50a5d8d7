package fills

import (
	"bytes"
	"context"
	"slices"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Amends is query.AmendmentMode.Applies, which cannot recognize executions or a trade's ID under other names.
func (s *Stream) Amends(m query.AmendmentMode) bool {
	_, hasFlags := s.Schema.Index("flags")
	if m == query.ApplyAmendments && hasFlags && s.Field(roles.Trade) != roles.Trade {
		return true
	}
	return m.Applies(s.Schema) || (m != query.IgnoreAmendments && s.Form == roles.Executions)
}

// Amended makes q read the net records, as the request treats busts and corrections. No log records those.
func (s *Stream) Amended(q *query.Query) *query.Query {
	if s.Mode == query.ApplyAmendments && !s.Amends(s.Mode) && !s.NetsReports() { // that is for another stream
		return q
	}
	return q.Amend(query.AmendmentOptions{Mode: s.Mode})
}

// CheckUnapplied refuses flags that look like amendments in a schema that does not define them. q reads s.
func (s *Stream) CheckUnapplied(ctx context.Context, q *query.Query) error {
	if s.Mode != query.AmendmentsBySchema || s.Amends(s.Mode) {
		return nil
	}
	found, err := q.HasAmendments(ctx)
	if found {
		return refuse("records have the flag of a bust (512) or a correction (256), but the stream lacks flags:u32 " +
			"or trade:u64; give --amendments apply if they are such, and otherwise --amendments ignore")
	}
	return err
}

// AmendRecords applies the busts and corrections to a query that need not be about trades. It leaves the records as
// stored if the filter selects the amendments themselves.
func (s *Stream) AmendRecords(ctx context.Context, q *query.Query, sel Selection, log *Log) error {
	if s.Mode != query.AmendmentsBySchema { // see Log.AmendAsAsked
		return nil
	}
	if isAsked, err := s.selectsAmendments(sel); isAsked || err != nil {
		return err
	}
	return log.AmendByDefault(ctx, q, s)
}

func (s *Stream) selectsAmendments(sel Selection) (bool, error) {
	flags, ok := s.Schema.Member("flags")
	if !ok || !slices.Contains(sel.Filter.Fields(), "flags") {
		return false, nil
	}
	where, err := s.Filter(sel.Records)
	if err != nil {
		return false, err
	}
	none, others := make([]byte, s.Schema.Width()), bytes.Repeat([]byte{0xff}, s.Schema.Width())
	if field := flags.Bytes(others); len(field) > 1 {
		field[1] &^= (shapes.FlagBust | shapes.FlagCorrect) >> 8
	}
	return !where.MayHold(none, "flags") && !where.MayHold(others, "flags"), nil
}

func (s *Stream) hasDropped() bool {
	isRetained := func(gap stream.DroppedError) bool { return metafile.KindOf(gap.Reason).ByRetention() }
	return slices.ContainsFunc(s.snapshots, func(snap *stream.Snapshot) bool {
		return snap.Oldest() > 0 || slices.ContainsFunc(snap.Dropped(), isRetained)
	})
}

// A Log turns the amendments that a query finds into doubts and statistics.
type Log struct {
	query.AmendmentOptions
	// HasBusted means that a selected trade was busted.
	HasBusted bool

	stream     *Stream
	isOfOther  bool // see ReadsOther
	hasDropped bool
	applied    int
	doubtful   []query.Amendment
}

// NewLog returns an empty log for the queries of s.
func (s *Stream) NewLog() *Log {
	l := &Log{stream: s, hasDropped: s.hasDropped()}
	l.Mode, l.OnAmendment = s.Mode, l.Add
	return l
}

// ReadsOther tells the log that the amendments may be those of another stream than its own.
func (l *Log) ReadsOther(other *Stream) {
	l.isOfOther, l.hasDropped = true, l.hasDropped || other.hasDropped()
}

// ExpectMissingTrades makes an amendment without its trade no doubt, as after retention.
func (l *Log) ExpectMissingTrades() { l.hasDropped = true }

// Add counts an amendment, and keeps its doubt.
func (l *Log) Add(a query.Amendment) {
	if a.Selected && a.Matched {
		l.applied++
		l.HasBusted = l.HasBusted || a.Bust
	}
	l.AddDoubt(a)
}

// AddDoubt is Add for an amendment that was counted before.
func (l *Log) AddDoubt(a query.Amendment) {
	if a.Doubt(false) != "" {
		l.doubtful = append(l.doubtful, a)
	}
}

// Reset forgets all amendments, because a second run will find them again.
func (l *Log) Reset() { l.applied, l.doubtful = 0, nil }

func (l *Log) reportApplied() {
	if l.applied > 0 && l.stream.OnApplied != nil {
		l.stream.OnApplied(l.applied)
	}
	l.applied = 0
}

// Take reports the applied amendments, and returns the doubts about those since the last call.
func (l *Log) Take() (doubts []Doubt) {
	l.reportApplied()
	for _, a := range l.doubtful {
		if d := l.doubtOf(a); d.Cause != "" {
			doubts = append(doubts, d)
		}
	}
	l.doubtful = nil
	return doubts
}

// doubtOf returns the trades that an amendment leaves in doubt. The result has no cause if there are none.
func (l *Log) doubtOf(a query.Amendment) Doubt {
	day := int64(24*time.Hour/time.Second) * l.stream.Schema.Unit().PerSecond()
	d := Doubt{Cause: a.Doubt(l.hasDropped), From: a.TradeTime, To: a.TradeTime}
	d.Symbol, d.AnySymbol = l.SymbolOf(a)
	switch {
	case !a.Matched: // a venue amends a trade on the same day or the next
		d.From, d.To = a.Time-day, a.Time
	case a.Ambiguous:
		d.From = a.TradeTime - day
	}
	return d
}

// SymbolOf returns the symbol of an amendment's trade. isUnknown means that any symbol may be concerned.
func (l *Log) SymbolOf(a query.Amendment) (symbol uint64, isUnknown bool) {
	m, snapshots := l.stream.member(roles.Symbol), l.stream.snapshots
	if m.Name == "" || m.Kind.IsID() || a.Stream >= len(snapshots) || l.isOfOther {
		return 0, true
	}
	if a.Matched {
		return a.TradeSymbol, a.Moved
	}
	record, err := snapshots[a.Stream].Get(nil, a.Seq)
	if err != nil {
		return 0, true
	}
	symbol = uint64(m.Kind.Int(m.Bytes(record)))
	return symbol, symbol == 0
}

// AmendByDefault applies the busts and corrections to q, which reads s, unless the request has decided that. Without
// any, the query keeps its faster ways of reading.
func (l *Log) AmendByDefault(ctx context.Context, q *query.Query, s *Stream) error {
	if l.Mode != query.AmendmentsBySchema || s.IsTable || !s.Amends(query.ApplyAmendments) {
		return nil
	}
	if !s.Amends(l.Mode) {
		return s.CheckUnapplied(ctx, q)
	}
	found, err := q.HasAmendments(ctx)
	if found || q.Environment().Others != nil {
		q.Amend(l.AmendmentOptions)
	}
	return err
}

// AmendAsAsked passes the request's own mode to q, and to a query of another stream, as far as their streams can have
// amendments. If neither can, q refuses the mode. other may be nil.
func (l *Log) AmendAsAsked(q, other *query.Query, ofOther *Stream) {
	if l.Mode == query.AmendmentsBySchema {
		return
	}
	otherAmends := other != nil && ofOther.Amends(query.ApplyAmendments)
	if otherAmends {
		other.Amend(l.AmendmentOptions)
	}
	if l.stream.Amends(query.ApplyAmendments) || !otherAmends {
		q.Amend(l.AmendmentOptions)
	}
}
