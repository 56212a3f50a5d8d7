package basefile

import (
	"bytes"
	"errors"
	"hash/crc32"
	"math"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

type memory struct{ b []byte }

func (m *memory) WriteAt(p []byte, off int64) (int, error) {
	m.b = append(m.b, make([]byte, max(0, int(off)+len(p)-len(m.b)))...)
	return copy(m.b[off:], p), nil
}

// sample returns a file of n rows, and the rows. Every third sequence number is missing.
func sample(t testing.TB, n int) (file, rows []byte) {
	var out memory
	w := NewWriter(&out, Header{ID: [16]byte{1}, Tag: 2, Width: 24, From: 5, Horizon: uint64(2*n + 9), Purge: 7})
	for i := range n {
		row := make([]byte, 24)
		schema.PutSeq(row, uint64(5+i+i/2))
		schema.PutTime(row, int64(i-1))
		if err := w.Add(row); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, row...)
	}
	if _, err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return out.b, rows
}

// readAll reads a file by rows and by runs.
func readAll(file []byte) (byRows, byRuns []byte, _ error) {
	m, err := Decode("f", file)
	for i := 0; err == nil && i < m.Blocks(); i++ {
		var runs []Run
		if byRows, err = m.AppendRows(byRows, i, 0, math.MaxUint64); err == nil {
			runs, err = m.AppendRuns(nil, i, 0, math.MaxUint64)
		}
		for _, r := range runs {
			if byRuns, err = m.AppendRun(byRuns, r.Position, int(r.End-r.First)); err != nil {
				break
			}
		}
	}
	return byRows, byRuns, err
}

func TestRoundTrip(t *testing.T) {
	for _, n := range []int{0, 1, BlockRows, BlockRows + 1, blocksPerWrite*BlockRows + 3} {
		file, want := sample(t, n)
		byRows, byRuns, err := readAll(file)
		if err != nil || !bytes.Equal(byRows, want) || !bytes.Equal(byRuns, want) {
			t.Errorf("%d rows: read %d and %d bytes of %d: %v", n, len(byRows), len(byRuns), len(want), err)
		}
	}
}

func TestBytesArePinned(t *testing.T) {
	file, _ := sample(t, 3)
	h, err := DecodeHeader(file)
	if want := "00000000000000000015-7a4b8342.base"; err != nil || h.Name() != want || !IsName(want) {
		t.Errorf("name %s, want %s: %v", h.Name(), want, err)
	}
}

func TestEveryByteIsChecked(t *testing.T) {
	file, _ := sample(t, 5)
	for i := range file {
		flipped := bytes.Clone(file)
		flipped[i] ^= 4
		for _, bad := range [][]byte{flipped, file[:i]} {
			if _, _, err := readAll(bad); !errors.Is(err, disk.ErrCorrupt) {
				t.Fatalf("byte %d: %v", i, err)
			}
		}
	}
}

// reseal corrects the checksums of a file with at most one block, so that fuzzing gets past them.
func reseal(b []byte) {
	if index := len(b) - entrySize; index >= HeaderSize {
		le.PutUint32(b[index+8:], crc32.ChecksumIEEE(b[HeaderSize:index]))
		le.PutUint32(b[88:], crc32.ChecksumIEEE(b[index:]))
	}
	if len(b) >= HeaderSize {
		le.PutUint32(b[92:], crc32.ChecksumIEEE(b[:92]))
	}
}

func FuzzDecode(f *testing.F) {
	for _, n := range []int{0, 1, 7} {
		file, _ := sample(f, n)
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		file = bytes.Clone(file)
		reseal(file)
		byRows, byRuns, err := readAll(file)
		if err != nil && !errors.Is(err, disk.ErrCorrupt) || err == nil && !bytes.Equal(byRows, byRuns) {
			t.Fatalf("%d and %d bytes: %v", len(byRows), len(byRuns), err)
		}
	})
}
