//go:build unix

package clients

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

const root = "../../.."

// An adapterKind has a function that builds a client's adapter and returns the command line. The function skips the
// test if a program is missing.
type adapterKind struct {
	name    string
	command func(*testing.T) []string
}

var adapters = []adapterKind{
	{"go", func(*testing.T) []string { return self("adapter") }},
	{"python", func(t *testing.T) []string { return python(t, "adapter.py") }},
	{"java", java},
	{"external", external},
}

// self returns the command that runs the test binary in a role.
func self(role string) []string {
	return []string{"env", roleVariable + "=" + role, must(os.Executable())}
}

func external(t *testing.T) []string {
	command := strings.Fields(os.Getenv("LEDGER_ADAPTER"))
	if len(command) == 0 {
		t.Skip("tier: LEDGER_ADAPTER names no adapter")
	}
	return command
}

// python returns the command that runs a script of python/conformance.
func python(t *testing.T, script string) []string {
	const locate = "import sys; assert sys.version_info >= (3, 15); print(sys.executable)"
	out, err := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("PYTHON"), "python3"), "-c", locate).Output()
	if err != nil {
		t.Skipf("there is no Python 3.15: %v", err)
	}
	// Each scenario starts an interpreter, so they share the compiled modules.
	return []string{"env", "-u", "PYTHONDONTWRITEBYTECODE", "PYTHONPATH=" + filepath.Join(root, "python/src"),
		"PYTHONPYCACHEPREFIX=" + scratch, strings.TrimSpace(string(out)), "-X", "utf8",
		filepath.Join(root, "python/conformance", script)}
}

// TestPythonVectors runs the tests in which Python reads the vectors and the golden frames without a server.
func TestPythonVectors(t *testing.T) {
	longtest.SlowSequential(t)
	command := python(t, "vectors.py")
	if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
