package report

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// savesTwoStreamsEarly reports whether the arguments ask to save two streams before their ends. No one sequence number
// marks a point in both, and a saved file cannot end at a time.
func savesTwoStreamsEarly(a Args) bool {
	return a.flag("save") && a.has("fills") && (a.has("until") || a.has("to"))
}

const saveAtTheEnd = "with a stream of fills, --save keeps the orders at the end of both streams: leave out --until " +
	"and --to"

func checkOrderArgs(a Args) error {
	switch {
	case savesTwoStreamsEarly(a):
		return invalid(saveAtTheEnd)
	case a.flag("save") && a.has("until"):
		return invalid("--save keeps the orders before a record: choose it by --to, not by time")
	case a.has("opening") && (a.has("from") || mentionsField(a["where"], "seq")):
		return invalid("--opening begins where its file ends: leave out --from, and seq in --where")
	}
	return checkFollowedRows(a)
}

// bindSavedOrders sets the options for the arguments opening and save. The result gets the orders to be saved.
func (q *orderQuery) bindSavedOrders(o *query.OrderOptions) (*savedOrders, error) {
	saved := &savedOrders{}
	if q.args.flag("save") {
		o.OnEnd = func(c *query.OrderCheckpoint) { saved.checkpoint = c }
	}
	if !q.args.has("opening") {
		return saved, nil
	}
	if err := q.memory.Reserve(decodedSize * int64(len(q.args["opening"]))); err != nil {
		return nil, err
	}
	q.amendments.ExpectMissingTrades() // the opening lacks the fills of closed orders
	var err error
	o.From, err = query.ParseOrderCheckpoint([]byte(q.args["opening"]))
	return saved, explainCheckpoint(err)
}

type savedOrders struct{ checkpoint *query.OrderCheckpoint }

// write passes the saved orders to the client, if it has asked for them.
func (s *savedOrders) write(x *execution, amended orderDoubts) error {
	if s.checkpoint == nil {
		return nil
	}
	if len(amended.byID)+len(amended.trades) > 0 && !x.args.flag("partial") {
		return invalid("an unclear bust or correction leaves in doubt which orders are open, and --save would forget " +
			"that; run the query without --save to see those orders, and accept them with --partial")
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
	if canOpen && !q.args.has("opening") && errors.Is(err, stream.ErrDropped) {
		return fmt.Errorf("%w; --opening continues from a file that --save has written before the drop", err)
	}
	return explainCheckpoint(err)
}
