//go:build compat && unix

package compat

import (
	"flag"
	"path/filepath"
)

var (
	oldPath = flag.String("compat.old", "", "ledgerctl of the release, as .ci/compat builds it")
	newPath = flag.String("compat.new", "", "ledgerctl of the working tree, as .ci/compat builds it")
)

// sibling returns another program of the same version, with the same working directory.
func (p program) sibling(name string) program {
	p.path = filepath.Join(filepath.Dir(p.path), name)
	return p
}
