package stream

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/volumetest"
)

func positionIn(t *testing.T, s *Stream, seq Seq) Position {
	t.Helper()
	snap := must[*Snapshot](t)(s.Snapshot())
	defer func() { _ = snap.Close() }()
	return snap.Position(seq)
}

func closeWriter(t *testing.T, s *Stream) {
	t.Helper()
	if err := s.Close(); err != nil && !errors.Is(err, ErrClosed) {
		t.Fatal(err)
	}
}

func nextWriter(t *testing.T, s *Stream) *Stream {
	t.Helper()
	closeWriter(t, s)
	next := must[*Stream](t)(Open(s.dir, OpenOptions{}))
	t.Cleanup(func() { _ = next.Close() })
	return next
}

func TestVolumeRollback(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			dir, s := onDisk(t, mode, 64, 10)
			closeWriter(t, s)
			rollBack := volumetest.Snapshot(t, dir)
			s = nextWriter(t, s)
			put(t, s, 5)
			beyond, below := positionIn(t, s, 15), positionIn(t, s, 8)
			closeWriter(t, s)
			rollBack()
			s = nextWriter(t, s)
			put(t, s, 20)

			r := must[*Reader](t)(OpenReader(dir))
			defer func() { _ = r.Close() }()
			for name, resume := range map[string]resumeFunc{"stream": s.Resume, "reader": r.Resume} {
				if from, rewound := resumes(t, resume, beyond); from != 10 || rewound == nil || rewound.To != 10 {
					t.Errorf("%s at 15 continues at %d with %v, want a rewind to 10", name, from, rewound)
				}
				if from, rewound := resumes(t, resume, below); from != 8 || rewound != nil {
					t.Errorf("%s at 8 continues at %d with %v", name, from, rewound)
				}
			}
			c := must[*Consumer](t)(OpenConsumer(dir, "risk"))
			if err := c.CommitPosition(beyond); !errors.Is(err, ErrRewound) {
				t.Errorf("committing a lost position: %v, want ErrRewound", err)
			}
		})
	}
}

// The simulated disk has neither inodes nor a boot ID, like Windows.
func TestRollbackToRunningWriter(t *testing.T) {
	d, s := onSim(t, Commit, 64)
	defer func() { _ = s.Close() }()
	put(t, s, 10)
	kept := positionIn(t, s, 10)
	image := d.Cut(func(int) int { return 0 })
	put(t, s, 5)
	lost := positionIn(t, s, 15)

	restored := must[*Stream](t)(OpenOn(image.FS(), "/s", OpenOptions{}))
	defer func() { _ = restored.Close() }()
	put(t, restored, 20)
	if from, rewound := resumes(t, restored.Resume, lost); from != 10 || rewound == nil {
		t.Errorf("a reader at 15 continues at %d with %v, want a rewind to 10", from, rewound)
	}
	if from, rewound := resumes(t, restored.Resume, kept); from != 10 || rewound != nil {
		t.Errorf("a reader at 10 continues at %d with %v", from, rewound)
	}
}

func TestReopeningRewindsNobody(t *testing.T) {
	_, s := onDisk(t, Os, 1024, 1)
	positions := []Position{positionIn(t, s, 1), positionIn(t, s, 5)} // the second one waits for its record
	for i := range metafile.SessionsMax + 20 {
		s = nextWriter(t, s)
		put(t, s, 1)
		positions = append(positions, positionIn(t, s, Seq(i+2)))
	}
	s = nextWriter(t, s)
	snap := must[*Snapshot](t)(s.Snapshot())
	defer func() { _ = snap.Close() }()
	for _, p := range positions {
		if err := snap.Check(p); err != nil {
			t.Fatalf("%+v: %v", p, err)
		}
	}
	last := positions[len(positions)-1]
	if now := snap.Position(last.Seq); now != last || now.Lineage != 0 {
		t.Errorf("a writer without records changed %+v to %+v", last, now)
	}
}

// The backup has a larger segment of the lost history. It must not pass for a better copy of the same records.
func TestBackupAfterRollback(t *testing.T) {
	dir, s := onDisk(t, Commit, 64, 4)
	closeWriter(t, s)
	rollBack := volumetest.Snapshot(t, dir)
	s = nextWriter(t, s)
	put(t, s, 6)
	closeWriter(t, s)
	dest := filepath.Join(t.TempDir(), "backup")
	must[BackupReport](t)(Backup(t.Context(), dir, dest))

	rollBack()
	s = nextWriter(t, s)
	put(t, s, 2)
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	put(t, s, 8)
	must[BackupReport](t)(BackupWith(t.Context(), dir, dest, adopting))

	r := must[*Reader](t)(OpenReader(dest))
	defer func() { _ = r.Close() }()
	snap := must[*Snapshot](t)(r.Snapshot())
	defer func() { _ = snap.Close() }()
	var got []byte
	for b, err := range snap.Range(0, snap.End()) {
		if err != nil {
			t.Fatal(err)
		}
		got = must[[]byte](t)(b.Rows(got))
	}
	want := append(append(stamped(0, 4), stamped(4, 2)...), stamped(6, 8)...)
	if string(got) != string(want) {
		t.Errorf("the backup has\n%x, want\n%x", got, want)
	}
}

// A reader that scans while a writer opens the stream must learn of its session before it reads its records.
func TestReaderBesideOpeningWriter(t *testing.T) {
	d, s := onSim(t, Commit, 64)
	put(t, s, 10)
	closeWriter(t, s)
	r := must[*Reader](t)(openReaderOn(d.FS(), "/s"))
	defer func() { _ = r.Close() }()
	scanned := false
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpWrite && filepath.Base(op.Path) == metafile.CursorFile && op.Off == metafile.SessionsAt {
			scanned = true
			_ = must[*Snapshot](t)(r.Snapshot()).Close()
		}
		return nil
	})
	s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	defer func() { _ = s.Close() }()
	d.SetHook(nil)
	put(t, s, 5)

	snap := must[*Snapshot](t)(r.Snapshot())
	defer func() { _ = snap.Close() }()
	if got, want := snap.Position(15), positionIn(t, s, 15); !scanned || got != want {
		t.Errorf("the reader's position is %+v, want %+v; scanned meanwhile: %v", got, want, scanned)
	}
}
