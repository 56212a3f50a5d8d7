// Package mutants plants faults in the engine, one at a time, and runs the test that has
// to find each: a suite is worth what it finds. planted.txt has the list. A fault of it
// that no test finds any more is a hole in the suite; add yours when you close one.
//
// `make mutants` plants them all; the sources are not touched.
package mutants

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var plant = flag.String("plant", "",
	"plant the faults whose file or test this regular expression matches, and run their tests")

const root = "../../.."

// A mutant is a fault: texts of a file, each of which is there once, and what is to stand
// there instead; and the test that has to fail then.
type mutant struct {
	file, dir, test string
	old, new        []string
	line            int // in planted.txt
}

// list reads planted.txt. A block is a line with the file and the test, [DIR:]Test, DIR
// being the file's own unless it is given; then pairs of a text, its lines after "- ", and
// what replaces it, after "+ ". Lines that begin with "#" are comments.
func list(t *testing.T) (all []mutant) {
	b, err := os.ReadFile("planted.txt")
	if err != nil {
		t.Fatal(err)
	}
	last := byte(0)
	for i, line := range strings.Split(strings.TrimRight(string(b), "\n"), "\n") {
		if line == "" || line[0] == '#' {
			last = 0
			continue
		}
		text, marked := strings.CutPrefix(line[1:], " ")
		if line[0] != '-' && line[0] != '+' {
			file, test, ok := strings.Cut(line, " ")
			dir, name, given := strings.Cut(test, ":")
			if !given {
				dir, name = path.Dir(file), test
			}
			if !ok {
				t.Fatalf("line %d has no test: %s", i+1, line)
			}
			all = append(all, mutant{file: file, dir: dir, test: name, line: i + 1})
			last = 0
			continue
		}
		if !marked && line != "+" || len(all) == 0 {
			t.Fatalf("line %d: %s", i+1, line)
		}
		m := &all[len(all)-1]
		to := &m.old
		if line[0] == '+' {
			to = &m.new
		}
		if last == line[0] {
			(*to)[len(*to)-1] += "\n" + text
		} else {
			*to = append(*to, text)
		}
		last = line[0]
	}
	return all
}

// apply returns the file with the fault, or "" and why it can't be planted.
func (m mutant) apply(source string) (mutated, why string) {
	if len(m.old) == 0 || len(m.old) != len(m.new) {
		return "", "texts and replacements are no pairs"
	}
	for i, old := range m.old {
		if n := strings.Count(source, old); n != 1 {
			return "", "the file doesn't have once: " + old
		}
		if old == m.new[i] {
			return "", "nothing changes: " + old
		}
		source = strings.Replace(source, old, m.new[i], 1)
	}
	return source, ""
}

// TestListApplies: every fault of the list can still be planted, and its test is there.
func TestListApplies(t *testing.T) {
	all := list(t)
	if len(all) < 59 {
		t.Errorf("only %d faults", len(all))
	}
	for _, m := range all {
		b, err := os.ReadFile(filepath.Join(root, m.file))
		if err != nil {
			t.Errorf("%s: %v", m.file, err)
			continue
		}
		if _, why := m.apply(string(b)); why != "" {
			t.Errorf("%s, for %s: %s", m.file, m.test, why)
		}
		if m.testFile(t) == "" {
			t.Errorf("%s has no %s", m.dir, m.test)
		}
	}
}

// TestPlanted plants the faults, each in its own build, by an overlay. Each test has to
// fail, and not by hanging.
func TestPlanted(t *testing.T) {
	if *plant == "" && *plantChanged == "" && *plantTurn <= 0 {
		t.Skip("make mutants runs it")
	}
	chosen := regexp.MustCompile(*plant)
	for _, m := range selected(t) {
		if chosen.MatchString(m.file + " " + m.test) {
			t.Run(m.test, func(t *testing.T) {
				t.Parallel()
				m.run(t)
			})
		}
	}
}

// selected returns the faults that -plant.changed and -plant.turn select, or all without these flags.
func selected(t *testing.T) []mutant {
	all := list(t)
	var changed []mutant
	if *plantChanged != "" {
		files, err := changedFiles(root, *plantChanged)
		if err != nil {
			t.Fatal(err)
		}
		changed = affected(t, all, files)
		t.Logf("%d faults are in, or tested by, files changed since %s", len(changed), *plantChanged)
	}
	switch {
	case *plantTurn > 0:
		part := due(all, changed, *plantTurn)
		t.Logf("planting %d of %d faults; repeat with: make mutants-rotating TURN=%d MUTANTS_BASE=%s",
			len(part), len(all), *plantTurn, *plantChanged)
		return part
	case *plantChanged != "":
		return changed
	}
	return all
}

func (m mutant) run(t *testing.T) {
	file, err := filepath.Abs(filepath.Join(root, m.file))
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	mutated, why := m.apply(string(b))
	if why != "" {
		t.Fatal(why)
	}
	dir := t.TempDir()
	copied, overlay := filepath.Join(dir, path.Base(m.file)), filepath.Join(dir, "overlay.json")
	b, err = json.Marshal(map[string]map[string]string{"Replace": {file: copied}})
	for name, content := range map[string]string{copied: mutated, overlay: string(b)} {
		if err == nil {
			err = os.WriteFile(name, []byte(content), 0o640)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "test", "-overlay", overlay, "-vet=off", "-ldflags=-s -w", "-failfast",
		"-gcflags=./"+m.dir+"=-l -dwarf=false", // compiling the tests takes longer than running one
		"-count=1", "-timeout=3m", "-run", "^"+m.test+"$", "./"+m.dir)
	cmd.Dir = root
	cmd.Env = append(cmd.Environ(), "RAPID_NOFAILFILE=true") // expected failures leave no files in the tree
	// A property test's usual 100 random cases miss some faults in one run of five. It stops at its first failure,
	// which nobody reads, so more cases cost little and shrinking is of no use.
	cmd.Env = append(cmd.Env, "RAPID_SEED=1", "RAPID_CHECKS=5000", "RAPID_SHRINKTIME=1ms")
	out, err := cmd.CombinedOutput()
	switch {
	case err == nil:
		t.Errorf("%s: not found by %s:\n%s", m.file, m.test, strings.Join(m.new, "\n"))
	case bytes.Contains(out, []byte("test timed out")):
		t.Errorf("%s: %s hangs:\n%s", m.file, m.test, strings.Join(m.new, "\n"))
	case !bytes.Contains(out, []byte("--- FAIL: "+m.test)) && !bytes.Contains(out, []byte("panic: ")):
		t.Errorf("%s: %s didn't run:\n%s", m.file, m.test, out)
	}
}
