package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// openChecked is openOn that first checks a restart on a copy of a model disk. Every crash test opens its images so.
func openChecked(fsys disk.FS, dir string, o OpenOptions) (*Stream, error) {
	if d := sim.Of(fsys); d != nil {
		if err := errors.Join(checkShortcut(d.Kill(), dir), checkRestart(d.Kill(), dir)); err != nil {
			panic(fmt.Sprintf("%v\n%v", err, d)) // a test that expects an error must not pass on this one
		}
	}
	return openOn(fsys, dir, o)
}

// checkRestart reads an image without a writer, and compares that with what a writer recovers. On a Commit stream,
// what was read must also survive a power cut.
func checkRestart(image *sim.Disk, dir string) error {
	want, err := recovered(image.Kill(), dir)
	if err != nil {
		return nil //nolint:nilerr // there is no recovery to compare with, and the caller's open will say why
	}
	failedSync := image.HasFailedWrites()
	r, err := openReaderOn(image.FS(), dir)
	if err != nil {
		return fmt.Errorf("a writer opens the stream, but no reader: %w", err)
	}
	defer func() { _ = r.Close() }() // it was only read
	commit := r.Info().Durability == Commit
	got, err := contentOf(r)
	if errors.Is(err, ErrUnconfirmed) && commit && failedSync { // a reader that asks for it gets the rest
		r.o.UpTo = Confirmed
		got, err = contentOf(r)
		want = want[:min(len(want), len(got))]
	}
	if err != nil {
		return err
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the reader has\n%q\nand the writer\n%q", got, want)
	}
	if !commit {
		return nil
	}
	kept, err := recovered(image.Cut(func(int) int { return 0 }), dir)
	if errors.Is(err, ErrNotFound) && len(got) == 0 { // the creation was not finished
		return nil
	}
	if err != nil {
		return fmt.Errorf("after a read and a power cut: %w", err)
	}
	if lastRecord(kept) < lastRecord(got) {
		return fmt.Errorf("the reader had\n%q\nand a power cut left\n%q", got, kept)
	}
	return nil
}

// recovered returns the content after a recovery, before any work in the background.
func recovered(image *sim.Disk, dir string) ([]string, error) {
	if _, err := readInfo(image.FS(), dir); err != nil {
		return nil, err
	}
	s, err := recoverStream(image.FS(), dir, false, OpenOptions{})
	if err != nil {
		return nil, err
	}
	defer s.closeFiles()
	return contentOf(s)
}

// lastRecord returns the sequence number in the last line of a content, as text that sorts.
func lastRecord(content []string) string {
	if len(content) == 0 {
		return ""
	}
	seq, _, _ := strings.Cut(content[len(content)-1], " ")
	return seq
}

// contentOf returns a line for each record, gap and error, which begins with its last sequence number. It fails
// unless all ways of reading agree.
func contentOf(source interface {
	Snapshot() (*Snapshot, error)
	Cursors() Cursors
}) ([]string, error) {
	snap, err := source.Snapshot()
	if err != nil {
		return nil, err
	}
	defer func() { _ = snap.Close() }() // it is closed once
	if end := source.Cursors().Published; end != snap.End() {
		return nil, fmt.Errorf("the cursors end at %d, and the snapshot at %d", end, snap.End())
	}
	var lines []string
	var last error
	for b, err := range snap.Range(0, snap.End()) {
		var batch []string
		batch, last = linesOf(b, err)
		lines = append(lines, batch...)
	}
	if last != nil || snap.v.base != nil {
		return lines, nil
	}
	var backward, tail []string
	for b, err := range snap.Backward(0, snap.End()) {
		batch, _ := linesOf(b, err)
		backward = append(batch, backward...)
	}
	snap.tail(context.Background(), Position{}, func(b Batch, err error) bool {
		batch, _ := linesOf(b, err)
		tail = append(tail, batch...)
		return true
	})
	if !slices.Equal(lines, backward) || !slices.Equal(lines, tail) {
		return nil, fmt.Errorf("a range has\n%q\nbackward\n%q\nand a tail\n%q", lines, backward, tail)
	}
	if snap.End() == 0 {
		return lines, nil
	}
	record, err := snap.Get(nil, snap.End()-1)
	if err == nil && recordLine(snap.End()-1, record) != lines[len(lines)-1] {
		return nil, fmt.Errorf("the last record is %x, but a range has %q", record, lines)
	}
	return lines, nil
}

