//go:build linux

package libledger

import (
	"strings"
	"testing"
)

// TestConformance runs the suite for clients on servers and clusters, through the C functions.
func TestConformance(t *testing.T) {
	prefix(t, "cc", "pkg-config")
	out := run(t, "..", "env", "LEDGER_ADAPTER="+compile(t, "tests/adapter.c"), "go", "test", "-count=1", "-vet=off",
		"-parallel=4", "-v", "./internal/testkit/clients", "-run=^TestClients$", "-client=external")
	if !strings.Contains(out, "--- PASS: TestClients/external/failover") {
		t.Errorf("the suite has not run:\n%s", out)
	}
	t.Logf("%d scenarios have passed", strings.Count(out, "--- PASS: TestClients/external/"))
}
