package stream

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// checkShortcut compares a writer's scan of an image with one that reads everything. Each crash test does so.
func checkShortcut(image *sim.Disk, dir string) error {
	quick, err := scanDir(image.FS(), dir, true, nil)
	if err != nil || !quick.trustsClose {
		return nil //nolint:nilerr // no shortcut was taken, and the caller's open reports the error
	}
	defer quick.release()
	whole, err := scanDirOnce(image.FS(), &dirState{info: Info{Dir: dir}, alone: true, keepJournals: true}, nil)
	if err != nil {
		return fmt.Errorf("only the shortcut succeeds: %w", err)
	}
	defer whole.release()
	if got, want := decisionOf(quick), decisionOf(whole); got != want {
		return fmt.Errorf("the shortcut decides\n%s\nand the whole scan\n%s", got, want)
	}
	return nil
}

// decisionOf describes all that a recovery takes from a scan.
func decisionOf(d *dirState) string {
	p := d.plan
	text := fmt.Sprintln(p.Stop, p.Next, p.Watermark, p.Missing, p.Lost, len(p.Orphans), p.Cut, p.Closed, p.Generation,
		len(d.files), len(d.bad))
	for _, l := range p.Live {
		rows, ok := p.Rows(nil, l.First, l.End)
		text += fmt.Sprintf("%d %d %d %d %x %v\n", l.First, l.End, l.Scan.N, l.Scan.Stop, rows, ok)
	}
	return text
}

// closedStream returns the disk of a closed stream with 6 records, of which the first are in a sealed file. The file's
// journal is not reused, and in the mode Os the file was sealed without a sync.
func closedStream(t *testing.T, mode Durability) *sim.Disk {
	d, s := onSim(t, mode, 4)
	rolled := make(chan struct{})
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpRename && op.To == "/s/"+segment.Name(0) {
			<-rolled
		}
		return nil
	})
	put(t, s, 3, 3)
	close(rolled)
	poll.Until(t, "the segment is sealed", func() bool { return len(s.versions.files()) == 1 })
	noError(t, s.Close())
	return d.Cut(func(versions int) int { return versions - 1 })
}

func contentOfFile(t *testing.T, d *sim.Disk, name string) []byte {
	return must[[]byte](t)(streamdir.Read(d.FS(), "/s/"+name, streamdir.JournalMax()))
}

// reopens opens the stream, and expects the records below end.
func reopens(t *testing.T, d *sim.Disk, end Seq) OpenReport {
	t.Helper()
	s := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	snap := must[*Snapshot](t)(s.Snapshot())
	if snap.First() != 0 || snap.End() != end || len(snap.Dropped()) > 0 {
		t.Errorf("the stream has [%d, %d) without %v, want [0, %d)", snap.First(), snap.End(), snap.Dropped(), end)
	}
	noError(t, errors.Join(checkSnapshot(snap), snap.Close(), s.Close()))
	return s.Report()
}

func TestOpenAfterCloseReadsOneJournal(t *testing.T) {
	for _, mode := range modes {
		d := closedStream(t, mode)
		scan := must[*dirState](t)(scanDir(d.FS(), "/s", true, nil))
		read := slices.DeleteFunc(slices.Clone(scan.scans), func(s *journal.Scan) bool { return scan.skipped[s.N] })
		if !scan.trustsClose || len(scan.scans) != 2 || len(read) != 1 {
			t.Errorf("%v: %d of %d journals are read", mode, len(read), len(scan.scans))
		}
		scan.release()
		if report := reopens(t, d, 6); !report.Clean {
			t.Errorf("%v: %+v", mode, report)
		}
	}
}

func TestOpenAfterCloseRepairsFromAnOlderJournal(t *testing.T) {
	for name, at := range map[string]int64{"header": 8, "column": segment.HeaderSize} {
		d := closedStream(t, Os)
		overwrite(t, d, "/s/"+segment.Name(0), at, []byte("corrupt"))
		if report := reopens(t, d, 6); report.Replayed != 6 || len(report.SetAside) != 1 {
			t.Errorf("a damaged %s: %+v", name, report)
		}
	}
}

// A file of an earlier clean close is put back, alone or with others. Open has all records, or names those it lacks.
func TestOpenAfterCloseWithRolledBackFiles(t *testing.T) {
	names := []string{metafile.CursorFile, journal.Name(0), journal.Name(1)}
	for _, mode := range modes {
		for _, more := range []int{1, 3, 7} {
			before := closedStream(t, mode)
			after := before.Kill()
			s := must[*Stream](t)(OpenOn(after.FS(), "/s", OpenOptions{}))
			put(t, s, more)
			noError(t, s.Close())
			all := 1<<len(names) - 1 // is a rollback of the volume, if no segment was sealed
			for chosen := 1; chosen < all; chosen++ {
				d, rolledBack := after.Kill(), []string(nil)
				for i, name := range names {
					if chosen>>i&1 != 0 {
						overwrite(t, d, "/s/"+name, 0, contentOfFile(t, before, name))
						rolledBack = append(rolledBack, name)
					}
				}
				noError(t, checkShortcut(d.Kill(), "/s"))
				s, err := OpenOn(d.FS(), "/s", OpenOptions{})
				if errors.Is(err, ErrCorrupt) {
					continue
				}
				noError(t, err)
				hasWitness := len(rolledBack) == 1 || !slices.Contains(rolledBack, metafile.CursorFile)
				if end := s.Cursors().Appended; hasWitness && end != Seq(6+more) {
					t.Errorf("%v, %d more, with the old %v: the stream ends at %d", mode, more, rolledBack, end)
				}
				noError(t, s.Close())
			}
		}
	}
}

