package ledger

import (
	_ "embed"
	"strings"
)

// The packages for other languages repeat this file's number. `make version` rewrites those copies.
//
//go:embed VERSION
var versionFile string

// Version returns the version of Ledger, such as "1.7.0". The second number is that of the release, and the commits
// that lead to a release already have its version.
func Version() string { return strings.TrimSpace(versionFile) }
