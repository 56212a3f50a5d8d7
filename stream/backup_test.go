package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/testkit/volumetest"
)

// TestBackupOntoItself: a stream is no place for its own copy, whatever names it,
// and is not taken for a copy that went its own way: those may be removed.
func TestBackupOntoItself(t *testing.T) {
	root := t.TempDir()
	dir, link := filepath.Join(root, "s"), filepath.Join(root, "link")
	s := must[*Stream](t)(Create(dir, Options{Schema: small(t)}))
	defer s.Close() // in case of a skip
	volumetest.Symlink(t, dir, link)
	refused := func(state string) {
		t.Helper()
		for _, dest := range []string{dir, dir + "/.", link, filepath.Join(dir, "copy"),
			filepath.Join(link, "a", "copy")} {
			if _, err := Backup(context.Background(), dir, dest); !errors.Is(err, ErrOption) ||
				errors.Is(err, ErrExists) {
				t.Fatalf("Backup of a stream that is %s to %s: %v, want ErrOption", state, dest, err)
			}
		}
	}
	refused("open")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	refused("closed")
	for _, dest := range []string{dir + "-copy", filepath.Join(root, "..copy")} { // names that only begin alike
		if _, err := Backup(context.Background(), dir, dest); err != nil {
			t.Errorf("Backup to %s: %v", dest, err)
		}
	}
}

// The disk has space for a few more logs than one for each stream.
func TestRestoredStreamsOpenOnATightDisk(t *testing.T) {
	t.Parallel()
	const capacity, streams = 1 << 14, 6
	d, s := onSim(t, Commit, capacity)
	put(t, s, 3)
	noError(t, s.Close())
	for i := range streams {
		dir := fmt.Sprint("/restored", i)
		noError(t, backup.Restore(t.Context(), backupEngine{fsys: d.FS()}, "/s", dir))
		noError(t, backup.ReserveFirstLog(d.FS(), dir))
	}
	room(t, d, journal.Size(capacity, stampSchema.Width())*29/10)
	for i := range streams {
		restored := must[*Stream](t)(OpenOn(d.FS(), fmt.Sprint("/restored", i), OpenOptions{}))
		put(t, restored, 1)
		holds(t, restored, 4, "after the restore")
		noError(t, restored.Close())
	}
}
