package source

import (
	"slices"
	"strings"

	"example.com/ledger/internal/text/importing"
)

// leftOut counts the rows that the filters exclude, by the value that has excluded them.
type leftOut struct {
	kinds []importing.SkippedRows
	other string // a row for which kinds has no room
}

func (l *leftOut) add(column, value string, cells []string) {
	const kindsMax = 20
	for i := range l.kinds {
		if k := &l.kinds[i]; k.Value == value && k.Column == column {
			k.Count++
			return
		}
	}
	if len(l.kinds) < kindsMax {
		l.kinds = append(l.kinds, importing.SkippedRows{Column: column, Value: strings.Clone(value), Count: 1,
			Sample: sampleOf(cells)})
	} else if l.other == "" {
		l.other = sampleOf(cells)
	}
}

func sampleOf(cells []string) string {
	filled := slices.DeleteFunc(slices.Clone(cells), func(cell string) bool { return cell == "" })
	return strings.Clone(strings.Join(filled, " | "))
}

// groups accounts for all skipped rows.
func (l *leftOut) groups(skipped uint64) []importing.SkippedRows {
	for _, k := range l.kinds {
		skipped -= k.Count
	}
	if skipped == 0 {
		return l.kinds
	}
	return append(slices.Clip(l.kinds), importing.SkippedRows{Count: skipped, Sample: l.other})
}

func (l *leftOut) describe(skipped uint64) string {
	var parts []string
	for _, group := range l.groups(skipped) {
		parts = append(parts, group.String())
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
