package report

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"reflect"
	"slices"
	"time"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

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
	// ByTime means that fills counted in the order of ts. Older releases took them as stored.
	ByTime bool `json:"by_time,omitempty"`
	// Tolerance is that of query.PositionOptions, in nanoseconds.
	Tolerance int64 `json:"tolerance,omitempty"`
	// Accounts has the taker's and the maker's field. Without it, accounts were matched by code.
	Accounts []string `json:"accounts,omitempty"`
	// Fields is execution.roleChanges.
	Fields string `json:"fields,omitempty"`
	// Last has query.ChecksumBefore of each partition's end. Older files lack it.
	Last []uint32 `json:"last,omitempty"`
	// Fees is the field of the fees, if the positions have those.
	Fees string `json:"fees,omitempty"`
	// Others has the ends of the other partitions, whose amendments the positions of one partition include.
	Others []stream.Seq `json:"others,omitempty"`
	// Names has the accounts and symbols that the stream had no code for. Version 1 has none.
	Names []draftName `json:"names,omitempty"`
	// End is set if the positions end with a trading day, and so may lack some stored fills. Version 3 adds it.
	End *boundary `json:"end,omitempty"`
	// Calendar is the default of the next query. It is set if any day in the file is not one of UTC. Version 4 adds it.
	Calendar *calendar `json:"calendar,omitempty"`
	query.Opening
	// Basis is nil in older files.
	Basis *positionsBasis `json:"basis,omitempty"`
	// Checksum is a CRC-32 of the other members, except Basis. Older files lack it.
	Checksum *uint32 `json:"checksum,omitempty"`
}

// The versions of savedPositions. A file gets the lowest that can hold it.
const plainVersion, namesVersion, dayVersion, calendarVersion = 1, 2, 3, 4

// encode passes the JSON of s without its positions to write, and then that of each in list. It
// returns their checksum, which does not depend on the layout of a file.
func (s savedPositions) encode(list iter.Seq[query.Position], write func([]byte) error) (sum uint32, err error) {
	add := func(v any) error {
		text, err := json.Marshal(v)
		if err != nil {
			return err
		}
		sum = crc32.Update(sum, crc32.IEEETable, text)
		return write(text)
	}
	s.Positions, s.Basis, s.Checksum = []query.Position{}, nil, nil
	if err := add(s); err != nil {
		return 0, err
	}
	for p := range list {
		if err := add(p); err != nil {
			return 0, err
		}
	}
	return sum, nil
}

func (s savedPositions) corrupt() bool {
	if s.Checksum == nil {
		return false
	}
	sum, err := s.encode(slices.Values(s.Positions), func([]byte) error { return nil })
	return err != nil || sum != *s.Checksum
}

// opening decodes a state that was saved for the same stream, method and condition as s.
func (s savedPositions) opening(state []byte) (*savedPositions, error) {
	var got savedPositions
	switch err := json.Unmarshal(state, &got); {
	case err != nil:
		return nil, fmt.Errorf("%w is not a file of positions: %w", ErrState, err)
	case got.Version < plainVersion || got.Version > calendarVersion:
		return nil, fmt.Errorf("%w is not a file of positions, or of a later release", ErrState)
	case got.corrupt():
		return nil, fmt.Errorf("%w is corrupt: its checksum does not match; remove that member if the file "+
			"was edited on purpose", ErrState)
	case got.Stream != s.Stream:
		return nil, fmt.Errorf("%w has the positions of another stream", ErrState)
	case got.Method != s.Method:
		return nil, fmt.Errorf("%w has positions by another method; use --method %.20s", ErrState, got.Method)
	case plainFees(got.Fees) != plainFees(s.Fees):
		return nil, fmt.Errorf("%w was saved with another --fees: %.40q", ErrState, got.Fees)
	case got.Where != s.Where:
		return nil, fmt.Errorf("%w has the positions of records for which another condition holds: %q",
			ErrState, got.Where)
	}
	return &got, nil
}

