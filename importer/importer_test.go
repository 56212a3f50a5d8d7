package importer_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func (s site) refuses(r route, o importer.Options, reason string) {
	s.Helper()
	if got, err := s.try(s.Context(), r, o); err == nil || !strings.Contains(err.Error(), reason) || got.Appended > 0 {
		s.Fatalf("%s: %+v, %v; want %q", r, got, err, reason)
	}
}

func TestRecognizedByAnyRoute(t *testing.T) {
	everywhere(t, 32, func(s site) {
		o := s.file(0, 200)
		s.imports(s.first, o, 200, 0)
		s.imports(s.second, o, 0, 200)
		if s.partitions > 0 {
			s.stream(func(st *store.Stream) { must(0, st.Grow(s.Context(), 4)) })
		}
		s.imports(s.first, o, 0, 200)
		other := o
		other.Set = []string{"px=1"}
		s.refuses(s.second, other, "in another way")
		more := s.file(200, 210)
		more.Map = nil // the stream's dictionary shows that sym holds strings
		s.imports(s.second, more, 10, 0)
		s.holds(210)
		o.Again = true
		s.imports(s.second, o, 200, 0)
	})
}

// cancelOnAppend is cancelled once the stream in dir has a record.
type cancelOnAppend struct {
	context.Context
	dir string
}

func (c cancelOnAppend) Err() error {
	r := must(stream.OpenReader(c.dir))
	defer r.Close()
	if r.Cursors().Published > 0 {
		return context.Canceled
	}
	return nil
}

func TestImportGoesOn(t *testing.T) {
	everywhere(t, 32, func(s site) {
		o, dir := s.file(0, 300), filepath.Join(s.root, "s")
		if s.partitions > 0 {
			dir = partition.Dir(dir, 0)
		}
		part, err := s.try(cancelOnAppend{s.Context(), dir}, s.first, o)
		if !errors.Is(err, context.Canceled) || part.Appended == 0 || part.Appended == 300 {
			s.Fatalf("%+v, %v; want an interruption", part, err)
		}
		s.imports(s.second, s.file(300, 305), 5, 0)
		if s.partitions == 0 && s.first == direct {
			s.refuses(served, o, "was interrupted")
			deduped := o
			deduped.Dedupe = true
			s.imports(served, deduped, 300-part.Appended, 0)
			s.refuses(direct, o, "with --dedupe")
		} else {
			s.imports(s.second, o, 300-part.Appended, part.Appended)
			s.imports(s.first, o, 0, 300)
		}
		s.holds(305)
	})
}

func TestDedupeAndTicksEverywhere(t *testing.T) {
	longtest.Slow(t)
	everywhere(t, 32, func(s site) {
		o := s.file(0, 100)
		o.Ticks = []string{"S3=0.25"}
		s.imports(s.first, o, 100, 0)
		o.Dedupe = true
		s.imports(s.second, o, 0, 100)
		overlap := s.file(50, 150)
		overlap.Dedupe = true
		s.imports(s.second, overlap, 50, 0)
		must(s.try(s.Context(), s.first, overlap))
		overlap.Dedupe = false
		s.refuses(s.first, overlap, "in another way")
		offTick := s.file(150, 160)
		offTick.Set = []string{"px=1.1"}
		s.refuses(s.second, offTick, "tick 0.25")
		s.holds(150)
	})
}

func TestCreatesWithReleasedBatches(t *testing.T) {
	s := site{T: t, root: t.TempDir()}
	s.refuses(served, importer.Options{Preset: "csv"}, "no files")
	s.refuses(served, importer.Options{Preset: "csv", Files: []string{"-"}}, "needs a reader")
	for count, want := range map[int]uint64{1024: 1, 1025: 2} {
		o := s.file(0, count)
		o.Again = true // the files overlap
		s.imports(served, o, uint64(count), 0)
		id := sha256.Sum256(fmt.Appendf(nil, "import %x", sha256.Sum256(must(os.ReadFile(o.Files[0])))))
		s.stream(func(st *store.Stream) {
			if got := must(st.Producer(t.Context(), stream.ProducerID(id[:16]))); got != want {
				t.Errorf("%d records in %d batches, want %d", count, got, want)
			}
		})
	}
}

// An interruption is a destination for rejected rows that acts in the middle of an import.
type interruption func()

func (f interruption) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestDedupeNoticesAnotherClient(t *testing.T) {
	everywhere(t, 32, func(s site) {
		s.imports(s.first, s.file(0, 10), 10, 0)
		o := s.file(5, 40)
		must(0, os.WriteFile(o.Files[0], append(must(os.ReadFile(o.Files[0])), "bad,row,x,S1\n"...), 0o600))
		s.with(served, func(db *store.Store) {
			other := sync.OnceFunc(func() { must(importer.Import(s.Context(), db, "s", s.file(10, 30))) })
			o.Dedupe, o.Rejects = true, interruption(other)
			if _, err := importer.Import(s.Context(), db, "s", o); !errors.Is(err, stream.ErrSeqMismatch) {
				s.Errorf("got %v", err)
			}
			must(importer.Import(s.Context(), db, "s", o))
		})
		s.holds(40)
	})
}
