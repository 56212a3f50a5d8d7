package tidy

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// TestConcurrentLibrariesAreListed: .ci/full uses the race detector only on the Makefile's CONCURRENT, programs and
// test helpers. So a library must be in that list if its code or a test starts a goroutine.
func TestConcurrentLibrariesAreListed(t *testing.T) {
	longtest.Slow(t)
	list := regexp.MustCompile(`(?m)^CONCURRENT = (.*)`).FindStringSubmatch(readScript(t, "Makefile"))
	if list == nil {
		t.Fatal("the Makefile has no CONCURRENT")
	}
	startsGoroutine := regexp.MustCompile(`(?m)^\s*go [\w(]|\.Go\(|\.AfterFunc\(`)
	elsewhere := []string{"bench", "cmd", "examples", "importer/dropcopy", "tier/iceberg"}
	concurrent := make(map[string]bool)
	sources(t, func(name string, content []byte) {
		pkg := path.Dir(name)
		isElsewhere := slices.ContainsFunc(elsewhere, func(dir string) bool { return within(pkg, dir) })
		if isElsewhere || isTestHelper(pkg) {
			return
		}
		if startsGoroutine.Match(content) {
			concurrent[pkg] = true
		}
	})
	if !concurrent["stream"] {
		t.Fatal("no goroutine was found in package stream")
	}
	for _, pkg := range slices.Sorted(maps.Keys(concurrent)) {
		covers := func(pattern string) bool { return matches(strings.TrimPrefix(pattern, "./"), pkg) }
		if !slices.ContainsFunc(strings.Fields(list[1]), covers) {
			t.Errorf("%s starts goroutines; add it to CONCURRENT in the Makefile", pkg)
		}
	}
}
