package tidy

import (
	"bytes"
	"go/build"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// go test ignores a name that matches nothing, so a stale pattern would silently change what CI runs.

func readRoot(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("..", "..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// readScript returns a file of the repository with its continued lines joined.
func readScript(t *testing.T, name string) string {
	t.Helper()
	return strings.NewReplacer("\\\r\n", " ", "\\\n", " ").Replace(readRoot(t, name))
}

var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)

// testPackages returns the names of the tests in a build for Linux, by directory.
func testPackages(t *testing.T, tags ...string) map[string][]string {
	t.Helper()
	target := build.Default
	target.GOOS, target.GOARCH, target.BuildTags = "linux", "amd64", tags
	packages := make(map[string][]string)
	sources(t, func(name string, content []byte) {
		target.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }
		compiled, err := target.MatchFile(path.Split(name))
		if err != nil {
			t.Fatal(err)
		}
		if !compiled || !strings.HasSuffix(name, "_test.go") {
			return
		}
		dir := path.Dir(name)
		for _, m := range testFunction.FindAllSubmatch(content, -1) {
			packages[dir] = append(packages[dir], string(m[1]))
		}
	})
	return packages
}

var innerGroup = regexp.MustCompile(`\(([^()]*\|[^()]*)\)`)

// alternatives turns the pattern "a|b(c|d)" into a, bc and bd.
func alternatives(pattern string) (all []string) {
	at := innerGroup.FindStringSubmatchIndex(pattern)
	if at == nil {
		return strings.Split(pattern, "|")
	}
	for choice := range strings.SplitSeq(pattern[at[2]:at[3]], "|") {
		all = append(all, alternatives(pattern[:at[0]]+choice+pattern[at[1]:])...)
	}
	return all
}

// checkPattern wants a test for each alternative of a pattern for -run or -skip.
func checkPattern(t *testing.T, file, pattern string, packages map[string][]string, dirs ...string) {
	t.Helper()
	var tests []string
	for dir, names := range packages {
		if slices.ContainsFunc(dirs, func(d string) bool { return matches(strings.TrimPrefix(d, "./"), dir) }) {
			tests = append(tests, names...)
		}
	}
	for _, alternative := range alternatives(pattern) {
		if !slices.ContainsFunc(tests, regexp.MustCompile(alternative).MatchString) {
			t.Errorf("%s: %s matches no test in %s", file, alternative, dirs)
		}
	}
}

func TestRunPatterns(t *testing.T) {
	longtest.Slow(t)
	// Computed patterns, which are in double quotes, cannot become stale.
	pattern := regexp.MustCompile(` -(?:run|skip)[ =]'?(\^?Test[^' \n]*)`)
	tags, dirs := regexp.MustCompile(`-tags[ =](\S+)`), regexp.MustCompile(`\B\./\S+`)
	builds := make(map[string]map[string][]string)
	checked := 0
	for _, file := range []string{"Makefile", ".ci/run", ".ci/full"} {
		for line := range strings.Lines(readScript(t, file)) {
			for _, m := range pattern.FindAllStringSubmatch(line, -1) {
				tagged := ""
				if found := tags.FindStringSubmatch(line); found != nil {
					tagged = found[1]
				}
				if builds[tagged] == nil {
					builds[tagged] = testPackages(t, strings.Split(tagged, ",")...)
				}
				checkPattern(t, file, strings.ReplaceAll(m[1], "$$", "$"), builds[tagged],
					dirs.FindAllString(line, -1)...)
				checked++
			}
		}
	}
	if checked == 0 {
		t.Errorf("only %d patterns were found", checked)
	}
}

func TestCompatPatterns(t *testing.T) {
	script := readScript(t, ".ci/compat")
	suite := regexp.MustCompile(`(?m)^suite=(\S+)`).FindStringSubmatch(script)
	calls := regexp.MustCompile(`-test.run '(.*?)'`).FindAllStringSubmatch(script, -1)
	if suite == nil || len(calls) == 0 {
		t.Fatal(".ci/compat names no suite or no patterns")
	}
	packages := testPackages(t, "compat")
	for _, call := range calls {
		checkPattern(t, ".ci/compat", call[1], packages, suite[1])
	}
}

// Go's cache of test results does not see the programs that a test builds, so no target may use it.
func TestNoTargetUsesCachedResults(t *testing.T) {
	runsTests := regexp.MustCompile(`\$\(GOTEST\)|(\$\(GO\)|\bgo)( -C \S+)? test `)
	uncached := regexp.MustCompile(` -count[= ]1\b| -fuzz | test -c `)
	checked := 0
	for _, file := range []string{"Makefile", ".ci/run", ".ci/full", ".ci/compat"} {
		for line := range strings.Lines(readScript(t, file)) {
			if strings.HasPrefix(strings.TrimSpace(line), "#") || !runsTests.MatchString(line) {
				continue
			}
			checked++
			if !uncached.MatchString(line) {
				t.Errorf("%s may report a cached result; use $(TEST) or -count=1: %s", file, line)
			}
		}
	}
	if checked == 0 {
		t.Error("no command that runs tests was found")
	}
}
