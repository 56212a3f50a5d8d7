//go:build unix

package tidy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// threeSteps notes each step that runs. The second fails while the file "broken" exists.
const threeSteps = `set -euo pipefail
logs=$(mktemp -d) RAPID_SEED=1 GOFLAGS=
. "$STEPS"
trap report EXIT
step sh -c 'printf 1 >>bin/ran'
step sh -c 'printf 2 >>bin/ran; test ! -e bin/broken'
step sh -c 'printf 3 >>bin/ran'`

func TestStepsContinueAndAreRemembered(t *testing.T) {
	for _, program := range []string{"bash", "git"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("needs " + program)
		}
	}
	steps, err := filepath.Abs(filepath.Join("..", "..", "..", ".ci", "steps"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "STEPS=" + steps}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	for _, c := range []struct {
		before, ran string
		fails       bool
	}{
		{"git init -q; echo bin >.gitignore; git add .; mkdir bin; touch bin/broken", "123", true},
		{"", "2", true},
		{"rm bin/broken", "2", false},
		{"", "", false},
		{"export CI=true", "123", false},
		{"touch uncommitted", "123", false},
	} {
		out, err := run(c.before + "\n: >bin/ran\n" + threeSteps)
		_, failures, _ := strings.Cut(out, "== The steps that failed")
		if (err != nil) != c.fails || strings.Contains(failures, "bin/broken") != c.fails {
			t.Errorf("after %q: %v, want a failure: %v\n%s", c.before, err, c.fails, out)
		}
		if ran, _ := run("cat bin/ran"); ran != c.ran {
			t.Errorf("after %q, the steps %q ran, want %q\n%s", c.before, ran, c.ran, out)
		}
	}
}
