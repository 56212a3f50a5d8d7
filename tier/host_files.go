package tier

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
)

// stampFiles returns the stamp of the stream's small files for a tierapi.FileMark, and keeps it for filesDue.
// A file that cannot be read counts as absent: the upload reports it.
func (w *Worker) stampFiles() string {
	if w.settings.TailSeconds == 0 {
		return ""
	}
	var paths []string
	for _, name := range settings {
		paths = append(paths, filepath.Join(w.dir, name))
	}
	logs, _ := os.ReadDir(evidencelog.Folder(w.dir))
	for _, e := range logs {
		if isEvidenceFile(evidencePrefix + e.Name()) {
			paths = append(paths, filepath.Join(evidencelog.Folder(w.dir), e.Name()))
		}
	}
	var state []byte
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			state = fmt.Appendln(state, path, info.Size(), info.ModTime().UnixNano())
		}
	}
	consumers, _ := os.ReadDir(filepath.Join(w.dir, metafile.Consumers))
	for _, e := range consumers {
		if !e.Type().IsRegular() || !ownFile(metafile.Consumers+"/"+e.Name()) {
			continue
		}
		path := filepath.Join(w.dir, metafile.Consumers, e.Name())
		b, _ := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
		if c, err := metafile.DecodeConsumer(path, b); err == nil {
			state = append(state, tierapi.ConsumerStamp(c)...)
		}
	}
	stamp := Sum(sha256.Sum256(state)).String()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.local.files = stamp
	return stamp
}

// filesDue reports whether an upload should take the turn of the tail, because small files have changed and there
// is no record for a piece that would carry them. The caller holds mu.
func (w *Worker) filesDue(now time.Time) bool {
	switch {
	case w.local.files == "", w.uploads.running, w.uploads.failed(), w.stopped():
		return false
	case max(w.stats.SafeSeq, w.stats.EndSeq) < w.local.end:
		return false
	case now.Before(w.tail.next), now.Before(w.tail.filesNext):
		return false
	}
	return w.tail.files.Due(w.local.files)
}

// beginUpload is called before an upload reads the stream. Call end with its result.
func (w *Worker) beginUpload() (end func(error)) {
	stored := w.tail.files.Begin(w.stampFiles())
	return func(err error) {
		stored(err == nil)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.tail.filesNext = time.Now().Add(w.tailInterval())
	}
}
