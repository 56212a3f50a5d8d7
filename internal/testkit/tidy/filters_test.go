package tidy

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestFiltersAreBoundInOnePlace: a filter that is bound to a schema alone lacks the stream's words and nulls. Commands
// that bound their own each got some of those wrong.
func TestFiltersAreBoundInOnePlace(t *testing.T) {
	for pattern, places := range map[string][]string{
		`[^.\w]binder\{scope`: {"query/bind.go"},
		`\bnewFilter\(`:       {"query/bind.go", "query/filter.go", "query/internal.go"},
		// The searches for amendments, and that for the days of an order.
		`\bbindStored\(`: {"query/bind.go", "query/amend_findings.go", "query/amend_reach.go", "query/amend_scan.go",
			"query/amend_targets.go", "query/lifecycle_start.go"},
		// The accounts of positions are no records. The last three select all records, or select by ts.
		`\bNewFilter\(`: {"query/filter.go", "query/internal.go", "report/condition.go", "internal/fills/stream.go",
			"report/positions_parties.go", "arrow/reader.go", "internal/engine/tape/tape.go", "server/span.go"},
	} {
		binds, found := regexp.MustCompile(pattern), false
		sources(t, func(path string, content []byte) {
			if strings.HasSuffix(path, "_test.go") || !binds.Match(content) {
				return
			}
			found = true
			if !slices.Contains(places, path) {
				t.Errorf("%s binds a filter by itself: use Query.filter in package query, and execution.filter in report", path)
			}
		})
		if !found {
			t.Errorf("nothing matches %s", pattern)
		}
	}
}
