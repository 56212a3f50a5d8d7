package evidence

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// anchoredOnDisk is a stream whose anchor is a directory.
type anchoredOnDisk struct {
	onDisk
	anchor   string
	o        Options
	warnings int
}

func newAnchoredOnDisk(t *testing.T) *anchoredOnDisk {
	s := &anchoredOnDisk{onDisk: newOnDisk(t, 8), anchor: filepath.Join(t.TempDir(), "mnt")}
	check(os.Mkdir(s.anchor, 0o700))
	s.o = Options{Keys: []Key{venue}, Anchors: []Anchor{DirAnchor(s.anchor)}, OnWarning: func(error) { s.warnings++ }}
	s.log = must(Open(s.Stream, s.o))
	s.add(8)
	s.checkpoint()
	return s
}

func (s *anchoredOnDisk) unmount() {
	check(os.Rename(s.anchor, s.anchor+".away"))
	check(os.Mkdir(s.anchor, 0o700))
}

func TestEmptiedAnchorWarnsUnlessItIsRecognized(t *testing.T) {
	for _, restart := range []bool{false, true} {
		s := newAnchoredOnDisk(t)
		sign := func(want int) {
			t.Helper()
			if restart {
				s.log = must(Open(s.Stream, s.o))
			}
			s.add(8)
			if s.checkpoint(); s.warnings != want {
				t.Fatalf("restart %v: %d warnings, want %d", restart, s.warnings, want)
			}
		}
		sign(0)
		check(os.RemoveAll(must(filepath.Glob(filepath.Join(s.anchor, "[0-9a-f]*")))[0]))
		sign(0)
		s.unmount()
		sign(1)
	}
}

func TestRestoredStreamNoticesItsAnchor(t *testing.T) {
	s, copied := newAnchoredOnDisk(t), t.TempDir()
	check(backup.Restore(t.Context(), stream.Internal(access.Key{}).BackupEngine(disk.OS()), s.dir, copied))
	s.add(16)
	s.checkpoint()
	s.unmount()
	restored := onDisk{Stream: must(stream.Open(copied, stream.OpenOptions{}))}
	defer func() { check(restored.Close()) }()
	restored.log = must(Open(restored.Stream, s.o))
	restored.add(1)
	if restored.checkpoint(); s.warnings != 1 {
		t.Errorf("%d warnings, want 1", s.warnings)
	}
	restored.log = must(Open(restored.Stream, s.o)) // it finds its own checkpoint in the mount point
	restored.checkpoint()
	check(os.RemoveAll(s.anchor))
	check(os.Rename(s.anchor+".away", s.anchor))
	restored.add(1)
	if _, err := restored.log.Checkpoint(t.Context()); !errors.Is(err, ErrTampered) {
		t.Errorf("with the anchor back: %v", err)
	}
}
