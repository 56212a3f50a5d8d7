package server

import (
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// idleFigures are those of the closed streams that no background work reads. A stream is read again when its files
// have changed, and has no file open in between. The zero value is ready.
type idleFigures struct {
	mu     sync.Mutex // held while a stream is read, so that concurrent scrapes share the work
	byName map[string]stampedFigures
}

type stampedFigures struct {
	figures Figures
	stamp   fileStamp
	at      time.Time
}

func (c *idleFigures) get(name, dir string) Figures {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, stamp := c.byName[name], contentStamp(dir)
	stamp.sum ^= stampOf(nil, filepath.Join(dir, metafile.StreamFile)).sum
	wasWhole := last.figures.err == nil && last.figures.stats.FilesErr == nil && last.figures.stats.ConsumersErr == nil
	if wasWhole && stamp.same(last.stamp) && time.Since(last.at) < inspectEvery {
		return last.figures
	}
	if c.byName == nil {
		c.byName = make(map[string]stampedFigures)
	}
	f := readFigures(dir)
	c.byName[name] = stampedFigures{f, stamp, time.Now()}
	return f
}

// keepOnly forgets the streams that are not in a sorted list.
func (c *idleFigures) keepOnly(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byName, func(name string, _ stampedFigures) bool {
		_, listed := slices.BinarySearch(names, name)
		return !listed
	})
}

func readFigures(dir string) Figures {
	r, err := stream.OpenReader(dir)
	if err != nil {
		return Figures{err: err}
	}
	defer r.Close()
	f := Figures{info: r.Info()}
	f.info.Evidence = false // a reader cannot tell whether the stream is being signed
	f.stats, f.err = r.Stats()
	if f.info.Durability == stream.Replicated {
		f.stats.DurableSeq, f.stats.DurableLag = f.stats.NextSeq, 0
	}
	return f
}
