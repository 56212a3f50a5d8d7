package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// An Archiver gives a node access to buckets: see Options.Tier.
type Archiver = tierapi.Archiver

// A TierReport is what an operation on a bucket did.
type TierReport = tierapi.Report

// tiering is a node's work on buckets. It owns the open buckets, which outlive engines as snapshots do, and the
// pace of uploads.
//
// Each engine runs supervise, which starts a worker for each tiered stream, and each request file gets a goroutine.
// Callers and the transport run the rest. It takes mu, tiered.mu and pacer.mu, never two of them together, and
// holds none while it waits for the log or a bucket's response. Only tiered.floorTurn, which comes before all other
// locks, is held during those waits.
type tiering struct {
	node    tierNode
	o       *Options
	fsys    disk.FS
	roles   *roles
	level   *atomic.Uint32  // of the format
	cluster string          // its ID, which owns the buckets
	ctx     context.Context // the node's
	done    *sync.WaitGroup // the goroutines that Close waits for
	pacer   pacer
	kept    *keptStates

	removals sync.Map // by the ID of a removed stream: whether its bucket has been told

	mu      sync.Mutex
	buckets map[[16]byte]*tiered // by stream ID
}

// A tierNode is the part of a Node that tiering uses.
type tierNode interface {
	nodeView
	current(ctx context.Context) (*engine, error)
	each(ctx context.Context, name string, f func(*engine, *listed) error) error
}

// set sets the bucket of a stream or of a whole set. r.Settings is the String of a tier.Settings, or ""
// for no bucket. No object is moved. The leader first checks that it can write there; every other node
// needs access, too. Errors: ErrNotLeader, ErrBusy, ErrUnknown, ErrLevel, stream.ErrOption,
// stream.ErrNotFound, tier.ErrUnavailable for an empty bucket that the cluster has used, and those of the bucket.
// With r.Afresh it accepts a bucket that has lost what the cluster stored there.
func (t *tiering) set(ctx context.Context, name string, r TierRequest) error {
	settings, afresh := r.Settings, r.Afresh
	e, l, err := t.node.lookup(ctx, name)
	if err != nil {
		return err
	}
	if l.set != [16]byte{} && l.name == name {
		return fmt.Errorf("%w: %s is one partition; a replicated set has one bucket", stream.ErrOption, name)
	}
	if err := l.compaction.CheckSettings(retention.Policy{}, settings); err != nil {
		return err
	}
	if err := t.node.requireLevel(ctx, state.LevelTiers, "buckets"); err != nil {
		return err
	}
	x := state.NewTier{From: l.tier.Generation}
	if settings != "" {
		if t.o.Tier == nil {
			return errNoArchiver
		}
		var compact bytes.Buffer
		if err := json.Compact(&compact, []byte(settings)); err != nil {
			return fmt.Errorf("%w: tier settings: %w", stream.ErrOption, err)
		}
		x.Settings = compact.String()
		if compresses(x.Settings) {
			if err := t.node.requireLevel(ctx, state.LevelCompressed, "compressed buckets"); err != nil {
				return err
			}
		}
		if !afresh {
			if err := t.recognize(ctx, e, x.Settings); err != nil {
				return err
			}
		}
		if err := t.o.Tier.Probe(ctx, x.Settings); err != nil {
			return err
		}
		x.Same = !afresh && locationOf(x.Settings) == locationOf(l.tier.Settings)
	}
	err = e.keepers.alter(ctx, name, r.Principal, stream.Change{Tier: &x.Settings},
		command.Command{Kind: command.SetTier, Stream: l.number}, x)
	if err == nil {
		t.recordRemovals(ctx, e, func(gone *state.Stream) bool { return setOf(gone) == name })
	}
	return err
}

// compresses reports whether the settings of a bucket ask for compression.
func compresses(settings string) bool {
	var s struct{ Compress bool }
	_ = json.Unmarshal([]byte(settings), &s) // Probe reports invalid settings
	return s.Compress
}

// recognize refuses an empty bucket that a stream of the cluster has: it is the mount point of a missing share.
func (t *tiering) recognize(ctx context.Context, e *engine, settings string) error {
	r, ok := t.o.Tier.(tierapi.Recognizer)
	if !ok || !e.catalog.anyTier(settings, func(state.Tier) bool { return true }) {
		return nil
	}
	return r.Recognize(ctx, settings)
}

// anyTier reports whether f holds for a stream that has the bucket of the settings.
func (c *catalog) anyTier(settings string, f func(state.Tier) bool) bool {
	at := locationOf(settings)
	return slices.ContainsFunc(c.tiered(), func(l *listed) bool {
		return f(l.tier) && locationOf(l.tier.Settings) == at
	})
}

