package fills

import (
	"context"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// A Need says what a query takes the fills for.
type Need uint8

// The needs.
const (
	// Trades are added up, so a fill whose kind has no word would be missing from some row.
	Trades Need = iota
	// Holdings have a row for each party, which shows such a fill.
	Holdings
)

// Net are the net fills that one request takes from a stream.
type Net struct {
	*Stream
	// IsFill holds for the records that count as fills.
	IsFill query.Pred

	choice *choice
	only   query.Pred // see Only
}

const (
	nameKind = "if a field tells fills from other records, name it: ledgerctl alter DIR --role kind=FIELD, or in Go " +
		"with the tag role=kind"
	confirmFills  = nameKind + "; if each record is a fill, state that: ledgerctl alter DIR --holds fills"
	askWhatIsHeld = nameKind + "; otherwise " +
		"state what the records are: ledgerctl alter DIR --holds fills, or ledgerctl alter DIR --holds " +
		"orders, or --holds table if they are not about trading"
)

// Take returns the fills among the selected records, or refuses records that may be no fills.
func (s *Stream) Take(ctx context.Context, sel Selection, need Need) (*Net, error) {
	if !s.IsDeclared && s.OmitsStatus() {
		return nil, refuse("the program's type has a status that is not stored, so the records may be states of " +
			"orders; " + confirmFills)
	}
	c, err := s.choose(sel)
	if err != nil {
		return nil, err
	}
	n := &Net{Stream: s, choice: c}
	switch s.Form {
	case roles.Executions:
		n.IsFill = s.HasFillKind()
		return n, nil
	case roles.Reports:
		n.IsFill, err = s.Sized(), n.findRepeats(ctx)
	case roles.States:
		err = n.takeStates(ctx)
	case roles.Requests, roles.Events:
		err = n.takeEvents(ctx, need)
	}
	n.only = n.IsFill
	return n, err
}

// HasFillKind holds for the records with the kind of a fill.
func (s *Stream) HasFillKind() query.Pred { return HasCode(s.Resolver, roles.Kind, s.FillKinds...) }

// Only limits a condition to the fills. A trading query of package query does so itself for executions, because it
// needs their memos for the fees.
func (n *Net) Only(where query.Pred) query.Pred {
	if n.only == (query.Pred{}) {
		return where
	}
	return query.And(where, n.only)
}

// NetsReports reports whether the stream holds a program's reports, and the request counts their fills by the totals.
func (s *Stream) NetsReports() bool {
	return s.Form == roles.Reports && s.Mode != query.IgnoreAmendments && !s.Amends(s.Mode)
}

// findRepeats finds the repeats and busts in a program's reports once, for all later queries of the stream.
func (n *Net) findRepeats(ctx context.Context) (err error) {
	if n.NetsReports() {
		n.edits, err = n.inRange(n.choice.Records).NetReports(ctx)
	}
	return err
}

// takeEvents selects the fills by their kinds, unless the filter chooses the kinds itself.
func (n *Net) takeEvents(ctx context.Context, need Need) error {
	kinds := n.Codes(roles.Kind)
	isDeclared := n.Form == roles.Events && n.IsDeclared
	isListed := n.choice.lists(kinds.Field.Name)
	excludesFills := n.choice.names(kinds.Field.Name) && len(n.choice.passing(kinds, kinds.With(n.FillKinds...))) == 0
	hasWords := isDeclared || n.HasShape(kinds.Field.Name) || kinds.AreStrings
	if hasWords && !isListed && !excludesFills {
		n.IsFill = n.HasFillKind()
	}
	switch {
	case isDeclared && need == Holdings:
		return n.CheckMeanings(ctx, n.choice.Records, roles.Kind)
	case isDeclared:
		return n.CheckCodes(ctx, n.Sized(), roles.Kind)
	case isListed:
		return n.noteHiddenExecutions(ctx)
	case hasWords && need == Holdings && n.Form == roles.Events && n.hasDropped(): // the kept state may have all trades
		return nil
	}
	if err := n.checkKinds(ctx, hasWords && !n.choice.names(kinds.Field.Name)); err != nil || excludesFills {
		return err
	}
	return n.checkUnknownKinds(ctx)
}

// checkUnknownKinds refuses a selected record that has a quantity and a kind without a word. It may be a fill, as an
// assignment is. The kinds of a shape that have no word belong to the application.
func (n *Net) checkUnknownKinds(ctx context.Context) error {
	kinds := n.Codes(roles.Kind)
	if n.Form != roles.Events || (!kinds.AreStrings && !kinds.IsStated) {
		return nil
	}
	v, err := n.findValue(ctx, kinds, query.And(n.choice.Records, n.Sized(), LacksWord(kinds)))
	if !v.IsFound {
		return err
	}
	return n.refuseWithRemedy(ctx, kinds, "record %d has %.40q in %s, which is no known kind, so it may be a fill",
		v.Seq, v.Text, kinds.Field.Name)
}

// checkKinds refuses selected records that are no trades, unless the kinds have words and the stream has trades. Among
// requests, a print shows no such thing, because the other trades are in another stream.
func (n *Net) checkKinds(ctx context.Context, hasWords bool) error {
	kind := n.Field(roles.Kind)
	if hasWords && n.Follows && n.Form == roles.Events { // the first trade may yet come
		return nil
	}
	if hasWords {
		proof := n.HasFillKind()
		if n.Form == roles.Requests {
			proof = HasCode(n.Resolver, roles.Kind, shapes.Execute)
		}
		if hasTrade, err := n.ExistsAnywhere(ctx, proof); hasTrade || err != nil {
			return err
		}
	}
	other, err := n.Last(ctx, query.And(n.choice.Records, query.Not(n.HasFillKind())), "ts")
	switch {
	case !other.IsFound:
		return err
	case n.Form == roles.Requests:
		return refuse("by its field %s, record %d is not known to be a trade; the stream holds requests, so query the "+
			"stream that has their fills, or select the trades with --where; %s", kind, other.Seq, confirmFills)
	}
	return refuse("by its field %s, record %d is not known to be a trade; select the trades with --where, or "+
		"state the kinds: ledgerctl alter DIR --values '%[1]s:{VALUE=execute}'; %[3]s", kind, other.Seq, confirmFills)
}

// noteHiddenExecutions tells that a filter of kinds leaves out the executions of hidden orders.
func (n *Net) noteHiddenExecutions(ctx context.Context) error {
	kinds := n.Codes(roles.Kind)
	passes := func(word shapes.Kind) bool { return len(n.choice.passing(kinds, kinds.With(uint8(word)))) > 0 }
	if kinds.Field.Name == "" || !passes(shapes.Execute) || passes(shapes.Print) {
		return nil
	}
	_, others, _ := n.choice.bound.Split(kinds.Field.Name)
	found, err := n.Exists(ctx, query.And(HasCode(n.Resolver, roles.Kind, shapes.Print), others))
	if found {
		n.note("the kind execute does not include hidden executions; without --where on %s, they count too",
			kinds.Field.Name)
	}
	return err
}

// CheckExecutionKinds refuses executions that would lack fills, because their kind is a string without a known meaning.
func (s *Stream) CheckExecutionKinds() error {
	if s.Form != roles.Executions {
		return nil
	}
	kinds := s.Codes(roles.Kind)
	if err := kinds.Check(); err != nil {
		return refuse("%v", err)
	}
	own, hasOwn := s.Dictionary.Text(kinds.Field.Name, uint64(len(shapes.NamesOf("kind"))))
	if hasOwn && kinds.IsStandard {
		s.note("%s has strings that are not built in, such as %.40q; those records are not fills", kinds.Field.Name, own)
	}
	return nil
}

// NoteAbsentFills explains the empty result of executions that all have another kind, as after an import without one.
// It gives up if it cannot read the records, because its note qualifies no number.
func (s *Stream) NoteAbsentFills(ctx context.Context) {
	kind := s.present("kind")
	if s.Form != roles.Executions || kind == "" {
		return
	}
	for _, snap := range s.snapshots {
		if len(snap.Tiered()) > 0 { // the note is not worth a request to the bucket
			return
		}
	}
	if hasFill, err := s.ExistsAnywhere(ctx, s.HasFillKind()); hasFill || err != nil {
		return
	}
	if other, _ := s.LastAnywhere(ctx, query.And(), kind); other.IsFound {
		s.note("no record is a fill, which has the %s execute (%d); record %d has %v", kind, shapes.Execute, other.Seq,
			other.Value)
	}
}
