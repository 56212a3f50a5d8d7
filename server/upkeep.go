package server

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// Bounds of background work.
const (
	backgroundIntervalDefault = time.Second
	restFactor                = 10               // looking for work takes at most about a tenth of the time,
	restMax                   = 10 * time.Second // unless that would delay the work by more than this

	uploadsTogether = 8  // streams that upload, expire or drop tiered segments
	shipsTogether   = 16 // streams that upload their newest records
	dropsTogether   = 2  // streams that are opened for retention or recovery
)

// An upkeep does the work of a standalone server that no client asks for: uploads, expiry and retention.
// One goroutine looks at every stream in turn, and starts the jobs that are due. A closed stream costs no
// open file, and its writer's lock is taken only for the moment of a drop or a recovery.
type upkeep struct {
	r       *Registry
	ctx     context.Context
	cancel  context.CancelFunc
	jobs    sync.WaitGroup
	buckets tier.Buckets
	looked  chan struct{} // closed after the first look at all streams

	uploads, ships, drops, signs chan struct{} // each holds a value for a running job

	mu      sync.Mutex
	streams map[string]*upkept
}

// An upkept is what an upkeep knows of one stream.
type upkept struct {
	name string

	working, shipping atomic.Bool // a job is queued or running
	stale             atomic.Bool // inspect the stream again, even if its files look the same

	stateErrors atomic.Uint64 // of the brief writers, whose own counters end with them

	// Only the goroutine that looks uses these.
	settings fileStamp
	found    inspection

	evidence idleEvidence

	retry time.Time // no drop or recovery before; owned by the job while working is set

	mu       sync.Mutex
	uploader *uploader    // nil without a bucket
	retired  *tier.Worker // the last uploader, until another one continues its counters
	figures  Figures
}

// An uploader is a tier.Worker and the context of its jobs.
type uploader struct {
	*tier.Worker
	ctx    context.Context
	cancel context.CancelFunc
}

func newUpkeep(r *Registry) *upkeep {
	u := &upkeep{r: r, looked: make(chan struct{}), streams: make(map[string]*upkept),
		uploads: make(chan struct{}, uploadsTogether), ships: make(chan struct{}, shipsTogether),
		drops: make(chan struct{}, dropsTogether), signs: make(chan struct{}, signsTogether)}
	u.ctx, u.cancel = context.WithCancel(context.Background())
	return u
}

// stop ends all jobs, in the middle of a request if need be.
func (u *upkeep) stop() {
	u.cancel()
	u.jobs.Wait()
}

// run looks at all streams until stop is called. The first look starts no job, so that a registry
// that is closed at once has changed nothing.
func (u *upkeep) run() {
	interval := cmp.Or(u.r.o.BackgroundInterval, backgroundIntervalDefault)
	unmark := disk.MarkServed(u.r.root)
	defer unmark()
	u.lookAtAll(false)
	close(u.looked)
	for rest := interval; wait.Sleep(u.ctx, rest) == nil; {
		began := time.Now()
		u.lookAtAll(true)
		rest = max(interval, restAfter(began))
	}
}

// restAfter returns how long to rest after a look that began at the given time.
func restAfter(began time.Time) time.Duration { return min(restFactor*time.Since(began), restMax) }

