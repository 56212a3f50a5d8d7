package query

import (
	"bytes"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/table"
	"example.com/ledger/stream"
)

// unpackedPositions returns the positions of two tables whose account is odd.
func unpackedPositions(totals, lots []byte) ([]Position, error) {
	section := func(b []byte) *io.SectionReader { return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))) }
	var o Opening
	err := keptAPI{}.OpenPositions(&o, section(totals), section(lots), NewBudget(nil, math.MaxInt32),
		func(account, _ *uint64) bool { return *account%2 == 1 })
	return slices.Collect(o.All), err
}

func TestPositionsSurviveTheirTables(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	amount := func() Value {
		if rng.IntN(50) == 0 {
			return intValue(exact.Int{rng.Uint64(), rng.Uint64(), rng.Uint64()}, 18)
		}
		return intValue(exact.Of(rng.Int64N(2000)-1000), 2)
	}
	var all, want []Position
	for account := range uint64(table.BlockRows + 100) {
		p := Position{Account: account, Instrument: rng.Uint64(), Trades: rng.Int64N(9), Quantity: amount(),
			Cost: amount(), Realised: amount(), Bought: amount(), Sold: amount()}
		if account%3 > 0 {
			p.Fees = &Fees{Paid: amount(), Realised: amount(), Open: amount()}
		}
		for range rng.IntN(6) {
			p.Lots = append(p.Lots, Lot{Price: amount(), Quantity: amount()})
			if account%3 == 2 {
				p.Fees.Lots = append(p.Fees.Lots, amount())
			}
		}
		all = append(all, p)
		if account%2 == 1 {
			want = append(want, p)
		}
	}
	got, err := unpackedPositions(keptAPI{}.PackPositions(slices.Values(all)))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%d positions differ from the %d that were selected: %v", len(got), len(want), err)
	}
}

// Tables with right checksums may still contradict each other.
func FuzzPositionTables(f *testing.F) {
	f.Add([]byte{1, 7, 2, 3, 2}, uint16(2))
	f.Add([]byte{1, 7, 200}, uint16(1))
	f.Fuzz(func(t *testing.T, values []byte, lotCount uint16) {
		totals, lots := table.NewBuilder(totalsColumns), table.NewBuilder(lotColumns)
		for some := range slices.Chunk(values, totalsAmounts) {
			row := make([]int64, totalsColumns)
			for i, value := range some {
				row[i] = int64(int8(value))
			}
			totals.Add(row)
		}
		for range lotCount {
			lots.Add(make([]int64, lotColumns))
		}
		positions, err := unpackedPositions(totals.Finish(), lots.Finish())
		if err != nil && !errors.Is(err, stream.ErrCorrupt) {
			t.Fatal(err)
		}
		read := 0
		for _, p := range positions {
			read += len(p.Lots)
		}
		if read > int(lotCount) {
			t.Errorf("the positions have %d of %d lots", read, lotCount)
		}
	})
}
