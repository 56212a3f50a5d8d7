package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/longtest"
)

// commands are the names under which testscript puts this test program on the PATH.
var commands = map[string]func(){"ledgerctl": main}

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	testscript.Main(withRealProgram{m}, commands)
}

// withRealProgram puts the real ledgerctl ahead of those commands. The tests start it more than a thousand times,
// and it starts faster than the test program.
type withRealProgram struct{ tests *testing.M }

func (w withRealProgram) Run() int {
	if longtest.RaceDetector || testing.CoverMode() != "" {
		return w.tests.Run() // only the test program is instrumented
	}
	dir, err := os.MkdirTemp("", "ledgerctl-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	if err := installProgram(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return w.tests.Run()
}

func installProgram(dir string) error {
	cmd := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w "+raftfiles.LinkerFlag, "-o", dir, ".")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return os.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
}
