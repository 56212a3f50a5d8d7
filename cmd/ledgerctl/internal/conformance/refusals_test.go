package conformance

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// The rows of the support table.
const (
	readGroup     = "`dump`, `get`, `tail`, `export`"
	queryGroup    = "`query`, `candles`, `bars`, `levels`, `positions`, `book`, `orders`, `lifecycle`"
	rangeGroup    = "`--from`, `--to`"
	followGroup   = "`tail --follow`, `candles --follow`"
	spinGroup     = "[`tail --follow --spin`](latency.md#sleep-or-spin)"
	statGroup     = "`stat`, `segments`, `verify`"
	appendGroup   = "`append`, `import`"
	consumerGroup = "`consumers --position`"
	adminGroup    = "`create`, `seal`, `alter`, `retain`, `rm`"
	schemaGroup   = "`alter --add`, `--change`, `--rename`, `--drop`"
	growGroup     = "`alter --partitions`"
	fileGroup     = "`backup`, `repair`, `inspect`, `migrate`, `tier`"
	settingGroup  = "[settings of a single writer](#what-a-cluster-refuses)"
)

// These stand for a kind of stream at any location.
const anySingle, anySet = "single", "set"

// refusals lists everything that does not work, with a part of its error. The first match applies.
var refusals = []struct{ group, location, reason string }{
	{appendGroup, readOnly, "read-only"},
	{consumerGroup, readOnly, "read-only"},
	{adminGroup, readOnly, "read-only"},
	{schemaGroup, readOnly, "read-only"},
	{compactGroup, readOnly, "read-only"},
	{signGroup, readOnly, "read-only"},
	{growGroup, anySingle, "partitions"},
	{growGroup, readOnly, "read-only"},
	{settingGroup, readOnly, "read-only"},
	{settingGroup, replicated, "a cluster does not support"},
	{rangeGroup, anySet, "numbers of one partition"},
	{spinGroup, served, "directory"},
	{spinGroup, readOnly, "directory"},
	{spinGroup, replicated, "directory"},
	{spinGroup, anySet, "one partition"},
	{fileGroup, served, "directory"},
	{fileGroup, readOnly, "directory"},
	{fileGroup, replicated, "directory"},
}

func refusal(group string, at ...string) string {
	for _, r := range refusals {
		if r.group == group && slices.Contains(at, r.location) {
			return r.reason
		}
	}
	return ""
}

func (s site) refusal(group string) string {
	if s.set {
		return refusal(group, s.location, anySet)
	}
	return refusal(group, s.location, anySingle)
}

// TestSupportTable: the manual lists each operation that is refused somewhere, with the places and the errors.
func TestSupportTable(t *testing.T) {
	places := slices.Concat(locations, []string{anySingle, anySet})
	placeNames := []string{"directory", "server", "read-only server", "cluster", "single stream", "partitioned stream"}
	want := "| Operation | Refused by |\n| --- | --- |\n"
	seen := map[string]bool{}
	for _, o := range operations() {
		if seen[o.group] {
			continue
		}
		seen[o.group] = true
		var refusers []string
		for i, at := range places {
			if reason := refusal(o.group, at); reason != "" {
				refusers = append(refusers, fmt.Sprintf("%s (%q)", placeNames[i], reason))
			}
		}
		if len(refusers) > 0 {
			want += fmt.Sprintf("| %s | %s |\n", o.group, strings.Join(refusers, ", "))
		}
	}
	doc, err := os.ReadFile("../../../../docs/locations.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(doc)+"\n", "\n\n"+want+"\n") {
		t.Errorf("docs/locations.md must contain this table:\n%s", want)
	}
}
