package query

import (
	"fmt"
	"io"
	"iter"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/table"
)

// The kept state has its positions in two tables, so that a query reads only the lots that it needs, and never has all
// of them as values. docs/spec/format.md lists the columns.

// Kept returns the operations on the checkpoints of a kept state.
//
// Not public: only package report knows such checkpoints, and a file of the argument save needs none of them.
func (internalAPI) Kept() keptAPI { return keptAPI{} }

type keptAPI struct{}

// valueColumns is the number of columns of an amount: three words and its decimals.
const valueColumns = 4

// The columns of the table of totals. The amounts of totalAmounts follow.
const (
	totalsAccount = iota
	totalsInstrument
	totalsLots // how many rows of the other table belong to the position
	totalsTrades
	totalsFees // one of the feeDetails
	totalsAmounts

	totalsColumns = totalsAmounts + 8*valueColumns
	lotColumns    = 3 * valueColumns // the price, the quantity and the fee
)

// The feeDetails say how much of Position.Fees a position has.
const (
	withoutFees = iota
	withFeeTotals
	withFeesOfLots
)

func totalAmounts(p *Position, fees *Fees) [8]*Value {
	return [...]*Value{&p.Quantity, &p.Cost, &p.Realised, &p.Bought, &p.Sold, &fees.Paid, &fees.Realised, &fees.Open}
}

// putAmount stores the higher words less the sign of the lowest, so they are 0 for every amount that fits in 64 bits.
func putAmount(row []int64, v Value) {
	sign := uint64(int64(v.num[0]) >> 63)
	row[0], row[1], row[2], row[3] = int64(v.num[0]), int64(v.num[1]-sign), int64(v.num[2]-sign), int64(v.scale)
}

func amountAt(columns [][]int64, row int) Value {
	sign := uint64(columns[0][row] >> 63)
	num := exact.Int{uint64(columns[0][row]), uint64(columns[1][row]) + sign, uint64(columns[2][row]) + sign}
	return intValue(num, uint8(columns[3][row]))
}

// PackPositions returns the tables of some positions.
func (keptAPI) PackPositions(list iter.Seq[Position]) (totals, lots []byte) {
	ofTotals, ofLots := table.NewBuilder(totalsColumns), table.NewBuilder(lotColumns)
	var row [totalsColumns]int64
	var lot [lotColumns]int64
	for p := range list {
		fees, detail := new(Fees), withoutFees
		if p.Fees != nil {
			fees, detail = p.Fees, withFeeTotals
		}
		if len(fees.Lots) > 0 {
			detail = withFeesOfLots
		}
		row[totalsAccount], row[totalsInstrument] = int64(p.Account), int64(p.Instrument)
		row[totalsLots], row[totalsTrades], row[totalsFees] = int64(len(p.Lots)), p.Trades, int64(detail)
		for i, amount := range totalAmounts(&p, fees) {
			putAmount(row[totalsAmounts+i*valueColumns:], *amount)
		}
		ofTotals.Add(row[:])
		for i, l := range p.Lots {
			var fee Value
			if detail == withFeesOfLots {
				fee = fees.Lots[i]
			}
			putAmount(lot[:], l.Price)
			putAmount(lot[valueColumns:], l.Quantity)
			putAmount(lot[2*valueColumns:], fee)
			ofLots.Add(lot[:])
		}
	}
	return ofTotals.Finish(), ofLots.Finish()
}

// packedPositions has the blocks of the positions that a query needs.
type packedPositions struct {
	selected     []packedPosition
	totals, lots map[int]table.Block // by their place in the table; lots is nil if the query needs none
}

type packedPosition struct {
	account, instrument      uint64
	row, firstLot, endOfLots int
}

// positionTables are the open tables of some positions.
type positionTables struct {
	totals, lots *table.Table
}

func openPositionTables(totals, lots *io.SectionReader) (t *positionTables, err error) {
	t = new(positionTables)
	if t.totals, err = table.Open(totals, totalsColumns); err != nil {
		return nil, err
	}
	t.lots, err = table.Open(lots, lotColumns)
	return t, err
}

