package restore

import (
	"context"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func TestOnlyARecordChoosesBetweenTwoStreams(t *testing.T) {
	t.Parallel()
	for _, relation := range []string{"none", "migrated", "migrated and continued", "removed"} {
		s := newScene(t)
		dir, staged := filepath.Join(s.root, "fills"), t.TempDir()
		old := s.createIn(s.root, "fills")
		s.appendTo(dir, 3)
		if strings.HasPrefix(relation, "migrated") {
			must(migrate.Run(t.Context(), dir, filepath.Join(staged, "fills"), migrate.Options{}))
		} else {
			s.createIn(staged, "fills")
		}
		if relation == "migrated and continued" {
			s.appendTo(dir, 1)
		}
		s.saveAll()
		if relation == "removed" {
			check(stream.Remove(dir))
		}
		check(errors.Join(os.RemoveAll(dir), os.Rename(filepath.Join(staged, "fills"), dir)))
		s.appendTo(dir, 2)
		check(s.uploadFrom(dir))
		id := metafile.FormatID(must(stream.ReadInfo(dir)).ID)

		o := Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}, Dest: t.TempDir()}
		got := s.restore(o)
		decided := relation == "migrated" || relation == "removed"
		if _, back := got.times[id]; back != decided || len(got.times[old]) > 0 || !strings.Contains(got.said, old) {
			t.Errorf("%s: restored %v: %s", relation, got.times, got.said)
		}
		if decided {
			s.saveAll() // the same records free the name there
			continue
		}
		o.Streams = []string{"fills"}
		if _, err := NewPlan(t.Context(), o); err == nil || !strings.Contains(err.Error(), "--stream ID") {
			t.Errorf("%s: the name alone gives %v", relation, err)
		}
		for _, o.Streams = range [][]string{{old}, nil} { // a later run keeps the choice
			if got := s.restore(o); len(got.times[old]) == 0 || strings.Contains(got.said, "not restored") {
				t.Errorf("%s: with the streams %v, restored %v: %s", relation, o.Streams, got.times, got.said)
			}
		}
	}
}

func TestNoClockChoosesBetweenTwoHistories(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "fills")
	s.appendTo(filepath.Join(s.root, "fills"), 3)
	s.saveAll()
	var backups []string
	for range 2 {
		site := newScene(t)
		s.restore(Options{Backups: []string{s.backup}, Dest: site.root})
		s.appendTo(filepath.Join(site.root, "fills"), 2)
		site.saveAll()
		backups = append(backups, site.backup)
	}
	if got := s.restore(Options{Backups: backups}); len(got.times) > 0 || !strings.Contains(got.said, "to choose") {
		t.Errorf("restored %v: %s", got.times, got.said)
	}
}

// A coldBucket has one segment in an archive storage class.
type coldBucket struct{ bucket.Bucket }

func isCold(key string) bool { return strings.Contains(key, "segments/00000000000000000004-") }

func (c coldBucket) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	if isCold(key) {
		return nil, &bucket.Error{Op: "get", Key: key, Err: bucket.ErrArchived}
	}
	return c.Bucket.Get(ctx, key, off, n)
}

func withClass(o bucket.Object, err error) (bucket.Object, error) {
	if isCold(o.Key) {
		o.Archive = "GLACIER"
	}
	return o, err
}

func (c coldBucket) Head(ctx context.Context, key string) (bucket.Object, error) {
	return withClass(c.Bucket.Head(ctx, key))
}

func (c coldBucket) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		c.Bucket.List(ctx, prefix)(func(o bucket.Object, err error) bool { return yield(withClass(o, err)) })
	}
}

// An unlistedBucket is a coldBucket whose listing shows no archive, as with Intelligent-Tiering.
type unlistedBucket struct{ coldBucket }

func (u unlistedBucket) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	return u.Bucket.List(ctx, prefix)
}

func TestUnlistedArchiveNamesThin(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id, dir := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills")
	times := append(s.appendTo(dir, 8), s.appendTo(dir, 4)...)
	check(s.uploadFrom(dir))
	o := Options{Buckets: []tier.Settings{s.bucket}, Dest: t.TempDir(),
		openBucket: func(url string, o bucket.Options) (bucket.Bucket, error) {
			return unlistedBucket{coldBucket{must(bucket.Open(url, o))}}, nil
		}}
	if got := s.restore(o); len(got.times) > 0 || !strings.Contains(got.said, "pass --thin") {
		t.Errorf("restored %v: %s", got.times, got.said)
	}
	o.Thin = true
	if got := s.restore(o); !slices.Equal(got.times[id], slices.Concat(times[:4], times[8:])) {
		t.Errorf("thinly, restored %v: %s", got.times, got.said)
	}
}

