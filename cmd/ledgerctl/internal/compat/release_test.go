//go:build compat && unix

package compat

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"
)

var (
	oldPath = flag.String("compat.old", "", "ledgerctl of the release, as .ci/compat builds it")
	newPath = flag.String("compat.new", "", "ledgerctl of the working tree, as .ci/compat builds it")

	oldRelease = flag.String("compat.release", "", "the name of the release")
	oldIsLast  = flag.Bool("compat.last", false, "the release is the last one")
)

// atLeast reports whether the release under test is the given one or a later one. A commit that is not a release counts
// as later than all of them.
func atLeast(release string) bool {
	i := slices.Index(releases, release)
	if i < 0 {
		panic("unknown release " + release)
	}
	return !slices.Contains(releases[:i], *oldRelease)
}

// since declares a parallel test of the release first and all later ones.
func since(t *testing.T, first string) {
	t.Helper()
	if !atLeast(first) {
		t.Skip("applies since " + first)
	}
	t.Parallel()
}

// between declares a parallel test of the releases [first, end).
func between(t *testing.T, first, end string) {
	t.Helper()
	if atLeast(end) {
		t.Skip("applies before " + end)
	}
	since(t, first)
}

// lastReleaseOnly declares a parallel test of flags or output. The last release has those of all earlier ones.
func lastReleaseOnly(t *testing.T) {
	t.Helper()
	if !*oldIsLast {
		t.Skip("applies to the last release")
	}
	t.Parallel()
}

// sibling returns another program of the same version, with the same working directory.
func (p program) sibling(name string) program {
	p.path = filepath.Join(filepath.Dir(p.path), name)
	return p
}
