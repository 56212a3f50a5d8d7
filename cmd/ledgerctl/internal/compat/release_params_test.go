//go:build compat && unix

package compat

import (
	"slices"
	"strings"
	"testing"
)

// The table of testdata/client/params has each Go type against each kind of field. Whatever the release answered stays,
// unless it missed the very record that the value came from.
func TestReleaseParameters(t *testing.T) {
	since(t, "6968b905")
	table := func(path string) []string {
		return slices.Collect(strings.Lines(newProgram(t, path).sibling("params").run("data")))
	}
	before, now := table(*oldPath), table(*newPath)
	if len(before) == 0 || len(before) != len(now) {
		t.Fatalf("the tables have %d and %d rows", len(before), len(now))
	}
	for i, row := range now {
		pair, got, _ := strings.Cut(row, ": ")
		field, source, _ := strings.Cut(pair, " with ")
		countsWholeUnits := field == "steps" || field == "digits" // the store warns of these
		isOwn := field == source || pair == "cents with narrow" || pair == "narrow with cents"
		if isOwn && !countsWholeUnits {
			if !strings.HasPrefix(got, "[1] [1] ") {
				t.Errorf("%s finds %s, want record 1", pair, got)
			}
		} else if row != before[i] && !strings.HasSuffix(before[i], ": refused refused refused\n") {
			t.Errorf("the release printed\n%sand now it is\n%s", before[i], row)
		}
	}
}
