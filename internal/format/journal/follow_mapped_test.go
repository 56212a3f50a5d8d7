package journal

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
)

func mappedFollower(t *testing.T, dir string) *Follower {
	t.Helper()
	if !disk.Coherent {
		t.Skip("readers map journals only on Linux")
	}
	f := follower(t, dir)
	f.Map()
	return f
}

func TestFollowMappedStopsWhereAsked(t *testing.T) {
	bothWays(t, 100, func(t *testing.T, dir string, j *Journal) {
		must(t, j.Start(Header{Width: testWidth, First: 3, Salt: 1}), j.Flush())
		f := mappedFollower(t, dir)
		must(t, j.Records(rowsOf(3, 2, testWidth), false, 0), j.Extension(make([]byte, 48), 0),
			j.Records(rowsOf(5, 1, testWidth), false, 0), j.Flush())
		if rows, err := f.Next(nil, 5); err != nil || len(rows) != 2*testWidth || f.Seq() != 5 {
			t.Fatalf("until 5: %d bytes, at %d, %v", len(rows), f.Seq(), err)
		}
		step(t, "the rest", f, 5, 1)
	})
}

func TestFollowMappedSurvivesTruncation(t *testing.T) {
	longtest.NotEmulated(t, longtest.TruncatesMapping)
	dir := t.TempDir()
	path := filepath.Join(dir, Name(2))
	must(t, os.WriteFile(path, newLife(Header{First: 3, Salt: 1}, 8).data, 0o600))
	f := mappedFollower(t, dir)
	must(t, os.Truncate(path, 0))
	if rows, err := f.Next(nil, math.MaxUint64); !errors.Is(err, disk.ErrFault) || len(rows) > 0 {
		t.Errorf("%x, %v, want ErrFault", rows, err)
	}
}

func TestSuccessorContinuesExactly(t *testing.T) {
	dir := t.TempDir()
	l := newLife(Header{First: 3, Salt: 1, Generation: 7}, 8)
	l.records(3, 2, false, 0)
	must(t, os.WriteFile(filepath.Join(dir, Name(2)), l.data, 0o600))
	f := follower(t, dir)
	for _, h := range []Header{{First: 6, Generation: 8}, {First: 5, Generation: 9}, {First: 5, Generation: 8, Tag: 1},
		{First: 5, Generation: 8, ID: [16]byte{1}}} {
		must(t, os.WriteFile(filepath.Join(dir, Name(0)), newLife(h, 8).data, 0o600))
		if _, err := f.Successor(disk.OS(), dir); !errors.Is(err, ErrMoved) {
			t.Errorf("%+v: %v, want ErrMoved", h, err)
		}
	}
	l = newLife(Header{First: 5, Salt: 2, Generation: 8}, 8)
	l.records(5, 3, false, 0)
	must(t, os.WriteFile(filepath.Join(dir, Name(0)), l.data, 0o600))
	next, err := f.Successor(disk.OS(), dir)
	must(t, err)
	step(t, "the next journal", next, 5, 3)
	must(t, next.Close())
}

// However a journal is cut, a scan that calls itself complete has the stop of the whole journal.
func TestCompleteScanHasTheWholeStop(t *testing.T) {
	bothWays(t, 300, func(t *testing.T, dir string, j *Journal) {
		h := Header{Width: testWidth, First: 3, Salt: 1}
		must(t, j.Start(h), j.Records(rowsOf(3, 2, testWidth), false, 0), j.Extension(make([]byte, 48), 0),
			j.Records(rowsOf(5, 200, testWidth), false, 0), j.Records(rowsOf(205, 1, testWidth), false, 0), j.Flush())
		data, complete := fileBytes(t, dir), 0
		for size := FramesAt; size < len(data); size += 8 {
			s, err := Read(2, data[:size], h, 300)
			must(t, err)
			if !s.Complete() {
				continue
			}
			complete++
			if s.End != 206 {
				t.Fatalf("%d bytes end at %d, want 206", size, s.End)
			}
		}
		if complete == 0 {
			t.Error("no scan was complete")
		}
	})
}
