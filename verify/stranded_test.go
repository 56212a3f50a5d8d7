package verify_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// served returns the sequence numbers below end that a reader returns, and those it reports as corrupt.
func served(dir string, end int) (readable, corrupt []uint64) {
	r := must(stream.OpenReader(dir))
	snap := must(r.Snapshot())
	for seq := range uint64(end) {
		if _, err := snap.Get(nil, stream.Seq(seq)); err == nil {
			readable = append(readable, seq)
		} else if errors.Is(err, stream.ErrCorrupt) {
			corrupt = append(corrupt, seq)
		}
	}
	check(errors.Join(snap.Close(), r.Close()))
	return readable, corrupt
}

// With sealed files deleted, verify reports exactly the records that a reader cannot return,
// and repair keeps the others.
func TestLossesAgreeWithReader(t *testing.T) {
	const total = 20*capacity + 3 // more than the journals hold
	for _, k := range []kind{
		{durability: stream.Commit, closed: true}, {durability: stream.Commit},
		{durability: stream.Sealed, closed: true}, {durability: stream.Sealed, retained: 8},
		{durability: stream.Os, closed: true},
	} {
		k.records = total
		whole, _ := k.make(t)
		for _, keep := range []int{-1, 0, 10, 18} {
			dir := t.TempDir()
			copyDir(dir, whole)
			for i, path := range must(filepath.Glob(filepath.Join(dir, "*.seg"))) {
				if i != keep {
					check(os.Remove(path))
				}
			}
			readable, corrupt := served(dir, total)
			r := report(t, dir)
			var lost []uint64
			for _, p := range r.Problems {
				for seq := p.FromSeq; seq < p.ToSeq; seq++ {
					lost = append(lost, seq)
				}
			}
			slices.Sort(lost)
			if r.OK || !slices.Equal(lost, corrupt) || r.Records != uint64(len(readable)) {
				t.Errorf("%v, file %d kept: a reader serves %v; verify counts %d and reports:\n%s",
					k, keep, readable, r.Records, text(r))
			}
			must(verify.Repair(t.Context(), dir, apply))
			if after, _ := served(dir, total); !slices.Equal(after, readable) {
				t.Errorf("%v, file %d kept: repair leaves %v, want %v", k, keep, after, readable)
			}
		}
	}
}

func TestLossEndsAtNextGoodFrame(t *testing.T) {
	for _, mode := range []stream.Durability{stream.Commit, stream.Sealed} {
		dir, _ := kind{durability: mode, records: 6, closed: true}.make(t)
		path := filepath.Join(dir, journal.Name(0))
		b := must(os.ReadFile(path))
		b[journal.FramesAt+journal.FrameSize+8] ^= 1 // the first frame holds only record 0
		write(path, b)
		if _, err := stream.Open(dir, stream.OpenOptions{}); err == nil ||
			!strings.Contains(err.Error(), "[0, 1) are missing") {
			t.Errorf("%v: Open: got %v, want an error that names only record 0 as absent", mode, err)
		}
		readable, _ := served(dir, 6)
		r := report(t, dir)
		if len(readable) != 5 || r.Records != 5 || len(r.Problems) != 1 || r.Problems[0].ToSeq != 1 {
			t.Errorf("%v: a reader serves %v; verify counts %d and reports:\n%s", mode, readable, r.Records, text(r))
		}
	}
}
