package stream

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// flipIn changes a bit of a file.
func flipIn(t *testing.T, path string, at int64) {
	t.Helper()
	b := must[[]byte](t)(os.ReadFile(path))
	b[at] ^= 1
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// copyHas reports an error unless a copy has the records [first, end), as appended.
func copyHas(t *testing.T, dir string, first, end Seq) {
	t.Helper()
	r := must[*Reader](t)(OpenReader(dir))
	defer r.Close()
	sees(t, r, first, end, "the copy")
	if at := r.Cursors().Durable; at != end {
		t.Errorf("the copy is durable to %d, want %d", at, end)
	}
}

// TestBackupRotten: a copy that rotted is healed where the stream still has the records,
// and is an error in any case, once where it was healed.
func TestBackupRotten(t *testing.T) {
	dir, s := onDisk(t, Commit, 16, 16, 16, 16, 2)
	dest := filepath.Join(t.TempDir(), "copy")
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	second := filepath.Join(dest, segment.Name(16))
	flipIn(t, second, segment.HeaderSize+9)
	if r, err := Backup(t.Context(), dir, dest); !errors.Is(err, ErrCorrupt) || r.Replaced != 1 {
		t.Errorf("onto a rotten copy: %+v, %v; want one segment replaced and ErrCorrupt", r, err)
	}
	if r, err := Backup(t.Context(), dir, dest); err != nil || r.Copied != 0 || r.Kept != 4 {
		t.Errorf("once more: %+v, %v; want all kept", r, err)
	}
	copyHas(t, dest, 0, 50)
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 32}, false))
	flipIn(t, second, segment.HeaderSize+9)
	for range 2 {
		if _, err := Backup(t.Context(), dir, dest); !errors.Is(err, ErrCorrupt) {
			t.Errorf("a rotten segment that the stream doesn't have: %v, want ErrCorrupt", err)
		}
	}
}

// TestBackupOfDamage: a damaged segment of the stream replaces no good one of the copy,
// and doesn't keep the others from being copied.
func TestBackupOfDamage(t *testing.T) {
	dir, s := onDisk(t, Commit, 16, 16, 16, 2)
	dest := filepath.Join(t.TempDir(), "copy")
	flipIn(t, filepath.Join(dir, segment.Name(0)), segment.HeaderSize+9)
	_, err := Backup(t.Context(), dir, dest)
	if damage, ok := errors.AsType[*CorruptError](err); !ok || filepath.Dir(damage.Path) != dir {
		t.Errorf("of a damaged stream: %v, want a *CorruptError of its file", err)
	}
	copyHas(t, dest, 16, 34)
	flipIn(t, filepath.Join(dir, segment.Name(0)), segment.HeaderSize+9) // back from another backup
	put(t, s, 3)
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	copyHas(t, dest, 0, 37)
}

// TestBackupOtherHistory: records that took the numbers of others, after a power loss,
// replace them in the copy, also where as many are there.
func TestBackupOtherHistory(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 4)
	if err := s.Sync(); err != nil {
		t.Fatal(err)
	}
	put(t, s, 6)
	must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
	if err := d.FS().SyncDir("/"); err != nil {
		t.Fatal(err)
	}
	cut := d.Cut(func(int) int { return 0 })
	s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
	defer s.Close()
	put(t, s, 1, 5) // other batches, up to the same end
	for range 2 {
		must[BackupReport](t)(backupOn(t.Context(), cut.FS(), "/s", "/copy", BackupOptions{Quick: true, Adopt: true}))
	}
	r := must[*Reader](t)(OpenReaderOn(cut.FS(), "/copy"))
	defer r.Close()
	got, want := must[*Snapshot](t)(r.Snapshot()), must[*Snapshot](t)(s.Snapshot())
	defer got.Close()
	defer want.Close()
	if g, w := all(t, got), all(t, want); string(g) != string(w) {
		t.Error("the copy has records of the history that was lost")
	}
}

// TestBackupOtherSegments: so do those that are in other segments than the old ones.
func TestBackupOtherSegments(t *testing.T) {
	d, s := onSim(t, Sealed, 16)
	put(t, s, 4)
	if err := s.Sync(); err != nil {
		t.Fatal(err)
	}
	put(t, s, 16)
	must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
	if err := d.FS().SyncDir("/"); err != nil {
		t.Fatal(err)
	}
	cut := d.Cut(func(int) int { return 0 })
	s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
	defer s.Close()
	put(t, s, 2)
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	put(t, s, 15, 3)
	for range 2 {
		must[BackupReport](t)(backupOn(t.Context(), cut.FS(), "/s", "/copy", adopting))
		r := must[*Reader](t)(OpenReaderOn(cut.FS(), "/copy"))
		defer r.Close()
		got, want := must[*Snapshot](t)(r.Snapshot()), must[*Snapshot](t)(s.Snapshot())
		defer got.Close()
		defer want.Close()
		if g, w := all(t, got), all(t, want); string(g) != string(w) {
			t.Error("the copy has other records than the stream")
		}
	}
}