// hasUsedBucket reports whether the log shows that a stream's bucket has objects. SetTier leaves one, but the first
// generation may be that of an adopted stream, which never was probed.
func hasUsedBucket(t state.Tier) bool {
	return t.Uploaded > 0 || t.Generation > 1 || t.Previous.Owner != ""
}

// locationOf returns the part of valid settings that says where the bucket is.
func locationOf(settings string) (at struct{ URL, Endpoint string }) {
	_ = json.Unmarshal([]byte(settings), &at) // "" has none
	at.URL = strings.TrimRight(at.URL, "/")
	return at
}

// upload uploads the sealed segments of a stream or set now. The leader also does that every few
// seconds. It then brings back the expired records that the settings keep. Errors: those of set,
// tier.ErrFenced, tier.ErrForked.
func (t *tiering) upload(ctx context.Context, name, principal string) (TierReport, error) {
	return t.each(ctx, name, func(j *tierJob) (TierReport, error) {
		j.principal = principal
		errSeen := j.uploadSeen(ctx)
		r, err := j.uploadSealed(ctx)
		if err == nil {
			r.Reinstated, err = j.reinstate(ctx)
		}
		return r, cmp.Or(err, errSeen)
	})
}

// adopt makes this cluster the owner of the bucket of a stream or set, and fences the previous one.
// It is needed after a restore or RecoverAlone. Errors: those of set, and tier.ErrForked if the
// bucket has records that the cluster lacks.
func (t *tiering) adopt(ctx context.Context, name string) error {
	var refusals []error
	_, err := t.each(ctx, name, func(j *tierJob) (TierReport, error) {
		err := j.withCut(ctx, func(c tierapi.Cut) error { return j.bucket.inOrder(j.bucket.Adopt(ctx, c)) })
		if errors.Is(err, tierapi.ErrForked) { // the other partitions may be intact
			refusals = append(refusals, err)
			return TierReport{}, nil
		}
		return TierReport{}, err
	})
	return errors.Join(append(refusals, err)...)
}

func (t *tiering) repair(ctx context.Context, name string) (TierReport, error) {
	return t.each(ctx, name, func(j *tierJob) (r TierReport, err error) {
		err = j.withCut(ctx, func(c tierapi.Cut) (err error) {
			r, err = j.bucket.Repair(ctx, c)
			return err
		})
		return r, err
	})
}

// each calls f for a stream, or for each partition. It adds up the counts; sequence numbers
// are those of the last partition.
func (t *tiering) each(ctx context.Context, name string,
	f func(*tierJob) (TierReport, error)) (sum TierReport, err error) {
	if _, err := t.node.leading(ctx); err != nil {
		return sum, err
	}
	if err := t.node.Barrier(ctx); err != nil {
		return sum, err
	}
	err = t.node.each(ctx, name, func(e *engine, l *listed) error {
		j, err := t.job(e, l)
		if err != nil {
			return err
		}
		r, err := f(j)
		if err == nil {
			j.bucket.commands.Add(1)
		}
		r.Segments, r.Bytes = r.Segments+sum.Segments, r.Bytes+sum.Bytes
		r.Deleted, r.Locked = r.Deleted+sum.Deleted, r.Locked+sum.Locked
		r.Erased += sum.Erased
		sum = r
		return err
	})
	return sum, err
}

// A tierJob is work on one stream's bucket under one generation of its settings. The log refuses
// its commands once they have changed.
type tierJob struct {
	owner  *tiering
	e      *engine
	l      *listed
	bucket *tiered
	term   uint64

	principal string // who has asked for an expiry or an upload; "" for the leader's own work
}

func (t *tiering) job(e *engine, l *listed) (*tierJob, error) {
	j := &tierJob{owner: t, e: e, l: l, bucket: t.bucketOf(l.id, e.store.Dir(l.name)), term: t.node.Leader().Term}
	switch {
	case l.tier.Settings == "":
		return j, fmt.Errorf("%w: %s has no bucket; see ledgerctl tier set", stream.ErrOption, l.name)
	case j.bucket.Bucket == nil:
		return j, errNoArchiver
	}
	return j, nil
}

// current returns the job's stream as it is listed now, or nil if it is gone or has other settings.
func (j *tierJob) current() *listed {
	now := j.e.catalog.find(j.l.name)
	if now == nil || now.id != j.l.id || now.tier.Generation != j.l.tier.Generation {
		return nil
	}
	return now
}

// applied returns what this node knows of the bucket now.
func (j *tierJob) applied() state.Tier {
	if now := j.current(); now != nil {
		return now.tier
	}
	return j.l.tier
}

// target returns the bucket with the progress that this node has applied.
func (j *tierJob) target() tierapi.Target {
	t := j.applied()
	return tierapi.Target{Stream: j.l.id, Settings: t.Settings, Term: j.term, Uploaded: t.Uploaded,
		Generation: t.Generation, Used: hasUsedBucket(t) || j.e.catalog.anyTier(t.Settings, hasUsedBucket)}
}