// checkFields refuses positions that were saved from other fields than s. A field may have been renamed since.
func (s savedPositions) checkFields(x *execution, got *savedPositions) error {
	h := x.roles().History
	isSameField := func(a, b string) bool { return h.Original(a) == h.Original(b) }
	switch {
	case got.Accounts != nil && !slices.EqualFunc(got.Accounts, s.Accounts, isSameField):
		return fmt.Errorf("%w has the positions of another --taker or --maker: %.40q", ErrState, got.Accounts)
	case got.Fields != s.Fields && !x.continuesKept(got.Fields):
		return fmt.Errorf("%w was saved with another version of the schema or other meanings, "+
			"in which fills count differently "+
			"(field changes %.200q, now %q); use that version and --role, or save the positions again without --opening",
			ErrState, got.Fields, s.Fields)
	}
	return nil
}

// ends returns the first sequence number of each partition that an opening does not include.
func ends(o *query.Opening) []stream.Seq {
	if len(o.Seqs) > 0 {
		return o.Seqs
	}
	return []stream.Seq{o.Seq}
}

// loadOpening decodes the query's opening, and checks it against the state that the query would save.
func loadOpening(x *execution, now savedPositions) (*savedPositions, error) {
	text, err := x.opening()
	if err != nil {
		return nil, err
	}
	saved, err := now.opening(text)
	if err == nil {
		err = now.checkFields(x, saved)
	}
	if err != nil {
		return nil, err
	}
	return saved, x.checkEnds(ends(&saved.Opening), saved.Last, ends(&now.Opening))
}

// checkEnds refuses an opening with records that the query lacks. last has the checksums of its last records.
func (x *execution) checkEnds(had []stream.Seq, last []uint32, now []stream.Seq) error {
	for i, end := range now[:min(len(had), len(x.view.Snapshots))] {
		// On a lagging follower or an older copy, a state saved now would count records twice later.
		if had[i] > end {
			return fmt.Errorf("%w includes records up to %d, but the query ends at %d", ErrState, had[i], end)
		}
		if i < len(last) && last[i] != 0 && cmp.Or(query.ChecksumBefore(x.view.Snapshots[i], had[i]), last[i]) != last[i] {
			return fmt.Errorf("%w cannot be used: the stream was rewound: record %d has changed", ErrState, had[i]-1)
		}
	}
	return nil
}

// checkPeriod refuses positions that may include fills from the start of a period on. since may be nil.
func (s *savedPositions) checkPeriod(since *int64) error {
	hasFills := s.Latest != 0 || slices.ContainsFunc(s.Positions, func(p query.Position) bool { return p.Trades > 0 })
	if since != nil && hasFills && (s.Latest == 0 || s.Latest >= *since) {
		return fmt.Errorf("%w may include fills of the period; use an earlier --opening or none", ErrState)
	}
	return nil
}

// checkRules refuses positions that were saved under other rules than o, if that changed them.
func (s *savedPositions) checkRules(ctx context.Context, x *execution, o query.PositionOptions, n accountNames) error {
	o.Amendments, o.Lots = &query.AmendmentOptions{Mode: o.Amendments.Mode}, o.Method == query.FIFO
	o.Order = nil
	was, problem := o, "treats busts and corrections differently; change --amendments, or"
	was.Amendments = &query.AmendmentOptions{Mode: query.IgnoreAmendments}
	if s.Amended {
		was.Amendments.Mode = query.ApplyAmendments
	}
	was.ByTime, was.Tolerance = s.ByTime, time.Duration(s.Tolerance)
	otherOrder := was.ByTime != o.ByTime || was.Tolerance != o.Tolerance
	if otherOrder && s.Amended == x.own.Amends(o.Amendments.Mode) {
		problem = "counts fills in another order; change --order, or"
		if !s.ByTime {
			problem = "counts fills in another order, as they are stored; give --order seq, or"
		} else if s.Tolerance > 0 {
			problem = "has fills that were up to a minute late in their stored order;"
		}
	}
	byCode := s.Accounts == nil && slices.ContainsFunc(s.Positions, n.conflict)
	if byCode {
		was.Dictionary, problem = nil, "may have makers under the names of takers;"
	}
	had := ends(&s.Opening)
	for i, snap := range x.view.Snapshots[:min(len(had), len(x.view.Snapshots))] {
		mem, missing := x.memory.Step(), false
		q := x.ofPartition(snap).Within(mem).Seqs(0, had[i]).Where(x.holds).
			OnMissing(func(*stream.DroppedError) { missing = true })
		differ, err := byCode, error(nil)
		if !differ && s.Amended != x.own.Amends(o.Amendments.Mode) {
			differ, err = q.HasAmendments(ctx)
		}
		if differ || (err == nil && otherOrder && unsorted(snap)) {
			differ, err = positionsDiffer(ctx, q, was, o)
		}
		switch mem.Reset(); {
		case err != nil:
			return err
		case differ:
			return fmt.Errorf("%w %s save the positions again without --opening", ErrState, problem)
		case byCode && missing && !x.args.flag("partial"):
			return fmt.Errorf("%w %s its records were dropped, and --partial accepts it unchecked", ErrState, problem)
		}
	}
	return nil
}

