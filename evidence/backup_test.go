package evidence

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// onDisk is a stream with evidence on the real disk, which backups and partitions need.
type onDisk struct {
	*stream.Stream
	dir string
	log *Log
}

func newOnDisk(t *testing.T, capacity int) onDisk {
	s := onDisk{dir: filepath.Join(t.TempDir(), "fills")}
	o := Options{Keys: []Key{venue}}
	attach := func(opened *stream.Stream, _ func(), _ func(error)) (stream.Evidence, error) {
		s.log = must(open(opened, o, Host{Writer: true}))
		return foreground{s.log}, nil
	}
	s.Stream = must(stream.Create(s.dir, stream.Options{Schema: fills, Capacity: capacity, Evidence: attach}))
	t.Cleanup(func() { _ = s.Close() })
	must(Enable(t.Context(), s.Stream, o))
	s.Stream = must(s.WithSchema(fills))
	return s
}

func (s onDisk) add(n int) {
	for ; n > 0; n -= s.Info().Capacity {
		_, _, err := s.Append(make([]byte, min(n, s.Info().Capacity)*fills.Width()))
		check(err)
	}
}

func (s onDisk) checkpoint() Checkpoint { return must(s.log.Checkpoint(context.Background())) }

func verifyDir(path string, against ...Checkpoint) (Report, error) {
	reader := must(stream.OpenReader(path))
	defer reader.Close()
	return must(Open(reader, Options{})).Verify(context.Background(), VerifyOptions{Against: against, Keys: trusted})
}

// rewriteSegment replaces the segment at first by one with n records of zeros, of which the last has a price.
func rewriteSegment(dir string, first uint64, n int, px int64) {
	info := must(stream.ReadInfo(dir))
	rows := make([]byte, n*fills.Width())
	for i := range n {
		schema.PutSeq(rows[i*fills.Width():], first+uint64(i))
	}
	check(fills.PutInt(rows[(n-1)*fills.Width():], 0, px))
	meta := segment.Meta{ID: info.ID, Capacity: uint32(info.Capacity), Schema: fills}
	image, _, err := new(segment.Writer).Encode(meta, segment.Columns, rows, 1, segment.FlagDurable)
	check(err)
	check(os.WriteFile(filepath.Join(dir, segment.Name(first)), image, 0o600))
}

func countRecords(dir string) (n uint64) {
	reader := must(stream.OpenReader(dir))
	defer reader.Close()
	snap := must(reader.Snapshot())
	defer snap.Close()
	for p, _ := range snap.Parts(0, snap.End()) {
		n += uint64(p.Len())
	}
	return n
}

// Several backups of one stream end anywhere, and retention overtakes them at random.
func TestUntouchedBackupsVerify(t *testing.T) {
	longtest.Slow(t)
	overtaken := 0
	for seed := range longtest.Pick(1, 3, 40) {
		random := rand.New(rand.NewPCG(uint64(seed), 46))
		s, copies := newOnDisk(t, 300+random.IntN(700)), []string{t.TempDir(), t.TempDir()}
		for step := range 10 {
			s.add(1 + random.IntN(1500))
			must(s.Retain(retention.Policy{KeepRecords: 1}, false))
			c, dest := s.checkpoint(), copies[random.IntN(2)]
			s.add(1 + random.IntN(200))
			must(stream.Backup(t.Context(), s.dir, dest))
			report, err := verifyDir(dest, c)
			if err != nil || report.Verified+report.Unsigned != countRecords(dest) {
				t.Fatalf("seed %d, step %d: %+v of %d records, %v", seed, step, report, countRecords(dest), err)
			}
			overtaken += len(report.Removed)
		}
		if notes := must(filepath.Glob(filepath.Join(s.dir, "evidence", "backup-*"))); len(notes) > len(copies) {
			t.Errorf("seed %d: %v remain", seed, notes)
		}
	}
	if overtaken == 0 {
		t.Error("no backup was overtaken")
	}
}

// overtakenBackup returns a copy that has the records 0 to 699 of a segment that retention has deleted.
func overtakenBackup(t *testing.T, between func(onDisk)) (dest string, c Checkpoint) {
	s, dest := newOnDisk(t, 1000), t.TempDir()
	s.add(700)
	must(stream.Backup(t.Context(), s.dir, dest))
	between(s)
	s.add(1500)
	must(s.Retain(retention.Policy{BeforeSeq: 1000}, false))
	c = s.checkpoint()
	must(stream.Backup(t.Context(), s.dir, dest))
	return dest, c
}

func TestOvertakenBackupHidesNoEdit(t *testing.T) {
	dest, c := overtakenBackup(t, func(onDisk) {})
	if report := must(verifyDir(dest, c)); report.Verified != 700+1200 {
		t.Errorf("%+v", report)
	}
	rewriteSegment(dest, 0, 700, 1)
	is(t, failure(verifyDir(dest, c)), ErrTampered, "512 to 767 differ")

	// The forger chooses another end, for which there are no edges.
	rewriteSegment(dest, 0, 699, 1)
	drops := metafile.Drops{ID: metafile.FormatID(c.Stream)}.Add(metafile.Drop{From: 699, To: 1000, Reason: "retention"})
	check(os.WriteFile(filepath.Join(dest, metafile.DropsFile), must(drops.Encode()), 0o600))
	is(t, failure(verifyDir(dest, c)), errPartlyKept, "512 to 767")
}

