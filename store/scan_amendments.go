package store

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A scan searches for amendments (busts and corrections) only once, when it begins, and applies the same edits on all
// its pages. Records never change, so the edits stay valid in later snapshots. A bust that arrives during the scan is
// not applied, so it cannot make the result inconsistent.

var queries = query.Internal(access.Key{})

func (r ScanRequest) applies() bool { return r.Amendments == AmendmentsApply }

func (r ScanRequest) checkAmendments() error {
	var problem string
	switch {
	case !r.applies() && r.Amendments != "" && r.Amendments != AmendmentsIgnore:
		problem = fmt.Sprintf("--amendments: %.40q is neither apply nor ignore", r.Amendments)
	case !r.applies() && r.AmendmentsTo != nil:
		problem = "AmendmentsTo needs --amendments apply"
	case r.applies() && r.Follow:
		problem = "--amendments apply cannot be combined with --follow or a consumer: " +
			"a record that was delivered cannot be taken back"
	case r.applies() && r.Reverse && len(r.Resume) > 0 && r.AmendmentsTo == nil:
		problem = "a reverse scan with --amendments apply needs AmendmentsTo to resume"
	default:
		return nil
	}
	return &report.ArgumentError{Message: problem}
}

// A budgetedSource is a report.Source that limits the memory of each request.
type budgetedSource interface {
	QueryMemory() (shared *query.Budget, each int64)
}

// resolveWithinBudget calls scanner.resolve under the source's memory limit. If other requests hold the memory that is
// needed to apply busts and corrections, it waits and retries, as a query does.
func (s *scanner) resolveWithinBudget(ctx context.Context) error {
	source, limited := s.source.(budgetedSource)
	if !limited || !s.request.applies() {
		return s.withView(ctx, s.resolve)
	}
	shared, limit := source.QueryMemory()
	return budget.Retry(ctx, shared, func(endTurn func()) (lacked int64, _ error) {
		ctx := wait.OnStall(ctx, budget.Stall, func() func() { // let other requests run during bucket reads
			endTurn()
			return nil
		})
		s.memory, s.pinned = query.NewBudget(shared, limit), nil
		err := s.withView(ctx, func(ctx context.Context, v *report.View) error {
			defer budget.Work(shared)()
			return s.resolve(ctx, v)
		})
		if err != nil {
			s.releaseAmendments()
		}
		if budget.Crowded(s.memory, err) {
			return limit, err
		}
		return 0, err
	})
}

// findAmendments prepares the filters that yield the scan's records with busts and corrections applied.
func (s *scanner) findAmendments(ctx context.Context, v *report.View) (err error) {
	if !s.request.applies() {
		return nil
	}
	if len(s.request.AmendmentsTo) > len(v.Snapshots) {
		return errLagging
	}
	ends := make([]stream.Seq, len(v.Snapshots))
	copy(ends, s.request.AmendmentsTo)
	for i, span := range s.cursor {
		ends[i] = max(ends[i], span.End)
		if ends[i] > v.Snapshots[i].End() {
			return errLagging
		}
	}
	for i, snap := range v.Snapshots {
		s.pinned = append(s.pinned, snap.Position(ends[i]))
	}
	if err := s.checkWholeSet(ctx, v); err != nil {
		return err
	}
	net := s.openFills(ctx, v)
	net.To = slices.Max(ends)
	if len(v.Snapshots) == 1 {
		net.From, net.To = s.cursor[0].Next.Seq, s.cursor[0].End
	}
	done, err := report.Internal(access.Key{}).Kept().ContinueFills(ctx, s.source, v, net, s.memory)
	defer done()
	if err != nil {
		return err
	}
	s.amended, s.doubts, err = net.NetFilters(ctx, s.filter, ends)
	if errors.Is(err, query.ErrInvalid) {
		return &report.ArgumentError{Message: wording.WithoutPrefix(err, query.ErrInvalid.Error()+": ")}
	}
	return err
}

// A netError lists the busts, corrections and doubts of FIX imports that leave a scan's net records undecided.
type netError []string