func positionsDiffer(ctx context.Context, q *query.Query, a, b query.PositionOptions) (bool, error) {
	first, err := q.Positions(ctx, a)
	if err != nil {
		return false, err
	}
	second, err := q.Positions(ctx, b)
	return !reflect.DeepEqual(first, second), err
}

// save passes the positions to the client.
func (r *positionsRun) save(ctx context.Context, list iter.Seq[query.Position]) error {
	r.state.Latest, r.state.Names, r.state.Basis = r.options.Order.Latest, r.names.added, r.basisOf(list)
	r.state.Basis.Names = r.names.checksum(list)
	orders, err := r.ordersToSave(ctx)
	if orders != nil {
		r.state.Basis.Orders, err = orders.MarshalJSON()
	}
	if err != nil {
		return err
	}
	text, err := encodePositions(r.execution, r.state, list)
	if err == nil {
		r.events = append(r.events, Event{State: text})
	}
	return err
}

// encodePositions encodes one position at a time, because the text is smaller than the values.
func encodePositions(x *execution, saved savedPositions, list iter.Seq[query.Position]) ([]byte, error) {
	if len(saved.Names) > 0 {
		saved.Version = namesVersion
	}
	if saved.End != nil {
		saved.Version = dayVersion
	}
	if saved.Calendar != nil {
		saved.Version = calendarVersion
	}
	saved.Last = x.lastChecksums(ends(&saved.Opening))
	basis, err := json.Marshal(saved.Basis)
	if err != nil {
		return nil, err
	}
	const ending = "],\"basis\":%s,\"checksum\":%d}\n"
	var state []byte
	sum, err := saved.encode(list, func(text []byte) (err error) {
		head := len(state) == 0
		if state, err = budget.Grow(x.memory, state, len(text)+len(basis)+2*len(ending)); err == nil && head {
			state = append(state, bytes.TrimSuffix(text, []byte("]}"))...)
		} else if err == nil {
			state = append(append(state, text...), ',')
		}
		return err
	})
	return fmt.Appendf(bytes.TrimSuffix(state, []byte(",")), ending, basis, sum), err
}

// explainOpening adds the remedy to the errors of package query about saved positions.
func (r *positionsRun) explainOpening(err error) error {
	switch {
	case errors.Is(err, query.ErrOpeningAmended):
		return fmt.Errorf("%w is out of date%s; use an earlier --opening or none", ErrState,
			wording.Detail(err, query.ErrOpeningAmended))
	case errors.Is(err, query.ErrIncomplete) && r.carried != nil && !r.hasOpening():
		return fmt.Errorf("%w; --opening gives the earlier positions, and --flat starts without them", err)
	case errors.Is(err, errIncludesPeriod) && r.kept.isInUse && r.kept.base.IsAdopted:
		return fmt.Errorf("%w; it has positions from --keep, so the period must follow their time", err)
	case errors.Is(err, errIncludesPeriod):
		return fmt.Errorf("%w; use an earlier --opening", err)
	case errors.Is(err, query.ErrOpeningLate):
		return fmt.Errorf("%w includes later fills%s; use an earlier --opening, or --order seq",
			ErrState, wording.Detail(err, query.ErrOpeningLate))
	}
	return err
}
