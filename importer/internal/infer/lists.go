package infer

import (
	"fmt"
	"slices"
	"strings"
)

// listed quotes some texts of a file for a message.
func listed(texts []string) string {
	const shownMax = 12
	var quoted []string
	for _, text := range texts[:min(len(texts), shownMax)] {
		quoted = append(quoted, fmt.Sprintf("%.60q", text))
	}
	if len(texts) > shownMax {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(texts)-shownMax))
	}
	return strings.Join(quoted, ", ")
}

// where returns the items that pass a test.
func where[T any](items []T, test func(T) bool) (passed []T) {
	for _, item := range items {
		if test(item) {
			passed = append(passed, item)
		}
	}
	return passed
}

// most reports whether more than half of the items pass a test.
func most[T any](items []T, test func(T) bool) bool { return 2*len(where(items, test)) > len(items) }

// highest returns the items with the highest rank above 0.
func highest[T any](items []T, rank func(T) int) (best []T) {
	top := 1
	for _, item := range items {
		r := rank(item)
		if r > top {
			top, best = r, nil
		}
		if r == top {
			best = append(best, item)
		}
	}
	return best
}

// spaced returns at most count rows, from all parts of a list.
func spaced(rows []*row, count int) (some []*row) {
	for i := 0; i < len(rows); i += len(rows)/count + 1 {
		some = append(some, rows[i])
	}
	return some
}

// all is true if there are no items.
func all[T any](items []T, test func(T) bool) bool { return len(where(items, test)) == len(items) }

// firstOf returns nil if there are no columns.
func firstOf(columns []*column) *column {
	if len(columns) == 0 {
		return nil
	}
	return columns[0]
}

// leftOf returns the NAME of NAME=VALUE.
func leftOf(pair string) string {
	name, _, _ := strings.Cut(pair, "=")
	return name
}

func hasLeft(pairs []string, name string) bool {
	return slices.ContainsFunc(pairs, func(pair string) bool { return leftOf(pair) == name })
}

// columnOf returns the column of COLUMN:TYPE.
func columnOf(spec string) string {
	name, _, _ := strings.Cut(spec, ":")
	return name
}
