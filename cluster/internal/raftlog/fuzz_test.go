package raftlog

import (
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
)

// FuzzOpen: whatever a file holds, opening the log ends without a panic, and a log that opens
// can be read, goes on and opens again with the same.
func FuzzOpen(f *testing.F) {
	const size = 8 << 10
	d, _, _ := written(&testing.T{}, 0)
	for n := range 3 {
		file, err := d.FS().Open(filepath.Join(testDir, Name(n)))
		if err != nil {
			f.Fatal(err)
		}
		b := make([]byte, size)
		if err := readFull(file, b, 0); err != nil {
			f.Fatal(err)
		}
		f.Add(b, uint8(0))
		f.Add(b[:3000], uint8(4))
	}
	// The head in one sector gets a good checksum, so that strange ones are met, too.
	f.Fuzz(func(t *testing.T, b []byte, good uint8) {
		b = append(make([]byte, 0, size), b[:min(len(b), size)]...)[:size]
		if h, ok, _ := decodeHeader(b[:sectorData]); ok {
			head := b[int(good)%(size/sectorSize)*sectorSize:][:headSize]
			binary.LittleEndian.PutUint32(head, crc32.Update(seedOf(h.salt), castagnoli, head[4:]))
		}
		d := newDisk(t)
		if err := disk.Make(d.FS(), filepath.Join(testDir, Name(0)), true, disk.Content(b)); err != nil {
			t.Fatal(err)
		}
		o := Options{FileBytes: size, Salt: salts(rand.New(rand.NewPCG(3, 4)))}
		l, err := Open(d.FS(), testDir, o)
		if err != nil {
			return
		}
		got := contents(t, l)
		if err := l.Append(newState(got.state), nil, true); err != nil {
			t.Fatal(err)
		}
		again, err := Open(d.Cut(func(int) int { return 0 }).FS(), testDir, o)
		if err != nil {
			t.Fatal(err)
		}
		if then := contents(t, again); !same(then, got, 0) || again.Lost() != l.Lost() {
			t.Fatalf("found %v, then %v", got, then)
		}
	})
}
