package table

import (
	"bytes"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
)

func build(rows [][]int64, columns int) []byte {
	b := NewBuilder(columns)
	for _, row := range rows {
		b.Add(row)
	}
	return b.Finish()
}

func readAll(content []byte, columns int) (rows [][]int64, _ error) {
	t, err := Open(io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))), columns)
	if err != nil {
		return nil, err
	}
	err = t.Each(func(row []int64) error {
		rows = append(rows, slices.Clone(row))
		return nil
	})
	return rows, err
}

// randomRows has a column of each kind: constant, in ticks, of any width, and with both extremes.
func randomRows(rng *rand.Rand, count int) (rows [][]int64) {
	shift := rng.IntN(64)
	for range count {
		extreme := []int64{math.MinInt64, -1, math.MaxInt64}[rng.IntN(3)]
		rows = append(rows, []int64{-7, 1e6 * (rng.Int64N(2000) - 500), int64(rng.Uint64()) >> shift, extreme})
	}
	return rows
}

func TestRowsComeBack(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 20 {
		for _, count := range []int{0, 1, BlockRows - 1, BlockRows, 2*BlockRows + 1} {
			want := randomRows(rng, count)
			got, err := readAll(build(want, 4), 4)
			if err != nil || !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("%d rows come back as %d others: %v", count, len(got), err)
			}
		}
	}
}

func TestTicksTakeNoSpace(t *testing.T) {
	var rows [][]int64
	for i := range int64(10 * BlockRows) {
		rows = append(rows, []int64{1e10 + i%200*1e6, 0})
	}
	if size := len(build(rows, 2)); size > len(rows)*11/10 {
		t.Errorf("%d prices of 200 ticks take %d bytes", len(rows), size)
	}
}

func TestEveryChangedByteIsCorruption(t *testing.T) {
	content := build(randomRows(rand.New(rand.NewPCG(2, 0)), 9), 4)
	for i := range content {
		changed := slices.Clone(content)
		changed[i] ^= 0x10
		for _, damaged := range [][]byte{changed, content[:i]} {
			if _, err := readAll(damaged, 4); !errors.Is(err, disk.ErrCorrupt) {
				t.Fatalf("byte %d of %d: %v", i, len(damaged), err)
			}
		}
	}
	if _, err := readAll(content, 3); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("another number of columns: %v", err)
	}
}

// FuzzBlock passes the checksums, which would stop every changed input.
func FuzzBlock(f *testing.F) {
	for _, count := range []int{3, BlockRows} {
		var content []byte
		for _, column := range [][]int64{make([]int64, count), slices.Repeat([]int64{5, 9, 1, 1}, count)[:count]} {
			content = appendColumn(content, column)
		}
		f.Add(content, uint16(count-1))
	}
	f.Fuzz(func(t *testing.T, content []byte, last uint16) {
		rows := int(last)%BlockRows + 1
		block, err := parseBlock(content, rows, 2)
		if err != nil {
			return
		}
		for _, column := range block.Decode(nil, 2) {
			again, err := parseBlock(appendColumn(nil, column), rows, 1)
			if err != nil || !slices.Equal(again.Decode(nil, 1)[0], column) {
				t.Fatalf("the column %v does not come back: %v", column, err)
			}
		}
	})
}