func (e netError) Error() string {
	const most = 3
	text := "the net records are incomplete: " + strings.Join(e[:min(len(e), most)], "; ")
	if len(e) > most {
		text += fmt.Sprintf("; and %d more", len(e)-most)
	}
	return text
}

func (netError) Unwrap() []error { return []error{report.ErrUndecided, query.ErrIncomplete} }

// A memberSource is a report.Source that may be one partition of a set.
type memberSource interface {
	OtherPartitions(ctx context.Context) (*report.View, error)
}

// checkWholeSet refuses a partition that was opened by its own directory, if the set's other partitions, which may have
// its busts and corrections, cannot be found.
func (s *scanner) checkWholeSet(ctx context.Context, v *report.View) error {
	member, ok := s.source.(memberSource)
	if !ok || v.Partitioned || !canBeAmended(v.Snapshots[0]) {
		return nil
	}
	others, err := member.OtherPartitions(ctx)
	if err != nil {
		return fmt.Errorf("this is one partition, and the others may have its busts and corrections: %w; "+
			"--amendments ignore takes the records as stored", err)
	}
	if others != nil {
		others.Close()
	}
	return nil
}

// checkPinned returns an error if the stream has lost records, by a restore or power loss, since findAmendments ran.
func (s *scanner) checkPinned(v *report.View) error {
	for i := range min(len(s.pinned), len(v.Snapshots)) {
		if err := v.Snapshots[i].Check(s.pinned[i]); err != nil {
			return err
		}
	}
	return nil
}

func (s *scanner) releaseAmendments() {
	if s.memory != nil {
		s.memory.Reset()
	}
}

// scanWithinSet scans one partition with amendments applied. A bust may be in another partition, so it scans the whole
// set, with empty ranges for the other partitions.
func (s *Stream) scanWithinSet(ctx context.Context, r ScanRequest) iter.Seq2[Records, error] {
	return func(yield func(Records, error) bool) {
		set := *s
		set.member = whole
		r, err := s.requestForSet(ctx, &set, r)
		if err != nil {
			yield(Records{}, err)
			return
		}
		for step, err := range set.Scan(ctx, r) {
			step.Partitions = nil
			if step.Cursor != nil {
				step.Cursor = Cursor{step.Cursor[s.member]}
			}
			if !yield(step, err) {
				return
			}
		}
	}
}

func (s *Stream) requestForSet(ctx context.Context, set *Stream, r ScanRequest) (ScanRequest, error) {
	if len(r.Resume) > 0 && r.AmendmentsTo == nil {
		return r, &report.ArgumentError{Message: "one partition with --amendments apply cannot be read in pages, " +
			"because the others may get a bust in between: read the whole set, or all records at once"}
	}
	own, err := s.firstSpan(ctx, ScanRequest{From: r.From, To: r.To, Resume: r.Resume})
	if err != nil {
		return r, err
	}
	cursor, err := set.firstCursor(ctx, ScanRequest{})
	if err != nil {
		return r, err
	}
	if s.member >= len(cursor) {
		return r, errLagging
	}
	cursor[s.member] = own
	ends := make([]stream.Seq, len(cursor))
	for i := range cursor {
		ends[i] = cursor[i].End
		if i != s.member {
			cursor[i].Next.Seq, cursor[i].End = 0, 0
		}
	}
	if r.AmendmentsTo == nil {
		r.AmendmentsTo = ends
	}
	r.From, r.To, r.Resume = nil, nil, cursor
	return r, nil
}

// openFills returns a view with its reading, for searches within the scan's limits.
func (s *scanner) openFills(ctx context.Context, v *report.View) *fills.Stream {
	first, load := v.Snapshots[0], s.loader()
	r := roles.Resolve(first.Versions(), first.Schema(), fills.LoadLazily(ctx, load), nil)
	return fills.Open(v.Snapshots, r, fills.Request{
		Begin:   func() *query.Query { return query.From(v.Snapshots...).Workers(s.workers).Within(s.memory) },
		Strings: func() (roles.Dictionary, error) { return load(ctx) },
	})
}