// TestBackupAfterRepair: records that a repair of the stream has given up stay in the copy.
func TestBackupAfterRepair(t *testing.T) {
	dir, s := onDisk(t, Commit, 16, 16, 4)
	dest := filepath.Join(t.TempDir(), "copy")
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	info, drops := s.Info(), s.drops
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	var w segment.Writer
	rows := stamped(0, 5)
	for i := range 5 {
		binary.LittleEndian.PutUint64(rows[i*stampSchema.Width():], uint64(i))
	}
	image, _, err := w.Encode(segment.Meta{ID: info.ID, Capacity: 16, Schema: stampSchema},
		info.Layout, rows, 0, segment.FlagDurable)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, segment.Name(0)), image, 0o640)
	}
	if err == nil {
		err = streamdir.WriteDrops(disk.OS(), dir, drops.Add(metafile.Drop{From: 5, To: 16,
			Reason: metafile.ReasonRepair}))
	}
	if err != nil {
		t.Fatal(err)
	}
	s = must[*Stream](t)(Open(dir, OpenOptions{}))
	defer s.Close()
	put(t, s, 3)
	for range 2 {
		must[BackupReport](t)(Backup(t.Context(), dir, dest))
		r := must[*Reader](t)(OpenReader(dest))
		defer r.Close()
		n := must[*Snapshot](t)(r.Snapshot())
		defer n.Close()
		if got := len(all(t, n)) / stampSchema.Width(); got != 23 {
			t.Errorf("the copy has %d records of 23", got)
		}
	}
}

// TestBackupConsumers: consumers travel with a copy, and go on from it.
func TestBackupConsumers(t *testing.T) {
	dir, _ := onDisk(t, Commit, 16, 16, 2)
	for name, at := range map[string]Seq{"risk": 5, "gone": 7, "ahead": 400} {
		if err := must[*Consumer](t)(OpenConsumer(dir, name)).Commit(at); err != nil {
			t.Fatal(err)
		}
	}
	dest := filepath.Join(t.TempDir(), "copy")
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	if err := RemoveConsumer(dir, "gone"); err != nil {
		t.Fatal(err)
	}
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	s := must[*Stream](t)(Open(restoredFrom(t, dest), OpenOptions{}))
	defer s.Close()
	cs := must[[]ConsumerInfo](t)(s.Consumers())
	if len(cs) != 2 || cs[0].Name != "ahead" || cs[0].Position.Seq != 18 ||
		cs[1].Name != "risk" || cs[1].Position.Seq != 5 {
		t.Errorf("the copy's consumers are %+v", cs)
	}
}

// The stream's segments are [0, 8), [8, 16) and [16, 20), so none of them replaces the copy's [6, 14) by its name.
func TestBackupKeepsACorruptSegmentWithOtherBorders(t *testing.T) {
	dir, s := onDisk(t, Commit, 8, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2)
	snap := must[*Snapshot](t)(s.Snapshot())
	defer snap.Close()
	borders := []uint64{0, 2, 6, 14, 20}
	for _, rotten := range borders[:4] {
		dest := filepath.Join(t.TempDir(), "copy")
		must[BackupReport](t)(Backup(t.Context(), dir, dest))
		for _, first := range []uint64{8, 16} {
			noError(t, os.Remove(filepath.Join(dest, segment.Name(first))))
		}
		for i, first := range borders[:4] {
			var rows []byte
			for seq := first; seq < borders[i+1]; seq++ {
				rows = must[[]byte](t)(snap.Get(rows, Seq(seq)))
			}
			m := segment.Meta{ID: s.Info().ID, Capacity: 8, Schema: stampSchema}
			image, _, err := new(segment.Writer).Encode(m, segment.Columns, rows, 1, segment.FlagDurable)
			noError(t, errors.Join(err, os.WriteFile(filepath.Join(dest, segment.Name(first)), image, 0o600)))
		}
		copyHas(t, dest, 0, 20)
		path := filepath.Join(dest, segment.Name(rotten))
		flipIn(t, path, segment.HeaderSize+9)
		r, err := Backup(t.Context(), dir, dest)
		stays := rotten == 6
		if !errors.Is(err, ErrCorrupt) || strings.Contains(err.Error(), "move the file out of the backup") != stays ||
			(r.Replaced == 0) != stays {
			t.Errorf("segment %d is corrupt: %+v, %v", rotten, r, err)
		}
		if stays {
			noError(t, os.Remove(path))
		}
		if _, err := Backup(t.Context(), dir, dest); err != nil {
			t.Fatalf("segment %d was corrupt, and the second backup fails too: %v", rotten, err)
		}
		copyHas(t, dest, 0, 20)
	}
}

func TestBackupContinuesWithoutALostSegment(t *testing.T) {
	dir, s := onDisk(t, Commit, 16, 16, 16, 2)
	dest := filepath.Join(t.TempDir(), "copy")
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 16}, false))
	first := filepath.Join(dest, segment.Name(0))
	flipIn(t, first, segment.HeaderSize+9)
	_, err := Backup(t.Context(), dir, dest)
	if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "move the file out of the backup") {
		t.Fatalf("got %v, want ErrCorrupt with the remedy", err)
	}
	noError(t, os.Remove(first))
	must[BackupReport](t)(Backup(t.Context(), dir, dest))
	copyHas(t, dest, 16, 34)
}
