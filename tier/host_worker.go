package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// The pace of background work.
const (
	workEvery    = 10 * time.Second // the least time between two uploads
	checkEvery   = time.Hour        // the most: an upload also finds a new owner, and stores changed small files
	expireEvery  = tierapi.ExpireEvery
	backoffWork  = time.Minute      // the longest extra wait after failures
	workPatience = 15 * time.Second // for one request; a Worker retries the whole job, and counts the failure
	tierKept     = time.Minute      // how long an unused Tier, with its root, stays in memory
)

// A Worker does the background work of one stream with one set of tier settings, and keeps its figures. It
// needs no writer's lock and keeps no file open. It has no goroutine either: its owner calls Observe when the
// stream has changed, and runs the jobs that are due. Upload and Drop must not run at the same time, nor two
// calls of Ship.
//
// It is for Ledger's own packages, and not part of the supported API.
type Worker struct {
	dir      string
	info     stream.Info // only its ID, schema and tier are current
	settings Settings
	invalid  error // why the settings cannot be used
	options  Options
	shared   *sharedBucket
	every    time.Duration
	floor    *floorCounter
	writer   atomic.Pointer[stream.Stream] // nil unless this process has the stream open
	failing  sync.Map                      // the names of the jobs whose last run has failed

	observing sync.Mutex // keeps observations in order; taken before mu

	mu      sync.Mutex
	t       *Tier // nil while it is not needed
	used    time.Time
	stats   stream.TierStats
	local   observation
	changed bool // the settings or the owner, since the last upload began
	uploads pace
	drops   pace
	check   time.Time // when an upload is due without a new segment
	expiry  time.Time // when the next expiry is due
	tail    tailProgress
}

// NewWorker returns the Worker of a tiered stream. With invalid settings each of its jobs fails.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func NewWorker(info stream.Info, o Options, buckets *Buckets) *Worker {
	return newWorker(info, o, buckets, workEvery)
}

func newWorker(info stream.Info, o Options, buckets *Buckets, every time.Duration) *Worker {
	o.requests = new(requestStats)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	w := &Worker{dir: info.Dir, info: info, options: o, every: every, floor: new(floorCounter)}
	var err error
	if w.settings, err = SettingsOf(info); errors.Is(err, bucket.ErrSettings) { // any other failure may pass
		w.invalid = fmt.Errorf("ledger: %s: %w", w.dir, err)
	}
	w.shared = buckets.get(w.settings)
	if every > 0 {
		w.loadProgress()
	}
	return w
}

// Serves reports whether info is of w's stream, with w's settings.
func (w *Worker) Serves(info stream.Info) bool {
	return info.ID == w.info.ID && info.Tier == w.info.Tier
}

// errSuperseded: the stream was removed, or has other settings, so that the Worker is about to be stopped.
var errSuperseded = errors.New("the stream or its tier has changed")

// current returns errSuperseded unless the directory still has w's stream and settings.
func (w *Worker) current() error {
	now, err := streamdir.ReadIdentity(disk.OS(), w.dir)
	own := streamdir.Identity{ID: metafile.FormatID(w.info.ID), Tier: w.info.Tier}
	if errors.Is(err, fs.ErrNotExist) || err == nil && now != own {
		return fmt.Errorf("ledger: tier of %s: %w", w.dir, errSuperseded)
	}
	return err
}

