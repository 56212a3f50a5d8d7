package terminal

import (
	"strings"

	"example.com/ledger/internal/text/listing"
)

// centDecimals is how many decimals a number keeps even if they are zeros, so that money reads 10.50.
const centDecimals = 2

// codeNames returns the names of a column's numbers, or nil. It is asked for each row, because a column turns into
// text when its field gains a dictionary.
func (t *tableWriter) codeNames(column int) map[string]string {
	if kind := t.columns[column].Kind; kind == listing.Text {
		return nil
	}
	return t.names[column]
}

// hasRoomToSpare reports whether the rows at hand fit the terminal with all their zeros and with the longest names.
func (t *tableWriter) hasRoomToSpare() bool {
	if t.o.Width == 0 {
		return true
	}
	sum := len(gap) * (len(t.columns) - 1)
	for i, c := range t.columns {
		width := max(len(c.Name), t.measures[i].width)
		for _, name := range t.codeNames(i) {
			width = max(width, len(name))
		}
		for _, row := range t.rows {
			width = max(width, len(row[i]))
		}
		sum += width
	}
	return sum <= t.o.Width
}

// makeRoomForNames widens each column of codes to its longest name, so that later rows stay below their headings.
func (t *tableWriter) makeRoomForNames() {
	for i := range t.columns {
		for _, name := range t.codeNames(i) {
			t.measures[i].width = max(t.measures[i].width, len(name))
		}
	}
}

// makeRoomForDecimals keeps the room of the zeros that dropZeros removes. Later rows may have other digits there,
// and their points must stay below the earlier ones.
func (t *tableWriter) makeRoomForDecimals() {
	for i, c := range t.columns {
		if c.Kind != listing.Exact {
			continue
		}
		for _, row := range t.rows {
			t.fractions[i] = max(t.fractions[i], fractionWidth(row[i]))
		}
	}
}

// dropZeros removes needless zeros from the ends of the numbers at hand. A computed number, such as an average, keeps
// only its own digits. A stored one keeps as many as its column needs, so a rate of 1.08500 stays so beside 1.08513.
func (t *tableWriter) dropZeros() {
	for i, c := range t.columns {
		if c.Kind != listing.Exact {
			continue
		}
		computed := strings.HasPrefix(c.Type, "decimal:")
		if !computed {
			for _, row := range t.rows {
				t.decimals[i] = max(t.decimals[i], neededDecimals(row[i]))
			}
		}
		keep := max(centDecimals, t.decimals[i])
		for _, row := range t.rows {
			row[i] = withoutZeros(row[i], keep)
		}
	}
}

// neededDecimals counts the decimals of a number up to the last one that is not 0.
func neededDecimals(number string) int {
	_, fraction, _ := strings.Cut(number, ".")
	return len(strings.TrimRight(fraction, "0"))
}

// withoutZeros removes the final zeros of a number, except among its first keep decimals.
func withoutZeros(number string, keep int) string {
	for decimals := fractionWidth(number) - 1; decimals > keep && number[len(number)-1] == '0'; decimals-- {
		number = number[:len(number)-1]
	}
	return number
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
		if t.fractions[i] == 0 {
			continue
		}
		for _, row := range t.rows {
			if missing := t.fractions[i] - fractionWidth(row[i]); missing > 0 {
				row[i] += strings.Repeat(" ", missing)
			}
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
