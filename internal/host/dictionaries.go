package host

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/builtin"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Dictionaries caches the dictionary of one stream or set. Every partition stores a copy. A
// dictionary only grows, so after a crash or a loss the largest copy is the current one.
// The zero value is ready, and safe for concurrent use.
type Dictionaries struct {
	mu            sync.Mutex
	shared, draft cachedDictionary // for readers, and for Intern

	copies  []os.FileInfo // of each partition when current was chosen; nil where there was no file
	current int           // the partition that readers use
}

// A Loader is Dictionaries.Load or Dictionaries.OnDemand.
type Loader func(*Dictionaries, []stream.Info) (*dictionary.Dictionary, error)

var dictionaries = dictionary.Internal(access.Key{})

type cachedDictionary struct {
	readOnly bool // nobody adds to d, so it stays right for as long as there is no file
	d        *dictionary.Dictionary
	file     os.FileInfo // nil if there is none, or d is outdated; the next d still shares its open file
	settings os.FileInfo // of stream.json, which declares fields

	versions int // of the schema, that d is known to have
}

// largest returns the partition with the current copy, and whether another copy lags behind it.
func largest(parts []stream.Info) (index int, file os.FileInfo, uneven bool) {
	dirs := make([]string, len(parts))
	for i, part := range parts {
		dirs[i] = part.Dir
	}
	return dictstore.Largest(dirs)
}

func (c *cachedDictionary) update(part stream.Info, file os.FileInfo) (err error) {
	settings, _ := os.Stat(filepath.Join(part.Dir, metafile.StreamFile)) // opening the stream reports the error
	sameFile := Unchanged(c.file, file) || (c.readOnly && c.file == nil && file == nil)
	if c.d == nil || c.d.Err() != nil || !sameFile || !Unchanged(c.settings, settings) {
		c.file, c.settings = file, settings
		c.d, err = dictionary.OpenOnDemand(part.Dir, part.ID, c.d)
		c.versions = 0
	}
	if h := part.History; err == nil && h != nil && h.Len() > c.versions { // a field may have a new name
		c.d, c.versions = c.d.WithVersions(h), h.Len()
	}
	return err
}

// Unchanged reports whether two results of os.Stat are of one file, with the same size and modification time. That
// suits files that only grow, or that a rename replaces. Either result may be nil.
func Unchanged(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// Forget empties the cache. A file is closed once no dictionary that was returned reads from it.
func (c *Dictionaries) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shared, c.draft, c.copies = cachedDictionary{}, cachedDictionary{}, nil
}

// Load returns the current dictionary, which must not be changed.
func (c *Dictionaries) Load(parts []stream.Info) (*dictionary.Dictionary, error) {
	d, err := c.OnDemand(parts)
	if err != nil {
		return nil, err
	}
	return d, dictionaries.Table(d).Load()
}

// OnDemand is Load without reading the entries of a large dictionary.
func (c *Dictionaries) OnDemand(parts []stream.Info) (*dictionary.Dictionary, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	index, file := c.currentCopy(parts)
	c.shared.readOnly = true
	err := c.shared.update(parts[index], file)
	if err != nil {
		c.copies = nil
	}
	return c.shared.d, err
}

// currentCopy is largest, which opens each partition's file, but only after one of those files has changed.
func (c *Dictionaries) currentCopy(parts []stream.Info) (index int, file os.FileInfo) {
	copies := make([]os.FileInfo, len(parts))
	for i, part := range parts {
		copies[i], _ = os.Stat(filepath.Join(part.Dir, metafile.DictionaryFile)) // opening the file reports the error
	}
	if len(parts) == 1 {
		return 0, copies[0]
	}
	same := func(a, b os.FileInfo) bool { return (a == nil && b == nil) || Unchanged(a, b) }
	if slices.EqualFunc(c.copies, copies, same) {
		return c.current, copies[c.current]
	}
	index, file, _ = largest(parts)
	c.copies, c.current = copies, index
	return index, file
}

