package stream

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
)

// A logged is an operation that all replicas carry out: a batch, or the end of a segment.
type logged struct {
	first uint64
	recs  []byte // nil for a seal
}

func randomLog(rng *rand.Rand, sch *schema.Schema, capacity int) (log []logged) {
	next := uint64(0)
	for range 60 {
		if rng.IntN(12) == 0 {
			log = append(log, logged{first: next})
			continue
		}
		n := 1 + rng.IntN(2*capacity)
		recs := make([]byte, n*sch.Width())
		for i := range n {
			r := recs[i*sch.Width():]
			schema.PutSeq(r, next+uint64(i))
			schema.PutTime(r, int64(next)*1_000_000+int64(rng.IntN(5_000_000))-2_500_000)
		}
		log = append(log, logged{first: next, recs: recs})
		next += uint64(n)
	}
	return log
}

// carryOut does one operation, of which the stream may have a part already.
func carryOut(s *Stream, op logged) error {
	end := uint64(s.Cursors().Appended)
	if op.recs == nil {
		if end > op.first {
			return nil
		}
		return s.Seal()
	}
	have := max(end, op.first) - op.first
	recs := bytes.Clone(op.recs)
	w := uint64(s.Schema().Width())
	if have*w >= uint64(len(recs)) {
		return nil
	}
	_, _, err := s.AppendAt(Seq(op.first+have), recs[have*w:])
	return err
}

// TestReplica: streams that carry out one log, each through power cuts and kills of its own,
// come back as a prefix, name no loss, and end up with the same files.
func TestReplica(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 7))
			capacity := 3 + rng.IntN(6)
			log := randomLog(rng, stampSchema, capacity)
			want := replicaLife(t, rng, capacity, log, false)
			if len(want) < 10 {
				t.Fatalf("only %d files", len(want))
			}
			for range 3 {
				got := replicaLife(t, rng, capacity, log, true)
				for name, b := range want {
					if !bytes.Equal(got[name], b) {
						t.Errorf("%s differs", name)
					}
				}
				if len(got) != len(want) {
					t.Errorf("%d files, want %d", len(got), len(want))
				}
			}
		})
	}
}

// replicaLife returns the sealed files and stream.json of a replica that has carried out log.
func replicaLife(t *testing.T, rng *rand.Rand, capacity int, log []logged, cuts bool) map[string][]byte {
	t.Helper()
	d := sim.New()
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	s, err := CreateReplica(d.FS(), "/s", [16]byte{1, 2}, at, Options{Schema: stampSchema, Capacity: capacity})
	if err != nil {
		t.Fatal(err)
	}
	synced, from := uint64(0), 0 // a checkpoint: the records below are on disk, and the log goes on from there
	for i := 0; i < len(log); i++ {
		if err := carryOut(s, log[i]); err != nil {
			t.Fatalf("operation %d: %v", i, err)
		}
		if rng.IntN(7) == 0 {
			if err := s.Sync(); err != nil {
				t.Fatal(err)
			}
			synced, from = uint64(s.Cursors().Appended), i+1
		}
		if !cuts || rng.IntN(8) > 0 {
			continue
		}
		appended := uint64(s.Cursors().Appended)
		d.Crash()
		_ = s.Close()
		if rng.IntN(3) > 0 {
			d = d.CutRandom(rng, rng.Float64())
		} else {
			d = d.Kill()
		}
		if s, err = OpenReplica(d.FS(), "/s", OpenOptions{}); err != nil {
			t.Fatalf("operation %d: %v", i, err)
		}
		if end := uint64(s.Cursors().Appended); end < synced || end > appended || len(s.Report().Lost) > 0 {
			t.Fatalf("operation %d: it comes back with %d records, %d were synced and %d appended; %+v",
				i, end, synced, appended, s.Report())
		}
		i = from - 1
	}
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
	return sealedFiles(t, d.FS(), "/s")
}

func sealedFiles(t *testing.T, fsys disk.FS, dir string) map[string][]byte {
	t.Helper()
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string][]byte)
	for _, e := range entries {
		switch {
		case e.Name == metafile.DropsFile:
			t.Errorf("there is %s", e.Name)
		case strings.HasSuffix(e.Name, ".seg"), e.Name == metafile.StreamFile:
			f, err := fsys.Open(filepath.Join(dir, e.Name))
			if err != nil {
				t.Fatal(err)
			}
			b := make([]byte, e.Size)
			if _, err := f.ReadAt(b, 0); err != nil {
				t.Fatal(err)
			}
			_ = f.Close()
			files[e.Name] = b
		}
	}
	return files
}

// TestReplicaRefused: nobody makes a replica of a stream, or writes to one.
func TestReplicaRefused(t *testing.T) {
	d := sim.New()
	s, err := CreateReplica(d.FS(), "/s", [16]byte{1}, time.Unix(0, 0), Options{Schema: stampSchema})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := openOn(d.FS(), "/s", OpenOptions{}); !errors.Is(err, ErrReplicated) {
		t.Errorf("Open: %v", err)
	}
	if _, err := alterOn(d.FS(), "/s", Change{Durability: new(Commit)}, OpenOptions{}); !errors.Is(err, ErrReplicated) {
		t.Errorf("Alter: %v", err)
	}
	if _, err := openConsumerOn(d.FS(), "/s", "c"); !errors.Is(err, ErrReplicated) {
		t.Errorf("OpenConsumer: %v", err)
	}
	if _, err := createOn(d.FS(), "/t", Options{Schema: stampSchema, Durability: Replicated}); !errors.Is(err, ErrOption) {
		t.Errorf("Create: %v", err)
	}
	plain, err := createOn(d.FS(), "/u", Options{Schema: stampSchema})
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if _, err := plain.Alter(Change{Durability: new(Replicated)}); !errors.Is(err, ErrOption) {
		t.Errorf("Alter to replicated: %v", err)
	}
	if _, err := backupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}); !errors.Is(err, ErrOption) {
		t.Errorf("a backup without the cluster's producers: %v", err)
	}
	r, err := openReaderOn(d.FS(), "/s")
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Close()
}
