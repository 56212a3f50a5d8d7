package verify_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

var packedCommit = kind{stream.Commit, segment.Packed, 75, true, 0, false}

const seg32 = "00000000000000000032.seg"

// packedDamages are done to a file of 32 records: ts at 64 and px at 320 are plain, id is at
// 448 with its directory, and at 512 are its bits, one a value. The footer has 352 bytes.
func packedDamages() []damage {
	lost := [][2]uint64{{32, 64}}
	return []damage{
		{"a packed segment is missing", packedCommit, removeSealed(seg32), []string{"lost"}, lost, nil},
		{"a packed segment is cut", packedCommit, cutSealed(seg32, 300), []string{"size"}, lost, nil},
		{"a packed segment is cut, a journal has it", packedCommit, cut(seg32, 300), []string{"size"}, nil, nil},
		{"a packed segment is cut in its footer", packedCommit, cutEnd(seg32, 20), []string{"size"}, nil, nil},
		{"a packed segment has bytes after its end", packedCommit, grow(seg32), []string{"size"}, nil, nil},
		{"a packed segment's count is zeroed", packedCommit, poke(seg32, 16, make([]byte, 8)),
			[]string{"header"}, nil, nil},
		{"a packed segment's first number is changed", packedCommit, poke(seg32, 8, []byte{9}),
			[]string{"header"}, nil, nil},
		{"a packed segment's crc is changed", packedCommit, poke(seg32, 40, []byte{1, 2, 3, 4}),
			[]string{"header"}, nil, nil},
		{"a packed segment's version is changed", packedCommit, poke(seg32, 4, []byte{2}),
			[]string{"header"}, nil, nil},
		{"a packed segment's footer is elsewhere", packedCommit, poke(seg32, 46, []byte{1}),
			[]string{"header"}, nil, nil},
		{"a packed segment's header is zeroed", packedCommit, pokeSealed(seg32, 0, make([]byte, 64)),
			[]string{"header"}, lost, nil},
		{"a packed segment's footer is changed", packedCommit, pokeEnd(seg32, 48+3, []byte{7}),
			[]string{"footer"}, nil, nil},
		{"a packed segment's footer is zeroed", packedCommit, pokeEnd(seg32, 352, make([]byte, 352)),
			[]string{"footer"}, nil, nil},
		{"a packed segment's header and footer are changed", packedCommit,
			both(poke(seg32, 16, []byte{1}), pokeEnd(seg32, 48+3, []byte{7})), []string{"header"}, nil, nil},
		{"a packed segment's column is changed", packedCommit, pokeSealed(seg32, 64, []byte{7}),
			[]string{"column"}, lost, nil},
		{"a packed value is changed", packedCommit, pokeSealed(seg32, 512, []byte{7}),
			[]string{"column"}, lost, nil},
		{"what fills up a block is changed", packedCommit, poke(seg32, 513, []byte{7}), []string{"column"}, nil, nil},
		{"a directory's zeros are changed", packedCommit, poke(seg32, 500, []byte{7}), []string{"column"}, nil, nil},
		{"a block's max is changed", packedCommit, poke(seg32, 456, []byte{7}), []string{"column"}, nil, nil},
		{"a block's place is changed", packedCommit, poke(seg32, 464, []byte{7}), []string{"column"}, nil, nil},
		{"a block's width is changed", packedCommit, pokeSealed(seg32, 468, []byte{7}), []string{"column"}, lost, nil},
		{"a packed stream's stream.json is missing", packedCommit, remove("stream.json"),
			[]string{"missing"}, nil, nil},
		{"all is zeros but a packed segment", packedCommit, zeroAllBut(seg32), []string{"header", "metadata"},
			[][2]uint64{{0, 32}}, [][2]uint64{{64, 75}}},
	}
}

func cutEnd(name string, n int) func(*testing.T, memory) {
	return func(t *testing.T, m memory) { m[name] = m[name][:len(m[name])-n] }
}

