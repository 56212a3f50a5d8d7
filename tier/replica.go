package tier

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// clusterPatience is short because a node retries by itself, and counts each failure.
const clusterPatience = 20 * time.Second

// ServeCluster is for Options.Tier of package cluster. With it the leader uploads, and every node
// reads, the buckets of replicated streams. Options.Owner and Options.Sync do not apply.
func ServeCluster(o Options) tierapi.Archiver {
	if o.Patience == 0 {
		o.Patience = clusterPatience
	}
	o.Sync = nil
	return archiver{o}
}

type archiver struct{ o Options }

// Probe implements tierapi.Archiver.
func (archiver) Probe(ctx context.Context, settings string) error {
	b, err := openBucket(settings)
	if err != nil {
		return err
	}
	return bucket.Probe(ctx, b)
}

func openBucket(settings string) (bucket.Bucket, error) {
	s, err := SettingsOf(stream.Info{Tier: settings})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	return bucket.Open(s.URL, s.Options)
}

// Open implements tierapi.Archiver.
func (a archiver) Open(dir, cluster string, pace func(context.Context, int)) tierapi.Bucket {
	r := &replica{o: a.o}
	r.o.Owner, r.o.requests, r.o.pace = cluster, new(requestStats), pace
	ctx, cancel := context.WithCancel(context.Background())
	r.Remote, r.cancel = NewRemote(ctx, dir, r.o), cancel
	return r
}

// A replica is the bucket of one replicated stream on one node.
type replica struct {
	*Remote
	o      Options
	cancel context.CancelFunc

	opening sync.Mutex
	t       *Tier
	target  tierapi.Target // for which t was opened
}

// open returns the Tier for a target.
func (r *replica) open(target tierapi.Target) (*Tier, error) {
	r.opening.Lock()
	defer r.opening.Unlock()
	if old := r.target; r.t != nil && old.Settings == target.Settings && old.Term == target.Term &&
		old.Generation == target.Generation {
		r.t.usedByCluster.Store(target.Used)
		return r.t, nil
	}
	t, _, err := openWith(r.dir, stream.Info{Tier: target.Settings}, r.o)
	if err == nil && t.info.ID != target.Stream {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, r.dir)
	}
	if err == nil {
		t.clusterSettings = target.Settings
		t.markFirstLocation()
		t.raiseOwnDays() // another node may record them, and this one lead when they are lowered
		r.t, r.target = t, target
		t.usedByCluster.Store(target.Used)
	}
	return t, err
}

// withCut calls f with the Tier and the stream at c.
func (r *replica) withCut(c tierapi.Cut, what string, f func(*Tier, *source) error) error {
	t, err := r.open(c.Target)
	if err != nil {
		return err
	}
	files, err := t.filesAt(c)
	if err == nil {
		err = f(t, &source{snap: c.Snapshot, durable: c.End, files: files, cut: &c})
	}
	if errors.Is(err, ErrUnavailable) && c.Uploaded > 0 {
		err = missingUploads{err}
	}
	return t.failed(what, err)
}

// filesAt returns the small files of a replica. They describe an ordinary stream, which is what
// a restore creates.
func (t *Tier) filesAt(c tierapi.Cut) (f *smallFiles, err error) {
	f = &smallFiles{content: make(map[string][]byte)}
	maps.Copy(f.content, c.Sidecars)
	for _, x := range c.Consumers {
		if f.content[metafile.Consumers+"/"+x.Name+consumerSuffix], err = x.Encode(); err != nil {
			return nil, err
		}
	}
	f.producersAt = func(end uint64) ([]byte, error) {
		if c.Producers == nil {
			return nil, nil
		}
		table, err := producer.Decode(c.Producers, t.info.ID)
		if err != nil {
			return nil, err
		}
		table.Cut(end, func(b producer.Batch) bool { return b.End() > end })
		return table.Encode(t.info.ID, end), nil
	}
	sizes, err := f.readSettings(t)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(t.dir, metafile.StreamFile)
	if f.content[metafile.StreamFile] == nil {
		return nil, fmt.Errorf("%s: %w", path, fs.ErrNotExist)
	}
	m, err := metafile.DecodeStream(path, f.content[metafile.StreamFile])
	if err != nil {
		return nil, err
	}
	if m.ID != t.id() {
		return nil, stream.ErrStreamChanged
	}
	m.Durability, m.Numbered = stream.Commit.String(), c.Producers != nil
	m.Tier, m.Retention = []byte(c.Settings), c.Retention
	if f.content[metafile.StreamFile], err = m.Encode(); err != nil {
		return nil, err
	}
	if f.set, err = membershipOf(t.dir); err != nil {
		return nil, err
	}
	return f, errors.Join(f.keepEvidence(t, sizes), f.read(t, metafile.DropsFile))
}

