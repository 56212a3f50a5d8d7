//go:build !unix

package secret

import "io/fs"

// isPrivate has nothing to go by: modes do not say who can access a file here.
func isPrivate(fs.FileInfo) bool { return true }
