package catalogue

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/segment"
)

var testID = [16]byte{1, 2, 3}

func testEntries() []Entry {
	return []Entry{
		{Header: segment.Header{Version: 2, Width: 24, First: 5, Count: 3, MinTime: -1, MaxTime: 9, Tag: 7},
			Size: 400, FileID: 11, Bounds: []Bounds{{-4, 4}}},
		{Header: segment.Header{Version: 1, Width: 24, First: 8, Count: 1, Tag: 7}, Size: 88},
		{Header: segment.Header{Version: 2, Width: 32, First: 20, Count: 2, Tag: 8},
			Size: 500, Bounds: []Bounds{{0, 1}, {math.MinInt64, math.MaxInt64}}},
	}
}

func TestGroupDetectsEveryChange(t *testing.T) {
	path := filepath.Join(t.TempDir(), GroupName(5))
	read := func(file []byte) ([]Entry, error) {
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		g, err := readGroup(disk.OS(), path, testID)
		if err != nil {
			return nil, err
		}
		return g.Entries()
	}
	file, _ := encodeGroup(testID, testEntries())
	if got, err := read(file); err != nil || !reflect.DeepEqual(got, testEntries()) {
		t.Fatalf("%+v, %v", got, err)
	}
	for i := range file {
		flipped := slices.Clone(file)
		flipped[i] ^= 1
		for _, bad := range [][]byte{flipped, file[:i]} {
			if _, err := read(bad); !errors.Is(err, ErrUnusable) {
				t.Fatalf("byte %d of %d: %v", i, len(bad), err)
			}
		}
	}
}

func TestDigestDependsOnHeaders(t *testing.T) {
	entries := testEntries()
	_, before := encodeGroup(testID, entries)
	entries[0].Header.CRC++
	if _, after := encodeGroup(testID, entries); after == before {
		t.Error("another segment gives the same digest")
	}
}

func FuzzDecode(f *testing.F) {
	group, _ := encodeGroup(testID, testEntries()[1:2])
	archive := (&Archive{Manifest{End: 9}, []Summary{{First: 1, End: 9}}}).encode()
	f.Add(group[:len(group)-crcSize])
	f.Add(archive[:len(archive)-crcSize])
	f.Fuzz(func(t *testing.T, b []byte) {
		b = le.AppendUint32(slices.Clone(b), checksum(b))
		if a, err := decodeArchive(b); err == nil && !bytes.Equal(a.encode(), b) {
			t.Errorf("%+v has another encoding", a)
		}
		g, err := decodeGroup(b, int64(len(b)), testID)
		for i := 0; err == nil && i < g.Len(); i++ {
			if g.Find(g.First(i)) != i {
				t.Errorf("segment %d is not found", i)
			}
		}
	})
}
