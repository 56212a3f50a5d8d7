package stream

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// snapshotRemote serves the segments of a snapshot as a bucket would.
type snapshotRemote struct{ *Snapshot }

func (r snapshotRemote) View(context.Context, Seq) (RemoteView, error) { return r, nil }
func (r snapshotRemote) Close()                                        {}

func (r snapshotRemote) Find(seq Seq) (*segment.File, Seq, error) {
	p, _ := r.find(uint64(seq), 0)
	return p.file, r.End(), nil
}

// dependentCopy returns a disk where /s has [0, 8) in a bucket, and /copy has [0, 2) and [8, 12).
func dependentCopy(t *testing.T) (*sim.Disk, Remote) {
	d, s := onSim(t, Commit, 4)
	backup := func(dest string) { must[BackupReport](t)(backupOn(t.Context(), d.FS(), "/s", dest, BackupOptions{})) }
	put(t, s, 2)
	backup("/copy")
	put(t, s, 2, 4, 4)
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
	backup("/bucket")
	drops := metafile.Drops{ID: metafile.FormatID(s.id)}.Add(metafile.Drop{To: 8, Reason: metafile.ReasonTiered})
	if err := streamdir.WriteDrops(d.FS(), "/s", drops); err != nil {
		t.Fatal(err)
	}
	backup("/copy")
	r := must[*Reader](t)(openReaderOn(d.CutRandom(rand.New(rand.NewPCG(1, 1)), 0.5).FS(), "/bucket"))
	snap := must[*Snapshot](t)(r.Snapshot())
	t.Cleanup(func() { _, _ = snap.Close(), r.Close() })
	return d, snapshotRemote{snap}
}

// readableInCopy opens /copy for writing and counts its records. No file may be partly dropped.
func readableInCopy(t *testing.T, fsys disk.FS, remote Remote) (records int) {
	s := must[*Stream](t)(OpenOn(fsys, "/copy", OpenOptions{}))
	snap := must[*Snapshot](t)(s.SnapshotWith(ReadOptions{Remote: remote}))
	defer func() { _, _ = snap.Close(), s.Close() }()
	if st := must[Stats](t)(s.Stats()); st.Records+st.Dropped != uint64(snap.End()) {
		t.Errorf("%d records and %d dropped, of %d", st.Records, st.Dropped, snap.End())
	}
	for b, err := range snap.Range(0, snap.End()) {
		records += must[Batch](t)(b, err).Len()
	}
	return records
}

func TestSelfContainedBackupInterrupted(t *testing.T) {
	base, remote := dependentCopy(t)
	o, random := BackupOptions{SelfContained: true, Remote: remote}, rand.New(rand.NewPCG(2, 2))
	for cut := 1; cut < 1000; cut += longtest.Short(5, 1) {
		d := base.CutRandom(random, 0.5)
		last := d.Ops() + cut
		d.SetHook(func(op sim.Op) error {
			if op.N >= last {
				return sim.ErrCrashed
			}
			return nil
		})
		_, err := backupOn(t.Context(), d.FS(), "/s", "/copy", o)
		if got := readableInCopy(t, d.CutRandom(random, 0.5).FS(), remote); got != 12 {
			t.Fatalf("cut %d: %d records with the bucket", cut, got)
		}
		fsys := d.CutRandom(random, 0.5).FS()
		if err != nil {
			must[BackupReport](t)(backupOn(t.Context(), fsys, "/s", "/copy", o))
		}
		if got := readableInCopy(t, fsys, nil); got != 12 {
			t.Fatalf("cut %d: %d records without the bucket", cut, got)
		}
		if err == nil {
			return
		}
	}
	t.Fatal("the backup never completed")
}
