package restore

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// TestNoClockLeavesOutALiveStream removes a stream on a machine whose clock is a day ahead. The stream returns, and is
// saved again.
func TestNoClockLeavesOutALiveStream(t *testing.T) {
	t.Parallel()
	for _, savedTo := range []string{"the same backup", "another backup", "a bucket", "a backup of the backup"} {
		s := newScene(t)
		id, dir := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills")
		times := s.appendTo(dir, 3)
		s.saveAll()
		check(stream.Remove(dir))
		tomorrow := time.Now().Add(24 * time.Hour)
		check(os.Chtimes(backup.RemovalPath(s.root, id), tomorrow, tomorrow))
		s.saveAll()
		second := t.TempDir()
		check(local.Backup(t.Context(), s.backup, second, local.BackupOptions{}))
		s.restore(Options{Backups: []string{s.backup}, Dest: s.root, Streams: []string{id}})
		times = append(times, s.appendTo(dir, 2)...)

		o := Options{Backups: []string{s.backup}}
		switch savedTo {
		case "the same backup":
			s.adopt()
		case "another backup":
			s.backup = t.TempDir()
			s.saveAll()
			o.Backups = append(o.Backups, s.backup)
		case "a bucket":
			check(s.uploadFrom(dir))
			o.Buckets = []tier.Settings{s.bucket}
		default:
			s.adopt()
			check(local.Backup(t.Context(), s.backup, second, local.BackupOptions{Adopt: true}))
			o.Backups = []string{second}
		}
		got := s.restore(o)
		warned := strings.Contains(got.said, "records its removal")
		if !slices.Equal(got.times[id], times) || warned == (savedTo == "the same backup") {
			t.Errorf("saved to %s, restored %v: %s", savedTo, got.times, got.said)
		}
	}
}

func TestBackupOfABackupTakesARemovedSuccessor(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "orders")
	dir, second := filepath.Join(s.root, "fills"), t.TempDir()
	saved := map[string][]int64{}
	for range 2 {
		id := s.createIn(s.root, "fills")
		saved[id] = s.appendTo(dir, 2)
		s.saveAll()
		check(stream.Remove(dir))
		s.saveAll()
		check(local.Backup(t.Context(), s.backup, second, local.BackupOptions{}))
	}
	for id, times := range saved {
		if got := s.restore(Options{Backups: []string{second}}); len(got.times[id]) > 0 {
			t.Errorf("the removed %s has returned: %s", id, got.said)
		}
		got := s.restore(Options{Backups: []string{second}, Streams: []string{id}})
		if !slices.Equal(got.times[id], times) {
			t.Errorf("%s is restored with %v: %s", id, got.times, got.said)
		}
	}
}

func TestReturnedStreamUploadsNoRemovalOfItself(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id, dir, staging := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills"), t.TempDir()
	s.saveAll()
	check(stream.Remove(dir))
	s.restore(Options{Backups: []string{s.backup}, Dest: staging})
	check(os.Rename(filepath.Join(staging, "fills"), dir))
	s.appendTo(dir, 2)
	check(s.uploadFrom(dir))
	b := must(bucket.Open(s.bucket.URL, bucket.Options{}))
	if r, recorded := must(tier.Removals(t.Context(), b, tier.Options{}))[id]; recorded {
		t.Errorf("the bucket records %+v", r)
	}
}
