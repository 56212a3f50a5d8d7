package dictfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/klauspost/crc32"

	"example.com/ledger/internal/base/disk"
)

const (
	// patchesMax bounds the changed entries that every root repeats.
	patchesMax = 1024
	// wasteMax is how many replaced bytes a file may have in addition to as many as it has live ones.
	// A small file may have less, because a bucket gets all of it after each change.
	wasteMax = 1 << 20
	wasteMin = 64 << 10
)

// ErrTooLarge means that a dictionary would exceed half of SizeMax. The other half is for replaced runs.
var ErrTooLarge = errors.New("a dictionary holds at most 512 MiB; " + Remedy)

// A Commit saves a table. Call Done once it is on disk.
type Commit struct {
	table *Table
	lists map[string]*List
	at    int64
	bytes []byte // without the trailer
	mark  [trailerSize]byte
}

// Whole returns a commit of all entries, and the content of a file that has only it.
func (t *Table) Whole() (*Commit, []byte, error) {
	c, err := t.commit(0, func(*List) int { return 0 })
	if err != nil {
		return nil, nil, err
	}
	return c, append(c.bytes, c.mark[:]...), nil
}

// Append saves the changes at the end of f, durably. It reports false, and writes nothing, if the whole
// file must be replaced instead: it is not the one that the table was read from, it ends with an
// incomplete commit, or most of it has been replaced.
//
// Append overwrites no earlier commit, so a crash leaves the old table or the new one, and never a mixture.
func (t *Table) Append(f disk.File) (bool, error) {
	var mark [trailerSize]byte
	if size, err := f.Size(); err != nil || size != t.end || t.torn || !t.compact() {
		return false, err
	}
	if _, err := f.ReadAt(mark[:], t.end-trailerSize); err != nil || mark != t.mark {
		return false, err
	}
	c, err := t.commit(t.end, (*List).kept)
	if err != nil || c.at+int64(len(c.bytes))+trailerSize > SizeMax {
		return false, err
	}
	// After a failure below, the end of the file is unknown, so the next save must replace the file.
	t.Detach()
	// A crash before the sync leaves any part of the commit. Open takes it only if all of it is intact, and otherwise
	// ends at the previous commit. That loses nothing, because the caller has not been told of success.
	if _, err := f.WriteAt(c.bytes, c.at); err != nil {
		return false, err
	}
	if err := f.DataSync(); err != nil {
		return false, err
	}
	// The commit is durable now, and Open finds it even if a crash loses both marks below, so they need no sync. They
	// are evidence that the sync has happened, and therefore must not precede it. With the trailer, Open reports a bad
	// byte in the commit as corruption, instead of taking it for an interrupted write.
	if _, err := f.WriteAt(c.mark[:], c.at+int64(len(c.bytes))); err != nil {
		return false, err
	}
	// With the copy at the start, Open also notices if the file loses its end. See synced.go.
	if _, err := f.WriteAt(c.mark[:], int64(HeaderSize)); err != nil {
		return false, err
	}
	c.Done()
	return true, nil
}

// compact reports whether the file is worth keeping.
func (t *Table) compact() bool {
	live := int64(0)
	for r := range t.runs {
		live += r.Size
	}
	for _, l := range t.Fields {
		if len(l.patches) > patchesMax {
			return false
		}
	}
	return t.end > 0 && t.end <= 2*live+min(wasteMax, wasteMin+8*live)
}

// kept returns how many runs stay as they are. The others are merged with the new entries, so that each
// run has more than twice as many entries as the next.
func (l *List) kept() int {
	n, merged := len(l.sources), len(l.tail)
	for ; n > 0 && l.sources[n-1].Len() <= 2*merged; n-- {
		merged += l.sources[n-1].Len()
	}
	return n
}

func (t *Table) commit(at int64, kept func(*List) int) (*Commit, error) {
	c := &Commit{table: t, lists: map[string]*List{}, at: at}
	if at == 0 {
		c.bytes = []byte(fileHeader)
	}
	head, live := len(c.bytes), int64(0)
	c.bytes = append(c.bytes, c.mark[:]...)
	r := root{Stream: t.Stream, Fields: map[string]fieldRoot{}, Closed: t.ClosedFields()}
	for _, field := range slices.Sorted(maps.Keys(t.Fields)) {
		l, err := c.merge(t.Fields[field], kept(t.Fields[field]))
		if err != nil {
			return nil, err
		}
		f := fieldRoot{Patches: l.patches, Weight: l.weight}
		for _, s := range l.sources {
			if stored, ok := s.(*run); ok {
				f.Runs, live = append(f.Runs, stored.runInfo), live+stored.Size
			}
		}
		c.lists[field], r.Fields[field] = l, f
	}
	if live > SizeMax/2 {
		return nil, ErrTooLarge
	}
	b, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("dictionary root: %w", err)
	}
	m := marker{at + int64(len(c.bytes)), int64(len(b)), crc32.ChecksumIEEE(b)}
	c.mark = m.encode()
	copy(c.bytes[head:], c.mark[:])
	c.bytes = append(append(c.bytes, b...), make([]byte, m.trailerAt()-m.rootAt-m.rootSize)...)
	return c, nil
}

// merge adds one run for the entries after the first kept sources, and returns the list that results.
func (c *Commit) merge(l *List, kept int) (*List, error) {
	next := &List{sources: slices.Clone(l.sources[:kept]), weight: l.weight}
	for _, s := range next.sources {
		next.stored += s.Len()
	}
	for code, e := range l.patches {
		if code <= uint64(next.stored) {
			put(&next.patches, code, e)
		}
	}
	entries := l.Entries(next.stored)
	if err := l.Err(); err != nil || len(entries) == 0 {
		return next, err
	}
	var r *run
	c.bytes, r = appendRun(c.bytes, c.at, entries)
	next.sources, next.stored = append(next.sources, r), l.Len()
	return next, nil
}

// Done makes the table continue from the commit.
func (c *Commit) Done() {
	t := c.table
	for field, next := range c.lists {
		l := t.Fields[field]
		next.seen, next.touched = l.seen, l.touched
		*l = *next
	}
	t.end, t.mark, t.torn = c.at+int64(len(c.bytes))+trailerSize, c.mark, false
}
