package report

import (
	"context"
	"errors"
	"os"
	"time"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

const (
	// After a build, a view lets the ordinary query answer for this many times as long before it builds again. So a
	// stream that no view can follow for long costs little more than the query.
	buildPatience = 8
	// Looking for a newer dictionary takes as long as all else, so a view does it for a record with a new code. It also
	// does after this time, because a user may give names to numbers without any record. It looks for records that have
	// expired in a bucket equally often. Until then it has only true knowledge of them, or fails to find them.
	stringsPatience = time.Second
	// refreshesMax limits the ordinary queries for the stale positions of one request. The last one is of all.
	refreshesMax = 8
	// recordsAtOnce limits the new records of a partition that a view holds in memory.
	recordsAtOnce = 4096
	// A view that lacks more than backlogLeast records, and more than the inverse share of all, is built again.
	backlogLeast, backlogShare = 1 << 16, 8
)

// A liveView continues the result of one query: all positions of a stream, or all open orders.
type liveView struct {
	key     viewKey
	turn    chan struct{} // a lock that a request can stop waiting for
	memory  *query.Budget
	bases   *liveBases
	isEager bool

	isRetired bool
	nextBuild time.Time // the earliest
	changes   changeLog
	liveState
}

// liveState is what a build makes. It is zero before the first, and after a failure.
type liveState struct {
	streams   []*liveStream
	orders    *query.LiveOrders // nil for the positions of a stream without reports
	open      *liveOrders       // nil for positions
	positions *livePositions    // nil for orders

	hasAdoptedOrders             bool
	stringsLoaded, expiryChecked time.Time

	// Scratch space for query.LiveOrders.
	snapshots [2][]*stream.Snapshot
	records   [2][][]byte
}

// A liveRead is one request to a view.
type liveRead struct {
	Lookup
	sources []Source // the stream, and that of its fills
	o       Options
	views   []*View
}

// takeViews takes a new view of each source. It reports false unless each source has all its acknowledged records, and
// was not compacted.
func (r *liveRead) takeViews(ctx context.Context) bool {
	r.closeViews()
	r.views = make([]*View, len(r.sources))
	for i := len(r.sources) - 1; i >= 0; i-- { // the fills first, so that each has its order
		v, err := r.sources[i].View(ctx)
		if err != nil {
			return false
		}
		r.views[i] = v
		for _, snap := range v.Snapshots {
			if snap.Unconfirmed() != nil || snap.Horizon() > 0 {
				return false
			}
		}
	}
	return true
}

// decidingArgs returns the arguments that decide the positions of all accounts.
func (r *liveRead) decidingArgs() Args { return Args{"method": r.Method, "fees": r.Fees} }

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
	v.changes.restart()
}

// update reports whether the view has all records of a request now, and none of the requested positions is stale.
func (v *liveView) update(ctx context.Context, r *liveRead) bool {
	if v.streams != nil && !v.continueWith(ctx, r) {
		return false
	}
	if v.streams == nil && !v.build(ctx, r) {
		return false
	}
	if r.IsOfOrders {
		return true
	}
	for refreshes := 0; ; refreshes++ {
		names, isStale := v.positions.staleAmong(rowNames{r.Account, r.Symbol})
		if !isStale || refreshes == refreshesMax {
			return !isStale
		}
		if refreshes == refreshesMax-1 { // the stale positions come faster than the queries end
			names = rowNames{}
		}
		if err := v.refreshPositions(ctx, r, names); err != nil && !errors.Is(err, errAhead) {
			return false
		}
	}
}

