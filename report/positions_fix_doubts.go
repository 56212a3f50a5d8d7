package report

import (
	"context"
	"iter"
	"math"
	"strconv"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/query"
)

// doubtFIXRecords adds the doubts that FIX imports have stored.
func (r *positionsRun) doubtFIXRecords(ctx context.Context, list iter.Seq[query.Position]) {
	marked, err := r.own.MarkedDoubts(ctx, r.fixMemory)
	r.refuse(err)
	for _, d := range marked {
		found := positionDoubt{Cells: allCells, Reason: doubt(d.Reason)}
		if d.IsOfPrice {
			found.Cells = moneyCells
		}
		q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.counted(), d.Records))
		if d.IsNet {
			q = r.countedFills(d.Records)
		}
		r.withholdWhere(ctx, q, found)
		if d.HasLegs {
			found.Symbol = anyCode
			r.withholdWhere(ctx, q, found)
		}
	}
	if len(r.fixMemory.Doubts) == 0 {
		return
	}
	hasRow := map[uint64]bool{}
	for p := range list {
		hasRow[p.Instrument], hasRow[anyCode] = true, true
	}
	for _, d := range r.fixMemory.Doubts {
		if r.includes(d) {
			codes, err := r.own.SymbolsOf(ctx, r.fixMemory, d)
			r.refuse(err)
			r.doubtSymbols(d, codes, hasRow)
		}
	}
}

func (r *positionsRun) doubtSymbols(d fills.StoredDoubt, codes []uint64, hasRow map[uint64]bool) {
	// Each query reads the entry again, so saved positions need not bring the doubt back.
	found := positionDoubt{Account: anyCode, Cells: allCells, Reason: doubt(d.Reason()), Since: math.MaxInt64}
	switch d.Cause {
	case fixrecord.CausePrices:
		found.Cells = moneyCells
	case fixrecord.CauseUnmapped:
		found.Cells = feeCells
	}
	isShown := false
	for _, found.Symbol = range codes {
		r.withhold(found)
		isShown = isShown || hasRow[found.Symbol]
	}
	if d.IsUnread() && !isShown && r.filterText == "" { // the message may have opened a position
		found.Account, found.Symbol = 0, 0
		r.withhold(found)
	}
}

// includes reports whether the day of a stored doubt is after the opening statement, and not after the period.
func (r *positionsRun) includes(d fills.StoredDoubt) bool {
	day, err := strconv.ParseInt(d.Day, 10, 32)
	if err != nil {
		return true
	}
	first, last := r.own.TimesOf(d)
	opening, end := r.chain[0].cut, r.end
	isOlder := day <= opening.Day
	if opening.Until != nil {
		isOlder = last < *opening.Until
	}
	isLater := end.Day > 0 && day > end.Day && d.Cause != fixrecord.CauseMissing
	if end.Until != nil {
		isLater = first >= *end.Until
	}
	return !isOlder && !isLater
}
