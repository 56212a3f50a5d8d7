package stream

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
)

const checkedFiles = checkFilesMin + 4

// longStream returns a stream of files that are worth checking ahead, and a snapshot of it.
func longStream(t *testing.T) (*Stream, *Snapshot) {
	if runtime.GOMAXPROCS(0) < 2 {
		t.Skip("there is no spare processor")
	}
	s := must[*Stream](t)(Create(t.TempDir(), Options{Schema: shapes.FillSchema(), Durability: Os,
		Capacity: checkRecordsMin}))
	t.Cleanup(func() { noError(t, s.Close()) })
	for range checkedFiles {
		_, _, err := s.Append(make([]byte, checkRecordsMin*s.Schema().Width()))
		noError(t, err)
	}
	noError(t, s.Seal())
	poll.Until(t, "earlier tests' appends are forgotten", func() bool { return parallel.Processors() > 1 })
	snap := must[*Snapshot](t)(s.Snapshot())
	t.Cleanup(func() { _ = snap.Close() }) // a test may have closed it
	return s, snap
}

// isCheckingAhead reports whether a checker holds the files of the only snapshot. It does until its helper has ended.
func isCheckingAhead(s *Stream) bool { return s.versions.snapshots() > 1 }

func readTimes(t *testing.T, b Batch, err error) {
	noError(t, err)
	must[segment.Column[int64]](t)(segment.ColumnOf[int64](b.Segment(), "ts"))
}

func TestRangeChecksAheadOnlyWhatItReads(t *testing.T) {
	s, snap := longStream(t)
	must[[]byte](t)(snap.Get(nil, 0)) // all columns of the first file are checked, but not by the loop
	const last = 3
	for b, err := range snap.Range(0, snap.End()) {
		file := int(b.First() / checkRecordsMin)
		if checked := b.Segment().File().Touched(); file > 1 && !slices.Equal(checked, []int{segment.TimeField}) {
			t.Errorf("file %d comes with the checked fields %v", file, checked)
		}
		if readTimes(t, b, err); file == last {
			break
		}
	}
	if isCheckingAhead(s) {
		t.Error("the helper outlives the loop")
	}
	if checked := snap.v.files[last+checkWindow(1)].Touched(); len(checked) > 0 {
		t.Errorf("a file beyond the window has the checked fields %v", checked)
	}
}

func TestRangeOverCheckedFilesStartsNoHelper(t *testing.T) {
	s, snap := longStream(t)
	for _, isFirstLoop := range []bool{true, false} {
		for b, err := range snap.Range(0, snap.End()) {
			if readTimes(t, b, err); b.First() == checkRecordsMin && isCheckingAhead(s) != isFirstLoop {
				t.Errorf("the first loop: %v; it has a helper: %v", isFirstLoop, !isFirstLoop)
			}
		}
	}
}

func TestRangeReportsDamageInItsTurn(t *testing.T) {
	const damaged = 5
	s, snap := longStream(t)
	path := filepath.Join(s.dir, segment.Name(damaged*checkRecordsMin))
	content := must[[]byte](t)(os.ReadFile(path))
	content[segment.HeaderSize] ^= 1
	noError(t, errors.Join(os.Remove(path), os.WriteFile(path, content, 0o600)))
	var failed []Seq
	for b, err := range snap.Range(0, snap.End()) {
		noError(t, err)
		if _, err := b.Rows(nil); errors.Is(err, ErrCorrupt) {
			failed = append(failed, b.First()/checkRecordsMin)
		} else {
			noError(t, err)
		}
	}
	if !slices.Equal(failed, []Seq{damaged}) {
		t.Errorf("the files %v are corrupt", failed)
	}
}

func TestRangeHoldsNothingAfterItsBodyClosesTheSnapshot(t *testing.T) {
	s, snap := longStream(t)
	var last error
	for b, err := range snap.Range(0, snap.End()) {
		if last = err; err != nil {
			break
		}
		if readTimes(t, b, err); b.First() == checkRecordsMin {
			noError(t, snap.Close())
			_, err := s.Retain(retention.Policy{BeforeSeq: uint64(snap.End())}, false)
			noError(t, err)
		}
	}
	if !errors.Is(last, ErrClosed) || s.versions.snapshots() != 0 {
		t.Errorf("the loop ends with %v, and %d references remain", last, s.versions.snapshots())
	}
}
