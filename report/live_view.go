package report

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

const (
	// After a build, a view lets the ordinary query answer for this many times as long before it builds again. So a
	// stream that no view can follow for long costs little more than the query.
	buildPatience = 8
	// Looking for a newer dictionary takes as long as all else, so a view does it for a record with a new code. It also
	// does after this time, because a user may give names to numbers without any record.
	stringsPatience = time.Second
	// recordsAtOnce limits the new records of a stream that a view holds in memory.
	recordsAtOnce = 4096
	// A view that lacks more than backlogLeast records, and more than the inverse share of all, is built again.
	backlogLeast, backlogShare = 1 << 16, 8
)

// A liveView continues the result of one query: all positions of a stream, or all open orders.
type liveView struct {
	key     viewKey
	turn    chan struct{} // a lock that a request can stop waiting for
	memory  *query.Budget
	isEager bool

	isRetired bool
	nextBuild time.Time // the earliest
	liveState
}

// liveState is what a build makes. It is zero before the first, and after a failure.
type liveState struct {
	streams   []*liveStream
	orders    *query.LiveOrders // nil for the positions of a stream without reports
	open      *liveOrders       // nil for positions
	positions *livePositions    // nil for orders
	effects   []query.ReportEffect

	stringsLoaded time.Time
}

// A liveRead is one request to a view.
type liveRead struct {
	Lookup
	sources   []Source // the stream, and that of its fills
	o         Options
	views     []*View
	snapshots []*stream.Snapshot
}

// takeViews reports false unless each source is one stream with all its acknowledged records.
func (r *liveRead) takeViews(ctx context.Context) bool {
	r.closeViews()
	r.views, r.snapshots = make([]*View, len(r.sources)), make([]*stream.Snapshot, len(r.sources))
	for i := len(r.sources) - 1; i >= 0; i-- { // the fills first, so that each has its order
		v, err := r.sources[i].View(ctx)
		if err != nil {
			return false
		}
		r.views[i], r.snapshots[i] = v, v.Snapshots[0]
		if v.Partitioned || r.snapshots[i].Unconfirmed() != nil || r.snapshots[i].Horizon() > 0 {
			return false
		}
	}
	return true
}

func (r *liveRead) closeViews() {
	for _, v := range r.views {
		if v != nil {
			v.Close()
		}
	}
	r.views = nil
}

// query runs an ordinary query, which passes its result to a hook of o instead of printing it.
func (r *liveRead) query(ctx context.Context, d Definition, args Args) error {
	o := r.o
	o.Live, o.Progress = nil, nil
	o.Open = func(ctx context.Context, name string) (Source, error) {
		if name == fillsOfLookup {
			return r.Fills, nil
		}
		if r.o.Open == nil {
			return nil, stream.ErrNotFound
		}
		return r.o.Open(ctx, name)
	}
	if r.Fills != nil {
		args["fills"] = fillsOfLookup
	}
	return d.runWith(ctx, r.sources[0], Request{d.Name, args}, discarding{}, o, keptUse{})
}

// fillsOfLookup is the name under which such a query opens Lookup.Fills. No stream can have it.
const fillsOfLookup = "(fills)"

