package stream

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A catalogued stream has one record per segment. Record i has the time and the value values[i].
type catalogued struct {
	t      *testing.T
	dir    string
	info   Info
	values []int64
}

func (c *catalogued) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func newCatalogued(t *testing.T) *catalogued {
	c := &catalogued{t: t, dir: filepath.Join(t.TempDir(), "s")}
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "v", Kind: schema.I64})
	c.must(err)
	s, err := Create(c.dir, Options{Schema: sch, Capacity: 1, Durability: Os})
	c.must(err)
	c.info = s.Info()
	for i := range catalogue.GroupMax + 9 {
		c.values = append(c.values, int64(i))
		_, _, err := s.Append(c.record(i))
		c.must(err)
	}
	c.must(s.Close())
	return c
}

func (c *catalogued) record(i int) []byte {
	b := binary.LittleEndian.AppendUint64(nil, uint64(i))
	b = binary.LittleEndian.AppendUint64(b, uint64(c.values[i]))
	return binary.LittleEndian.AppendUint64(b, uint64(c.values[i]))
}

func (c *catalogued) folder() string { return filepath.Join(c.dir, catalogue.Folder) }

func (c *catalogued) reopen() {
	s, err := Open(c.dir, OpenOptions{})
	c.must(err)
	c.must(s.Close())
}

// check compares a reader's headers and bounds with the values, and counts the segments that it did not open.
func (c *catalogued) check(when string, wantListed int) {
	c.t.Helper()
	r, err := OpenReader(c.dir)
	c.must(err)
	defer r.Close()
	snap, err := r.Snapshot()
	c.must(err)
	defer snap.Close()
	listed := 0
	for p, err := range snap.Parts(0, snap.End()) {
		c.must(err)
		h, _ := p.Header()
		lo, hi, _ := p.Bounds(0)
		if want := c.values[p.First]; h.MinTime != want || lo != want || hi != want {
			c.t.Fatalf("%s: segment %d has ts %d and bounds %d to %d, want %d", when, p.First, h.MinTime, lo, hi, want)
		}
		if p.file.Listed() {
			listed++
		}
	}
	if listed != wantListed || int(snap.End()) != len(c.values) {
		c.t.Fatalf("%s: %d of %d segments are from the catalogue, want %d", when, listed, snap.End(), wantListed)
	}
}

func TestCatalogueIsRebuilt(t *testing.T) {
	const all = catalogue.GroupMax
	c := newCatalogued(t)
	c.check("at first", all)
	path := filepath.Join(c.folder(), catalogue.GroupName(0))
	good, err := os.ReadFile(path)
	c.must(err)
	for name, damage := range map[string]struct {
		file   []byte
		listed int
	}{
		"cut":    {good[:len(good)-1], 0},
		"zeroed": {make([]byte, len(good)), 0},
		"bounds": {append(slices.Clone(good[:len(good)-1]), 1), all},
	} {
		c.must(os.WriteFile(path, damage.file, 0o600))
		c.check(name, damage.listed)
		c.reopen()
		c.check(name+", rebuilt", all)
	}

	// A program that knows no catalogue puts other records under a name, in a file of the same size.
	c.values[7] = 1e9
	image, _, err := new(segment.Writer).Encode(segment.Meta{ID: c.info.ID, Capacity: 1, Schema: c.info.Schema},
		segment.Columns, c.record(7), 1, segment.FlagDurable)
	c.must(err)
	c.must(disk.Replace(disk.OS(), filepath.Join(c.dir, segment.Name(7)), disk.Content(image)))
	c.check("stale", all-1)
	c.reopen()
	c.check("stale, rebuilt", all)

	c.must(os.Remove(filepath.Join(c.dir, segment.Name(9))))
	if _, err := Open(c.dir, OpenOptions{}); !errors.Is(err, ErrCorrupt) {
		t.Errorf("with a missing segment: %v", err)
	}
	c.must(Remove(c.dir))
	if _, err := os.Stat(c.dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after Remove: %v", err)
	}
}

func TestWrongCatalogueDeletesNothing(t *testing.T) {
	c := newCatalogued(t)
	entries, err := catalogue.ReadGroups(disk.OS(), c.folder(), c.info.ID)[0].Entries()
	c.must(err)
	entries[100].Header.MinTime, entries[100].Header.MaxTime = -5, -5
	entries[101].Bounds[0] = catalogue.Bounds{}
	_, err = catalogue.WriteGroup(disk.OS(), c.folder(), c.info.ID, entries)
	c.must(err)

	s, err := Open(c.dir, OpenOptions{})
	c.must(err)
	defer s.Close()
	if gone, err := s.Retain(retention.Policy{BeforeTime: new(int64(0))}, false); !errors.Is(err, ErrCorrupt) {
		t.Errorf("dropped %v, %v", gone, err)
	}
	snap, err := s.Snapshot()
	c.must(err)
	defer snap.Close()
	for p, err := range snap.Parts(99, 103) {
		c.must(err)
		err = p.Check(t.Context())
		if wrong := p.First == 100 || p.First == 101; errors.Is(err, ErrCorrupt) != wrong {
			t.Errorf("segment %d: %v", p.First, err)
		}
	}
}

func TestGroupGoesWithItsSegments(t *testing.T) {
	c := newCatalogued(t)
	s, err := Open(c.dir, OpenOptions{})
	c.must(err)
	_, err = s.Retain(retention.Policy{KeepRecords: 2}, false)
	c.must(errors.Join(err, s.Close()))
	if left, err := os.ReadDir(c.folder()); err != nil || len(left) > 0 {
		t.Errorf("%v, %v", left, err)
	}
}
