package server

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// signsTogether is how many closed streams are signed at the same time.
const signsTogether = 2

// An idleEvidence is what an upkeep knows of the tamper evidence of a stream that no writer of the registry signs.
type idleEvidence struct {
	busy    atomic.Bool
	figures atomic.Pointer[Figures] // nil while the registry has the stream open

	// The job owns these while busy is set.
	next     time.Time
	stamp    fileStamp // of the stream at the last success
	failures uint64
	failure  string
}

// tendEvidence signs and anchors a closed stream once per interval, if it has changed. Without a key it only
// collects the figures.
func (u *upkeep) tendEvidence(k *upkept) {
	e, info := &k.evidence, k.found.info
	if !info.Evidence || info.Durability == stream.Replicated || u.r.writer(k.name) != nil {
		e.figures.Store(nil)
		return
	}
	if e.busy.Load() || time.Now().Before(e.next) && e.figures.Load() != nil {
		return
	}
	u.startYielding(&e.busy, u.signs, func(ctx context.Context) {
		e.next = time.Now().Add(cmp.Or(u.r.o.Evidence.Interval, evidence.IntervalDefault))
		stamp := evidenceStamp(info.Dir)
		if stamp.same(e.stamp) && e.figures.Load() != nil {
			return
		}
		f, err := u.signIdle(ctx, k.name, info)
		if e.stamp = stamp; u.ctx.Err() == nil {
			u.noteSigning(k, f, err)
		}
	})
}

// startYielding is start for a job that gives its slot to the next one when it has to wait for a bucket or an anchor.
func (u *upkeep) startYielding(busy *atomic.Bool, slots chan struct{}, job func(context.Context)) {
	u.start(u.ctx, busy, slots, func(release func()) {
		ctx, done := wait.Releasing(u.ctx, stallTime, release)
		defer done()
		job(ctx)
	})
}

// evidenceStamp changes with the records and with the newest file of the evidence log.
func evidenceStamp(dir string) fileStamp {
	content, log := contentStamp(dir), stampOf(nil, newestEvidenceFile(dir))
	return fileStamp{content.sum ^ log.sum, content.valid && log.valid}
}

func newestEvidenceFile(dir string) string {
	files, _ := os.ReadDir(evidencelog.Folder(dir)) // signing reports the error
	for _, f := range slices.Backward(files) {
		if _, _, ok := evidencelog.ParseName(f.Name()); ok {
			return filepath.Join(evidencelog.Folder(dir), f.Name())
		}
	}
	return ""
}

// signIdle signs through a reader, so it takes no writer's lock. Only a crashed stream is opened, to recover it.
func (u *upkeep) signIdle(ctx context.Context, name string, info stream.Info) (f Figures, err error) {
	f.info = info
	bucket := tier.NewRemote(u.ctx, info.Dir, u.r.o.Tier)
	defer func() { err = errors.Join(err, bucket.Close()) }()
	r, err := stream.OpenReaderWith(info.Dir, stream.ReadOptions{Remote: bucket})
	if f.err = err; err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if f.stats, f.err = r.Stats(); f.err != nil || len(u.r.o.Evidence.Keys) == 0 {
		return f, f.err
	}
	if f.stats.Unsynced > 0 || f.stats.DurableSeq < f.stats.NextSeq {
		_ = u.r.withBriefWriter(name, nil, (*stream.Stream).Sync) // if another writer has it, that one syncs
	}
	f.stats.Evidence = &stream.EvidenceStats{Anchors: len(u.r.o.Evidence.Anchors)}
	log, err := evidence.Open(r, u.r.o.Evidence)
	if err != nil {
		return f, err
	}
	_, err = log.Checkpoint(ctx)
	if s, unreadable := log.Status(ctx); unreadable == nil {
		e := f.stats.Evidence
		e.SignedSeq, e.SignedAt = stream.Seq(s.SignedSeq), s.SignedAt
		e.AnchoredSeq, e.AnchoredAt = stream.Seq(s.AnchoredSeq), s.AnchoredAt
	}
	return f, err
}

// noteSigning keeps the figures, and logs a failure unless it repeats the last one.
func (u *upkeep) noteSigning(k *upkept, f Figures, err error) {
	e, text := &k.evidence, errorText(err)
	if err != nil {
		e.failures, e.stamp = e.failures+1, fileStamp{}
	}
	if err != nil && text != e.failure && !errors.Is(err, stream.ErrNotFound) {
		u.r.log.Error("checkpoint not signed or not anchored; it will be retried", "stream", k.name, "err", err)
	}
	if e.failure = text; f.stats.Evidence != nil {
		f.stats.Evidence.Failures, f.stats.Evidence.Error = e.failures, text
		f.stats.Evidence.Tampered = errors.Is(err, evidence.ErrTampered)
	}
	e.figures.Store(&f)
}
