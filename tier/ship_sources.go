package tier

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/replays"
	"example.com/ledger/internal/format/metafile"
)

// A replay cannot start from outputs whose inputs are lost, and a restore cannot take them back: they may have been
// acted on. So a stream's records go to the bucket only after those of the streams that it follows from. For example,
// before the fills up to 70 are stored, the orders are, up to where they ended once the fills had been read.
//
// That is an effort and no condition, because an input's trouble must not stop the uploads of its output, and an
// input without a tail has nothing to store until it seals. So each manifest and piece also records where the sources
// ended, and a restore compares that with what it got: see CheckReplays.

// A sourceEnd is how far a stream went when records that may follow from it had been read.
type sourceEnd struct {
	Stream string `json:"stream"`
	Name   string `json:"name"`
	End    uint64 `json:"end,string"`
}

const (
	// surveyShare lets a directory's survey last so many times as long as it took, which bounds its share of the time.
	surveyShare = 50
	// sourceWaitMax bounds the wait for a source that another process uploads.
	sourceWaitMax = time.Minute
)

var (
	surveys sync.Map // a *cachedSurvey by directory, which all its streams share
	writers sync.Map // by stream ID and directory, the *Worker of each stream that this process has open for writing
)

type cachedSurvey struct {
	mu     sync.Mutex
	survey *replays.Survey
	until  time.Time
}

func surveyAround(dir string) *replays.Survey {
	root := replays.RootOf(absolute(dir))
	entry, _ := surveys.LoadOrStore(root, new(cachedSurvey))
	c := entry.(*cachedSurvey)
	c.mu.Lock()
	defer c.mu.Unlock()
	if began := time.Now(); c.survey == nil || began.After(c.until) {
		c.survey = replays.Find(root, nil)
		c.until = time.Now().Add(surveyShare * time.Since(began))
	}
	return c.survey
}

func absolute(dir string) string {
	if whole, err := filepath.Abs(dir); err == nil {
		return whole
	}
	return dir
}

type writerKey struct {
	id  [16]byte
	dir string
}

func (w *Worker) key() writerKey { return writerKey{w.info.ID, absolute(w.dir)} }

// sourcesOf is storeSources, once for all that is stored of src.
func (t *Tier) sourcesOf(ctx context.Context, src *source) []sourceEnd {
	if src.sources == nil {
		src.sources = new(t.storeSources(ctx, src))
	}
	return *src.sources
}

// storeSources brings the streams that src follows from to their buckets, and returns where they end.
func (t *Tier) storeSources(ctx context.Context, src *source) (ends []sourceEnd) {
	survey := surveyAround(t.dir)
	for _, l := range survey.Sources(t.info.ID) {
		end, err := survey.End(l)
		if err != nil {
			t.o.Logger.Warn("tier: a source of the stream cannot be read", "stream", t.dir, "source", l.Name, "err", err)
			continue
		}
		ends = append(ends, sourceEnd{Stream: metafile.FormatID(l.Info.ID), Name: l.Name, End: end})
		own, isOwn := writers.Load(writerKey{l.Info.ID, l.Info.Dir})
		switch {
		case src.cut != nil && src.cut.ShipOther != nil:
			src.cut.ShipOther(ctx, l.Info.ID)
		case isOwn:
			own.(*Worker).shipUpTo(ctx, end)
		case t.o.writer != nil: // a command that uploads once does not wait
			t.awaitSource(ctx, l, end)
		}
	}
	return ends
}

// shipUpTo stores the newest records now, unless the bucket has those below end.
func (w *Worker) shipUpTo(ctx context.Context, end uint64) {
	w.mu.Lock()
	due := w.settings.TailSeconds > 0 && !w.stopped() && uint64(max(w.stats.SafeSeq, w.stats.EndSeq)) < end
	w.tail.shipping = w.tail.shipping || due
	w.mu.Unlock()
	if !due {
		return
	}
	if t, err := w.tier(); err == nil {
		_, _ = t.ShipTail(ctx) // the Worker's own turn meets the same error, and reports it
	}
}

// awaitSource waits about one interval of its tail until another process has stored a source's records below end.
// Storing them from here would interleave the pieces of two writers.
func (t *Tier) awaitSource(ctx context.Context, l *replays.Log, end uint64) {
	if l.Info.Tier == "" {
		return
	}
	other, settings, err := OpenStream(l.Info.Dir, Options{Patience: -1})
	if err != nil || settings.TailSeconds == 0 {
		return
	}
	interval := timemath.Duration(int64(settings.TailSeconds), 1)
	limit := min(interval, sourceWaitMax-2*hostPoll) + 2*hostPoll
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		root, err := other.newestRoot(ctx)
		if err != nil {
			return
		}
		stored, err := other.store.tailEnd(ctx, root)
		if err != nil || stored >= end || wait.Sleep(ctx, hostPoll/2) != nil {
			return
		}
	}
}