// linesOf returns the lines of one step of a loop, and an error that ends the loop.
func linesOf(b Batch, err error) (lines []string, _ error) {
	if gap, ok := errors.AsType[*DroppedError](err); ok {
		return []string{fmt.Sprintf("%020d gone from %d: %s", gap.To-1, gap.From, gap.Reason)}, nil
	}
	var rows []byte
	if err == nil {
		rows, err = b.Rows(nil)
	}
	if err != nil {
		return []string{fmt.Sprint("error: corrupt ", errors.Is(err, ErrCorrupt))}, err
	}
	for record := range slices.Chunk(rows, b.n.Schema().Width()) {
		lines = append(lines, recordLine(b.First()+Seq(len(lines)), record))
	}
	return lines, nil
}

func recordLine(seq Seq, record []byte) string { return fmt.Sprintf("%020d %x", seq, record) }

// A stalledWriter has acknowledged three records of a Commit stream, and is in the sync of two more.
type stalledWriter struct {
	*Stream
	dir string
}

// newStalledWriter calls before when the first three records are there.
func newStalledWriter(t *testing.T, before func(w *stalledWriter)) *stalledWriter {
	t.Helper()
	w := &stalledWriter{dir: filepath.Join(t.TempDir(), "s")}
	var armed atomic.Bool
	stalled, resumed, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	stall := func(time.Duration) {
		if armed.Swap(false) {
			close(stalled)
			<-resumed
		}
	}
	w.Stream = must[*Stream](t)(Create(w.dir, Options{Schema: stampSchema, Capacity: 64, OnSync: stall}))
	if w.pageMark == nil {
		noError(t, w.Close())
		t.Skip("this system has no marks")
	}
	put(t, w.Stream, 3)
	quiet(t, w.Stream)
	before(w)
	armed.Store(true)
	go func() {
		_, _, err := w.Append(stamped(3, 2))
		ended <- err
	}()
	<-stalled
	t.Cleanup(func() {
		close(resumed)
		noError(t, errors.Join(<-ended, w.Close()))
	})
	return w
}

// dropMark makes the writer one of release 8.
func (w *stalledWriter) dropMark() {
	w.unmarkPage()
	atomic.StoreUint64(pageWord(w.page, metafile.MarkerAt), 0)
}

func endOf(t *testing.T, r *Reader) Seq {
	t.Helper()
	snap := must[*Snapshot](t)(r.Snapshot())
	defer func() { noError(t, snap.Close()) }()
	return snap.End()
}

func endInNewReader(t *testing.T, fsys disk.FS, dir string) Seq {
	t.Helper()
	r := must[*Reader](t)(openReaderOn(fsys, dir))
	defer func() { noError(t, r.Close()) }()
	return endOf(t, r)
}

func TestReaderLeavesALiveWriterItsBatch(t *testing.T) {
	w := newStalledWriter(t, func(*stalledWriter) {})
	if end := endInNewReader(t, disk.OS(), w.dir); end != 3 {
		t.Errorf("the reader ends at %d, want 3", end)
	}
}

// A reader cannot tell a writer without a mark from a dead one. It shows the batch once it has found it on the device.
func TestReaderConfirmsBesideAWriterWithoutAMark(t *testing.T) {
	w := newStalledWriter(t, (*stalledWriter).dropMark)
	r := must[*Reader](t)(OpenReader(w.dir))
	defer func() { noError(t, r.Close()) }()
	if end := endOf(t, r); end != 5 {
		t.Errorf("the reader ends at %d, want 5", end)
	}
}

// The death of the writer is imitated: a process that dies loses its mark, and nothing else changes.
func TestReadersNoticeADeath(t *testing.T) {
	var early *Reader
	seen := make(chan Seq, 8)
	w := newStalledWriter(t, func(w *stalledWriter) {
		early = must[*Reader](t)(OpenReader(w.dir))
		for range 2 { // only one of them makes the scan
			tailed := must[*Reader](t)(early.WithSchema(stampSchema))
			go func() {
				for b, err := range tailed.Tail(t.Context(), 3) {
					if err == nil {
						seen <- b.End()
					}
				}
			}()
		}
	})
	defer func() { noError(t, early.Close()) }()
	if end := endOf(t, early); end != 3 {
		t.Fatalf("beside the writer the reader ends at %d, want 3", end)
	}
	w.unmarkPage()
	for range 2 {
		select {
		case end := <-seen:
			if end != 5 {
				t.Errorf("a tail has come to %d, want 5", end)
			}
		case <-time.After(time.Minute):
			t.Fatal("a tail has not noticed")
		}
	}
	if c := early.Cursors(); c.Published != 5 || c.Durable != 5 {
		t.Errorf("the cursors are %+v, want 5", c)
	}
}

func TestReaderAfterAWriterWithoutAMark(t *testing.T) {
	w := newStalledWriter(t, (*stalledWriter).dropMark)
	crashed := filepath.Join(t.TempDir(), "crashed")
	noError(t, os.CopyFS(crashed, os.DirFS(w.dir)))
	// No lock proves a writer: that of a directory on another volume can have the same inode number.
	lock := must[io.Closer](t)(disk.OS().Lock(crashed))
	defer func() { noError(t, lock.Close()) }()
	if end := endInNewReader(t, disk.OS(), crashed); end != 5 {
		t.Errorf("the reader ends at %d, want 5", end)
	}
}

