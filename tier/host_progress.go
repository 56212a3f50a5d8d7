package tier

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// These files in the folder metafile.Tier keep the lag right after a restart during an outage. They never
// justify a drop, so errors are ignored: without them the lag is overstated until the bucket answers, and the
// bucket is recognized by less.
const (
	uploadedFile = metafile.TierUploaded
	behindFile   = "behind.json" // the recovery point, while the newest records fail to go up
)

// A progress is the content of one of those files.
type progress struct {
	Version  int        `json:"version"`
	Stream   string     `json:"stream"`
	URL      string     `json:"url"`
	Endpoint string     `json:"endpoint,omitempty"`
	End      stream.Seq `json:"end,string"`
	At       time.Time  `json:"at,omitzero"`
	Start    *uint64    `json:"start,string,omitempty"` // as in Root
}

// newProgress returns the empty progress of a stream in the bucket of its settings.
func newProgress(info stream.Info) progress {
	var s Settings
	_ = json.Unmarshal([]byte(info.Tier), &s) // invalid settings match no file
	return progress{Version: 1, Stream: metafile.FormatID(info.ID), URL: s.URL, Endpoint: s.Endpoint}
}

// readProgress reads a file, unless it is of another stream or bucket.
func readProgress(info stream.Info, name string) (progress, bool) {
	if p, ok := readAnyProgress(info.Dir, name); ok && p.isOf(info) {
		return p, true
	}
	return progress{}, false
}

func readAnyProgress(dir, name string) (p progress, ok bool) {
	path := filepath.Join(dir, metafile.Tier, name)
	b, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	return p, err == nil && metafile.DecodeSidecar(path, b, &p) == nil
}

// isOf reports whether p is of a stream and the bucket of its settings.
func (p progress) isOf(info stream.Info) bool {
	own := newProgress(info)
	return p.Stream == own.Stream && p.sameBucket(own)
}

func (p progress) sameBucket(other progress) bool {
	return p.URL != "" && spelling(p.URL) == spelling(other.URL) && p.Endpoint == other.Endpoint
}

// uploadedAtMost returns where the last upload to the stream's bucket ended: 0 if that upload went to another
// bucket, and the largest number if nothing is known.
func uploadedAtMost(info stream.Info) uint64 {
	switch p, ok := readAnyProgress(info.Dir, uploadedFile); {
	case !ok:
		return math.MaxUint64
	case p.isOf(info):
		return uint64(p.End)
	}
	return 0
}

func (p progress) write(dir, name string, end stream.Seq, at time.Time) {
	p.End, p.At = end, at
	p.writeOn(disk.OS(), dir, name)
}

func (p progress) writeOn(fsys disk.FS, dir, name string) {
	if b, err := metafile.EncodeSidecar(p); err == nil {
		folder := filepath.Join(dir, metafile.Tier)
		_ = fsys.Mkdir(folder)
		_ = disk.Replace(fsys, filepath.Join(folder, name), disk.Content(b))
	}
}

// loadProgress starts a new Worker's figures from the files.
func (w *Worker) loadProgress() {
	uploaded, _ := readProgress(w.info, uploadedFile)
	w.stats.EndSeq = uploaded.End
	if w.settings.TailSeconds == 0 {
		return
	}
	w.stats.SafeAt = time.Now() // nothing was failing when the last Worker stopped
	if p, ok := readProgress(w.info, behindFile); ok {
		w.stats.SafeSeq, w.stats.SafeAt, w.tail.behind = p.End, p.At, true
	}
}

// setBehind records the recovery point when it stops moving, and removes the record when it moves again.
// The caller holds mu.
func (w *Worker) setBehind(behind bool) {
	if behind == w.tail.behind || w.current() != nil {
		return
	}
	if w.tail.behind = behind; behind {
		newProgress(w.info).write(w.dir, behindFile, w.stats.SafeSeq, w.stats.SafeAt)
	} else {
		_ = os.Remove(filepath.Join(w.dir, metafile.Tier, behindFile))
	}
}
