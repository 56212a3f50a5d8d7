package stream

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

var adopting = BackupOptions{Adopt: true}

// restoredFrom returns the directory of a stream that is restored from a backup.
func restoredFrom(t *testing.T, from string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "restored")
	noError(t, backup.Restore(t.Context(), backupEngine{fsys: disk.OS()}, from, dir))
	return dir
}

// refusedUntilAdopted checks that a backup of dir leaves /copy as it is, and then adopts it.
func refusedUntilAdopted(t *testing.T, fsys disk.FS, dir string) {
	t.Helper()
	before := recordsIn(t, fsys, "/copy")
	_, err := backupOn(t.Context(), fsys, dir, "/copy", BackupOptions{})
	if !errors.Is(err, backup.ErrNotOwner) || !bytes.Equal(recordsIn(t, fsys, "/copy"), before) {
		t.Errorf("before the adoption, the backup gives %v", err)
	}
	must[BackupReport](t)(backupOn(t.Context(), fsys, dir, "/copy", adopting))
	must[BackupReport](t)(backupOn(t.Context(), fsys, dir, "/copy", BackupOptions{}))
}

func recordsIn(t *testing.T, fsys disk.FS, dir string) []byte {
	t.Helper()
	r := must[*Reader](t)(OpenReaderOn(fsys, dir))
	defer func() { noError(t, r.Close()) }()
	snap := must[*Snapshot](t)(r.Snapshot())
	defer func() { noError(t, snap.Close()) }()
	return all(t, snap)
}

// keptIn reports whether an earlier history beside /copy has exactly these records.
func keptIn(t *testing.T, fsys disk.FS, want []byte) bool {
	t.Helper()
	older := filepath.Join("/", backup.Older)
	folders, _ := fsys.ReadDir(older) // there may be none
	for _, e := range folders {
		if backup.IsHistory(e.Name) && bytes.Equal(recordsIn(t, fsys, filepath.Join(older, e.Name, "copy")), want) {
			return true
		}
	}
	return false
}

// A stream loses its last records, and takes fewer, as many or more in their place. The power is cut at each operation
// of the next backup.
func TestBackupKeepsTheEarlierHistory(t *testing.T) {
	t.Parallel()
	for _, later := range []int{0, 2, 10, 15} {
		d, s := onSim(t, Sealed, 8)
		put(t, s, 4)
		noError(t, s.Sync())
		put(t, s, 3)
		must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		earlier := recordsIn(t, d.FS(), "/copy")
		lost := d.Cut(func(int) int { return 0 })
		s = must[*Stream](t)(OpenOn(lost.FS(), "/s", OpenOptions{}))
		for range later {
			_, _, err := s.Append(make([]byte, stampSchema.Width()))
			noError(t, err)
		}
		noError(t, s.Close())
		want := recordsIn(t, lost.FS(), "/s")

		refusedUntilAdopted(t, lost.Kill().FS(), "/s")

		random := rand.New(rand.NewPCG(uint64(later), 0))
		for at, finished := 0, false; !finished; at++ {
			run := lost.Kill()
			run.SetHook(sim.FailFrom(at, errors.New("the power is cut")))
			report, err := backupOn(t.Context(), run.FS(), "/s", "/copy", adopting)
			finished = err == nil
			if (finished && report.Older == "") || at > 1000 {
				t.Fatalf("%d later records: the backup gives %+v, %v", later, report, err)
			}
			after := run.CutRandom(random, 0.5).FS()
			must[BackupReport](t)(backupOn(t.Context(), after, "/s", "/copy", adopting))
			if !bytes.Equal(recordsIn(t, after, "/copy"), want) || !keptIn(t, after, earlier) {
				t.Fatalf("%d later records, a cut at operation %d: a history is lost", later, at)
			}
		}
	}
}

