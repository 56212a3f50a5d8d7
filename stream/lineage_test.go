package stream

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
)

// TestRewound: after a power loss the numbers of records that weren't on disk are given
// again. Who resumes beyond them hears from where on to read again; who was below, and
// who resumes after a clean close, goes on.
func TestRewound(t *testing.T) {
	for _, mode := range []Durability{Sealed, Os} {
		t.Run(mode.String(), func(t *testing.T) {
			d, s := onSim(t, mode, 16)
			put(t, s, 4)
			if err := s.Sync(); err != nil {
				t.Fatal(err)
			}
			put(t, s, 6)
			n := must[*Snapshot](t)(s.Snapshot())
			at, below := n.Position(10), n.Position(3)
			n.Close()
			cut := d.Cut(func(int) int { return 0 }) // nothing that was not synced
			s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
			put(t, s, 8)
			if s.Lineage() == at.Lineage {
				t.Fatal("the lineage is as before")
			}
			r := must[*Reader](t)(OpenReaderOn(cut.FS(), "/s"))
			defer r.Close()
			for name, resume := range map[string]resumeFunc{"stream": s.Resume, "reader": r.Resume} {
				for _, c := range []struct{ at, from, to Position }{{at, Position{Seq: 10},
					Position{Seq: 4}}, {below, Position{}, Position{Seq: 3}}} {
					from, rewound := resumes(t, resume, c.at)
					if from != c.to.Seq || (rewound != nil) != (c.from.Seq > 0) || rewound != nil &&
						(rewound.From != c.from.Seq || rewound.To != c.to.Seq) {
						t.Errorf("%s at %d goes on at %d with %v", name, c.at.Seq, from, rewound)
					}
				}
			}
			lineage := s.Lineage()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
			defer s.Close()
			if s.Lineage() != lineage {
				t.Error("a clean close began a lineage")
			}
		})
	}
}

// TestRewoundToNothing: also where a power loss took every record that there was.
func TestRewoundToNothing(t *testing.T) {
	for _, mode := range []Durability{Sealed, Os} {
		d, s := onSim(t, mode, 16)
		if s.Lineage() != 0 {
			t.Errorf("%v: a new stream is of lineage %d", mode, s.Lineage())
		}
		put(t, s, 6)
		n := must[*Snapshot](t)(s.Snapshot())
		at := n.Position(6)
		n.Close()
		s = must[*Stream](t)(OpenOn(d.Cut(func(int) int { return 0 }).FS(), "/s", OpenOptions{}))
		defer s.Close()
		put(t, s, 8)
		if from, rewound := resumes(t, s.Resume, at); from != 0 || rewound == nil || rewound.To != 0 {
			t.Errorf("%v: a reader at 6 goes on at %d with %v", mode, from, rewound)
		}
	}
}

type resumeFunc = tailOf[Position]

