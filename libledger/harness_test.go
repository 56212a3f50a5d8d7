//go:build linux

// Package libledger has the tests that need the built library. `make test-libledger` runs them.
package libledger

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// patience bounds each program, on a machine that may be very busy.
const patience = 10 * time.Minute

// prefix returns the directory in which the library is installed, or skips the test.
func prefix(t *testing.T, tools ...string) string {
	t.Helper()
	dir := os.Getenv("LIBLEDGER")
	if dir == "" {
		t.Skip("tier: make test-libledger builds the library, and sets LIBLEDGER")
	}
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s", tool)
		}
	}
	t.Parallel()
	return dir
}

func command(t *testing.T, dir string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.WaitDelay = dir, time.Minute
	cmd.Env = append(cmd.Environ(), "GOGC=100", "PKG_CONFIG_PATH="+os.Getenv("LIBLEDGER")+"/lib/pkgconfig")
	return cmd
}

// run returns the standard output of a command that must succeed.
func run(t *testing.T, dir string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := command(t, dir, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// strict are the flags of every program in C and C++. With -pie, older sanitizers crash at random on newer kernels.
var strict = strings.Fields(`-Wall -Wextra -Werror -pthread -no-pie
	-fsanitize=address,undefined -fno-sanitize-recover=all`)

// compile returns the program of a source file, which is linked as pkg-config says.
func compile(t *testing.T, source string, flags ...string) string {
	t.Helper()
	compiler := []string{"cc", "-std=c23"}
	if filepath.Ext(source) == ".cpp" {
		compiler = []string{"c++", "-std=c++23"}
	}
	program := filepath.Join(t.TempDir(), "program")
	library := strings.Fields(run(t, ".", "pkg-config", "--cflags", "--libs", "ledger"))
	rest := []string{"-ldl", "-Wl,-rpath," + os.Getenv("LIBLEDGER") + "/lib"}
	run(t, ".", slices.Concat(compiler, strict, flags, []string{"-o", program, source}, library, rest)...)
	return program
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