// tier returns the Tier, which it opens if need be. It sends no request.
func (w *Worker) tier() (*Tier, error) {
	if err := cmp.Or(w.invalid, w.current()); err != nil {
		return nil, err
	}
	w.mu.Lock()
	t := w.t
	w.used = time.Now()
	w.mu.Unlock()
	if t != nil {
		return t, nil
	}
	b, err := w.shared.open()
	if err != nil {
		return nil, fmt.Errorf("ledger: tier of %s: %w", w.dir, err)
	}
	o := w.options
	o.Bandwidth = cmp.Or(o.Bandwidth, w.settings.Bandwidth)
	if o.writer = &w.writer; o.Sync == nil {
		o.Sync = w.sync
	}
	if w.every > 0 {
		o.Patience = cmp.Or(o.Patience, workPatience)
	}
	if t, err = Open(w.dir, b, o); err != nil {
		return nil, err
	}
	if !w.Serves(t.info) {
		return nil, t.failed("open", errSuperseded)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.t = cmp.Or(w.t, t)
	return w.t, nil
}

// sync makes the records durable that would otherwise be left out of an upload.
func (w *Worker) sync() error {
	s := w.writer.Load()
	if s == nil {
		return nil
	}
	if d := s.Info().Durability; d != stream.Os && (d != stream.Sealed || w.settings.TailSeconds == 0) {
		return nil
	}
	if err := s.Sync(); !errors.Is(err, stream.ErrClosed) { // closing syncs, too
		return err
	}
	return nil
}

// run runs a job on a bucket that has passed its probe, and logs and counts a failure. It also logs the end of one.
func (w *Worker) run(ctx context.Context, name string, job func(*Tier) error) error {
	t, err := w.tier()
	if err == nil {
		err = t.failed("check the bucket", w.shared.probe(ctx, t))
	}
	if err == nil {
		err = job(t)
		w.floor.observe(t)
		w.shared.note(ctx, err)
	}
	if _, wasFailing := w.failing.Load(name); wasFailing && err == nil {
		w.failing.Delete(name)
		w.options.Logger.Warn("tier: resumed", "stream", w.dir, "job", name)
	}
	if err == nil || ctx.Err() != nil || errors.Is(err, stream.ErrClosed) ||
		errors.Is(err, stream.ErrLocked) || // another process is doing the work
		errors.Is(w.current(), errSuperseded) {
		return err
	}
	w.failing.Store(name, true)
	w.options.Logger.Error("tier", "stream", w.dir, "job", name, "err", err)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Failures++
	if fenced, forked := errors.Is(err, ErrFenced), errors.Is(err, ErrForked); fenced || forked {
		w.stats.Fenced, w.stats.Forked = fenced, forked
		w.t = nil // its root is stale once this copy has adopted the bucket
	}
	if _, lost := errors.AsType[*lostRoot](err); lost {
		w.t = nil // a repair may continue with a lower number than the root that it remembers
	}
	if errors.Is(err, ErrUnavailable) {
		w.t = nil // the stream may start afresh
	}
	return err
}

// UploadDue reports whether Upload should run now.
func (w *Worker) UploadDue() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if !w.uploads.running && now.Sub(w.used) > tierKept+w.tailKept() {
		w.t = nil
	}
	_, waits := w.local.oldestAbove(w.stats.EndSeq)
	if w.filesDue(now) {
		return true
	}
	return w.uploads.ready() && (waits || w.changed || w.uploads.failed() || w.stopped() || now.After(w.check))
}

// stopped reports whether the stream is fenced or forked. The caller holds mu.
func (w *Worker) stopped() bool { return w.stats.Fenced || w.stats.Forked }

// Upload stores the sealed segments that the bucket lacks, and then expires old records if that is due.
func (w *Worker) Upload(ctx context.Context) error {
	w.mu.Lock()
	w.changed, w.uploads.running = false, true
	w.mu.Unlock()
	var report UploadReport
	err := w.run(ctx, "upload", func(t *Tier) (err error) {
		end := w.beginUpload()
		report, err = t.uploadSealed(ctx)
		end(err)
		if err == nil || report.End > 0 {
			w.uploaded(report, err == nil)
		}
		if err != nil {
			return err
		}
		w.floor.observe(t)
		return w.expire(ctx, t)
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.uploads.end(err != nil, w.every)
	w.check, w.used = time.Now().Add(checkEvery), time.Now()
	if _, waits := w.local.oldestAbove(w.stats.EndSeq); report.Roots == 0 && !waits && !w.tail.shipping {
		w.t = nil // thousands of quiet streams must not keep their roots in memory
	}
	return err
}

func (w *Worker) uploaded(report UploadReport, complete bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.EndSeq = report.End
	w.stats.Uploaded += report.Bytes
	if complete {
		w.stats.Fenced, w.stats.Forked = false, false
	}
}

// expire is part of Upload, which alone uses w.expiry.
func (w *Worker) expire(ctx context.Context, t *Tier) error {
	if time.Now().Before(w.expiry) {
		return nil
	}
	var report ExpireReport
	var err error
	if w.settings.KeepDays > 0 {
		report, err = t.Expire(ctx, ExpireOptions{BySettings: true})
	} else if root := t.seen(); root != nil && root.Lapsed > 0 { // without a setting, nothing is deleted
		report.Reinstated, err = t.reinstateFrom(ctx, 0)
	}
	if err == nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.expiry = time.Now().Add(tierapi.NoteExpiry(report.shared(), &w.stats, w.options.Logger, w.dir))
	} else if unsignable(err) {
		w.expiry = time.Now().Add(checkEvery)
	}
	return err
}

// DropDue reports whether Drop should run now, given the end of the oldest segment that retention selects.
func (w *Worker) DropDue(end stream.Seq) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return end <= w.stats.EndSeq && w.drops.ready() && !w.stopped()
}

