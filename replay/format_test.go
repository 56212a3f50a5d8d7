package replay

import (
	"bytes"
	"encoding/hex"
	"errors"
	"hash/crc32"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/stream"
)

// golden returns the bytes of the second column of the golden file.
func golden() (b []byte) {
	for line := range strings.Lines(string(must(os.ReadFile("testdata/v1_snapshot.golden")))) {
		b = append(b, must(hex.DecodeString(strings.Fields(line)[1]))...)
	}
	return b
}

// resealed returns a file with the checksum that fits it.
func resealed(b []byte) []byte {
	body := slices.Clone(b[:len(b)-checksumSize])
	return le.AppendUint32(body, crc32.Checksum(body, castagnoli))
}

// TestSnapshotFormatV1 pins the bytes of version 1. If it fails, stored snapshots no longer load: add a version.
func TestSnapshotFormatV1(t *testing.T) {
	want := snapshot{
		version: 7,
		input:   stream.Position{Stream: [16]byte{0: 0xa0, 15: 0xaf}, Lineage: 1, Session: 2, Seq: 100_000},
		output:  stream.Position{Stream: [16]byte{0: 0xb0, 15: 0xbf}, Lineage: 3, Session: 4, Seq: 18_916},
		state:   []byte("state"),
	}
	if got := want.encode(); !bytes.Equal(got, golden()) {
		t.Errorf("encoded %x", got)
	}
	if got := must(decodeSnapshot(golden())); !reflect.DeepEqual(got, want) {
		t.Errorf("decoded %+v", got)
	}
}

func TestEveryDamageToASnapshotIsCorruption(t *testing.T) {
	b := golden()
	for i := range b {
		wantError(t, failure(decodeSnapshot(b[:i])), stream.ErrCorrupt)
		for bit := range 8 {
			b[i] ^= 1 << bit
			wantError(t, failure(decodeSnapshot(b)), stream.ErrCorrupt)
			b[i] ^= 1 << bit
		}
	}
}

func FuzzDecodeSnapshot(f *testing.F) {
	f.Add(golden())
	f.Add(golden()[:offState])
	f.Fuzz(func(t *testing.T, b []byte) {
		files := [][]byte{b}
		if len(b) >= checksumSize {
			files = append(files, resealed(b))
		}
		for _, file := range files {
			s, err := decodeSnapshot(file)
			if err == nil && !bytes.Equal(s.encode(), file) {
				t.Fatalf("%x is encoded again as %x", file, s.encode())
			}
			if err != nil && !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, stream.ErrVersion) {
				t.Fatal(err)
			}
		}
	})
}
