package restore

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A saved is one copy of a stream or partition, in a backup or a bucket.
type saved struct {
	source  string   // the backup's directory, or the bucket's URL
	dir     string   // of the copy in a backup
	archive *archive // nil for a backup

	older     bool // its backup has given its name to another stream
	renamed   bool // its backup has the stream under another name now
	unadopted bool // a directory has uploaded it that may be a test copy

	at      time.Time // when the stream had this state
	held    journal.Ranges
	expired journal.Ranges // in a bucket
	offline journal.Ranges // those of held that are in an archive storage class
	end     uint64
	bytes   int64

	settings   metafile.Stream
	drops      metafile.Drops
	consumers  map[string]metafile.Consumer
	dictionary []byte
	evidence   tierapi.EvidenceEnd // in a bucket
}

// readCopy reads the stream in dir, of the backup in root. listed is the time of the backup, if that is known.
func readCopy(fsys disk.FS, root, dir string, listed time.Time) (*saved, error) {
	c := &saved{source: root, dir: dir, older: within(dir, filepath.Join(root, backup.Older))}
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }() // it was only read
	snap, err := r.Snapshot()
	if err != nil {
		return nil, err
	}
	c.end = uint64(snap.End())
	_ = snap.Close() // likewise
	names := []string{metafile.StreamFile, metafile.DropsFile, metafile.DictionaryFile}
	consumers, _ := fsys.ReadDir(filepath.Join(dir, metafile.Consumers)) // copying reports the error
	for _, e := range consumers {
		if e.Regular && strings.HasSuffix(e.Name, ".json") {
			names = append(names, path.Join(metafile.Consumers, e.Name))
		}
	}
	files := map[string][]byte{}
	for _, name := range names {
		files[name], err = streamdir.Read(fsys, filepath.Join(dir, name), metafile.SidecarMax)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	c.measure(listed)
	if err := c.decode(files); err != nil {
		return nil, err
	}
	c.held = present(c.drops, c.end)
	return c, nil
}

// measure sets the size and the time of a copy in a backup. Its files are older than the backup if that has failed for
// this stream, and newer if the backup itself was copied.
func (c *saved) measure(listed time.Time) {
	entries, _ := os.ReadDir(c.dir) // the reader has listed it, but disk.FS has no times
	for _, e := range entries {
		info, err := e.Info()
		if err != nil || !e.Type().IsRegular() {
			continue
		}
		c.bytes += info.Size()
		c.at = later(c.at, info.ModTime())
	}
	if !listed.IsZero() && listed.Before(c.at) {
		c.at = listed
	}
}

// decode takes the small files. It leaves out corrupt consumers and dictionaries, which restoring this copy reports.
func (c *saved) decode(files map[string][]byte) (err error) {
	if c.settings, err = metafile.DecodeStream(metafile.StreamFile, files[metafile.StreamFile]); err != nil {
		return err
	}
	if b := files[metafile.DropsFile]; b != nil {
		if c.drops, err = metafile.DecodeDrops(metafile.DropsFile, b); err != nil {
			return err
		}
	}
	if b := files[metafile.DictionaryFile]; metafile.CheckSidecar(metafile.DictionaryFile, b, c.settings.ID) == nil {
		c.dictionary = b
	}
	c.consumers = map[string]metafile.Consumer{}
	for name, b := range files {
		if path.Dir(name) != metafile.Consumers {
			continue
		}
		consumer, err := metafile.DecodeConsumer(name, b)
		if err == nil && metafile.CheckName(consumer.Name) == nil {
			c.consumers[consumer.Name] = consumer
		}
	}
	return nil
}

// bucket returns the copy's tier settings. They are zero if it has none.
func (c *saved) bucket() tier.Settings { return tierOf(c.settings) }

// tierOf does not validate the settings: a bucket that is gone must still be looked for, and named.
func tierOf(m metafile.Stream) (s tier.Settings) {
	_ = json.Unmarshal(m.Tier, &s) // it is empty, or stream.json was decoded with it
	return s
}

// lineage returns the newest lineage that has records. Merely opening a copy begins one without any.
func (c *saved) lineage() (newest metafile.Lineage) {
	for _, l := range c.drops.Lineages {
		if l.From < c.end {
			newest = l
		}
	}
	return newest
}

// forkFrom returns the sequence number from which the copy has another history than a newer one, or its end.
func (c *saved) forkFrom(newer *saved) uint64 {
	if c.settings.ID != newer.settings.ID { // an earlier restore has created the partition again
		return 0
	}
	return min(c.end, backup.Fork(c.drops.Lineages, newer.drops.Lineages))
}

// before returns the copy without the records from end on.
func (c *saved) before(end uint64) *saved {
	cut := *c
	cut.end, cut.held = end, without(c.held, journal.Ranges{{From: end, To: math.MaxUint64}})
	return &cut
}

// writtenAfter reports whether a backup has written the copy after another one, which it has moved to its older ones.
// Those folders are ID, ID.2, ID.3 and so on.
func (c *saved) writtenAfter(other *saved) bool {
	if !c.older {
		return other.older
	}
	return other.older && cmp.Or(cmp.Compare(len(c.dir), len(other.dir)), strings.Compare(c.dir, other.dir)) > 0
}

// wholeDir returns the directory of an older copy's stream or set.
func (c *saved) wholeDir() string {
	if parent := filepath.Dir(c.dir); filepath.Base(filepath.Dir(parent)) != backup.Older {
		return parent
	}
	return c.dir
}

// continues reports whether the copy's history began from an earlier one's, as after a restore or a power loss.
func (c *saved) continues(earlier *saved) bool {
	own, theirs := c.lineage().ID, earlier.lineage().ID
	if c.settings.ID != earlier.settings.ID || own == theirs {
		return false
	}
	if theirs == 0 {
		return true
	}
	index := func(id uint64) int {
		return slices.IndexFunc(c.drops.Lineages, func(l metafile.Lineage) bool { return l.ID == id })
	}
	return index(theirs) >= 0 && index(theirs) < index(own)
}

// byRecords orders the copies of a partition, oldest first. A history has replaced the one that it continues, however
// long that is.
func byRecords(a, b *saved) int {
	switch {
	case a.continues(b):
		return 1
	case b.continues(a):
		return -1
	}
	return cmp.Or(cmp.Compare(a.end, b.end), byState(a, b))
}

// byState orders copies by the age of their settings and consumers. Clocks decide only where nothing is numbered.
func byState(a, b *saved) int {
	return cmp.Or(cmp.Compare(a.settings.Versions().Len(), b.settings.Versions().Len()),
		cmp.Compare(a.revision(), b.revision()), a.at.Compare(b.at))
}

func (c *saved) revision() uint64 {
	if c.settings.Meanings == nil {
		return 0
	}
	return c.settings.Meanings.Revision
}

// present returns the records that a stream with these drops has in its directory. A base file stands for the records
// that compaction has removed.
func present(drops metafile.Drops, end uint64) journal.Ranges {
	absent := dropped(drops, func(d metafile.Drop) bool { return !d.Compacted() })
	return journal.Union(absent.Gaps(0, end))
}

func dropped(drops metafile.Drops, pick func(metafile.Drop) bool) (all journal.Ranges) {
	for _, d := range drops.Ranges {
		if pick(d) {
			all = all.Add(d.From, d.To)
		}
	}
	return all
}

func union(a, b journal.Ranges) journal.Ranges { return journal.Union(slices.Concat(a, b)) }

func without(a, b journal.Ranges) (rest journal.Ranges) {
	for _, r := range a {
		rest = append(rest, b.Gaps(r.From, r.To)...)
	}
	return rest
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
