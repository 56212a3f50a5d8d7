package tier

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// An observation is what a Worker knows of the stream on the disk.
type observation struct {
	end     stream.Seq      // of the records
	waiting []sealedSegment // those that the bucket was not known to have, oldest first
	owner   tierState       // without its End
	stamp   string          // changes with the settings of the stream and of its set
	files   string          // see stampFiles
}

type sealedSegment struct {
	end stream.Seq
	at  int64 // when it was sealed, in Unix milliseconds
}

// oldestAbove returns when the first segment with records from end on was sealed.
func (o *observation) oldestAbove(end stream.Seq) (time.Time, bool) {
	for _, g := range o.waiting {
		if g.end > end {
			return time.UnixMilli(g.at), true
		}
	}
	return time.Time{}, false
}

// A snapshotter is a *stream.Stream or a *stream.Reader.
type snapshotter = interface {
	Snapshot() (*stream.Snapshot, error)
}

// Observe tells w what its stream holds now. It sends no request.
func (w *Worker) Observe(v snapshotter) error {
	owner, _ := readState(disk.OS(), w.dir, metafile.FormatID(w.info.ID)) // an upload reports a damaged file
	owner.End = 0
	var stamp strings.Builder
	for _, name := range []string{metafile.StreamFile, filepath.Join("..", metafile.PartitionsFile)} {
		if info, err := os.Stat(filepath.Join(w.dir, name)); err == nil {
			fmt.Fprintln(&stamp, info.Size(), info.ModTime().UnixNano())
		}
	}
	w.stampFiles()
	w.mu.Lock()
	if owner != w.local.owner && w.stopped() { // it has adopted the bucket
		w.uploads.next = time.Time{}
	}
	w.changed = w.changed || stamp.String() != w.local.stamp
	w.local.owner, w.local.stamp = owner, stamp.String()
	w.mu.Unlock()
	return w.observeRecords(v)
}

func (w *Worker) observeRecords(v snapshotter) error {
	w.observing.Lock()
	defer w.observing.Unlock()
	snap, err := v.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	segments, err := snap.Segments()
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.local.end, w.local.waiting = snap.End(), nil
	for _, g := range segments {
		if end := g.First + stream.Seq(g.Count); g.State == "sealed" && end > w.stats.EndSeq {
			if g.SealedAt == 0 { // the file is older than that field
				g.SealedAt = w.info.CreatedAt.UnixMilli()
			}
			w.local.waiting = append(w.local.waiting, sealedSegment{end, g.SealedAt})
		}
	}
	return nil
}

// Stats returns the figures as of the last observation. It sends no request.
func (w *Worker) Stats() stream.TierStats {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteCaughtUp()
	out := w.stats
	if w.uploads.running && w.t != nil && !w.stopped() { // a long upload commits many roots
		if r := w.t.seen(); r != nil && r.Owner == w.local.owner.Owner && r.Epoch == w.local.owner.Epoch {
			out.EndSeq = max(out.EndSeq, stream.Seq(r.End))
		}
	}
	out.Waiting, _ = w.local.oldestAbove(out.EndSeq)
	out.Expired, out.Reinstated = w.floor.counts()
	out.Requests = w.options.requests.list()
	return out
}
