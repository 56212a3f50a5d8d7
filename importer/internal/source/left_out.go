package source

import (
	"fmt"
	"strings"
)

// leftOut counts the rows that the filters exclude, by the value that has excluded them.
type leftOut struct{ kinds []leftKind }

type leftKind struct {
	column, value string
	rows          uint64
}

func (l *leftOut) add(column, value string) {
	const kindsMax = 20
	for i := range l.kinds {
		if k := &l.kinds[i]; k.value == value && k.column == column {
			k.rows++
			return
		}
	}
	if len(l.kinds) < kindsMax {
		l.kinds = append(l.kinds, leftKind{column, strings.Clone(value), 1})
	}
}

// describe accounts for all skipped rows.
func (l *leftOut) describe(skipped uint64) string {
	var parts []string
	for _, k := range l.kinds {
		parts = append(parts, fmt.Sprintf("%d with %s %.60q", k.rows, k.column, k.value))
		skipped -= k.rows
	}
	if skipped > 0 {
		parts = append(parts, fmt.Sprintf("%d of other kinds", skipped))
	}
	return strings.Join(parts, ", ")
}

// IsFootnote reports whether a row that is shorter than the header is prose, and not the start of a record.
func IsFootnote(cells []string) bool {
	for _, cell := range cells {
		if cell != "" && cell[0]-'0' <= 9 {
			return false
		}
	}
	return len(cells) <= 2 && strings.Count(cells[0], " ") >= 3
}