// OpenPositions gives an opening some of the positions from PackPositions. choose gets the key of each position, may
// change it, and reports whether the query needs the position. The error may be stream.ErrCorrupt.
func (keptAPI) OpenPositions(o *Opening, totals, lots *io.SectionReader, mem *Budget,
	choose func(account, instrument *uint64) bool) error {
	t, err := openPositionTables(totals, lots)
	if err != nil {
		return err
	}
	all, err := t.choose(mem, choose)
	if err != nil {
		return err
	}
	o.more = all.each
	return all.readLots(t.lots, mem)
}

// choose reads the totals of the positions for which the function choose holds. That function may change a position's
// key.
func (t *positionTables) choose(mem *Budget, choose func(account, instrument *uint64) bool) (*packedPositions, error) {
	all := &packedPositions{totals: map[int]table.Block{}}
	var keys [][]int64
	nextLot := 0
	for index := range t.totals.Blocks() {
		block, err := t.totals.Block(index)
		if err != nil {
			return nil, err
		}
		keys = block.Decode(keys, totalsTrades)
		had := len(all.selected)
		for i, count := range keys[totalsLots] {
			if count < 0 || count > int64(t.lots.Rows()-nextLot) {
				return nil, fmt.Errorf("%w: the kept positions lack some of their lots", disk.ErrCorrupt)
			}
			p := packedPosition{uint64(keys[totalsAccount][i]), uint64(keys[totalsInstrument][i]),
				index*table.BlockRows + i, nextLot, nextLot + int(count)}
			nextLot = p.endOfLots
			if !choose(&p.account, &p.instrument) {
				continue
			}
			if err := budget.Append(mem, &all.selected, p); err != nil {
				return nil, err
			}
		}
		if len(all.selected) > had {
			all.totals[index] = block
			if err := mem.Reserve(int64(block.Size())); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// only returns those of the positions for which isWanted holds, without their lots.
func (all *packedPositions) only(isWanted func(holdingKey) bool) *packedPositions {
	some := &packedPositions{totals: all.totals}
	for _, p := range all.selected {
		if isWanted(holdingKey{p.account, p.instrument}) {
			some.selected = append(some.selected, p)
		}
	}
	return some
}

// readLots adds the blocks with the lots of the positions.
func (all *packedPositions) readLots(lots *table.Table, mem *Budget) (err error) {
	all.lots = map[int]table.Block{}
	for _, p := range all.selected {
		for row := p.firstLot; row < p.endOfLots; row += table.BlockRows - row%table.BlockRows {
			index := row / table.BlockRows
			if _, isRead := all.lots[index]; isRead {
				continue
			}
			if all.lots[index], err = lots.Block(index); err != nil {
				return err
			}
			if err := mem.Reserve(int64(all.lots[index].Size())); err != nil {
				return err
			}
		}
	}
	return nil
}

// A blockReader decodes the block of a row when it is first needed. The rows ascend.
type blockReader struct {
	blocks  map[int]table.Block
	width   int
	index   int
	columns [][]int64
}

func (r *blockReader) at(row int) (columns [][]int64, i int) {
	if index := row / table.BlockRows; r.columns == nil || index != r.index {
		r.columns, r.index = r.blocks[index].Decode(r.columns, r.width), index
	}
	return r.columns, row % table.BlockRows
}

// each yields the selected positions. Several goroutines may call it at once.
func (all *packedPositions) each(yield func(Position) bool) {
	totals := &blockReader{blocks: all.totals, width: totalsColumns}
	lots := &blockReader{blocks: all.lots, width: lotColumns}
	for _, selected := range all.selected {
		columns, row := totals.at(selected.row)
		p := Position{Account: selected.account, Instrument: selected.instrument, Trades: columns[totalsTrades][row]}
		var fees Fees
		for i, amount := range totalAmounts(&p, &fees) {
			*amount = amountAt(columns[totalsAmounts+i*valueColumns:], row)
		}
		count, detail := int(columns[totalsLots][row]), columns[totalsFees][row]
		if count > 0 && all.lots != nil {
			p.Lots = make([]Lot, count)
		}
		for i := range p.Lots {
			lot, at := lots.at(selected.firstLot + i)
			p.Lots[i] = Lot{Price: amountAt(lot, at), Quantity: amountAt(lot[valueColumns:], at)}
			if detail == withFeesOfLots {
				fees.Lots = append(fees.Lots, amountAt(lot[2*valueColumns:], at))
			}
		}
		if detail != withoutFees {
			p.Fees = new(fees)
		}
		if !yield(p) {
			return
		}
	}
}
