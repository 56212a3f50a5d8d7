package evidence

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/merkle/testonly"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func plain(path []Hash) (hashes [][]byte) {
	for _, h := range path {
		hashes = append(hashes, h[:])
	}
	return hashes
}

// Roots and proofs agree with an independent implementation at sizes 0, 1 and 2^k ± 1.
func TestAgainstIndependentMerkleTree(t *testing.T) {
	longtest.SlowSequential(t)
	r := newRig(t, stream.Options{Capacity: 1000, Durability: stream.Sealed})
	r.learn(3)
	checkpoints := []Checkpoint{r.enable()}
	for k := 1; k <= longtest.Short(10, 14); k++ {
		for _, size := range []int{1<<k - 1, 1 << k, 1<<k + 1} {
			r.append(size - len(r.rows))
			checkpoints = append(checkpoints, r.checkpoint())
		}
	}
	hasher := rfc6962.DefaultHasher
	other := testonly.New(hasher)
	for seq := range uint64(len(r.rows)) {
		other.AppendData(append([]byte{0, 1, 0}, r.rows[seq]...))
	}
	for i, c := range checkpoints {
		size := uint64(c.Size)
		if !bytes.Equal(c.Root[:], other.HashAt(size)) {
			t.Fatalf("the root of %d records differs", size)
		}
		for _, seq := range []uint64{0, size / 2, size - 1} {
			if seq >= size {
				continue
			}
			p := r.proves(seq, c)
			check(proof.VerifyInclusion(hasher, seq, size, hasher.HashLeaf(p.Record.Leaf), plain(p.Record.Path), c.Root[:]))
			for _, e := range p.Entries {
				check(proof.VerifyInclusion(hasher, uint64(e.Index), uint64(c.AuditSize), hasher.HashLeaf(e.Leaf),
					plain(e.Path), c.AuditRoot[:]))
			}
		}
		for _, old := range []Checkpoint{checkpoints[0], checkpoints[i/2], checkpoints[max(0, i-1)], c} {
			p := must(ParseProof(must(r.log.ProveConsistency(t.Context(), old, c)).Encode()))
			must(p.Check(trusted))
			check(proof.VerifyConsistency(hasher, uint64(old.Size), size, plain(p.Consistency.Path), old.Root[:], c.Root[:]))
			check(proof.VerifyConsistency(hasher, uint64(old.AuditSize), uint64(c.AuditSize),
				plain(p.Consistency.AuditPath), old.AuditRoot[:], c.AuditRoot[:]))
		}
	}
}

func TestRootIgnoresLayoutAndSegmentSize(t *testing.T) {
	roots := map[Hash]bool{}
	for i, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		r := newRig(t, stream.Options{Capacity: 100 + 156*i, Layout: layout, FirstSeq: 1000})
		r.enable()
		r.append(700)
		r.alter(addFee)
		r.append(300)
		roots[r.checkpoint().Root] = true
	}
	if len(roots) != 1 {
		t.Errorf("%d different roots", len(roots))
	}
}

// Whatever retention deletes, every remaining record stays provable and every checkpoint consistent.
func TestRandomHistories(t *testing.T) {
	for seed := range uint64(longtest.Pick(2, 12, 200)) {
		random := rand.New(rand.NewPCG(seed, 35))
		first := uint64(random.IntN(2) * 77)
		r := newRig(t, stream.Options{Capacity: []int{40, 255, 256, 257, 600}[seed%5], FirstSeq: stream.Seq(first)})
		r.learn(1)
		r.append(random.IntN(2) * 300)
		checkpoints := []Checkpoint{r.enable()}
		for step := range 25 {
			switch r.append(random.IntN(150)); random.IntN(6) {
			case 0:
				r.learn(2)
			case 1:
				check(r.s.Seal())
			case 2:
				must(r.s.Retain(retention.Policy{KeepRecords: 1 + random.Uint64N(600)}, false))
			case 3:
				r.reopen(r.fs)
			default:
				checkpoints = append(checkpoints, r.checkpoint())
			}
			if step == 12 {
				r.alter(addFee)
			}
		}
		last := r.checkpoint()
		oldest := uint64(must(r.s.Stats()).FirstSeq)
		for _, c := range checkpoints {
			must(must(r.log.ProveConsistency(t.Context(), c, last)).Check(trusted))
			if end := first + uint64(c.Size); end > oldest {
				r.proves(oldest, c)
				r.proves(end-1, last)
			}
		}
		report := must(verifyOn(r.fs, checkpoints...))
		if report.Verified != first+uint64(len(r.rows))-oldest || report.Unsigned != 0 ||
			(len(report.Removed) > 0) != (oldest > first) {
			t.Fatalf("seed %d: %+v; the oldest of %d records is %d", seed, report, len(r.rows), oldest)
		}
		if _, err := r.log.Prove(t.Context(), stream.Seq(first), last); oldest > first && !errors.Is(err, stream.ErrDropped) {
			t.Fatalf("seed %d: a proof of a deleted record: %v", seed, err)
		}
	}
}
