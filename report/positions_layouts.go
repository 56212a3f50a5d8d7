package report

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
)

// This file has what differs between the statements of custodians: the names of columns, and rows that are no lots.

var nextMapping = lazyregexp.New(`,\s*([\w ]+=)`) // a header may have commas too

// mapColumns gives columns the names that the argument map has for them.
func mapColumns(columns []inputColumn, list string) error {
	if list == "" {
		return nil
	}
	for pair := range strings.SplitSeq(nextMapping.ReplaceAllString(list, "\n$1"), "\n") {
		name, header, _ := strings.Cut(pair, "=")
		i := slices.IndexFunc(columns, func(c inputColumn) bool { return slices.Contains(c.names, plainName(name)) })
		if i < 0 || plainName(header) == "" || columns[i].mapped != "" {
			return invalid("--map %.60q: write COLUMN=HEADER, once for any of account, symbol, quantity, cost, "+
				"direction, lot_date, as_of and open_fees", pair)
		}
		columns[i].mapped, columns[i].required, columns[i].advisory = header, true, false
		for other := range columns {
			columns[other].taken = append(columns[other].taken, plainName(header))
		}
	}
	return nil
}

var (
	noAmount    = lazyregexp.New(`(?i)^([-–—]*|n/?a)$`)
	cashWord    = lazyregexp.New(`(?i)\bcash\b|money market|\bsweep\b|\*\*$`)
	summaryWord = lazyregexp.New(`(?i)^(summary|position|(sub-?)?total)$`)
	lotWord     = lazyregexp.New(`(?i)^((tax|open) ?)?(lot|detail)s?$`)
)

// isCash reports whether a row has a balance, and no position. A symbol that records have is never cash.
func (s *statement) isCash(r inputRow) bool {
	symbol := r.text("symbol")
	if _, known := s.names.Number(s.x.sym, symbol); known && symbol != "" {
		return false
	}
	noQuantity, noCost := noAmount.MatchString(r.text("quantity")), noAmount.MatchString(r.text("cost"))
	if noQuantity {
		return noCost || slices.ContainsFunc(r.cells, cashWord.MatchString)
	}
	return noCost && cashWord.MatchString(symbol) // elsewhere the word may be the type of the account
}

// byPosition groups the lots, in the order of the file.
func (s *statement) byPosition() (positions [][]statementLot) {
	places := map[positionKey]int{}
	for _, l := range s.lots {
		key := positionKey{l.account, l.symbol}
		if _, ok := places[key]; !ok {
			places[key] = len(positions)
			positions = append(positions, nil)
		}
		positions[places[key]] = append(positions[places[key]], l)
	}
	return positions
}

// withoutSummary removes the row that adds up the other rows of a position. A word must say so, or its lack of a date.
func (s *statement) withoutSummary(lots []statementLot) ([]statementLot, error) {
	if len(lots) == 1 || s.printed {
		return lots, nil
	}
	lacksDate := func(l statementLot) bool { return !strings.ContainsAny(l.row.text("lotdate"), "0123456789") }
	for _, i := range []int{0, len(lots) - 1} {
		summary, rest := lots[i], slices.Delete(slices.Clone(lots), i, i+1)
		quantity, cost := new(big.Rat).Set(summary.quantity), new(big.Rat).Set(summary.cost)
		for _, l := range rest {
			quantity.Sub(quantity, l.quantity)
			cost.Sub(cost, l.cost)
		}
		rounding := big.NewRat(int64(len(rest)), 100)
		addsUp := quantity.Sign() == 0 && cost.Abs(cost).Cmp(rounding) <= 0
		isLabelled := isLabelledSummary(summary, rest)
		switch {
		case isLabelled && quantity.Sign() != 0:
			return nil, s.errorAt(summary.row.line, fmt.Errorf("this summary differs from its lots by the quantity %s",
				exactly(quantity, 0)))
		case isLabelled, addsUp && lacksDate(summary) && !slices.ContainsFunc(rest, lacksDate):
			s.skipped = append(s.skipped, summary.row.line)
			return rest, nil
		case addsUp && lacksDate(summary):
			return nil, s.errorAt(summary.row.line, errors.New("this row equals the other lots of its position "+
				"together; remove it if it is their summary, and otherwise give each lot its date in a column lot_date"))
		}
	}
	return lots, nil
}

// isLabelledSummary reports whether a column calls only one row a summary, or only the others lots.
func isLabelledSummary(summary statementLot, rest []statementLot) bool {
	for place, cell := range summary.row.cells {
		isSummary := func(l statementLot) bool { return summaryWord.MatchString(l.row.cells[place]) }
		isNoLot := func(l statementLot) bool { return !lotWord.MatchString(l.row.cells[place]) }
		if isSummary(summary) && !slices.ContainsFunc(rest, isSummary) {
			return true
		}
		if cell == "" && !slices.ContainsFunc(rest, isNoLot) {
			return true
		}
	}
	return false
}
