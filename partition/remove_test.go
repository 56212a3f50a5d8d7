package partition

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream"
)

// filledSet returns a closed set with a record in each of its partitions.
func filledSet(t *testing.T) (string, Options) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "s")
	o := Options{Partitions: 3, Key: "sym", Options: stream.Options{Schema: tick(t), Durability: stream.Os, Capacity: 8}}
	s := must[*Stream](t)(Create(dir, o))
	for i := range s.Len() {
		if _, _, err := s.Partition(i).Append(make([]byte, o.Schema.Width())); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir, o
}

func TestCreateFinishesRemoval(t *testing.T) {
	for gone := range 3 {
		dir, o := filledSet(t)
		err := markRemoved(dir)
		for i := range gone {
			err = errors.Join(err, stream.Remove(Dir(dir, i)))
		}
		err = errors.Join(err, markRemoved(Dir(dir, gone)), os.Remove(filepath.Join(Dir(dir, gone), metafile.StreamFile)))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, OpenOptions{}); !errors.Is(err, stream.ErrNotFound) {
			t.Fatalf("Open after %d partitions: %v", gone, err)
		}
		s := must[*Stream](t)(Create(dir, o))
		for i := range s.Len() {
			if next := must[stream.Stats](t)(s.Partition(i).Stats()).NextSeq; next != 0 {
				t.Errorf("after %d partitions, the new partition %d has %d records", gone, i, next)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLostPartitionIsNoRemoval: Create keeps the other partitions, also if a removal was once begun and given up.
func TestLostPartitionIsNoRemoval(t *testing.T) {
	for name, before := range map[string]func(dir string) error{
		"nothing": func(string) error { return nil },
		"a crash after the mark": func(dir string) error {
			return errors.Join(markRemoved(dir), must[*Stream](t)(Open(dir, OpenOptions{})).Close())
		},
	} {
		dir, o := filledSet(t)
		if err := errors.Join(before(dir), os.RemoveAll(Dir(dir, 0))); err != nil {
			t.Fatal(err)
		}
		if _, err := Create(dir, o); !errors.Is(err, stream.ErrExists) {
			t.Errorf("after %s, Create: %v, want ErrExists", name, err)
		}
		if _, err := os.Stat(filepath.Join(Dir(dir, 1), metafile.StreamFile)); err != nil {
			t.Errorf("after %s: %v", name, err)
		}
	}
}

// TestRemoveMarksOnlyWhatItEnds: a removal that fails leaves the mark if, and only if, it has taken the first partition.
func TestRemoveMarksOnlyWhatItEnds(t *testing.T) {
	for busy, want := range []bool{false, true} {
		dir, _ := filledSet(t)
		writer := must[*stream.Stream](t)(stream.Open(Dir(dir, busy), stream.OpenOptions{}))
		if err := Remove(dir); err == nil {
			t.Fatalf("partition %d was removed under its writer", busy)
		}
		if _, err := os.Stat(filepath.Join(dir, metafile.Removed)); (err == nil) != want {
			t.Errorf("with partition %d in use, the mark: %v", busy, err)
		}
		if err := errors.Join(writer.Close(), Remove(dir)); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the directory is left: %v", err)
		}
	}
}
