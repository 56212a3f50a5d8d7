package terminal

import (
	"strings"

	"example.com/ledger/internal/listing"
)

// codeNames returns the names of a column's numbers, or nil. It is asked for each row, because a column turns into
// text when its field gains a dictionary.
func (t *tableWriter) codeNames(column int) map[string]string {
	if kind := t.columns[column].Kind; kind == listing.Text {
		return nil
	}
	return t.names[column]
}

// makeRoomForNames widens each column of codes to its longest name, so that later rows stay below their headings.
func (t *tableWriter) makeRoomForNames() {
	for i := range t.columns {
		for _, name := range t.codeNames(i) {
			t.widths[i] = max(t.widths[i], len(name))
		}
	}
}

// named replaces a code by its name. Any other cell stays as it is.
func named(cell string, names map[string]string) string {
	if name, ok := names[cell]; ok {
		return name
	}
	return cell
}

// alignDecimals pads the numbers of the rows at hand, so that those of a column have their points one below the
// other. It adds spaces, not zeros, because a price has the decimals of its symbol.
func (t *tableWriter) alignDecimals() {
	for i, c := range t.columns {
		if c.Kind != listing.Exact {
			continue
		}
		for _, row := range t.rows {
			t.fractions[i] = max(t.fractions[i], fractionWidth(row[i]))
		}
		for _, row := range t.rows {
			row[i] += strings.Repeat(" ", t.fractions[i]-fractionWidth(row[i]))
		}
	}
}

// fractionWidth counts the point of a number and the digits after it.
func fractionWidth(number string) int {
	if point := strings.IndexByte(number, '.'); point >= 0 {
		return len(number) - point
	}
	return 0
}
