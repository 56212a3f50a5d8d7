package report

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"example.com/ledger/internal/budget"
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

` + amendmentsHelp + `

` + partialHelp + `

--save keeps the positions in a file, and --opening continues from them with the
newer records, even if the older ones have been dropped. It fails if a newer
record busts or corrects a trade that the file includes.`,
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
	}, RangeParams(), []Param{amendmentsParam, partialParam, rawParam}),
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
	// Amended means that busts and corrections were applied.
	Amended bool `json:"amended,omitempty"`
	query.Opening
}

// opening decodes a state that was saved for the same stream, method and condition as s.
func (s savedPositions) opening(state string) (*savedPositions, error) {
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
	return &got, nil
}

// ends returns the first sequence number of each partition that an opening does not include.
func ends(o *query.Opening) []stream.Seq {
	if len(o.Seqs) > 0 {
		return o.Seqs
	}
	return []stream.Seq{o.Seq}
}

func computePositions(ctx context.Context, x *execution) (list iter.Seq[query.Position], err error) {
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
	amendments := x.newAmendmentLog()
	o.Amendments, saved.Amended = &amendments.AmendmentOptions, amendments.Mode.Applies(x.schema)
	if x.args.has("opening") {
		if o.Opening, err = loadOpening(ctx, x, saved); err != nil {
			return nil, err
		}
	}
	if list, err = q.PositionsSeq(ctx, o); errors.Is(err, query.ErrOpeningAmended) {
		return nil, fmt.Errorf("%w is out of date%s; use an earlier --opening or none, or --partial if the "+
			"trade was dropped", ErrState, strings.TrimPrefix(err.Error(), query.ErrOpeningAmended.Error()))
	} else if err != nil {
		return nil, err
	}
	if amendments.note(ctx, q); x.args.flag("save") {
		err = savePositions(x, saved, list)
	}
	return list, err
}

// decodedSize estimates the memory that a byte of saved positions takes once it is decoded.
const decodedSize = 4

// loadOpening decodes the argument opening, and checks it against the state that the query would save.
func loadOpening(ctx context.Context, x *execution, now savedPositions) (*query.Opening, error) {
	if err := x.memory.Reserve(decodedSize * int64(len(x.args["opening"]))); err != nil {
		return nil, err
	}
	saved, err := now.opening(x.args["opening"])
	if err != nil {
		return nil, err
	}
	had := ends(&saved.Opening)
	for i, end := range ends(&now.Opening)[:min(len(had), len(x.view.Snapshots))] {
		// On a lagging follower or an older copy, a state saved now would count records twice later.
		if had[i] > end {
			return nil, fmt.Errorf("%w includes records up to %d, but the query ends at %d", ErrState, had[i], end)
		}
		if saved.Amended == now.Amended {
			continue
		}
		if found, err := query.From(x.view.Snapshots[i]).Seqs(0, had[i]).HasAmendments(ctx); err != nil {
			return nil, err
		} else if found {
			return nil, fmt.Errorf("%w treats busts and corrections differently; change --amendments, or save "+
				"the positions again without --opening", ErrState)
		}
	}
	return &saved.Opening, nil
}

// savePositions encodes one position at a time, because the text is smaller than the values.
func savePositions(x *execution, saved savedPositions, list iter.Seq[query.Position]) error {
	saved.Positions = []query.Position{}
	state, err := json.Marshal(saved)
	if err != nil {
		return err
	}
	state = bytes.TrimSuffix(state, []byte("]}"))
	for p := range list {
		text, err := json.Marshal(p)
		if err == nil {
			state, err = budget.Grow(x.memory, state, len(text)+len("]}\n"))
		}
		if err != nil {
			return err
		}
		state = append(append(state, text...), ',')
	}
	x.events = append(x.events, Event{State: append(bytes.TrimSuffix(state, []byte(",")), "]}\n"...)})
	return nil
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
	empty := true
	for range list {
		empty = false
		break
	}
	if empty {
		x.note("no fill names an account in %s; --taker and --maker name other fields", x.args["taker"])
	}
	p, err := x.begin(append(slices.Insert(columns, 1, symbol...), countColumn("trades")), keys)
	if err != nil {
		return err
	}
	for position := range list {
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
