package report

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

func checkOrderArgs(a Args) error {
	if a.has("opening") && (a.has("from") || mentionsField(a["where"], "seq")) {
		return invalid("--opening begins where its file ends: leave out --from, and seq in --where")
	}
	return checkFollowedRows(a)
}

// bindSavedOrders sets the options for the arguments opening and save. The result gets the orders to be saved.
func (q *orderQuery) bindSavedOrders(ctx context.Context, o *query.OrderOptions) (*savedOrders, error) {
	saved := &savedOrders{}
	if q.args.flag("save") {
		o.OnEnd = func(c *query.OrderCheckpoint) { saved.checkpoint = c }
	}
	if err := q.useKeptOrders(ctx, o); err != nil {
		return nil, err
	}
	if err := q.bindCut(ctx, o); err != nil || !q.hasOpening() {
		return saved, err
	}
	text, err := q.opening()
	if err != nil {
		return nil, err
	}
	q.amendments.ExpectMissingTrades() // the opening lacks the fills of closed orders
	o.From, err = q.parseOrders(text)
	return saved, explainCheckpoint(err)
}

// parseOrders decodes the orders of the query's opening.
func (x *execution) parseOrders(text []byte) (*query.OrderCheckpoint, error) {
	if x.kept.isInUse {
		return queries.Kept().OpenOrders(text, tablesOf(x.kept.base), x.memory)
	}
	return query.ParseOrderCheckpoint(text)
}

// useKeptOrders makes a checkpoint the opening, if the query needs one. No checkpoint has the closed orders.
func (q *orderQuery) useKeptOrders(ctx context.Context, o *query.OrderOptions) error {
	if o.Events != nil || (q.name == bookQuery.Name && !o.Open) {
		return nil
	}
	var obstacle string
	if !o.Open {
		obstacle = "it has only the open orders, which --open lists"
	} else if mentionsField(q.args["where"], "seq") {
		obstacle = "it cannot be combined with seq in --where"
	}
	return q.useKept(ctx, q.fills, obstacle, ordersQuery.Name)
}

// bindCut lets orders that are saved with the argument until end at that time.
func (q *orderQuery) bindCut(ctx context.Context, o *query.OrderOptions) (err error) {
	if cut := q.keptCut(); cut != nil {
		o.Cut = cut.forOrders()
		return nil
	}
	if o.OnEnd == nil || o.Until == nil {
		return nil
	}
	o.Cut = new(query.OrderCut)
	if o.Cut.Orders, err = q.view.cutAt(ctx, *o.Until); err == nil && q.fills != nil {
		o.Cut.Fills, err = q.fills.cutAt(ctx, *o.Until)
	}
	return err
}

type savedOrders struct{ checkpoint *query.OrderCheckpoint }

// write passes the saved orders to the client or to the kept state, if either has asked for them.
func (s *savedOrders) write(x *execution) error {
	if s.checkpoint == nil {
		return nil
	}
	if x.kept.saving != nil {
		tables := map[string][]byte{}
		text, err := queries.Kept().PackOrders(s.checkpoint, tables)
		x.kept.saving.take(text, tables)
		return err
	}
	state, err := s.checkpoint.MarshalJSON()
	x.events = append(x.events, Event{State: append(state, '\n')})
	return err
}

// explainCheckpoint turns the error about a checkpoint into one about the argument opening.
func explainCheckpoint(err error) error {
	if errors.Is(err, query.ErrCheckpoint) {
		return fmt.Errorf("%w cannot be used%s", ErrState, wording.Detail(err, query.ErrCheckpoint))
	}
	return err
}

// explainOrders adds the remedy for dropped records.
func (q *orderQuery) explainOrders(err error) error {
	_, canOpen := q.args["opening"]
	if canOpen && !q.hasOpening() && q.kept.unfit == nil && errors.Is(err, stream.ErrDropped) {
		return fmt.Errorf("%w; --opening continues from a file that --save has written before the drop", err)
	}
	return explainCheckpoint(err)
}