// TestPackedLies: of a packed file with another byte, whose CRCs hold all the same,
// Inspect and the engine's own check say the same. But for values that may be others, it
// is damage.
func TestPackedLies(t *testing.T) {
	s, id := theFields(), [16]byte{9}
	var w segment.Writer
	image, h, err := w.Encode(segment.Meta{ID: id, Capacity: 1 << 20, Schema: s}, segment.Packed,
		records(s, 16, 1100), 5, 0)
	check(err)
	rng := rand.New(rand.NewPCG(3, 4))
	path := filepath.Join(t.TempDir(), segment.Name(16))
	good, bad := 0, 0
	lie := func(at int, change byte) {
		b := bytes.Clone(image)
		b[at] ^= change
		resealPacked(b, int(h.FooterAt), 1+s.NumFields())
		write(path, b)
		want := engineCheck(path, id)
		got := must(verify.Inspect(path))
		tiles(t, path, got)
		if got.OK() != (want == nil) {
			t.Errorf("byte %d ^ %x: Inspect %v, the engine %v", at, change, got.OK(), want)
		}
		if want == nil {
			good++
		} else {
			bad++
		}
	}
	for at := 64; at < 128; at++ { // the first directory: two entries, and zeros
		lie(at, 1<<rng.IntN(8))
	}
	for range 300 {
		lie(64+rng.IntN(int(h.FooterAt)-64), 1<<rng.IntN(8))
	}
	for at := h.FooterAt; at < int64(len(image)); at++ {
		lie(int(at), 1<<rng.IntN(8))
	}
	if good < 50 || bad < 300 {
		t.Fatalf("%d good and %d bad files: the test saw too little", good, bad)
	}
}

// resealPacked puts the CRCs into a packed file.
func resealPacked(b []byte, footer, columns int) {
	le := binary.LittleEndian
	at, end := int64(64), int64(footer)
	for c := range columns {
		entry := b[footer+64+48*c:]
		size := int64(le.Uint32(entry[36:])) * 64
		le.PutUint32(entry[28:], crc32.ChecksumIEEE(b[min(at, end):min(at+size, end)]))
		at += size
	}
	le.PutUint32(b[40:], crc32.ChecksumIEEE(b[footer:]))
	le.PutUint32(b[60:], crc32.ChecksumIEEE(b[:60]))
}

// TestPackedFlips: a flipped bit of a packed file costs records only where they are: in
// values, and in a directory's least values and widths.
func TestPackedFlips(t *testing.T) {
	longtest.SlowSequential(t)
	m := packedCommit.load()
	sealedOnly(t, m, seg32)
	kept, lost := 0, 0
	for _, r := range must(verify.InspectOn(m, filepath.Join("s", seg32))).Ranges {
		directory := strings.HasPrefix(r.Meaning, "directory")
		for off := r.Offset; off < r.Offset+r.Length; off += max(1, r.Length/10) {
			hurt := m.Clone()
			hurt[seg32][off] ^= 1 << (off % 8)
			d := toDisk(hurt)
			rep := must(verify.RepairOn(context.Background(), d.FS(), "s", apply))
			got, _, err := readable(d)
			if rep.Before.OK || !rep.After.OK || err != nil {
				t.Fatalf("byte %d (%s): %v after %v\n%s", off, r.Meaning, err, rep.Actions, text(rep.Before))
			}
			switch at := off - r.Offset; {
			case len(got) == packedCommit.records:
				kept++
			case len(got) != packedCommit.records-32 || r.Class != verify.Data && !(directory && (at < 8 || at == 20)):
				t.Errorf("byte %d (%s): %d records after %v", off, r.Meaning, len(got), rep.Actions)
			default:
				lost++
			}
			for seq, rec := range got {
				if rec != string(records(theFields(), int(seq), 1)) {
					t.Fatalf("byte %d (%s): record %d is %x", off, r.Meaning, seq, rec)
				}
			}
		}
	}
	if kept < 200 || lost < 50 {
		t.Fatalf("%d times nothing was lost, %d times a segment: the test saw too little", kept, lost)
	}
}
