package mutants

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var plantChanged = flag.String("plant.changed", "",
	"plant only the faults whose source file or test file differs from this git revision")

// changedFiles lists the files under dir that differ from rev, including uncommitted ones.
func changedFiles(dir, rev string) ([]string, error) {
	var files []string
	for _, args := range [][]string{
		{"diff", "--name-only", "--relative", "-z", "--end-of-options", rev, "--"},
		{"ls-files", "--others", "--exclude-standard", "-z"},
	} {
		var stderr bytes.Buffer
		cmd := exec.Command("git", args...)
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("-plant.changed %s: git %s: %w: %s", rev, args[0], err, &stderr)
		}
		files = append(files, strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })...)
	}
	return files, nil
}

// affected returns the faults whose source file or test file is in changed.
func affected(t *testing.T, all []mutant, changed []string) []mutant {
	return slices.DeleteFunc(slices.Clone(all), func(m mutant) bool {
		return !slices.Contains(changed, m.file) && !slices.Contains(changed, m.testFile(t))
	})
}

// testFile returns the file that declares the fault's test, or "" if none does.
func (m mutant) testFile(t *testing.T) string {
	files, err := filepath.Glob(filepath.Join(root, m.dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(b, []byte("func "+m.test+"(t *testing.T)")) {
			return path.Join(m.dir, filepath.Base(f))
		}
	}
	return ""
}

func TestAffected(t *testing.T) {
	all := []mutant{{file: "a/a.go", dir: "internal/testkit/mutants", test: "TestAffected"}}
	for file, want := range map[string]int{
		"a/a.go": 1, "a/b.go": 0, "internal/testkit/mutants/changed_test.go": 1,
		"internal/testkit/mutants/mutants_test.go": 0,
	} {
		if got := len(affected(t, all, []string{file})); got != want {
			t.Errorf("%s affects %d faults, want %d", file, got, want)
		}
	}
	if files, err := changedFiles(root, "no-such-revision"); err == nil {
		t.Errorf("an unknown revision selects %v, want an error", files)
	}
}
