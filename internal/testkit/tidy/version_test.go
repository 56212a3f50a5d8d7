package tidy

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var updateVersion = flag.Bool("update-version", false, "write the number of VERSION to all its copies")

// The patterns of versionCopies have one group, which is the version.
const (
	mavenArtifact = `<artifactId>ledger-(?:parent|client)</artifactId>\s*<version>([0-9][^<]*)</version>`
	archiveName   = `ledger-(?:client|kafka)-([0-9.]+)\.(?:jar|zip)`
)

// versionCopies lists the files that repeat VERSION, because their tools cannot read a file outside the package. Go,
// pkg-config, CMake and the release archives read VERSION itself. The tests of each language check what is built.
var versionCopies = map[string]string{
	"bench/peers/java/pom.xml":             mavenArtifact,
	"docs/install.md":                      mavenArtifact,
	"docs/java.md":                         archiveName,
	"docs/kafka.md":                        archiveName,
	"examples/java/pom.xml":                mavenArtifact,
	"internal/testkit/rig/pom.xml":         mavenArtifact,
	"java/client/pom.xml":                  mavenArtifact,
	"java/kafka/pom.xml":                   mavenArtifact,
	"java/lint/pom.xml":                    mavenArtifact,
	"java/pom.xml":                         mavenArtifact,
	"libledger/rust/Cargo.toml":            `(?m)^version = "(.*)"`,
	"libledger/rust/derive/Cargo.toml":     `(?m)^version = "(.*)"`,
	"python/src/ledger_client/__init__.py": `(?m)^__version__ = "(.*)"`,
}

func readVersion(t *testing.T) string {
	t.Helper()
	return strings.TrimSpace(readRoot(t, "VERSION"))
}

func TestVersionCopies(t *testing.T) {
	want := readVersion(t)
	for name, pattern := range versionCopies {
		text := readRoot(t, name)
		copies := regexp.MustCompile(pattern).FindAllStringSubmatchIndex(text, -1)
		if len(copies) == 0 {
			t.Errorf("%s has no version", name)
		}
		// From the end, so that a replacement does not move the copies that remain.
		for _, at := range slices.Backward(copies) {
			got := text[at[2]:at[3]]
			if got != want && !*updateVersion {
				t.Errorf("%s has the version %s, and VERSION %s: run make version", name, got, want)
			}
			text = text[:at[2]] + want + text[at[3]:]
		}
		if !*updateVersion {
			continue
		}
		if err := os.WriteFile(filepath.Join("..", "..", "..", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// Package managers take equal versions for equal code. So the version must rise when the gates move to a new release,
// and it is that of the next one. The first number is the crate's major version and the library's soname.
func TestVersionFollowsTheGates(t *testing.T) {
	gate := regexp.MustCompile(`(?m)^RELEASE \?= (\w+)$`).FindStringSubmatch(readRoot(t, "Makefile"))
	// The table lists the newest release first.
	row := regexp.MustCompile("(?m)^\\| ([0-9]+) \\| `(\\w+)` \\|")
	releases := row.FindAllStringSubmatch(readRoot(t, "docs/upgrading.md"), -1)
	if gate == nil || len(releases) == 0 {
		t.Fatal("the Makefile has no RELEASE, or docs/upgrading.md no table of releases")
	}
	if newest := releases[0][2]; newest != gate[1] {
		t.Errorf("the gates compare with %s, but the newest release in docs/upgrading.md is %s", gate[1], newest)
	}
	want := fmt.Sprintf("1.%d.0", len(releases)+1)
	if got := readVersion(t); got != want {
		t.Errorf("VERSION is %s, want %s after %d releases: change it, and run make version", got, want, len(releases))
	}
}
