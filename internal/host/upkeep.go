package host

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// The upkeep runs the kept queries of a stream now and then, and stores their marks and positions in the stream's folder
// cache. So a new process only reads the records that are newer. It serves the streams that have a kept state, or of
// which the writer's process has a live view. Its failures only cost time, so nobody is told of them.

const (
	// upkeepLag is the number of new records that makes the upkeep due.
	upkeepLag = 1 << 16
	// closingLag replaces it when the writer of a live view closes, because the next process will want that view again.
	closingLag = 1 << 10
	// closingTime leaves room within a second for the step that is under way.
	closingTime = 700 * time.Millisecond
	// upkeepParts is the inverse of the share of one processor that the upkeep of all streams may take together.
	upkeepParts = 10
)

// upkeepTurn is held by the upkeep that runs in the background.
var upkeepTurn = make(chan struct{}, 1)

// viewed has as its keys the IDs of the partitions of which this process has had a live view.
var viewed sync.Map

// An upkeep belongs to one writer.
type upkeep struct {
	carrier Carrier
	w       *stream.Stream
	ctx     context.Context // ends when the writer closes
	cancel  func()

	mu        sync.Mutex
	isPending bool
	isRunning bool
	running   sync.WaitGroup

	hasSealed atomic.Bool
}

func (carrier Carrier) newUpkeep(w *stream.Stream) *upkeep {
	u := &upkeep{carrier: carrier, w: w}
	u.ctx, u.cancel = context.WithCancel(context.Background())
	return u
}

// NoteLiveView lets this process's writers of the stream keep its marks up to date.
func (s Source) NoteLiveView() {
	for i := range max(1, s.d.Layout().Partitions) {
		viewed.Store(s.d.ID(i), nil)
	}
	for _, value := range ownWriters.Range {
		if u := value.(*upkeep); u.w.Info().ID == s.d.ID(0) {
			u.wake()
		}
	}
}

func (u *upkeep) noteSeal() {
	u.hasSealed.Store(true)
	u.wake()
}

// wake starts the upkeep in the background, and does not wait.
func (u *upkeep) wake() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.isPending = true
	if !u.isRunning && u.ctx.Err() == nil {
		u.isRunning = true
		u.running.Go(u.run)
	}
}

// takePending reports whether the upkeep was woken since the last call. If not, the caller must end.
func (u *upkeep) takePending() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.isRunning, u.isPending = u.isPending && u.ctx.Err() == nil, false
	return u.isRunning
}

func (u *upkeep) run() {
	for u.takePending() {
		info := u.w.Info()
		if !isServed(info) {
			continue
		}
		select {
		case upkeepTurn <- struct{}{}:
		case <-u.ctx.Done():
			continue
		}
		ctx := parallel.Paced(u.ctx, upkeepParts)
		_ = u.carrier.refresh(ctx, info, upkeepLag)
		parallel.PaceOf(ctx).Keep(ctx)
		<-upkeepTurn
	}
}

// close ends the upkeep, and brings the cache up to date as far as a second allows. Only the first partition of a set
// does the latter, because the partitions close one after the other.
func (u *upkeep) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closingTime)
	defer cancel()
	u.mu.Lock()
	u.cancel()
	u.mu.Unlock()
	u.running.Wait()
	info, lag := u.w.Info(), uint64(upkeepLag)
	if _, isViewed := viewed.Load(info.ID); isViewed {
		lag = closingLag
	} else if !u.hasSealed.Load() {
		return
	}
	if home, err := homeOf(info); err == nil && disk.IsSameDir(home, info.Dir) && isServed(info) {
		_ = u.carrier.refresh(ctx, info, lag)
	}
}

// homeOf returns the directory with the cache of a writer's stream or set.
func homeOf(info stream.Info) (string, error) {
	dir, err := placeOf(info)
	if exists(dir, partition.SettingsFile) {
		dir = partition.Dir(dir, 0)
	}
	return dir, err
}

// isServed reports whether a writer's stream gets the upkeep.
func isServed(info stream.Info) bool {
	f, err := statefile.Open(disk.OS(), info.Dir, info.ID)
	if err != nil {
		return false
	}
	defer f.Close()
	_, isViewed := viewed.Load(info.ID)
	return len(f.Checkpoints) > 0 || (isViewed && !f.IsOff)
}

// refresh is carrying.refresh for a writer that is not dropping records.
func (carrier Carrier) refresh(ctx context.Context, info stream.Info, lag uint64) error {
	c, err := carrier.begin(ctx, info)
	if err != nil {
		return err
	}
	defer c.dirs.Close()
	err = c.refresh(ctx, info, lag)
	if home, errHome := homeOf(info); errHome == nil && !isServed(info) { // a user has erased the state meanwhile
		err = errors.Join(err, memo.Erase(disk.OS(), home))
	}
	return err
}

// refreshAtDrop does the upkeep that may take longer than a short-lived writer allows at its end. It begins the cache,
// and lets a writer that was opened only for the drop catch up.
func (c *carrying) refreshAtDrop(ctx context.Context, info stream.Info) {
	const farBehind = 4 * upkeepLag
	u := ownUpkeep(info)
	if isAppending := u != nil && u.hasSealed.Load(); !isAppending || memo.Progress(c.own.dirOf(0)) == 0 {
		_ = c.refresh(ctx, info, farBehind)
	}
}

// refresh runs the kept queries and stores what they leave, if the stream has grown by lag records since that was last
// done.
func (c *carrying) refresh(ctx context.Context, info stream.Info, lag uint64) error {
	home, progress := c.own.dirOf(0), uint64(0)
	v, err := c.own.View(ctx)
	if err != nil {
		return err
	}
	isOwn, stored := false, uint64(0)
	for i, snap := range v.Snapshots {
		isOwn, progress = isOwn || c.own.d.ID(i) == info.ID, progress+uint64(snap.End())
		stored += uint64(snap.End() - snap.Oldest())
	}
	v.Close()
	if !isOwn {
		return fs.ErrNotExist
	}
	use := &memo.Use{Memo: memo.From(ctx).Memo, IsUpkeep: true, IsEager: memo.From(ctx).IsEager}
	last := memo.Progress(home)
	isDue := last == 0 || last > progress || progress-last >= lag // a restore takes a stream back
	if !use.IsEager && (!isDue || stored < memo.RecordsLeast) {
		return nil
	}
	ctx = memo.With(ctx, use)
	queries, err := report.Internal(access.Key{}).Kept().Queries(ctx, c.own, c.openSource)
	if err != nil {
		return err
	}
	alone := report.Options{Admit: func(ctx context.Context) (context.Context, int, func(), error) {
		return ctx, 1, nil, nil
	}}
	for _, q := range queries {
		_ = q.Compute(ctx, alone) // whoever asks that query gets its error
		if err := errors.Join(use.Store(home), ctx.Err()); err != nil {
			return err
		}
	}
	return use.Complete(home, progress)
}