// resumes returns where a reader that resumes at p gets its first record, and what it
// is told before.
func resumes(t *testing.T, resume resumeFunc, p Position) (from Seq, rewound *RewoundError) {
	t.Helper()
	for b, err := range resume(context.Background(), p) {
		if r, ok := errors.AsType[*RewoundError](err); ok && errors.Is(err, ErrRewound) {
			rewound = r
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if b.Next().Seq != b.End() {
			t.Errorf("the position after a batch that ends at %d is %d", b.End(), b.Next().Seq)
		}
		return b.First(), rewound
	}
	t.Fatal("no record came")
	return 0, nil
}

// TestLineageOutlivesProcess: the death of a process takes no record that a reader saw,
// so numbers go on in the same lineage.
func TestLineageOutlivesProcess(t *testing.T) {
	if disk.BootID(disk.OS()) == [16]byte{} {
		t.Skip("this system doesn't name its boots: every unclean end counts as a power loss")
	}
	dir := filepath.Join(t.TempDir(), "s")
	c := startChild(t, "write", dir, childMode+"=sealed")
	for range 5 {
		if _, ok := c.next(); !ok {
			t.Fatal("the process ended by itself")
		}
	}
	c.kill()
	_ = c.cmd.Wait()
	s := must[*Stream](t)(Open(dir, OpenOptions{}))
	defer s.Close()
	if s.Lineage() != 0 {
		t.Errorf("lineage %d, want the first one", s.Lineage())
	}
}

// TestTailRestored: a tail hears that a backup, older than what it has read, has taken
// the stream's place, and goes on with the records that are there now.
func TestTailRestored(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			dir, s := onDisk(t, mode, 4, 4, 6)
			backup := filepath.Join(t.TempDir(), "copy")
			must[BackupReport](t)(Backup(context.Background(), dir, backup))
			put(t, s, 5)
			r := must[*Reader](t)(OpenReader(dir))
			defer r.Close()
			restored, next := false, Seq(0)
			for b, err := range r.Tail(t.Context(), 0) {
				if rewound, ok := errors.AsType[*RewoundError](err); ok {
					if !restored || rewound.From != 15 || rewound.To != 10 {
						t.Fatalf("told %v", err)
					}
					next = rewound.To
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				if b.First() != next {
					t.Fatalf("a batch from %d where %d comes next", b.First(), next)
				}
				if next = b.End(); next < 15 {
					continue
				}
				if restored {
					break
				}
				restored = true
				if err := errors.Join(s.Close(), os.Rename(dir, dir+".old"),
					os.Rename(restoredFrom(t, backup), dir)); err != nil {
					t.Skipf("a directory in use can't be renamed here: %v", err)
				}
				s = must[*Stream](t)(Open(dir, OpenOptions{}))
				defer s.Close()
				put(t, s, 7)
			}
		})
	}
}

// The log's closing mark is still that of the first run.
func TestPowerCutAfterACleanStop(t *testing.T) {
	for _, mode := range []Durability{Sealed, Os} {
		d, s := onSim(t, mode, 16)
		put(t, s, 4)
		noError(t, s.Close())
		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		put(t, s, 3)
		noError(t, must[*Consumer](t)(OpenConsumerOn(d.FS(), "/s", "risk")).Commit(7))
		cut := d.Cut(func(int) int { return 0 })
		noError(t, s.Close())

		s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
		put(t, s, 5)
		c := must[*Consumer](t)(OpenConsumerOn(cut.FS(), "/s", "risk"))
		if from, told := resumes(t, s.Resume, c.Position()); from != 4 || told == nil || told.From != 7 {
			t.Errorf("%v: the consumer continues at %d with %v", mode, from, told)
		}
		if listed := must[[]ConsumerInfo](t)(s.Consumers()); listed[0].Lag != 5 { // retention must not pass it
			t.Errorf("%v: the lag is %d, want 5", mode, listed[0].Lag)
		}
		noError(t, c.Commit(5))
		if from, told := resumes(t, s.Resume, c.Position()); from != 5 || told != nil {
			t.Errorf("%v: after a commit the consumer continues at %d with %v", mode, from, told)
		}
		noError(t, s.Close())
	}
}

// A stream remembers only so many lineages, so none may be spent on a reboot that has lost nothing.
func TestOrderlyRebootsBeginNoLineage(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	for boot := range byte(6) {
		if boot%2 == 0 {
			put(t, s, 1)
		}
		noError(t, s.Close())
		d = d.Cut(func(versions int) int { return versions - 1 })
		d.SetBootID([16]byte{1, boot})
		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	}
	if s.Lineage() != 0 {
		t.Error("an orderly reboot has begun a lineage")
	}
	noError(t, s.Close())
}