func TestArchivedSegmentComesFromElsewhereOrIsNamed(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id, dir := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills")
	times := s.appendTo(dir, 8)
	s.saveAll()
	times = append(times, s.appendTo(dir, 4)...)
	check(s.uploadFrom(dir))
	o := Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}, Dest: t.TempDir(), Warn: func(string) {},
		openBucket: func(url string, o bucket.Options) (bucket.Bucket, error) {
			return coldBucket{must(bucket.Open(url, o))}, nil
		}}
	planned := func() error { return errors.Join(must(NewPlan(t.Context(), o)).Problems()...) }
	if got := s.restore(o); planned() != nil || !slices.Equal(got.times[id], times) {
		t.Errorf("with the backup, restored %v: %s", got.times, got.said)
	}

	o.Backups, o.Dest = nil, t.TempDir()
	err := planned()
	if err == nil || !strings.Contains(err.Error(), "[4, 8)") || !strings.Contains(err.Error(), "--thin") {
		t.Errorf("without the backup, the plan has %v", err)
	}
	if got := s.restore(o); len(got.times) > 0 || !strings.Contains(got.said, "is unfinished") {
		t.Errorf("without the backup, restored %v: %s", got.times, got.said)
	}
	o.Thin = true
	if got := s.restore(o); planned() != nil || !slices.Equal(got.times[id], slices.Concat(times[:4], times[8:])) {
		t.Errorf("thinly, restored %v: %s", got.times, got.said)
	}
	if _, err := os.Stat(filepath.Join(o.Dest, "fills", segment.Name(4))); err == nil {
		t.Error("the segment was fetched")
	}
}

func TestRestoreIsNoBackup(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "fills")
	s.saveAll()
	s.root = t.TempDir()
	s.restore(Options{Backups: []string{s.backup}, Dest: s.root})
	folder := filepath.Join(s.root, "fills", metafile.Consumers)
	if last := backuplog.Last(folder); !last.IsZero() {
		t.Errorf("after the restore, the last backup is from %v", last)
	}
	s.adopt()
	if backuplog.Last(folder).IsZero() {
		t.Error("the backup does not count")
	}
}

func TestRestoredStreamMissesOnlyABackupThatItHad(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "orders")
	s.saveAll()
	s.createIn(s.root, "fills")
	check(s.uploadFrom(filepath.Join(s.root, "fills")))
	dest := t.TempDir()
	s.restore(Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}, Dest: dest})
	check(os.RemoveAll(filepath.Join(s.backup, "orders")))
	for name, vanished := range map[string]bool{"orders": true, "fills": false} {
		_, err := stream.Backup(t.Context(), filepath.Join(dest, name), filepath.Join(s.backup, name))
		if errors.Is(err, stream.ErrNotFound) != vanished {
			t.Errorf("%s: the backup gives %v", name, err)
		}
	}
}

// The bucket has the newest commit, and the backup has the most records.
func TestConsumerIsToldOfRecordsThatNoCopyHas(t *testing.T) {
	t.Parallel()
	for _, committed := range []stream.Seq{6, 7} {
		s := newScene(t)
		dir := filepath.Join(s.root, "fills")
		s.createIn(s.root, "fills")
		s.appendTo(dir, 4)
		check(s.uploadFrom(dir))
		appendUnsealed := func(records int) {
			writer := must(stream.Open(dir, stream.OpenOptions{}))
			_, _, err := writer.Append(make([]byte, 16*records))
			check(errors.Join(err, writer.Close()))
		}
		appendUnsealed(2)
		s.saveAll()
		appendUnsealed(1)
		check(must(stream.OpenConsumer(dir, "risk")).Commit(committed))
		check(s.uploadFrom(dir))

		dest := t.TempDir()
		s.restore(Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}, Dest: dest})
		restored := must(stream.Open(filepath.Join(dest, "fills"), stream.OpenOptions{}))
		snap := must(restored.Snapshot())
		at := must(stream.OpenConsumer(restored.Info().Dir, "risk")).Position()
		if err := snap.Check(at); at.Seq != 6 || errors.Is(err, stream.ErrRewound) != (committed > 6) {
			t.Errorf("after a commit of %d, the consumer continues at %d with %v", committed, at.Seq, err)
		}
		check(errors.Join(snap.Close(), restored.Close()))
	}
}
