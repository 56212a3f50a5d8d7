package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/textio"
)

// A part is a further table or list of the files that may change a holding. One import reads only one part.
type part struct {
	topic, name string
	found       string   // the start of its question
	flags       []string // select the part; nil if none can
	hasPrices   bool
	line        int // of a table's header
}

func hasName(cells []string, p *pattern) bool {
	return slices.ContainsFunc(cells, func(cell string) bool { return p.names(titled(cell)) })
}

// namesTrades reports whether a header has the usual names for a time, a quantity and a price.
func namesTrades(header []string) bool {
	return hasName(header, plainTime) && hasName(header, plainQuantity) && hasName(header, plainPrice)
}

// beginsTable reports whether a row is a header with times and quantities.
func beginsTable(r *row) bool {
	if slices.ContainsFunc(r.cells, isFigure) || !hasName(r.cells, plainTime) {
		return false
	}
	return hasName(r.cells, plainQuantity) || (hasName(r.cells, vagueQuantity) && hasName(r.cells, plainPrice))
}

// isHeader reports whether a row has several names, and no number.
func isHeader(r *row) bool {
	const namesMin = 3
	return !slices.ContainsFunc(r.cells, isFigure) && len(where(r.cells, isWord)) >= namesMin
}

// beginsSummary reports whether a header has a usual name, and none for a time.
func beginsSummary(header *row) bool {
	has := func(p *pattern) bool { return hasName(header.cells, p) }
	return !has(anyTime) && slices.ContainsFunc([]*pattern{anySymbol, anyPrice, anyQuantity, money}, has)
}

// mayBeOfTrade reports whether a cell may be a side or a time.
func mayBeOfTrade(cell string) bool {
	isLongNumber := len(cell) >= len("20260316") && strings.Trim(cell[:len("20260316")], "0123456789") == ""
	return isLongNumber || writtenDate.MatchString(cell) || timeOfDay.MatchString(cell) || isSideCell(cell)
}

// findTablesAbove judges the rows that the reader has skipped as titles. Those may also be trades without a header.
func (pf *profile) findTablesAbove(cells *source.Cells) {
	var rows []*row
	cells.Titles(func(cells []string, line int) { rows = append(rows, &row{cells: cells, line: line}) })
	hasHeader := false
	for i, r := range rows {
		hasRows := i+1 < len(rows) && slices.ContainsFunc(rows[i+1].cells, isFigure)
		hasSide := slices.ContainsFunc(r.cells, func(cell string) bool { return len(cell) > 1 && verdictOf(cell).isSide() })
		isTrade := hasSide && len(where(r.cells, isFigure)) >= 3 // a time, a quantity and a price
		if (hasRows && beginsTable(r)) || (isTrade && !hasHeader) {
			pf.tables = append(pf.tables, pf.tableAt(r, rows))
		}
		hasHeader = hasHeader || (hasRows && hasName(r.cells, anyQuantity))
	}
}

// tableAt knows a section of a statement by its name, with which each of its rows begins.
func (pf *profile) tableAt(header *row, rows []*row) part {
	name := cmp.Or(textio.Comparable(header.cells[0]), "header")
	p := part{topic: aboutTable, name: name, line: header.line, hasPrices: hasName(header.cells, plainPrice),
		found: fmt.Sprintf("line %d begins the table %.40q, which is not read but", header.line, name)}
	isSection := slices.ContainsFunc(rows, func(r *row) bool {
		return len(r.cells) > 0 && r.cells[0] == header.cells[0] && slices.ContainsFunc(r.cells, isFigure)
	})
	if isSection && beginsTable(header) && fitsFilter(name) && name != pf.ownPart() {
		p.flags = []string{"--only", name + "=" + name}
	}
	return p
}

// ownPart returns the name that the part which is read has for an import of another part.
func (pf *profile) ownPart() string {
	if pf.table.keys != nil {
		return pf.table.keys.rowList()
	}
	return pf.table.columns[0].name
}