// A volume that is detached loses its writes, and the boot ID stays.
func TestConsumerRevealsALossWithoutAReboot(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	noError(t, s.Close())
	d.SetBootID([16]byte{1})
	s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	put(t, s, 3)
	noError(t, must[*Consumer](t)(OpenConsumerOn(d.FS(), "/s", "risk")).Commit(3))
	cut := d.Cut(func(int) int { return 0 })
	cut.SetBootID([16]byte{1})
	noError(t, s.Close())

	s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
	put(t, s, 5)
	at := must[*Consumer](t)(OpenConsumerOn(cut.FS(), "/s", "risk")).Position()
	if from, told := resumes(t, s.Resume, at); from != 0 || told == nil {
		t.Errorf("the consumer continues at %d with %v", from, told)
	}
	noError(t, s.Close())
}

// Release 9 moved such a consumer during recovery, and noted where it had been.
func TestConsumerThatWasMovedIsTold(t *testing.T) {
	d, _ := onSim(t, Sealed, 16)
	s := must[*Stream](t)(OpenOn(d.Cut(func(int) int { return 0 }).FS(), "/s", OpenOptions{}))
	put(t, s, 8)
	c := must[*Consumer](t)(OpenConsumerOn(s.fsys, "/s", "risk"))
	noError(t, c.change(false, func(m *metafile.Consumer, _ metafile.Consumer, _ []metafile.Lineage) error {
		m.Position, m.RewoundFrom, m.Lineage = 4, 10, s.Lineage()
		return nil
	}))
	at := must[*Consumer](t)(OpenConsumerOn(s.fsys, "/s", "risk")).Position()
	if _, told := resumes(t, s.Resume, at); told == nil || *told != (RewoundError{From: 10, To: 4}) {
		t.Errorf("the consumer is told %v", told)
	}
	noError(t, s.Close())
}

// cutAfterAppend appends, cuts the power before anything is synced, and reports whether a reader is told.
func cutAfterAppend(t *testing.T, d *sim.Disk, s *Stream) (told bool) {
	t.Helper()
	put(t, s, 3)
	snap := must[*Snapshot](t)(s.Snapshot())
	at := snap.Position(snap.End())
	at.Session = 0 // a consumer has none
	cut := d.Cut(func(int) int { return 0 })
	noError(t, errors.Join(snap.Close(), s.Close()))

	s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
	put(t, s, 5)
	_, rewound := resumes(t, s.Resume, at)
	noError(t, s.Close())
	return rewound != nil
}

// The page and the log both keep what the clean stop has written.
func TestPowerCutWithAnUnwritablePage(t *testing.T) {
	for _, failing := range []sim.Kind{sim.OpOpenRW, sim.OpDataSync} {
		d, s := onSim(t, Sealed, 16)
		put(t, s, 4)
		noError(t, s.Close())
		d = d.Cut(func(versions int) int { return versions - 1 })
		d.SetHook(func(op sim.Op) error {
			if op.Kind == failing && filepath.Base(op.Path) == metafile.CursorFile {
				return os.ErrPermission
			}
			return nil
		})
		if !cutAfterAppend(t, d, must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))) {
			t.Errorf("%v fails: numbers are reused in silence", failing)
		}
	}
}

// Release 9 leaves the note of an earlier writer in the page, and repeats its generation if the page is damaged.
func TestStaleNoteOfACloseHidesNoLoss(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 4)
	noError(t, s.Close())
	editPage := func(content []byte, at int64) {
		page := must[disk.File](t)(d.FS().OpenRW("/s/" + metafile.CursorFile))
		must[int](t)(page.WriteAt(content, at))
		noError(t, errors.Join(page.Sync(), page.Close()))
	}
	openDamaged := func() *Stream {
		editPage([]byte("damaged!"), 32)
		return must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	}
	first := openDamaged()
	noError(t, first.Close())
	note := make([]byte, 8)
	page := must[disk.File](t)(d.FS().Open("/s/" + metafile.CursorFile))
	must[int](t)(page.ReadAt(note, metafile.CloserAt))
	noError(t, page.Close())

	second := openDamaged()
	if second.session != first.session {
		t.Fatalf("the generations are %d and %d", first.session, second.session)
	}
	editPage(note, metafile.CloserAt)
	if !cutAfterAppend(t, d, second) {
		t.Error("numbers are reused in silence")
	}
}