func TestBackupThatCouldNotAnnounceItsEnd(t *testing.T) {
	dest, c := overtakenBackup(t, func(s onDisk) {
		check(os.Remove(must(filepath.Glob(filepath.Join(s.dir, "evidence", "backup-700-*")))[0]))
	})
	is(t, failure(verifyDir(dest, c)), errPartlyKept, "1712 other signed records match")
}

// A stream is restored to an earlier state, and signs other records. Its backup then has two histories that verify.
func TestBackupKeepsEachHistoryWithItsEvidence(t *testing.T) {
	s, dest := newOnDisk(t, 100), filepath.Join(t.TempDir(), "fills")
	restored := onDisk{dir: t.TempDir()}
	s.add(100)
	s.checkpoint()
	check(backup.Restore(t.Context(), stream.Internal(access.Key{}).BackupEngine(disk.OS()), s.dir, restored.dir))
	s.add(50)
	earlier := s.checkpoint()
	must(stream.Backup(t.Context(), s.dir, dest))

	attach := func(opened *stream.Stream, _ func(), _ func(error)) (stream.Evidence, error) {
		restored.log = must(open(opened, Options{Keys: []Key{venue}}, Host{Writer: true}))
		return foreground{restored.log}, nil
	}
	restored.Stream = must(stream.Open(restored.dir, stream.OpenOptions{Evidence: attach}))
	defer func() { check(restored.Close()) }()
	restored.add(20)
	later := restored.checkpoint()
	kept := must(stream.BackupWith(t.Context(), restored.dir, dest, stream.BackupOptions{Adopt: true})).Older
	if report := must(verifyDir(dest, later)); report.Verified != 120 {
		t.Errorf("the copy: %+v", report)
	}
	if report := must(verifyDir(kept, earlier)); report.Verified != 150 {
		t.Errorf("the earlier history: %+v", report)
	}
}

func TestBackupThatLostItsLastSegment(t *testing.T) {
	s, dest := newOnDisk(t, 100), t.TempDir()
	s.add(250)
	s.checkpoint()
	must(stream.Backup(t.Context(), s.dir, dest))
	check(os.Remove(filepath.Join(dest, segment.Name(200))))
	is(t, failure(verifyDir(dest)), ErrTampered, "up to 249")
}

// Without appends in between, each version starts at the end of the copy, and must be in it if its log has it.
func TestBackupsDuringAlterations(t *testing.T) {
	longtest.Slow(t)
	s := newOnDisk(t, 10)
	s.add(200)
	c := s.checkpoint()
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() {
		for name := "px"; len(name) < 12; name += "x" {
			must(s.Alter(stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: name, To: name + "x"}}}}))
		}
	})
	for range 6 {
		dest := t.TempDir()
		must(stream.Backup(t.Context(), s.dir, dest))
		if _, err := verifyDir(dest, c); err != nil {
			t.Error(err)
		}
	}
}

// signedSet returns a closed set of two partitions. Partition 0 has one record, whose sym is the number 1.
func signedSet(t *testing.T) (set string, c Checkpoint) {
	set = filepath.Join(t.TempDir(), "fills")
	s := must(partition.Create(set, partition.Options{Partitions: 2, Key: "px", Schema: fills}))
	check(s.Close())
	for i := 1; i >= 0; i-- {
		part := must(stream.Open(partition.Dir(set, i), stream.OpenOptions{}))
		row := make([]byte, fills.Width())
		check(fills.PutInt(row, 1, int64(1-i)))
		_, _, err := part.Append(row)
		c = must(Enable(t.Context(), part, Options{Keys: []Key{venue}}))
		check(errors.Join(err, part.Close()))
	}
	return set, c
}

func TestStringInAnotherPartition(t *testing.T) {
	set, c := signedSet(t)
	must(verifyDir(partition.Dir(set, 0), c))
	other := partition.Dir(set, 1)
	d := dictfile.New(metafile.FormatID(must(stream.ReadInfo(other)).ID))
	d.List("sym").Add(dictfile.Entry{Text: "FORGED"})
	check(os.WriteFile(filepath.Join(other, metafile.DictionaryFile), must(metafile.EncodeDictionary(d)), 0o600))
	is(t, failure(verifyDir(partition.Dir(set, 0), c)), ErrTampered, "FORGED")
}

func TestForgedGrowth(t *testing.T) {
	set, c := signedSet(t)
	layout := must(partition.ReadLayout(set))
	layout.Partitions = 3
	for _, before := range [][]int{{2}, nil} {
		layout.Before = before
		check(os.WriteFile(filepath.Join(set, partition.SettingsFile), must(layout.Encode()), 0o600))
		_, err := verifyDir(partition.Dir(set, 0), c)
		if found := err != nil && strings.Contains(err.Error(), "earlier sizes"); found != (before == nil) {
			t.Errorf("before %v: %v", before, err)
		}
	}
}