// A stream that is restored from a bucket's tail can have the backup's records in segments with other borders.
func TestBackupKeepsSegmentsWithOtherBorders(t *testing.T) {
	t.Parallel()
	d, s := onSim(t, Commit, 8)
	put(t, s, 2)
	twin := d.Kill()
	noError(t, s.Seal())
	put(t, s, 4)
	noError(t, s.Seal())
	put(t, s, 2, 2, 2, 2, 2, 2, 2)
	must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/other", BackupOptions{}))
	noError(t, s.Close())
	s = must[*Stream](t)(OpenOn(twin.FS(), "/s", OpenOptions{}))
	put(t, s, 4, 2, 2, 2, 2, 2, 2, 2)
	must[BackupReport](t)(backupOn(t.Context(), twin.FS(), "/s", "/copy", BackupOptions{}))
	for _, first := range []uint64{0, 8, 16} {
		noError(t, twin.FS().Remove(filepath.Join("/copy", segment.Name(first))))
	}
	for _, first := range []uint64{0, 2, 6, 14} {
		image := must[[]byte](t)(streamdir.Read(d.FS(), filepath.Join("/other", segment.Name(first)), streamdir.SmallMax))
		noError(t, streamdir.Replace(twin.FS(), "/copy", segment.Name(first), disk.Content(image)))
	}
	for round := range 8 {
		report := must[BackupReport](t)(backupOn(t.Context(), twin.FS(), "/s", "/copy", BackupOptions{}))
		if round == 0 && report.Copied > 0 {
			t.Errorf("the backup had all records, and got %d segments", report.Copied)
		}
		if !bytes.Equal(recordsIn(t, twin.FS(), "/copy"), recordsIn(t, twin.FS(), "/s")) {
			t.Fatalf("with %d records, the backup differs from the stream", s.Cursors().Appended)
		}
		put(t, s, 2)
	}
	noError(t, s.Close())
}

// A rollback begins no lineage. Only the records show it, or the schema that they have.
func TestBackupKeepsTheHistoryOfARolledBackVolume(t *testing.T) {
	t.Parallel()
	for _, altered := range []bool{false, true} {
		d, s := onSim(t, Commit, 8)
		put(t, s, 2)
		noError(t, s.Seal())
		snapshot := d.Kill()
		put(t, s, 3)
		must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		fsys := snapshot.FS()
		noError(t, sim.Copy(fsys, "/copy", d.FS(), "/copy"))
		s = must[*Stream](t)(OpenOn(fsys, "/s", OpenOptions{}))
		if altered {
			field := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}}
			must[Info](t)(s.Alter(Change{Schema: &schema.Change{Add: []schema.NewField{field}}}))
		}
		_, _, err := s.Append(make([]byte, 4*s.Info().Schema.Width()))
		noError(t, errors.Join(err, s.Close()))
		refusedUntilAdopted(t, fsys, "/s")
		if !keptIn(t, fsys, recordsIn(t, d.FS(), "/copy")) {
			t.Errorf("altered is %v: the earlier history is lost", altered)
		}
	}
}

// Rows in memory may have any padding, and a segment has none.
func TestBackupOfAGrowingSegmentKeepsNoHistory(t *testing.T) {
	t.Parallel()
	fsys := sim.New().FS()
	padded := must[*schema.Schema](t)(schema.New(schema.Nanosecond, schema.Field{Name: "side", Kind: schema.U8}))
	s := must[*Stream](t)(CreateOn(fsys, "/s", Options{Schema: padded, Capacity: 4}))
	defer func() { noError(t, s.Close()) }()
	for range 6 {
		_, _, err := s.Append(bytes.Repeat([]byte{1}, padded.Width()))
		noError(t, err)
		if r := must[BackupReport](t)(backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{})); r.Older != "" {
			t.Fatalf("the backup of %d records has kept %s", r.EndSeq, r.Older)
		}
	}
}