func (w *Worker) dropAllowed() bool { return w.DropDue(0) }

// Drop calls retain, which applies the stream's policy to what the bucket confirms. If that drops nothing,
// Drop waits longer before it is due again.
func (w *Worker) Drop(ctx context.Context, retain func(*Tier) ([]retention.Dropped, error)) error {
	var dropped []retention.Dropped
	err := w.run(ctx, "retention", func(t *Tier) (err error) {
		dropped, err = retain(t)
		return err
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.drops.end(len(dropped) == 0 && !errors.Is(err, stream.ErrLocked), w.every)
	if unsignable(err) {
		w.drops.next = time.Now().Add(checkEvery)
	}
	return err
}

// unsignable reports whether a job failed for want of a usable key, which a retry in this process will not find.
func unsignable(err error) bool {
	return errors.Is(err, stream.ErrNoSigner) || errors.Is(err, evidence.ErrKey)
}

// A pace spaces out the runs of one kind of job.
type pace struct {
	running bool
	next    time.Time     // no run begins earlier
	window  time.Duration // of the next backoff; 0 after a success
}

func (p *pace) ready() bool  { return !p.running && !time.Now().Before(p.next) }
func (p *pace) failed() bool { return p.window > 0 }

// end ends a run. The next one may begin after every, or later if runs keep failing.
func (p *pace) end(failed bool, every time.Duration) {
	var pause, window time.Duration
	if failed {
		pause, window = backoff(max(p.window, every, time.Millisecond), backoffWork)
	}
	*p = pace{next: time.Now().Add(every + pause), window: window}
}

// A floorCounter counts expired and reinstated records by how the bucket's floor moves. So it includes the work of
// ledgerctl, which changes the bucket from a process of its own.
type floorCounter struct {
	mu          sync.Mutex
	bucket      string // of the last root
	root, floor uint64

	expired, reinstated uint64
}

// observe takes note of the newest root that t has seen.
func (c *floorCounter) observe(t *Tier) {
	root, bucket := t.seen(), t.store.b.String()
	if root == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.root == 0, c.bucket != bucket: // counting begins here
	case root.Number < c.root: // seen by a Worker that is about to stop
		return
	case root.Floor > c.floor:
		c.expired += root.Floor - c.floor
	default:
		c.reinstated += c.floor - root.Floor
	}
	c.bucket, c.root, c.floor = bucket, root.Number, root.Floor
}

func (c *floorCounter) counts() (expired, reinstated uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.expired, c.reinstated
}

// Succeed lets a new Worker continue the counters of the one that had the stream's earlier settings, if any. Call it
// before any other method.
func (w *Worker) Succeed(last *Worker) {
	if last == nil || last.info.ID != w.info.ID {
		return
	}
	last.mu.Lock()
	defer last.mu.Unlock()
	w.stats.Uploaded, w.stats.Failures = last.stats.Uploaded, last.stats.Failures
	w.floor, w.options.requests = last.floor, last.options.requests
}