func (u *upkeep) lookAtAll(work bool) {
	names, err := u.r.Names()
	if err != nil {
		u.r.log.Error("background work cannot list the streams", "err", err)
		return
	}
	listed := make(map[string]bool, len(names))
	for _, name := range names {
		if u.ctx.Err() != nil {
			return
		}
		listed[name] = true
		k := u.stream(name)
		if u.look(k) && work {
			u.startJobs(k)
		}
		if work {
			u.tendEvidence(k)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for name, k := range u.streams {
		if listed[name] || u.r.writer(name) != nil { // it may have been created during this look
			continue
		}
		u.setTier(k, stream.Info{})
		if k.settings = (fileStamp{}); !k.working.Load() && !k.shipping.Load() && !k.evidence.busy.Load() {
			delete(u.streams, name)
		}
	}
}

func (u *upkeep) stream(name string) *upkept {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.streams[name] == nil {
		u.streams[name] = &upkept{name: name}
	}
	return u.streams[name]
}

// setTier returns the uploader for a stream's settings, or nil if they have no bucket. An uploader for other
// settings is stopped.
func (u *upkeep) setTier(k *upkept, info stream.Info) *uploader {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := u.r.writer(k.name); s != nil && s.Info().ID == info.ID {
		info = s.Info() // it may have been altered since info was read
	}
	if k.uploader != nil && !k.uploader.Serves(info) {
		k.uploader.cancel()
		k.retired, k.uploader = k.uploader.Worker, nil
	}
	if k.uploader == nil && info.Tier != "" {
		k.uploader = &uploader{Worker: tier.NewWorker(info, u.r.o.Tier, &u.buckets)}
		k.uploader.Succeed(k.retired)
		k.retired = nil
		k.uploader.ctx, k.uploader.cancel = context.WithCancel(u.ctx)
		k.stale.Store(true)
	}
	return k.uploader
}

// startJobs starts what is due for a stream, unless such a job is queued or running.
func (u *upkeep) startJobs(k *upkept) {
	k.mu.Lock()
	w := k.uploader
	k.mu.Unlock()
	if w != nil && !k.shipping.Load() && w.ShipDue() {
		u.start(w.ctx, &k.shipping, u.ships, func(func()) { w.Ship(w.ctx) })
	}
	if k.working.Load() {
		return
	}
	work := func(ctx context.Context, slots chan struct{}, job func()) {
		u.start(ctx, &k.working, slots, func(func()) {
			job()
			k.stale.Store(true)
		})
	}
	dropEnd, recovering := k.found.dropEnd, k.found.unrecovered
	switch {
	case w != nil && dropEnd > 0 && w.DropDue(dropEnd):
		work(w.ctx, u.uploads, func() { u.dropTiered(k.name, w) })
	case w != nil && w.UploadDue():
		work(w.ctx, u.uploads, func() { _ = w.Upload(w.ctx) }) // it logs and counts its failures
	case (recovering || w == nil && dropEnd > 0) && time.Now().After(k.retry) && u.r.writer(k.name) == nil:
		work(u.ctx, u.drops, func() { u.openAndClose(k, recovering) })
	}
}

// start runs a job once it has a slot. Jobs get slots in the order in which they were started. A job may
// release its slot before it ends.
func (u *upkeep) start(ctx context.Context, busy *atomic.Bool, slots chan struct{}, job func(release func())) {
	busy.Store(true)
	u.jobs.Go(func() {
		defer busy.Store(false)
		select {
		case slots <- struct{}{}:
			release := sync.OnceFunc(func() { <-slots })
			defer release()
			job(release)
		case <-ctx.Done():
		}
	})
}

// writer returns the stream if the registry has it open for writing. That does not count as a use.
func (r *Registry) writer(name string) *stream.Stream {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[name]; e != nil && !e.closing {
		s, _ := e.view.(*stream.Stream)
		return s
	}
	return nil
}

// tierOf returns OpenOptions.Tier for a writer. Unless the registry's options have their own, the writer
// shares the upkeep's Worker, so that opening and closing it interrupts no upload and resets no counter.
func (r *Registry) tierOf(name string) func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	switch {
	case r.o.Stream.Tier != nil:
		return r.o.Stream.Tier
	case r.upkeep == nil:
		return tier.Attend(r.o.Tier)
	}
	return func(s *stream.Stream, _ stream.Tier) (stream.Tier, error) {
		w := r.upkeep.setTier(r.upkeep.stream(name), s.Info())
		if w == nil {
			return nil, errors.New("the stream no longer has a bucket")
		}
		return w.Attach(s), nil
	}
}

// uploadsWhileOpen reports whether segments wait for a Tier that ends when the stream is closed.
func (r *Registry) uploadsWhileOpen(e *entry) bool {
	if r.o.Stream.Tier == nil {
		return false
	}
	stats, err := e.view.Stats()
	t := stats.Tier
	return err == nil && t != nil && !t.Waiting.IsZero() && !t.Fenced && !t.Forked
}