// check reads the bucket.
func (j *tierJob) check(ctx context.Context) error {
	return j.bucket.inOrder(j.bucket.Check(ctx, j.target()))
}

// propose logs command.Uploaded or command.Expire.
func (j *tierJob) propose(ctx context.Context, a audit, kind command.Kind, p state.Progress) error {
	p.Generation = j.l.tier.Generation
	return a.propose(ctx, j.e, j.l.name, command.Command{Kind: kind, Stream: j.l.number}, p)
}

// upload uploads what a quorum has confirmed, and then logs how far the bucket is.
func (j *tierJob) upload(ctx context.Context) (sum TierReport, err error) {
	err = j.withCut(ctx, func(c tierapi.Cut) error {
		stored := j.bucket.files.Begin(stampOf(c))
		r, err := j.bucket.Upload(ctx, c)
		stored(err == nil)
		sum.Segments, sum.Bytes, sum.End = sum.Segments+r.Segments, sum.Bytes+r.Bytes, r.End
		return j.bucket.inOrder(err)
	})
	if bad, ok := errors.AsType[*disk.CorruptError](err); ok {
		j.e.noticed(bad.Path) // a local file is replaced from another node
	}
	j.bucket.update(func(s *stream.TierStats) { s.Uploaded += sum.Bytes })
	if sum.End > j.target().Uploaded {
		err = errors.Join(err, j.propose(ctx, audit{}, command.Uploaded, state.Progress{Below: sum.End}))
	}
	return sum, err
}

// quorumWait is for how many election timeouts uploadSealed waits for checksums.
const quorumWait = 40

// uploadSealed is upload, but waits until a quorum has confirmed all segments that have ended.
func (j *tierJob) uploadSealed(ctx context.Context) (sum TierReport, err error) {
	end, err := j.e.store.SealedEnd(j.l.number)
	for waited := 0; err == nil; waited++ {
		var r TierReport
		r, err = j.upload(ctx)
		sum.Segments, sum.Bytes, sum.End = sum.Segments+r.Segments, sum.Bytes+r.Bytes, r.End
		if err != nil || r.End >= end {
			break
		}
		if r.Segments > 0 {
			waited = 0
		}
		if waited == 4*quorumWait {
			err = fmt.Errorf("%w: no quorum has confirmed the checksums of %s from %d on; see ledgerctl cluster status",
				ErrBusy, j.l.name, r.End)
		}
		pause(ctx, j.owner.o.ElectionTimeout/4)
	}
	return sum, err
}

// shipOther implements tierapi.Cut.ShipOther.
func (j *tierJob) shipOther(ctx context.Context, id [16]byte) {
	for _, l := range j.e.catalog.where(func(l *listed) bool { return l.id == id }) {
		var schedule tierapi.Schedule
		_ = json.Unmarshal([]byte(l.tier.Settings), &schedule) // a stream without a bucket has no tail
		if schedule.TailSeconds == 0 {
			continue
		}
		if other, err := j.owner.job(j.e, l); err == nil {
			_ = other.shipTail(ctx) // its own worker meets the same error, and reports it
		}
	}
}

// While a node is busy with appends, its uploads together may take paceBase more than the
// appends do. A backlog then always shrinks, and costs the appends little processor time.
const (
	paceBase   = 16 << 20 // bytes per second
	paceBusy   = 100      // appends per second
	paceWindow = 200 * time.Millisecond
)

// A pacer slows a node's uploads down in favour of its appends.
type pacer struct {
	appends, bytes atomic.Int64 // since sampled

	mu      sync.Mutex
	sampled time.Time
	rate    float64   // bytes per second; 0 is no limit
	next    time.Time // when the bytes that were granted are paid for
}

func (p *pacer) appended(bytes int64) {
	p.appends.Add(1)
	p.bytes.Add(bytes)
}

// delay returns how long an upload has to wait before it sends n bytes.
func (p *pacer) delay(now time.Time, n int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if elapsed := now.Sub(p.sampled); elapsed >= paceWindow {
		appends, bytes := float64(p.appends.Swap(0)), float64(p.bytes.Swap(0))
		if p.rate, p.sampled = 0, now; appends >= paceBusy*elapsed.Seconds() {
			p.rate = paceBase + bytes/elapsed.Seconds()
		}
	}
	if p.rate == 0 {
		return 0
	}
	if earliest := now.Add(-paceWindow / 10); p.next.Before(earliest) { // late wake-ups are made up for
		p.next = earliest
	}
	p.next = p.next.Add(time.Duration(float64(n) / p.rate * float64(time.Second)))
	return p.next.Sub(now)
}

// paceUpload waits until n more bytes may be uploaded.
func (t *tiering) paceUpload(ctx context.Context, bytes int) {
	if d := t.pacer.delay(time.Now(), bytes); d > 0 {
		pause(ctx, d)
	}
}