// The power is cut during Close, during the next Open, and after an append that follows. The first seeds cut it before
// each operation, and the further ones of -crash.runs before some.
func TestPowerCutsAroundACleanClose(t *testing.T) {
	images := 0
	for run := range max(*crashRuns, len(modes)) {
		seed := *crashSeed + uint64(run)
		r := newRig(t, modes[seed%uint64(len(modes))], seed, &images)
		r.note(fmt.Sprint("seed ", seed))
		r.every, r.depth = 8, 1
		if run < len(modes) {
			r.every = 1
		}
		r.closeAndOpen()
	}
	if t.Logf("%d images", images); images < 60 {
		t.Error("those are too few")
	}
}

func (r *rig) closeAndOpen() {
	o := Options{Schema: r.h.sch, Capacity: 2 + r.rng.IntN(4), Durability: r.mode}
	r.s.Store(must[*Stream](r.t)(CreateOn(r.d.FS(), crashDir, o)))
	r.h.created = true
	for range 1 + r.rng.IntN(5) {
		r.appendSome(1+r.rng.IntN(o.Capacity+1), false)
	}
	r.shots = nil // TestCrashImages has those
	r.d.SetHook(r.hook())
	noError(r.t, r.s.Swap(nil).Close())
	r.h.settled()
	r.shoot("closed")
	r.s.Store(must[*Stream](r.t)(OpenOn(r.d.FS(), crashDir, OpenOptions{})))
	r.appendSome(1+r.rng.IntN(o.Capacity), false)
	r.shoot("appended")
	noError(r.t, r.s.Swap(nil).Close())
	r.d.SetHook(nil)
	r.develop()
}

// A power cut may keep a writer's later frames without its first one, so the closing mark must be gone by then.
func TestNoteThatCannotBeRemovedIsNotTrusted(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, 16)
		put(t, s, 4)
		noError(t, s.Close())
		d = d.Cut(func(versions int) int { return versions - 1 })
		d.SetHook(func(op sim.Op) error {
			if op.Kind == sim.OpDataSync && path.Base(op.Path) == metafile.CursorFile {
				return os.ErrPermission
			}
			return nil
		})
		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		opened := d.Cut(func(int) int { return 0 })
		noError(t, s.Close())
		scan := must[*dirState](t)(scanDir(opened.FS(), "/s", true, nil))
		if !scan.sessionClosed || scan.trustsClose {
			t.Errorf("%v: the note is there: %v; it is trusted: %v", mode, scan.sessionClosed, scan.trustsClose)
		}
		scan.release()
	}
}

func trustsClose(t *testing.T, d *sim.Disk) bool {
	scan := must[*dirState](t)(scanDir(d.FS(), "/s", true, nil))
	defer scan.release()
	return scan.trustsClose
}

func TestOnlyTheNoteOfTheLastCloseIsTrusted(t *testing.T) {
	d := closedStream(t, Sealed)
	earlier := contentOfFile(t, d, metafile.CursorFile)
	s := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	if trustsClose(t, d.Kill()) {
		t.Error("the closing mark is trusted after another writer has opened the stream")
	}
	put(t, s, 1)
	noError(t, s.Close())
	if !trustsClose(t, d) {
		t.Error("the last note is not trusted")
	}
	if overwrite(t, d, "/s/"+metafile.CursorFile, 0, earlier); trustsClose(t, d) {
		t.Error("an earlier note is trusted")
	}
}

// A release without the note has appended, and a power cut has kept the page, the closing mark and a later frame.
func TestFramesAfterAClosingMarkAreFound(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 4)
	noError(t, s.Close())
	page, closed := contentOfFile(t, d, metafile.CursorFile), contentOfFile(t, d, journal.Name(0))
	s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	mark := s.active.j.Pos()
	put(t, s, 1, 1)
	cut := d.Kill()
	noError(t, s.Close())
	overwrite(t, cut, "/s/"+metafile.CursorFile, 0, page)
	overwrite(t, cut, "/s/"+journal.Name(0), mark, closed[mark:][:journal.FrameSize])

	s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
	if report := s.Report(); !slices.Equal(report.Lost, []Range{{4, 6}}) || report.NextSeq != 6 {
		t.Errorf("%+v", report)
	}
	noError(t, s.Close())
}

func TestOpenAfterCloseRecallsNumbersFromAnOlderJournal(t *testing.T) {
	d, s := onSim(t, Os, 64)
	id := ProducerID{1}
	_, _, err := s.AppendOnce(id, 1, stamped(0, 1))
	noError(t, errors.Join(err, s.Seal(), s.Close()))
	earlier := contentOfFile(t, d, metafile.ProducersFile)

	s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	rolled := make(chan struct{})
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpRename && op.To == "/s/"+segment.Name(1) {
			<-rolled // so that the batch's journal is not reused
		}
		return nil
	})
	_, _, err = s.AppendOnce(id, 2, stamped(1, 1))
	noError(t, err)
	put(t, s, 30, 40)
	close(rolled)
	poll.Until(t, "the segment is sealed", func() bool { return len(s.versions.files()) == 2 })
	noError(t, s.Close())
	replace(t, d, "/s/"+metafile.ProducersFile, earlier)

	s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	if first, _, err := s.AppendOnce(id, 2, stamped(1, 1)); first != 1 || err != nil {
		t.Errorf("the repeated batch is at %d, with the error %v", first, err)
	}
	noError(t, s.Close())
}
