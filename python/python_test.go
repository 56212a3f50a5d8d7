//go:build unix

// Package python has no Go code but this test, which runs the tests of the Python package against ledgerctl.
// PYTHON names the interpreter; the default is python3.
package python

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	_ "example.com/ledger/server" // a change to the server invalidates cached results

	"example.com/ledger"
	"example.com/ledger/internal/testkit/longtest"
)

// interpreter is resolved once, because a version manager's wrapper takes longer to start than Python.
var interpreter = sync.OnceValue(func() string {
	name := cmp.Or(os.Getenv("PYTHON"), "python3")
	out, err := exec.CommandContext(context.Background(), name, "-c", "import sys; print(sys.executable)").Output()
	if err != nil {
		return name // require reports why
	}
	return strings.TrimSpace(string(out))
})

// python runs the interpreter. A timeout also ends the servers that it has started.
func python(t *testing.T, dir string, env []string, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, interpreter(), append([]string{"-B"}, args...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// require skips the test unless Python is recent enough and has the modules.
func require(t *testing.T, modules ...string) {
	t.Helper()
	const check = `import sys, importlib.util
if sys.version_info < (3, 15): sys.exit("it is older than 3.15")
for name in sys.argv[1:]:
    if not importlib.util.find_spec(name): sys.exit(name + " is not installed")`
	if out, err := python(t, ".", nil, append([]string{"-c", check}, modules...)...); err != nil {
		t.Skipf("%s: %s", interpreter(), cmp.Or(strings.TrimSpace(out), err.Error()))
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// copyFiles copies a file or directory of the repository. Reading it here also invalidates Go's test cache.
func copyFiles(t *testing.T, root, name string) {
	t.Helper()
	repository := os.DirFS("..")
	check(t, fs.WalkDir(repository, name, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(repository, path)
		check(t, err)
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(root, path)), 0o700))
		return os.WriteFile(filepath.Join(root, path), content, 0o600)
	}))
}

func TestPackage(t *testing.T) {
	longtest.SlowSequential(t)
	require(t)
	root := t.TempDir()
	for _, name := range []string{
		"python/src", "python/tests", "docs/python.md", "docs/sql.md", "examples/python/slippage.py",
		"docs/reference/sql.md", "docs/back-office.md", "examples/fix/broker.log", "internal/testkit/clients/testdata",
	} {
		copyFiles(t, root, name)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-s -w",
		"-o", root, "../cmd/ledgerctl", "../examples/exchange")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	env := []string{"LEDGERCTL=" + filepath.Join(root, "ledgerctl"), "EXCHANGE=" + filepath.Join(root, "exchange"),
		"PYTHONPATH=" + filepath.Join(root, "python", "src")}
	needs := map[string][]string{
		"test_arrow": {"pyarrow"}, "test_ids": {"pyarrow"}, "test_guide": {"pyarrow", "pandas", "polars"},
		"test_dataset": {"pyarrow"}, "test_sql": {"pyarrow", "pandas", "polars", "duckdb"},
		"test_table":        {"pyarrow", "pandas", "polars", "duckdb"},
		"test_frames":       {"pyarrow", "pandas", "polars", "duckdb"},
		"test_statements":   {"pyarrow", "pandas", "polars", "duckdb"},
		"test_arithmetic":   {"pyarrow", "pandas", "polars", "duckdb"},
		"test_frame_user":   {"pyarrow", "pandas", "polars", "duckdb"},
		"test_same_numbers": {"pyarrow", "polars", "duckdb"},
		"test_find":         {"pyarrow", "pandas", "polars"},
		"test_batches":      {"pyarrow", "pandas"},
		"test_meanings":     {"pyarrow", "pandas", "polars", "duckdb"},
		"test_warnings":     {"pyarrow"}, "test_value_table": {"pyarrow"}, "test_options": {"pyarrow", "pandas", "polars"},
		"test_slippage": {"pyarrow", "duckdb", "matplotlib"}, "test_net_fills": {"pyarrow", "duckdb"},
	}
	files, err := filepath.Glob("tests/test_*.py")
	check(t, err)
	for _, file := range files {
		module := strings.TrimSuffix(filepath.Base(file), ".py")
		t.Run(module, func(t *testing.T) {
			t.Parallel()
			require(t, needs[module]...)
			out, err := python(t, filepath.Join(root, "python", "tests"), env, "-m", "unittest", "-v", module)
			if t.Log(out); err != nil || strings.Contains(out, "Ran 0 tests") {
				t.Errorf("the tests failed or are missing: %v", err)
			}
		})
	}
}

// TestInstall installs the package with pip, and uses it outside a clone.
func TestInstall(t *testing.T) {
	longtest.SlowSequential(t)
	require(t, "pip", "setuptools")
	const canBuild = `import setuptools; assert int(setuptools.__version__.split(".")[0]) >= 84`
	if _, err := python(t, ".", nil, "-c", canBuild); err != nil {
		t.Skip("setuptools is older than pyproject.toml requires")
	}
	clone, site, elsewhere := t.TempDir(), t.TempDir(), t.TempDir()
	copyFiles(t, clone, "python/pyproject.toml")
	copyFiles(t, clone, "python/src")
	copyFiles(t, clone, "python/LICENSE")
	out, err := python(t, clone, nil, "-m", "pip", "install", "--no-build-isolation", "--no-index", "--no-cache-dir",
		"--disable-pip-version-check", "--target", site, "./python")
	if err != nil {
		t.Fatalf("pip: %v: %s", err, out)
	}
	// -S hides all other installed packages.
	out, err = python(t, elsewhere, []string{"PYTHONPATH=" + site}, "-S", "-c",
		"import importlib.metadata as m, ledger_client; print(m.version('ledger-client'), ledger_client.__version__)")
	if want := ledger.Version() + " " + ledger.Version() + "\n"; err != nil || out != want {
		t.Errorf("the installed versions are %q, want %q: %v", out, want, err)
	}
	out, err = python(t, elsewhere, []string{"PYTHONPATH=" + site}, "-S", filepath.Join(site, "bin", "ledger-sql"),
		"data", "select 1")
	if err == nil || !strings.HasPrefix(out, "ledger-sql: SQL needs DuckDB") {
		t.Errorf("ledger-sql without DuckDB: %v: %s", err, out)
	}
	_, err = os.Stat(filepath.Join(site, "ledger_client", "py.typed"))
	check(t, err)
	licence, err := os.ReadFile("../LICENSE")
	check(t, err)
	out, err = python(t, site, nil, "-c", "import pathlib; print(next(pathlib.Path().rglob('LICENSE')).read_text())")
	if err != nil || out != string(licence)+"\n" {
		t.Errorf("the package lacks the project's licence: %v: %.200s", err, out)
	}
}