// Check implements tierapi.Bucket.
func (r *replica) Check(ctx context.Context, target tierapi.Target) error {
	t, err := r.open(target)
	if err != nil {
		return err
	}
	root, err := t.refresh(ctx)
	if err == nil && t.store.witness() != "" {
		t.noteBucket() // for the time when this node leads
	}
	switch {
	case err != nil:
	case root == nil && target.Uploaded > 0:
		err = lostArchive(t, target)
	case root != nil && root.End < target.Uploaded:
		err = lostUploads(t, target)
	case root != nil && target.Uploaded > 0:
		err = t.checkOwner(tierState{}, root)
	}
	if err == nil {
		t.settleOwnDays(ctx)
	}
	if err == nil || errors.Is(err, ErrFenced) {
		t.updateCatalogue(ctx)
	}
	return t.failed("check", err)
}

// missingUploads is an ErrUnavailable for records that the cluster's log says were uploaded. The bucket
// contradicts the log, so it is ErrCorrupt, too.
type missingUploads struct{ error }

func (e missingUploads) Unwrap() []error { return []error{e.error, ErrCorrupt} }

// lostArchive is the error for a bucket without a root.
func lostArchive(t *Tier, target tierapi.Target) error {
	return t.store.unavailable(fmt.Sprintf("has no manifest on this node, although the cluster uploaded the "+
		"records below %d there", target.Uploaded))
}

func lostUploads(t *Tier, target tierapi.Target) error {
	return fmt.Errorf("%w: the cluster uploaded the records below %d, but %s lacks them on this node; "+
		"check that every node reaches the same bucket, then run ledgerctl tier heal --bucket",
		ErrCorrupt, target.Uploaded, t.store.b)
}

// Upload implements tierapi.Bucket.
func (r *replica) Upload(ctx context.Context, c tierapi.Cut) (tierapi.Report, error) {
	var report UploadReport
	err := r.withCut(c, "upload", func(t *Tier, s *source) error {
		t.work.Lock()
		defer t.work.Unlock()
		if root := t.seen(); root == nil || !t.owns(tierState{}, root) {
			if err := t.takeOver(ctx, s); err != nil {
				return err
			}
		}
		if root := t.seen(); root != nil && root.Index < c.Index && root.End < c.End {
			shipped, err := t.store.tailEnd(ctx, root)
			if err != nil {
				return err
			}
			s.shipped = min(shipped, c.End)
		}
		return t.upload(ctx, s, &report)
	})
	return tierapi.Report{Segments: report.Segments, Bytes: report.Bytes, End: uint64(report.End)}, err
}

// ShipTail implements tierapi.Bucket.
func (r *replica) ShipTail(ctx context.Context, c tierapi.Cut) (end stream.Seq, err error) {
	err = r.withCut(c, "newest records", func(t *Tier, s *source) (err error) {
		t.tail.mu.Lock()
		defer t.tail.mu.Unlock()
		if err = t.refreshOwned(ctx); err == nil {
			end, err = t.shipTail(ctx, t.seen(), s)
		}
		return err
	})
	return end, err
}

