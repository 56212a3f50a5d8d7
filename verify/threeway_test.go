package verify_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

var damaged = flag.Int("damaged", 400,
	"how many damaged streams verify, repair and Open are held against each other on")

// TestThreeWay damages streams at random and holds what verify, repair and the engine say
// of each against each other:
//
//   - what verify finds right, the engine opens, and reads as many records of;
//   - what verify says is lost, the engine doesn't have, and refuses to write above it if
//     it had been durable;
//   - what the engine has of a damaged stream is there after a repair, too;
//   - a repair gives up no number that no record ever had.
func TestThreeWay(t *testing.T) {
	var seen struct{ ok, opened, refused, repaired int }
	images := longtest.Flag("damaged", 100, *damaged)
	for seed := range uint64(images) {
		x := newImage(seed)
		r, err := verify.StreamOn(context.Background(), x.files, "s", nil)
		had, end, oerr := x.open()
		if err != nil {
			if !errors.Is(err, stream.ErrNotFound) || oerr == nil {
				t.Fatalf("%v: verify: %v, open: %v", x, err, oerr)
			}
			continue
		}
		if r.OK {
			seen.ok++
			if oerr != nil || uint64(len(had)) != r.Records {
				t.Errorf("%v: verify finds %d records and no problem; the engine has %d: %v\n%s", x,
					r.Records, len(had), oerr, text(r))
			}
		}
		if oerr == nil {
			seen.opened++
		} else {
			seen.refused++
		}
		if oerr == nil && slices.ContainsFunc(r.Problems,
			func(p verify.Problem) bool { return p.Kind == verify.KindLost }) {
			t.Errorf("%v: durable records are lost, and the engine opens the stream:\n%s", x, text(r))
		}
		for _, p := range r.Problems {
			if p.Kind != verify.KindLost && p.Kind != verify.KindGap {
				continue
			}
			for seq := range had {
				if p.FromSeq <= seq && seq < p.ToSeq {
					t.Errorf("%v: record %d is there, and verify says: %v", x, seq, p)
					break
				}
			}
		}
		if x.repair(t, r, had, end) {
			seen.repaired++
		}
		if t.Failed() && testing.Short() {
			break
		}
	}
	if n := images / 20; seen.ok < n || seen.opened < n || seen.refused < n || seen.repaired < n {
		t.Fatalf("the test saw too little: %+v", seen)
	}
}

// An image is a stream that was damaged.
type image struct {
	seed  uint64
	kind  kind
	files memory
	hurt  []string
}

func (x image) String() string { return fmt.Sprintf("seed %d, %v of %v", x.seed, x.hurt, x.kind) }

func newImage(seed uint64) image {
	rng := rand.New(rand.NewPCG(seed, 11))
	i := rng.IntN(len(kinds()))
	x := image{seed: seed, kind: kinds()[i], files: stock()[i].Clone()}
	script := make([]byte, 4*(1+rng.IntN(3)))
	for k := range script {
		script[k] = byte(rng.Uint32())
	}
	if rng.IntN(4) > 0 {
		x.hurt = wreck(x.files, script)
	}
	if rng.IntN(3) == 0 { // a name without its content
		name := segment.Name([]uint64{8, 24, 27, 30, 40, 1 << 40, 1<<64 - 1}[rng.IntN(7)])
		if _, ok := x.files[name]; !ok {
			x.files[name] = make([]byte, []int{0, 64, 500, 2000}[rng.IntN(4)])
			x.hurt = append(x.hurt, fmt.Sprintf("%s, %d zeros", name, len(x.files[name])))
		}
	}
	return x
}

// open returns the records that the engine reads of a copy, and the next number.
func (x image) open() (had map[uint64]string, end uint64, err error) {
	return readable(toDisk(x.files))
}

func readable(d *sim.Disk) (had map[uint64]string, end uint64, err error) {
	st, err := openOn(d.FS(), "s", stream.OpenOptions{})
	if err != nil {
		return nil, 0, err
	}
	v := must(st.Snapshot())
	had = map[uint64]string{}
	for seq := v.First(); seq < v.End(); seq++ {
		if rec, err := v.Get(nil, seq); err == nil {
			had[uint64(seq)] = string(rec)
		}
	}
	end = uint64(v.End())
	check(v.Close())
	check(st.Close())
	return had, end, nil
}

// repair repairs a copy. It returns false if that can't be done.
func (x image) repair(t *testing.T, before *verify.Report, had map[uint64]string, end uint64) bool {
	d := toDisk(x.files)
	rep, err := verify.RepairOn(context.Background(), d.FS(), "s", apply)
	if errors.Is(err, stream.ErrVersion) {
		return false
	}
	if err != nil {
		t.Errorf("%v: repair: %v", x, err)
		return false
	}
	if !rep.After.OK {
		return false // something is left as it is, as the actions say
	}
	got, next, err := readable(d)
	if err != nil {
		t.Errorf("%v: open after %v: %v\n%s", x, rep.Actions, err, text(before))
		return false
	}
	for seq, rec := range had {
		if got[seq] != rec {
			t.Errorf("%v: the engine had record %d; after %v it is %x\n%s", x, seq, rep.Actions,
				got[seq], text(before))
			break
		}
	}
	for seq, rec := range got {
		if rec != string(records(theFields(), int(seq), 1)) {
			t.Errorf("%v: after %v record %d is %x", x, rep.Actions, seq, rec)
			break
		}
	}
	if most := max(uint64(x.kind.records), end); next > most {
		t.Errorf("%v: after %v the next number is %d; %d records were appended\n%s", x, rep.Actions,
			next, x.kind.records, text(before))
	}
	return true
}