func (v *liveView) lock(ctx context.Context) bool {
	select {
	case v.turn <- struct{}{}:
		return true
	default: // the usual case needs no channel of the context
	}
	select {
	case v.turn <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (v *liveView) unlock() { <-v.turn }

// retire frees the view for good, unless a request has it.
func (v *liveView) retire() bool {
	select {
	case v.turn <- struct{}{}:
		defer v.unlock()
		v.isRetired = true
		v.drop()
		return true
	default:
		return false
	}
}

func (v *liveView) drop() {
	v.liveState = liveState{}
	v.memory.Reset()
}

func (v *liveView) answer(ctx context.Context, r *liveRead) (Table, bool) {
	if v.isAhead(r.snapshots) && !r.takeViews(ctx) { // another request has passed this one
		return Table{}, false
	}
	if v.streams != nil && (!v.fits(r) || v.advance(ctx, r.sources, r.snapshots) != nil) {
		v.drop()
	}
	if v.streams == nil && !v.build(ctx, r) {
		return Table{}, false
	}
	if r.IsOfOrders {
		return v.open.answer(r.Account)
	}
	if v.positions.isStale(r.Account, r.Symbol) && v.refreshPositions(ctx, r) != nil {
		return Table{}, false
	}
	return v.positions.answer(r.Account, r.Symbol)
}

func (v *liveView) isAhead(snapshots []*stream.Snapshot) bool {
	for i, s := range v.streams {
		if s.next.Seq > snapshots[i].End() {
			return true
		}
	}
	return false
}

func (v *liveView) fits(r *liveRead) bool {
	for i, s := range v.streams {
		if !s.fits(r.sources[i], r.snapshots[i]) {
			return false
		}
	}
	return true
}

// build runs the ordinary queries of all accounts. It reports whether the view can continue their results.
func (v *liveView) build(ctx context.Context, r *liveRead) bool {
	began := time.Now()
	if v.isRetired || (began.Before(v.nextBuild) && !v.isEager) {
		return false
	}
	err := v.beginStreams(ctx, r)
	if err == nil && (r.IsOfOrders || v.streams[0].holdsReports) {
		take := func(ctx context.Context, x *execution) error {
			q, found, err := findOrders(ctx, x)
			if err != nil {
				return err
			}
			return v.takeOrders(ctx, r, q, found)
		}
		err = r.query(ctx, ordersQuery.with(take), Args{"open": "true"})
	}
	if err == nil && !r.IsOfOrders {
		err = v.refreshPositions(ctx, r)
	}
	if ctx.Err() == nil {
		v.nextBuild = time.Now().Add(buildPatience * time.Since(began))
	}
	if err != nil {
		v.drop()
	}
	return err == nil
}

func (v *liveView) beginStreams(ctx context.Context, r *liveRead) error {
	for i, source := range r.sources {
		s, err := newLiveStream(ctx, source, r.snapshots[i])
		if err != nil {
			return err
		}
		v.streams = append(v.streams, s)
	}
	return nil
}

// catchUp brings the view to the snapshots of an ordinary query that has just run.
func (v *liveView) catchUp(ctx context.Context, sources []Source, snapshots []*stream.Snapshot) error {
	if v.orders != nil || v.positions != nil {
		return v.advance(ctx, sources, snapshots)
	}
	for i, s := range v.streams { // the query has had all records so far
		if !s.hasSameRules(snapshots[i]) {
			return query.ErrNotLive
		}
		s.next = snapshots[i].Position(snapshots[i].End())
	}
	return v.loadDictionaries(ctx, sources)
}

// advance takes the new records of some snapshots. After an error the view must be dropped.
func (v *liveView) advance(ctx context.Context, sources []Source, snapshots []*stream.Snapshot) (err error) {
	for i, s := range v.streams {
		if !s.hasSameRules(snapshots[i]) {
			return query.ErrNotLive
		}
	}
	for {
		var records [2][]byte
		needsStrings := time.Since(v.stringsLoaded) > stringsPatience
		for i, s := range v.streams {
			if records[i], err = s.read(snapshots[i]); err != nil {
				return err
			}
			needsStrings = s.noteCodes(records[i]) || needsStrings
		}
		if needsStrings {
			if err := v.loadDictionaries(ctx, sources); err != nil {
				return err
			}
		}
		if len(records[0])+len(records[1]) == 0 {
			return nil
		}
		if err := v.take(ctx, sources[0], snapshots, records[:]); err != nil {
			return err
		}
	}
}

func (v *liveView) take(ctx context.Context, source Source, snapshots []*stream.Snapshot, records [][]byte) error {
	v.effects = append(v.effects[:0], make([]query.ReportEffect, len(records[0])/v.key.width)...)
	if v.orders != nil {
		var effects []query.ReportEffect
		if !v.key.isOfOrders {
			effects = v.effects
		}
		if err := v.orders.Advance(ctx, snapshots, records, effects); err != nil {
			return err
		}
	}
	if v.positions == nil {
		return nil
	}
	return v.positions.take(records[0], v.effects, func() bool { return isImported(ctx, source) })
}

// loadDictionaries must follow the snapshots, so that it has all their strings.
func (v *liveView) loadDictionaries(ctx context.Context, sources []Source) error {
	isNewer := false
	for i, s := range v.streams {
		d, err := sources[i].Dictionary(ctx)
		if err != nil {
			return err
		}
		if d != s.dictionary && !s.hasSameWords(d) {
			return query.ErrNotLive
		}
		isNewer = isNewer || d != s.dictionary
		s.useDictionary(d)
	}
	v.stringsLoaded = time.Now()
	if !isNewer {
		return nil
	}
	return v.useDictionaries()
}

func (v *liveView) useDictionaries() error {
	own := v.streams[0].dictionary
	if v.orders != nil {
		v.orders.UseDictionaries(own, v.streams[len(v.streams)-1].dictionary)
	}
	var err error
	if v.open != nil {
		err = v.open.useDictionary(own)
	}
	if v.positions != nil {
		err = errors.Join(err, v.positions.useDictionary(own))
	}
	return err
}
