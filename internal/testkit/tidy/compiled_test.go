package tidy

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// TestShortTierCompilesLittle guards against imports in tests that add much to the time of `make test`.
func TestShortTierCompilesLittle(t *testing.T) {
	longtest.Slow(t)
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-test", "-tags=", "./...")
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = "../../..", &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	if strings.Contains(string(out), "arrow-go/v18/parquet/file") {
		t.Error("a test imports Arrow's Parquet library; use internal/testkit/arrowparquet, or its build tag")
	}
	// If an external test of p imports q, and q imports p, Go lists "q [p.test]" and compiles q once more.
	large := []string{"stream", "query", "report", "store", "server", "cluster"}
	for line := range strings.Lines(strings.ReplaceAll(string(out), modulePath+"/", "")) {
		pkg, test, isVariant := strings.Cut(strings.TrimSpace(line), " ")
		if isVariant && slices.Contains(large, pkg) && test != "["+pkg+".test]" {
			t.Errorf("%s is compiled again for %s; move the test that imports it", pkg, test)
		}
	}
}

// TestModulesShareVersions: if a module that links Ledger has another version of one of its dependencies, Go compiles
// everything above that dependency again for that module, and for the linter's workspace.
func TestModulesShareVersions(t *testing.T) {
	requirement := regexp.MustCompile(`(?m)^\t(\S+) (v\S+)`)
	versions := make(map[string]string)
	for _, m := range requirement.FindAllStringSubmatch(readRoot(t, "go.mod"), -1) {
		versions[m[1]] = m[2]
	}
	if len(versions) == 0 {
		t.Fatal("go.mod requires nothing")
	}
	for _, file := range []string{"bench/go.mod", "importer/dropcopy/go.mod", "tier/iceberg/go.mod"} {
		for _, m := range requirement.FindAllStringSubmatch(readRoot(t, file), -1) {
			if version, shared := versions[m[1]]; shared && version != m[2] {
				t.Errorf("%s has %s %s, and go.mod has %s; use the newer one in both", file, m[1], m[2], version)
			}
		}
	}
}
