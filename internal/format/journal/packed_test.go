package journal

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/testkit/longtest"
)

// packSlowly makes the payload of a packed frame by the words of docs/spec/format.md, a bit at a
// time.
func packSlowly(recs []byte, width int) []byte {
	out := binary.LittleEndian.AppendUint64(slices.Clone(recs[:8]), uint64(len(recs)/width))
	for len(recs) > 0 {
		n := min(1024, len(recs)/width)
		var entries, blocks []byte
		for at := 8; at < width; at += 4 {
			word := func(i int) uint32 { return binary.LittleEndian.Uint32(recs[i*width+at:]) }
			lo, hi := int32(word(0)), int32(word(0))
			for i := range n {
				lo, hi = min(lo, int32(word(i))), max(hi, int32(word(i)))
			}
			need := bits.Len32(uint32(hi) - uint32(lo))
			for !slices.Contains([]int{0, 1, 2, 4, 8, 12, 16, 20, 24, 32}, need) {
				need++
			}
			entries = binary.LittleEndian.AppendUint32(entries, uint32(lo))
			entries = append(entries, byte(need), 0, 0, 0)
			block := make([]byte, ((n+7)/8*need+31)/32*32)
			for i := range n {
				v := word(i) - uint32(lo)
				if need == 32 {
					v = word(i)
				}
				for b := range need {
					if v>>b&1 != 0 {
						run := i/8*need + b // in lane i%8, whose words have 7 others between them
						block[(run/32*8+i%8)*4+run%32/8] |= 1 << (run % 8)
					}
				}
			}
			blocks = append(blocks, block...)
		}
		out = append(append(out, entries...), blocks...)
		recs = recs[n*width:]
	}
	return out
}

// unpackSlowly is the way back. ok is false where that is no payload of records of width bytes,
// or of more than most.
func unpackSlowly(b []byte, width int, most uint64) (rows []byte, ok bool) {
	if len(b) < 16 {
		return nil, false
	}
	first, left := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	if left == 0 || left > most {
		return nil, false
	}
	b = b[16:]
	for ; left > 0; left -= min(1024, left) {
		n := int(min(1024, left))
		block := make([]byte, n*width)
		if len(b) < (width-8)*2 {
			return nil, false
		}
		entries := b[:(width-8)*2]
		b = b[len(entries):]
		for at := 8; at < width; at += 4 {
			lo, need := binary.LittleEndian.Uint32(entries), int(entries[4])
			size := ((n+7)/8*need + 31) / 32 * 32
			if !slices.Contains([]int{0, 1, 2, 4, 8, 12, 16, 20, 24, 32}, need) || size > len(b) ||
				!bytes.Equal(entries[5:8], make([]byte, 3)) {
				return nil, false
			}
			for i := range n {
				var v uint32
				for k := range need {
					run := i/8*need + k
					v |= uint32(b[(run/32*8+i%8)*4+run%32/8]>>(run%8)&1) << k
				}
				if need < 32 {
					v += lo
				}
				binary.LittleEndian.PutUint32(block[i*width+at:], v)
			}
			entries, b = entries[8:], b[size:]
		}
		for i := range n {
			binary.LittleEndian.PutUint64(block[i*width:], first)
			first++
		}
		rows = append(rows, block...)
	}
	return rows, len(b) == 0
}

// randomRecords have fields of all sizes: alike, counting, spread over few or all bits, and
// on both sides of zero.
func randomRecords(r *rand.Rand, n, width int) []byte {
	b := make([]byte, n*width)
	first := r.Uint64() >> 1
	for i := range n {
		binary.LittleEndian.PutUint64(b[i*width:], first+uint64(i))
	}
	for at := 8; at < width; at += 4 {
		base, mask, step := r.Uint32(), uint32(1)<<(14+r.IntN(19))-1, r.Uint32N(2)
		for i := range n {
			binary.LittleEndian.PutUint32(b[i*width+at:], base+r.Uint32()&mask+step*uint32(i))
		}
	}
	return b
}

func init() { packed.RowsFrom = 1 }

// TestPackedBytes pins a packed frame's payload. The rule of TestHeaderBytes holds.
func TestPackedBytes(t *testing.T) {
	recs := make([]byte, 18*24)
	for i := range 18 {
		rec := recs[i*24:]
		binary.LittleEndian.PutUint64(rec, 100+uint64(i))
		binary.LittleEndian.PutUint64(rec[8:], 1<<33+uint64(i*i))
		binary.LittleEndian.PutUint64(rec[16:], uint64(i%2)<<32|0xffffffff)
	}
	var p packed.RowPacker
	checkGolden(t, "packed.golden", p.Pack(recs, 24), []part{{8, "first record 100"}, {8, "18 records"},
		{8, "ts, low half: from 0, 12 bits"}, {8, "ts, high half: all 2"}, {8, "first field: all -1"},
		{8, "second field: from 0, 1 bit"},
		{32, "i * i: 36 bits of 8 lanes, their low words"}, {32, "and what is above"},
		{32, "i % 2: 3 bits of 8 lanes"}})
	rows := packed.AppendRows(nil, readGolden(t, "packed.golden"), 24)
	if !bytes.Equal(rows, recs) {
		t.Errorf("the golden bytes are %x", rows)
	}
}

// TestPacked: records come back as they were, in the bytes that docs/spec/format.md says, and in
// three quarters of the plain ones or not at all.
func TestPacked(t *testing.T) {
	longtest.Sequential(t)
	var p packed.RowPacker
	made := 0
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		width := 16 + 8*r.IntN(17)
		recs := randomRecords(r, 1+r.IntN(2500), width)
		want := packSlowly(recs, width)
		got := p.Pack(recs, width)
		if got == nil != (len(want) > len(recs)/4*3) || got != nil && !bytes.Equal(got, want) {
			t.Fatalf("seed %d: %d records of %d bytes are packed into %d, want %d", seed,
				len(recs)/width, width, len(got), len(want))
		}
		if got != nil {
			made++
		}
		first, n, ok := packed.Rows(want, width)
		if !ok || n != len(recs)/width || first != binary.LittleEndian.Uint64(recs) {
			t.Fatalf("seed %d: %d records from %d, %v", seed, n, first, ok)
		}
		if back := packed.AppendRows([]byte("12345678"), want, width); !bytes.Equal(back[8:], recs) {
			t.Fatalf("seed %d: other records came back", seed)
		}
		for cut := 0; cut < len(want)/8; cut += 1 + r.IntN(50) {
			if _, _, ok := packed.Rows(want[:8*cut], width); ok {
				t.Fatalf("seed %d: %d of %d bytes are taken for all", seed, 8*cut, len(want))
			}
		}
	}
	if made < 20 || made > 80 {
		t.Errorf("%d of 100 were worth packing", made)
	}
}