// Intern is store.Stream.InternEntries for the writers of all partitions. If an entry is invalid,
// nothing changes. Otherwise every partition has the codes on disk when it returns.
func (c *Dictionaries) Intern(writers []*stream.Stream, parts []stream.Info, field string,
	entries []dictionary.Entry) ([]uint64, error) {
	if len(entries) == 0 {
		for i, part := range parts {
			if err := declare(streams.FS(writers[i]), part, field); err != nil {
				return nil, err
			}
		}
		return []uint64{}, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	index, file, uneven := largest(parts)
	if err := c.draft.update(parts[index], file); err != nil {
		return nil, err
	}
	d := c.draft.d
	field = d.OriginalName(field)
	c.draft.file = nil // until it matches the disk again
	if err := dictionaries.Pin(d, streams.FS(writers[index])); err != nil {
		return nil, err
	}
	dictionaries.List(d, field).ForgetChanges()
	first, err := builtin.Before(parts[index].Versions(), d, field, entries, func() (bool, error) {
		return d.HoldsCodes(field)
	})
	if err != nil {
		return nil, err
	}
	codes, err := assign(d, parts[index].Versions(), field, append(first, entries...))
	if err = cmp.Or(d.Err(), err); err != nil {
		return nil, err
	}
	if d.Changed() || uneven {
		c.shared.file, c.copies = nil, nil
		changed := dictionaries.List(d, field).Changes()
		for i, part := range parts {
			if err == nil && i != index {
				err = dictstore.Mirror(streams.FS(writers[i]), dictionaries.Table(d), field, changed, part.Dir, part.ID)
			}
		}
	}
	if err == nil {
		err = d.Save(parts[index].Dir)
	}
	if err != nil {
		return nil, err
	}
	_, c.draft.file, _ = largest(parts[index : index+1])
	return codes[len(first):], nil
}

// declare lists a string field in a partition. The caller has its lock.
func declare(fsys disk.FS, part stream.Info, field string) error {
	if _, err := stringField(part.Versions(), field); err != nil {
		return err
	}
	declared := metafile.Strings{part.Versions().Original(field): metafile.StringsDeclared}
	return streamdir.AddStrings(fsys, part.Dir, metafile.FormatID(part.ID), declared)
}

// stringField returns a field's index in the newest stored schema, if it can hold codes.
func stringField(h *schema.History, field string) (int, error) {
	if err := dictstore.CheckField(h, field); err != nil {
		return 0, err
	}
	s := h.Newest().Stored
	i, ok := h.Index(s, field)
	if !ok || s.Field(i).Scale > 0 {
		return 0, fmt.Errorf("%w: %q is not an integer field", stream.ErrOption, field)
	}
	return i, nil
}

// checkFits returns a schema.ErrRange that says that the dictionary is full, if a field cannot hold a new code.
func checkFits(s *schema.Schema, record []byte, field int, code uint64) error {
	err := s.PutUint(record, field, code)
	if err == nil {
		return nil
	}
	f := s.Field(field)
	bits := 8 * f.Kind.Size()
	if f.Kind.Signed() {
		bits--
	}
	return disk.Sentinel(dictstore.Full(f.Name, 1<<bits-1).Error(), err)
}

func assign(d *dictionary.Dictionary, h *schema.History, field string, entries []dictionary.Entry) ([]uint64, error) {
	i, err := stringField(h, field)
	if err != nil {
		return nil, err
	}
	s := h.Newest().Stored
	codes, record := make([]uint64, 0, len(entries)), make([]byte, s.Width())
	for _, e := range entries {
		code, err := d.Assign(field, e.Text)
		if errors.Is(err, dictionary.ErrUnverified) { // not the caller's mistake
			return nil, err
		}
		if err == nil {
			err = checkFits(s, record, i, code)
		}
		if err == nil && e.Tick != "" {
			err = d.SetTick(field, e.Text, e.Tick)
		}
		if err != nil {
			return nil, dictstore.Refusal(err)
		}
		d.Widen(field, code, e.PxScale, e.QtyScale)
		codes = append(codes, code)
	}
	return codes, nil
}