// continueWith takes the new records of a request, or drops the view. It reports false if the request has no views.
func (v *liveView) continueWith(ctx context.Context, r *liveRead) bool {
	const racesMax = 2
	for i, s := range v.streams {
		if s.isAhead(r.views[i]) && !r.takeViews(ctx) { // another request has passed this one
			return false
		}
	}
	err := v.advance(ctx, r, r.views)
	for race := 0; race < racesMax && errors.Is(err, errAhead); race++ { // a drop has passed it
		if !r.takeViews(ctx) {
			return false
		}
		err = v.advance(ctx, r, r.views)
	}
	if err != nil {
		v.drop()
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
	if err == nil && (r.IsOfOrders || v.streams[0].comparesTotals()) {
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
		err = v.refreshPositions(ctx, r, rowNames{})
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
		s, err := newLiveStream(ctx, source, r.views[i])
		if err != nil {
			return err
		}
		v.streams = append(v.streams, s)
	}
	return nil
}

// storedViews returns the views of an ordinary query without the saved records that it has put into them.
func storedViews(views []*View) (stored []*View, release func()) {
	for _, v := range views {
		own := &View{ID: v.ID, Partitioned: v.Partitioned}
		for _, snap := range v.Snapshots {
			own.Snapshots = append(own.Snapshots, snapshots.Stored(snap))
		}
		stored = append(stored, own)
	}
	return stored, func() {
		for _, v := range stored {
			v.Close()
		}
	}
}

// catchUp brings the view to the views of an ordinary query that has just run. Any error but errAhead drops it.
func (v *liveView) catchUp(ctx context.Context, r *liveRead, views ...*View) (err error) {
	views, release := storedViews(views)
	defer release()
	if v.orders != nil || v.positions != nil {
		var states []os.FileInfo
		for _, s := range v.streams {
			states = append(states, s.state)
		}
		err = v.advance(ctx, r, views)
		for i, s := range v.streams { // the query may have had older checkpoints, so the next request looks again
			s.state = states[i]
		}
	} else {
		err = v.begin(ctx, r, views)
	}
	if err != nil && !errors.Is(err, errAhead) {
		v.drop()
		return query.ErrNotLive
	}
	return err
}

// begin starts the live view at the ends of some views, whose records the first query has read.
func (v *liveView) begin(ctx context.Context, r *liveRead, views []*View) error {
	if v.streams == nil { // an earlier attempt of the query has dropped the view
		return query.ErrNotLive
	}
	for i, s := range v.streams {
		if !s.hasSameRules(views[i]) {
			return query.ErrNotLive
		}
		s.begin(views[i])
	}
	return v.loadDictionaries(ctx, r.sources, views)
}

// advance takes the drops and the new records of some views. After any error but errAhead, the view must be dropped.
func (v *liveView) advance(ctx context.Context, r *liveRead, views []*View) error {
	now, hasSameBase := time.Now(), true
	checksExpiry := v.isEager || now.Sub(v.expiryChecked) > stringsPatience
	for i, s := range v.streams {
		if !s.hasSameRules(views[i]) || s.isFarBehind(views[i]) {
			return query.ErrNotLive
		}
		if checksExpiry {
			views[i].showExpiredRanges()
			v.expiryChecked = now
		}
		hasSameBase = hasSameBase && s.hasSameBase(r.sources[i], views[i])
	}
	// A FIX import stores some doubts only as strings.
	needsStrings := now.Sub(v.stringsLoaded) > stringsPatience || v.streams[0].form == roles.Executions
	if !hasSameBase {
		if err := v.rebase(ctx, r, views); err != nil {
			return err
		}
	}
	for {
		hasRecords := false
		for i, s := range v.streams {
			hasOwn, err := s.read(views[i])
			if err != nil {
				return err
			}
			hasRecords, needsStrings = hasRecords || hasOwn, s.noteCodes() || needsStrings
		}
		if needsStrings {
			if err := v.loadDictionaries(ctx, r.sources, views); err != nil {
				return err
			}
			needsStrings = false
		}
		if !hasRecords {
			return nil
		}
		if err := v.take(ctx, r.sources[0], views); err != nil {
			return err
		}
	}
}

// showExpiredRanges adds the records that have expired in a bucket to the gaps, without their times.
func (v *View) showExpiredRanges() {
	for _, snap := range v.Snapshots {
		if len(snap.Tiered()) > 0 {
			snap.ShowExpired(false, func(stream.Seq) int64 { return 0 })
		}
	}
}

// snapshotsOf returns the snapshots by stream. The result is valid until the next call.
func (v *liveView) snapshotsOf(views []*View) [][]*stream.Snapshot {
	for i, view := range views {
		v.snapshots[i] = view.Snapshots
	}
	return v.snapshots[:len(views)]
}

// fillWatcher returns nil unless the view has positions.
func (v *liveView) fillWatcher() query.FillWatcher {
	if v.positions == nil {
		return nil
	}
	return v.positions
}

// take gives the records that the streams have just read to the open orders and to the positions.
func (v *liveView) take(ctx context.Context, source Source, views []*View) error {
	if v.orders != nil {
		for i, s := range v.streams {
			v.records[i] = s.records
		}
		if err := v.orders.Advance(ctx, v.snapshotsOf(views), v.records[:len(views)], v.fillWatcher()); err != nil {
			return err
		}
	}
	if v.positions == nil {
		return nil
	}
	return v.positions.take(ctx, source, views[0], v.streams[0].records)
}

// loadDictionaries loads the newest dictionary of each stream. Call it after taking the views, so that the dictionaries
// have all their strings.
func (v *liveView) loadDictionaries(ctx context.Context, sources []Source, views []*View) error {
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
	return v.useDictionaries(ctx, views)
}

func (v *liveView) useDictionaries(ctx context.Context, views []*View) error {
	own := v.streams[0].dictionary
	if v.open != nil {
		if err := v.open.useDictionary(own); err != nil {
			return err
		}
	}
	if v.positions != nil {
		if err := v.positions.useDictionary(own); err != nil {
			return err
		}
	}
	if v.orders == nil {
		return nil
	}
	return v.orders.UseDictionaries(ctx, v.snapshotsOf(views), own, v.streams[len(v.streams)-1].dictionary)
}