// A power loss takes a segment from the middle of an Os stream. Retention may then drop what lies around the gap.
func TestBackupKeepsWhatAGapHasTaken(t *testing.T) {
	t.Parallel()
	for _, dropBefore := range []uint64{0, 32} {
		d, s := onSim(t, Os, 8)
		put(t, s, 8, 8, 8, 8, 8, 3)
		s.awaitIdle()
		must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		want := recordsIn(t, d.FS(), "/copy")
		lost := d.Kill()
		lost.SetBootID([16]byte{7})
		fsys := lost.FS()
		noError(t, disk.Replace(fsys, "/s/"+segment.Name(8), disk.Content(nil)))
		s = must[*Stream](t)(OpenOn(fsys, "/s", OpenOptions{}))
		if len(s.Report().Lost) != 1 {
			t.Fatalf("the recovery has lost %v", s.Report().Lost)
		}
		if dropBefore > 0 {
			must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: dropBefore}, false))
		}
		noError(t, s.Close())
		r := must[BackupReport](t)(backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{}))
		if r.Older != "" || !bytes.Equal(recordsIn(t, fsys, "/copy"), want) {
			t.Errorf("retention up to %d: the copy has changed, and %q is kept", dropBefore, r.Older)
		}
	}
}

// No record is left that shows the rollback, as after a compaction. One or two writers are lost with it.
func TestBackupNoticesARollbackBySessions(t *testing.T) {
	t.Parallel()
	for lostWriters := range 3 {
		d, s := onSim(t, Commit, 8)
		put(t, s, 8)
		noError(t, s.Close())
		fsys := d.Kill().FS()
		for range lostWriters {
			s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
			put(t, s, 4)
			noError(t, s.Close())
		}
		must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		noError(t, sim.Copy(fsys, "/copy", d.FS(), "/copy"))
		s = must[*Stream](t)(OpenOn(fsys, "/s", OpenOptions{}))
		put(t, s, 8, 8, 8)
		must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 24}, false))
		noError(t, s.Close())
		must[BackupReport](t)(backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{Adopt: lostWriters > 0}))
		if kept := keptIn(t, fsys, recordsIn(t, d.FS(), "/copy")); kept != (lostWriters > 0) {
			t.Errorf("%d lost writers: the history is kept: %v", lostWriters, kept)
		}
	}
}

// The replaced machine has two more records, and may have started again after a power loss.
func TestReplacedMachineIsRefused(t *testing.T) {
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		d, s := onSim(t, Sealed, 8)
		put(t, s, 6)
		must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		put(t, s, 2)
		noError(t, s.Sync())
		failed := d.Kill()
		failed.SetBootID([16]byte{7})
		fsys := failed.FS()
		noError(t, backup.Restore(t.Context(), backupEngine{fsys: fsys}, "/copy", "/second"))
		second := must[*Stream](t)(OpenOn(fsys, "/second", OpenOptions{}))
		put(t, second, 1)
		noError(t, second.Close())
		refusedUntilAdopted(t, fsys, "/second")
		if restarts {
			noError(t, must[*Stream](t)(OpenOn(fsys, "/s", OpenOptions{})).Close())
		}
		_, err := backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{})
		if !errors.Is(err, ErrExists) || !bytes.Equal(recordsIn(t, fsys, "/copy"), recordsIn(t, fsys, "/second")) {
			t.Errorf("restarts is %v: the backup gives %v", restarts, err)
		}
	}
}

func TestPruneOnAFullDisk(t *testing.T) {
	t.Parallel()
	d, s := onSim(t, Commit, 64)
	put(t, s, 64, 64, 64)
	noError(t, s.Close())
	must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
	room(t, d, 0)
	_, err := backup.Prune(d.FS(), "/copy", false, func() ([]retention.Dropped, error) {
		return []retention.Dropped{{End: 64, Reason: "before"}}, nil
	})
	noError(t, err)
	want := recordsIn(t, d.FS(), "/s")[64*stampSchema.Width():]
	if got := recordsIn(t, d.FS(), "/copy"); !bytes.Equal(got, want) {
		t.Errorf("the copy has %d bytes of records, want %d", len(got), len(want))
	}
}
