//go:build !unix

package exporter

import (
	"io/fs"
	"os"
)

// takeOwner does nothing: a file inherits the access list of its directory.
func takeOwner(*os.File, fs.FileInfo) bool { return true }