// killedInSync returns a Commit stream with three acknowledged records, and two whose sync has ended with failure.
// If that is nil, the sync has not begun.
func killedInSync(t *testing.T, failure error) *sim.Disk {
	t.Helper()
	d, s := onSim(t, Commit, 64)
	put(t, s, 3)
	quiet(t, s)
	var dead *sim.Disk
	d.SetHook(func(op sim.Op) error {
		if op.Kind != sim.OpDataSync || dead != nil {
			return nil
		}
		dead = d.Kill()
		return failure
	})
	_, _, err := s.Append(stamped(3, 2))
	if failure != nil {
		dead = d.Kill()
	}
	if !errors.Is(err, failure) || !errors.Is(s.Close(), failure) {
		t.Fatalf("the append has ended with %v, want %v", err, failure)
	}
	return dead
}

// expectUnconfirmed checks that a read of 3 records and 2 unconfirmed ones fails, unless the caller accepts a part.
func expectUnconfirmed(t *testing.T, fsys disk.FS) {
	t.Helper()
	r := must[*Reader](t)(openReaderOn(fsys, "/s"))
	defer func() { noError(t, r.Close()) }()
	if _, err := r.Snapshot(); !errors.Is(err, ErrUnconfirmed) || !strings.Contains(err.Error(), "ledgerctl seal /s") {
		t.Errorf("Snapshot: %v, want ErrUnconfirmed with its remedy", err)
	}
	if st := must[Stats](t)(r.Stats()); st.NextSeq != 3 || st.Unsynced != 2 {
		t.Errorf("Stats has %d and %d records, want 3 and 2", st.NextSeq, st.Unsynced)
	}
	r.o.UpTo = Confirmed
	snap := must[*Snapshot](t)(r.Snapshot())
	defer func() { noError(t, snap.Close()) }()
	if snap.End() != 3 || !errors.Is(snap.Unconfirmed(), ErrUnconfirmed) {
		t.Errorf("the confirmed records end at %d, with %v", snap.End(), snap.Unconfirmed())
	}
}

func TestReaderShowsNothingOfAFailedSync(t *testing.T) {
	dead := killedInSync(t, syscall.EIO)
	expectUnconfirmed(t, dead.FS())
	dead = killedInSync(t, nil)
	dead.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpDataSync {
			return syscall.EIO
		}
		return nil
	})
	expectUnconfirmed(t, dead.FS())
}

// A writer starts and appends at each step of a reader that has found none. The reader changes nothing, stops no
// writer, and never shows what a power cut takes.
func TestWriterStartsWhileAReaderLooks(t *testing.T) {
	dead := killedInSync(t, nil)
	for at, started := 1, true; started; at++ {
		d := dead.Kill()
		var s *Stream
		var writing atomic.Bool
		d.SetHook(func(op sim.Op) error {
			if writing.Load() {
				return nil
			}
			if op.Kind == sim.OpLock || op.Kind == sim.OpOpenRW || op.Kind == sim.OpCreate {
				t.Errorf("the reader does %v", op)
			}
			if op.N == at {
				writing.Store(true)
				s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
				s.mu.Lock()
				s.group.running = true // no sync begins
				s.mu.Unlock()
				if _, _, err := s.AppendAsync(stamped(5, 1)); err != nil {
					t.Error(err)
				}
			}
			return nil
		})
		if end := endInNewReader(t, d.FS(), "/s"); end != 5 {
			t.Errorf("with a writer from step %d on, the reader ends at %d, want 5", at, end)
		}
		started = s != nil
		if started {
			s.mu.Lock()
			s.group.running = false
			s.mu.Unlock()
			noError(t, s.Close())
		}
	}
}

func TestLossIsAGapOnlyWithoutAWriter(t *testing.T) {
	d, s := onSim(t, Os, 2)
	for range 12 {
		put(t, s, 2)
		settle(t, s)
	}
	noError(t, d.FS().Remove(filepath.Join("/s", segment.Name(2))))
	for image, want := range map[*sim.Disk]error{d: ErrCorrupt, d.Kill(): ErrDropped} {
		r := must[*Reader](t)(openReaderOn(image.FS(), "/s"))
		snap := must[*Snapshot](t)(r.Snapshot())
		if _, err := snap.Get(nil, 3); !errors.Is(err, want) {
			t.Errorf("the error is %v, want %v", err, want)
		}
		noError(t, errors.Join(snap.Close(), r.Close()))
	}
	d.Crash()
	_ = s.Close() // of a dead process
}