// Adopt implements tierapi.Bucket.
func (r *replica) Adopt(ctx context.Context, c tierapi.Cut) error {
	return r.withCut(c, "adopt", func(t *Tier, s *source) error {
		t.work.Lock()
		defer t.work.Unlock()
		return t.adopt(ctx, s, nil)
	})
}

// Repair implements tierapi.Bucket.
func (r *replica) Repair(ctx context.Context, c tierapi.Cut) (tierapi.Report, error) {
	var x RepairReport
	err := r.withCut(c, "repair", func(t *Tier, s *source) (err error) {
		t.work.Lock()
		defer t.work.Unlock()
		x, err = t.repair(ctx, false, func(f func(*source) error) error { return f(s) })
		return err
	})
	return tierapi.Report{Root: x.Root, Relisted: x.Relisted, Uploaded: x.Uploaded}, err
}

// Confirm implements tierapi.Bucket. It does not wait for a running upload.
func (r *replica) Confirm(ctx context.Context, target tierapi.Target,
	chosen []retention.Dropped) ([]retention.Dropped, error) {
	t, err := r.open(target)
	if err != nil {
		return nil, err
	}
	sure, err := t.confirm(ctx, tierState{}, chosen)
	return sure, t.failed("confirm", err)
}

// expireOptions returns the options that erase the records older than so many days, or apply the settings for 0.
func (t *Tier) expireOptions(days int) ExpireOptions {
	if days == 0 {
		return ExpireOptions{BySettings: true}
	}
	return ExpireOptions{Before: Settings{KeepDays: days}.Cutoff(time.Now(), t.info.Schema.Unit())}
}

// Expirable implements tierapi.Bucket.
func (r *replica) Expirable(ctx context.Context, target tierapi.Target, days int) (uint64, error) {
	t, err := r.open(target)
	if err != nil {
		return 0, err
	}
	o := t.expireOptions(days)
	o.DryRun = true
	report, err := t.expire(ctx, o, nil)
	if err != nil || report.Segments == 0 {
		return 0, err
	}
	return uint64(report.First), nil
}

// Expire implements tierapi.Bucket.
func (r *replica) Expire(ctx context.Context, target tierapi.Target, days int, floor uint64) (tierapi.Report, error) {
	t, err := r.open(target)
	if err != nil {
		return tierapi.Report{}, err
	}
	report, err := t.expire(ctx, t.expireOptions(days), &floor)
	return report.shared(), err
}

// Reinstatable implements tierapi.Bucket.
func (r *replica) Reinstatable(ctx context.Context, target tierapi.Target) (none stream.Range, _ error) {
	t, err := r.open(target)
	if err != nil {
		return none, err
	}
	root := t.seen()
	if root == nil {
		return none, nil
	}
	back, err := t.reinstatableRange(ctx, root)
	return back, t.failed("find expired records", err)
}

// Reinstate implements tierapi.Bucket.
func (r *replica) Reinstate(ctx context.Context, target tierapi.Target, floor uint64) (stream.Range, error) {
	t, err := r.open(target)
	if err != nil {
		return stream.Range{}, err
	}
	return t.reinstateFrom(ctx, floor)
}

// Requests implements tierapi.Bucket.
func (r *replica) Requests() []stream.TierRequests { return r.o.requests.list() }

// Cached implements tierapi.Bucket.
func (r *replica) Cached() (bytes int64, misses uint64) { return r.cached() }

// Close implements tierapi.Bucket.
func (r *replica) Close() error {
	r.cancel()
	return r.Remote.Close()
}

// takeOver adopts a bucket that the stream owned before it was replicated.
func (t *Tier) takeOver(ctx context.Context, s *source) error {
	if s.cut.Previous.Owner == "" {
		return nil
	}
	if err := t.adopt(ctx, s, &s.cut.Previous); !errors.Is(err, ErrNone) {
		return err
	}
	return nil
}
