package server

import (
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/host"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

const (
	// inspectEvery is how often a stream is read although its files look the same.
	inspectEvery = 10 * time.Minute
	// timeGrain is the coarsest resolution of file times: a newer file can change again and keep its time.
	timeGrain = 2 * time.Second
)

// A fileStamp differs after files have changed. The zero value differs from everything.
type fileStamp struct {
	sum   uint64
	valid bool
}

func (s fileStamp) same(other fileStamp) bool { return s.valid && s == other }

// stampOf returns the stamp of some bytes, and of the sizes and times of files, which may be missing.
func stampOf(content []byte, paths ...string) fileStamp {
	h, valid := fnv.New64a(), true
	_, _ = h.Write(content)
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			_, _ = fmt.Fprintln(h, path, info.Size(), info.ModTime().UnixNano())
			valid = valid && time.Since(info.ModTime()).Abs() > timeGrain
		}
	}
	return fileStamp{h.Sum64(), valid}
}

// contentStamp changes with an append, a seal, a drop, a consumer's commit, a new string, a checkpoint, an
// adoption, or a larger set.
func contentStamp(dir string) fileStamp {
	read := func(path ...string) []byte {
		b, _ := streamdir.Read(disk.OS(), filepath.Join(path...), streamdir.SmallMax) // an inspection reports errors
		return b
	}
	content := read(dir, metafile.CursorFile)
	content = content[:min(len(content), metafile.BellAt)] // readers change the bell
	consumers, _ := os.ReadDir(filepath.Join(dir, metafile.Consumers))
	for _, c := range consumers {
		if c.Type().IsRegular() {
			content = append(content, read(dir, metafile.Consumers, c.Name())...)
		}
	}
	paths := []string{dir, filepath.Join(dir, metafile.Tier), filepath.Join(dir, "..", metafile.PartitionsFile),
		filepath.Join(dir, metafile.DictionaryFile)}
	signed, _ := os.ReadDir(filepath.Join(dir, metafile.Evidence))
	for _, e := range signed {
		paths = append(paths, filepath.Join(dir, metafile.Evidence, e.Name()))
	}
	return stampOf(content, paths...)
}

// An inspection is what was last read of a stream. Its size does not depend on the stream's.
type inspection struct {
	info    stream.Info
	stamp   fileStamp
	at      time.Time
	restEnd time.Time // a stream that changes all the time is not read again before
	failed  bool

	dropEnd     stream.Seq          // of the oldest segment that retention would drop; 0 if there is none
	ageing      []retention.Segment // those that the rules by age will select next
	unrecovered bool                // it has records that only a writer can seal or make durable
}

// look brings k up to date, and reports whether the stream can have work. A stream without a bucket and
// without a policy costs one system call.
func (u *upkeep) look(k *upkept) bool {
	dir, found := u.r.dir(k.name), &k.found
	if stamp := stampOf(nil, filepath.Join(dir, metafile.StreamFile)); !stamp.same(k.settings) {
		info, err := stream.ReadInfo(dir)
		if err != nil {
			u.noteInspection(k, Figures{info: found.info, err: err})
			return false
		}
		if k.settings, *found = stamp, (inspection{info: info}); info.Tier == "" {
			u.setTier(k, info)
		}
	}
	info := found.info
	if info.Durability == stream.Replicated || info.Tier == "" && info.Retention.IsZero() {
		return false
	}
	writer := u.r.writer(k.name)
	if writer != nil && (info.Tier == "" || u.r.o.Stream.Tier != nil) { // it does its own work
		if u.r.o.Stream.Tier != nil {
			u.setTier(k, stream.Info{})
		}
		k.stale.Store(true)
		return false
	}
	now, stamp := time.Now(), contentStamp(dir)
	changed := !stamp.same(found.stamp) || now.Sub(found.at) > inspectEvery || found.hasAged(now)
	if now.After(found.restEnd) && (k.stale.Swap(false) || changed || found.failed) {
		*found = inspection{info: info, stamp: stamp, at: now}
		u.noteInspection(k, u.inspect(k, writer))
		found.restEnd = time.Now().Add(restAfter(now))
	}
	return true
}

// hasAged reports whether a rule by age has come to select another segment.
func (i *inspection) hasAged(now time.Time) bool {
	return len(ageRules(i.info.Retention).Select(i.ageing, retention.Totals{}, now, i.info.Schema.Unit())) > 0
}

func ageRules(p retention.Policy) retention.Policy {
	return retention.Policy{MaxAge: p.MaxAge, MaxWriteAge: p.MaxWriteAge}
}

// noteInspection keeps a stream's figures, and logs the first of a run of failures.
func (u *upkeep) noteInspection(k *upkept, f Figures) {
	k.mu.Lock()
	before := k.figures.err
	k.figures = f
	k.mu.Unlock()
	k.found.failed = f.err != nil
	if f.err != nil && before == nil && !errors.Is(f.err, stream.ErrNotFound) && !errors.Is(f.err, stream.ErrClosed) {
		u.r.log.Error("background work cannot read the stream", "stream", k.name, "err", f.err)
	}
}

// inspect reads a stream, through its writer if that is not nil, fills in k.found and tells the uploader.
func (u *upkeep) inspect(k *upkept, writer *stream.Stream) Figures {
	found := &k.found
	f := Figures{info: found.info}
	w := u.setTier(k, found.info)
	var v host.View = writer
	if writer == nil || writer.Info().ID != found.info.ID {
		r, err := stream.OpenReader(found.info.Dir)
		if f.err = err; err != nil {
			return f
		}
		defer r.Close()
		v = r
	}
	if w != nil {
		f.err = w.Observe(v)
	}
	if f.err == nil {
		f.stats, f.err = v.Stats()
	}
	if f.err == nil {
		found.unrecovered = f.stats.Unsynced > 0 || f.stats.DurableSeq < f.stats.NextSeq
		f.err = found.readSegments(localView{v, f.stats})
	}
	return f
}

// A localView takes the consumers from statistics. A writer would ask the bucket for their lag times.
type localView struct {
	host.View
	stats stream.Stats
}

func (v localView) Consumers() ([]stream.ConsumerInfo, error) {
	return v.stats.Consumers, v.stats.ConsumersErr
}

// readSegments finds what retention would drop now, and what it will drop next as time passes.
func (i *inspection) readSegments(v host.View) error {
	snap, err := v.Snapshot()
	if err != nil {
		return err
	}
	segments, err := snap.Segments()
	if err = errors.Join(err, snap.Close()); err != nil {
		return err
	}
	policy, unit := i.info.Retention, i.info.Schema.Unit()
	for _, g := range segments {
		if g.State != "sealed" {
			i.unrecovered = i.unrecovered || g.State == "sealing" || g.Count >= uint64(i.info.Capacity)
			continue
		}
		s := retention.Segment{MaxTime: g.MaxTime, SealedAt: g.SealedAt}
		switch {
		case len(ageRules(policy).Select([]retention.Segment{s}, retention.Totals{}, i.at, unit)) > 0:
		case i.ageing == nil:
			i.ageing = []retention.Segment{s, s}
		default:
			if s.MaxTime < i.ageing[0].MaxTime {
				i.ageing[0] = s
			}
			if first := i.ageing[1].SealedAt; first == 0 || s.SealedAt != 0 && s.SealedAt < first {
				i.ageing[1] = s
			}
		}
	}
	if policy.IsZero() {
		return nil
	}
	plan, err := host.PlanRetention(v, policy, time.Now())
	if len(plan) > 0 {
		i.dropEnd = stream.Seq(plan[0].End)
	}
	return err
}
