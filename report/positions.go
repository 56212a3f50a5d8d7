package report

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

var positionsQuery = Definition{
	Name:    "positions",
	Usage:   "DIR [flags]",
	Summary: "Print each account's position and realised profit",
	Help: `Print what each account has of each symbol after a stream's fills, and the
profit or loss of what it closed. A position above 0 is long, below 0 short. The
fills need the fields px, qty, side and an account.

  fifo      an opposite trade closes the oldest lots first; exact
  average   it closes at the average cost

` + partialHelp + `

--save keeps the positions in a file, and --opening continues from them with the
newer records, even if the older ones have been dropped.`,
	Example: `  ledgerctl positions data/trades
  ledgerctl positions data/trades --method average --where sym==3
  ledgerctl positions data/trades --save monday.json
  ledgerctl positions data/trades --opening monday.json --save tuesday.json`,
	Params: slices.Concat([]Param{
		choice("method", "the cost `method`, fifo or average (fifo)", "fifo", "average"),
		{Name: "taker", Type: Field, Default: "taker_acct", Help: "the `field` with the account that came in"},
		{Name: "maker", Type: Field, Help: "the `field` with the account that rested (maker_acct if there is one)"},
		{Name: "opening", Type: Input, Help: "begin with the positions in this `file`"},
		{Name: "save", Type: Output, Help: "write the positions to this `file`, too"},
	}, RangeParams(), []Param{partialParam, rawParam}),
	check: func(a Args) error {
		switch {
		case a.has("opening") && a.has("from"):
			return invalid("--opening begins where its file ends: leave out --from")
		case a.flag("save") && (a.has("since") || a.has("until")):
			return invalid("--save keeps the positions before a record: choose it by --to, not by time")
		}
		return nil
	},
	run: positions,
}

// ErrState means that the value of an Input parameter does not belong to this stream and request.
var ErrState = errors.New("the saved state")

// savedPositions is the stored form of the query's state.
type savedPositions struct {
	Version int    `json:"version"`
	Stream  string `json:"stream"` // the ID in hex
	Method  string `json:"method"`
	Where   string `json:"where"`
	query.Opening
}

// opening decodes a state that was saved for the same stream, method and condition as s.
func (s savedPositions) opening(state string) (*query.Opening, error) {
	var got savedPositions
	switch err := json.Unmarshal([]byte(state), &got); {
	case err != nil:
		return nil, fmt.Errorf("%w is not a file of positions: %w", ErrState, err)
	case got.Version != s.Version:
		return nil, fmt.Errorf("%w is not a file of positions, or of a later release", ErrState)
	case got.Stream != s.Stream:
		return nil, fmt.Errorf("%w has the positions of another stream", ErrState)
	case got.Method != s.Method:
		return nil, fmt.Errorf("%w has positions by another method; use --method %.20s", ErrState, got.Method)
	case got.Where != s.Where:
		return nil, fmt.Errorf("%w has the positions of records for which another condition holds: %q",
			ErrState, got.Where)
	}
	return &got.Opening, nil
}

// ends returns the first sequence number of each partition that an opening does not include.
func ends(o *query.Opening) []stream.Seq {
	if len(o.Seqs) > 0 {
		return o.Seqs
	}
	return []stream.Seq{o.Seq}
}

func computePositions(ctx context.Context, x *execution) (list []query.Position, err error) {
	saved := savedPositions{Version: 1, Stream: hex.EncodeToString(x.view.ID[:]),
		Method: cmp.Or(x.args["method"], "fifo"), Where: x.args["where"]}
	_, to := x.bounds()
	saved.Seqs = x.view.Ends()
	if saved.Seqs[0] = min(saved.Seqs[0], to); !x.view.Partitioned {
		saved.Seq, saved.Seqs = saved.Seqs[0], nil
	}
	o := query.PositionOptions{Taker: x.args["taker"], Maker: x.args["maker"], Lots: x.args.flag("save")}
	if saved.Method == "average" {
		o.Method, o.Lots = query.AverageCost, false
	}
	q, err := x.history(ctx)
	if err != nil {
		return nil, err
	}
	if x.args.has("opening") {
		if o.Opening, err = saved.opening(x.args["opening"]); err != nil {
			return nil, err
		}
		// On a lagging follower or an older copy, a state saved now would count records twice later.
		for i, end := range ends(&saved.Opening) {
			if had := ends(o.Opening); i < len(had) && had[i] > end {
				return nil, fmt.Errorf("%w includes records up to %d, but the query ends at %d", ErrState, had[i], end)
			}
		}
	}
	if saved.Positions, err = q.Positions(ctx, o); err != nil || !x.args.flag("save") {
		return saved.Positions, err
	}
	state, err := json.Marshal(saved)
	x.events = append(x.events, Event{State: append(state, '\n')})
	return saved.Positions, err
}

func positions(ctx context.Context, x *execution) error {
	columns, err := x.columns([]string{"account", x.args["taker"]}, []string{"quantity", "qty"},
		[]string{"cost", "px", "qty"}, []string{"realised", "px", "qty"},
		[]string{"bought", "qty"}, []string{"sold", "qty"})
	if err != nil {
		return err
	}
	for i := 1; i < len(columns); i++ {
		columns[i].Kind = 0 // a sum can exceed its field's kind
	}
	symbol, keys := x.symbolColumn()
	x.noteUnusualCodes(ctx)
	list, err := computePositions(ctx, x)
	if err != nil {
		return err
	}
	if len(list) == 0 {
		x.note("no fill names an account in %s; --taker and --maker name other fields", x.args["taker"])
	}
	p, err := x.begin(append(slices.Insert(columns, 1, symbol...), countColumn("trades")), keys)
	if err != nil {
		return err
	}
	for _, position := range list {
		sym := printing.Whole(position.Instrument)
		p.Begin(func(int) query.Value { return sym })
		p.Cell(printing.Whole(position.Account))
		if symbol != nil {
			p.Cell(sym)
		}
		p.Cells(position.Quantity, position.Cost, position.Realised, position.Bought, position.Sold)
		p.Row.Int(position.Trades)
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}
