package structs

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	"unsafe"

	"example.com/ledger/schema"
)

// nearlyEqualText returns text that differs from other results in its length or in a byte or two.
func nearlyEqualText(rng *rand.Rand) string {
	text := bytes.Repeat([]byte("A"), rng.IntN(27))
	for n := rng.IntN(3); n > 0 && len(text) > 0; n-- {
		text[rng.IntN(len(text))] = []byte{0, 0x1f, ' ', 'B', '~', 0x7f, 0x80, 0xff}[rng.IntN(8)]
	}
	return string(text)
}

func TestPutPrintableAgreesWithPutID(t *testing.T) {
	rng, f, taken := rand.New(rand.NewPCG(1, 2)), schema.Field{Name: "id", Kind: schema.Char24}, 0
	for range 50_000 {
		text, got, want := nearlyEqualText(rng), make([]byte, 24), make([]byte, 24)
		if !putPrintable(unsafe.Pointer(&got[0]), len(got), text) {
			continue
		}
		taken++
		if err := f.PutID(want, []byte(text)); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%q is stored as %q; PutID gives %q, %v", text, got, want, err)
		}
	}
	if taken < 10_000 {
		t.Errorf("only %d IDs took the short way", taken)
	}
}

func TestSetPrintableAgreesWithAppendID(t *testing.T) {
	rng, f, taken := rand.New(rand.NewPCG(5, 6)), schema.Field{Name: "id", Kind: schema.Char24}, 0
	for range 50_000 {
		stored, got := make([][24]byte, 1), make([]string, 1)
		copy(stored[0][:], nearlyEqualText(rng))
		if !setPrintable(ValuesOf(got), stored[0][:], 24) {
			continue
		}
		taken++
		if want := f.AppendID(nil, stored[0][:]); got[0] != string(want) {
			t.Fatalf("%q is read as %q; AppendID gives %q", stored[0], got[0], want)
		}
	}
	if taken < 10_000 {
		t.Errorf("only %d IDs took the short way", taken)
	}
}

func TestCodeTableAgreesWithAMap(t *testing.T) {
	rng, cache, model := rand.New(rand.NewPCG(3, 4)), newStringCache(), map[string]uint64{"": 0}
	for i := range uint64(50_000) {
		text := nearlyEqualText(rng)
		code, known := model[text]
		got, found := cache.codes.find(text)
		if known != found || (known && got != code) {
			t.Fatalf("%q has the code %d (found: %v), want %d (known: %v)", text, got, found, code, known)
		}
		if !known || i%100 == 0 {
			model[text] = i
			cache.codes.add(text, i)
		}
	}
	if cache.codes.used != len(model) {
		t.Errorf("%d slots are used for %d strings", cache.codes.used, len(model))
	}
}

func TestDecodedIDsAgreeWithAppendID(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for range 20_000 {
		c := column{usual: usualID,
			Kind: schema.Char8 + schema.Kind(rng.IntN(8))}
		c.size = c.Kind.Size()
		n, stride := 1+rng.IntN(80), c.size+wordSize*rng.IntN(2) // as columns, or within rows
		memory := bytes.Repeat([]byte{0xff}, n*stride)
		stored := Values{unsafe.Pointer(&memory[0]), uintptr(stride), n}
		for i := range n {
			clear(stored.bytes(i, c.size))
			copy(stored.bytes(i, c.size), bytes.Repeat([]byte{' ' + byte(rng.IntN(95))}, rng.IntN(c.size+1)))
		}
		for range rng.IntN(3) {
			stored.bytes(rng.IntN(n), c.size)[rng.IntN(c.size)] = byte(rng.IntN(256) * rng.IntN(2))
		}
		got, want := make([]string, n), make([]string, n)
		for i := range want {
			want[i] = string(c.AppendID(nil, stored.bytes(i, c.size)))
		}
		c.decodeIDs(ValuesOf(got), stored)
		clear(memory) // the strings have memory of their own
		if !slices.Equal(got, want) {
			t.Fatalf("IDs of %v are read as %q, want %q", c.Kind, got, want)
		}
	}
}

func TestSetTimesAgreesWithUnix(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 10))
	stored, got := make([]int64, 10_000), make([]time.Time, 10_000)
	for i := range stored {
		near := []int64{0, -5e9, 1_790_000_000e9, math.MaxInt64}[rng.IntN(4)] // the last wraps around
		stored[i] = near + rng.Int64N(3)*5e8 + rng.Int64N(3) - 1
	}
	setTimes(ValuesOf(got), ValuesOf(stored))
	for i, v := range stored {
		if !got[i].Equal(time.Unix(0, v)) || got[i].Location() != time.UTC {
			t.Fatalf("%d is read as %v", v, got[i])
		}
	}
}

func TestJoinedMovesCopyTheSameBytes(t *testing.T) {
	places := func(moves []move) (pairs [][2]uintptr) {
		for _, m := range moves {
			for i := range m.size {
				pairs = append(pairs, [2]uintptr{m.offset + i, m.at + i})
			}
		}
		return pairs
	}
	rng := rand.New(rand.NewPCG(11, 12))
	for range 2000 {
		var moves []move
		var m move
		for range 12 {
			m.offset += m.size + uintptr(rng.IntN(9)/8)
			m.at += m.size + uintptr(rng.IntN(9)/8)
			m.size = 1 << rng.IntN(4)
			moves = append(moves, m)
		}
		joined := joinMoves(moves)
		oddSize := slices.ContainsFunc(joined, func(m move) bool { return pairSize%m.size != 0 })
		if oddSize || !slices.Equal(places(joined), places(moves)) {
			t.Fatalf("%v became %v", moves, joined)
		}
	}
}
