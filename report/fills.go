package report

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// Package fills decides which records count. This file gives it the streams of a query.

var (
	amendmentsParam = choice("amendments",
		"apply or ignore: `what` to do with busts and corrections (by the stream's fields)", "apply", "ignore")
	amendmentModes = map[string]query.AmendmentMode{"apply": query.ApplyAmendments, "ignore": query.IgnoreAmendments}
)

// mode returns what the request does with busts and corrections.
func (x *execution) mode() query.AmendmentMode {
	if x.name == latestQuery.Name && x.args.flag("save") { // a later bust could not take a record back
		return query.IgnoreAmendments
	}
	return amendmentModes[x.args["amendments"]]
}

// read returns a view of one of the query's streams with its reading.
func (x *execution) read(source Source, v *View) *fills.Stream {
	x.useNames(source, v)
	s := fills.Open(v.Snapshots, x.rolesOf(v.Snapshots[0]), fills.Request{
		Begin: func() *query.Query { return x.within(v) }, Memory: x.memory, Mode: x.mode(),
		Follows:    x.args.flag("follow"),
		Strings:    func() (roles.Dictionary, error) { return x.idStrings(x.request, source) },
		IsImported: func() bool { return isImported(x.request, source) },
		OnNote:     func(text string) { x.noteOnce(Event{Note: text, Kind: NoteResult}) },
		OnApplied:  func(count int) { x.events = append(x.events, Event{Stats: &Stats{AmendmentsApplied: count}}) },
	})
	if x.streams == nil {
		x.streams, x.sources = map[*View]*fills.Stream{}, map[*View]Source{}
	}
	x.streams[v], x.sources[v] = s, source
	return s
}

// ask refuses the query if a spare field may have one of the roles that it needs.
func (x *execution) ask(ctx context.Context, needed ...string) error {
	used := slices.Concat(x.by, x.args.fieldNames("price"), x.args.fieldNames("quantity"), []string{x.taker, x.maker},
		feeFields(x.args["fees"]))
	question := x.own.Ask(needed, used)
	if question != nil && !slices.Contains(needed, roles.TimeInForce) { // one value of that still changes each order
		where, err := x.parseWhere(ctx)
		if err != nil {
			return err
		}
		question = x.own.Ask(needed, append(used, where.Pinned()...))
	}
	if question != nil {
		return asInvalid(question)
	}
	return nil
}

// checkSums refuses aggregates that may mix sides, symbols, or fills with other records, as the query candles does.
// Call it after selection.
func (x *execution) checkSums(ctx context.Context, sum *fills.Summing) error {
	if err := sum.CheckOneSide(ctx, slices.Concat(x.by, sum.Outline.Fields, x.args.fieldNames("on"))); err != nil {
		return err
	}
	used := slices.Concat(x.by, sum.Outline.Fields, x.where.pred.Pinned())
	var needed []string
	if sum.NeedsFills() {
		needed = append(needed, roles.Kind)
	}
	if sum.NeedsSymbol() && x.own.Ask([]string{roles.Symbol}, used) != nil {
		for _, field := range x.own.Spare() { // a field with one value in each row mixes no symbols
			isMixed, err := x.own.Mixes(ctx, x.testable(), field, x.by)
			if err != nil {
				return err
			}
			if isMixed && !slices.Contains(used, field) {
				needed = append(needed, roles.Symbol)
				break
			}
		}
	}
	if question := x.own.Ask(needed, used); question != nil {
		return asInvalid(question)
	}
	return nil
}

// takeTrades chooses the fills of candles, bars and levels, whose rows are each of one symbol. Call it before keys.
func (x *execution) takeTrades(ctx context.Context) error {
	if err := x.askAmounts(); err != nil {
		return err
	}
	if _, err := x.keys(); err != nil {
		return err
	}
	if err := x.ask(ctx, roles.Symbol, roles.Kind); err != nil {
		return err
	}
	where, err := x.parseWhere(ctx)
	if err == nil {
		x.net, err = x.own.Take(ctx, x.selected(where), fills.Trades)
	}
	if err == nil {
		err = x.net.CheckOneSide(ctx, x.by)
	}
	if err == nil {
		_, err = x.selection(ctx)
	}
	if err != nil {
		return err
	}
	return x.separateSymbols(ctx)
}

// separateSymbols adds the symbol to the keys, if a row would have the prices of several. Call it after selection.
func (x *execution) separateSymbols(ctx context.Context) error {
	field, err := x.own.MixedSymbol(ctx, query.And(x.testable(), x.isFill()), x.by)
	if field != "" {
		x.by = append(slices.Clip(x.by), field)
	}
	return err
}

// isFill holds for the records that the query counts as fills.
func (x *execution) isFill() query.Pred {
	if x.net == nil {
		return query.And()
	}
	return x.net.IsFill
}

// onlyFills is fills.Net.Only, once the query has taken its fills.
func (x *execution) onlyFills(where query.Pred) query.Pred {
	if x.net == nil {
		return where
	}
	return x.net.Only(where)
}

// checkOrderCodes refuses sides and kinds whose meaning is unknown. An order with a value that the stream does not list
// has a row that says so. Call it after selection.
func (x *execution) checkOrderCodes(ctx context.Context) error {
	if err := x.own.CheckSides(ctx, query.And(x.holds, x.isFill())); err != nil || x.own.HoldsStates() {
		return err
	}
	return x.own.CheckMeanings(ctx, x.holds, roles.Kind)
}

// findLast is fills.Stream.Last for a step that returns no error. A failure refuses the query.
func (x *execution) findLast(ctx context.Context, p query.Pred, field string) (stream.Seq, query.Value, bool) {
	m, err := x.own.Last(ctx, p, field)
	x.refuse(err)
	return m.Seq, m.Value, m.IsFound
}

// hasRecord reports whether q selects a record for which a further condition holds. A failure refuses the query.
func (x *execution) hasRecord(ctx context.Context, q query.Query, further query.Pred) bool {
	m, err := fills.First(ctx, q, further, "ts")
	x.refuse(err)
	return m.IsFound
}

// checkNumbers refuses fields that hold dictionary strings, among some that a result takes as numbers.
func (x *execution) checkNumbers(fields ...string) error {
	if x.args.flag("raw") || len(fields) == 0 {
		return nil
	}
	own, err := x.ownDictionary()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDictionary, err)
	}
	for _, field := range fields {
		d := own
		_, inner := x.schemaOf(field)
		if inner != field {
			d = x.joined.dictionary
		}
		if d.Has(inner) {
			return invalid("%s holds strings, which are no numbers; --raw-values computes with their codes", field)
		}
	}
	return nil
}
