//go:build !unix

package terminal

import "os"

// InBackground is false on a system without job control.
func InBackground(*os.File) bool { return false }

func discardInput(*os.File) {}

func interruptJob(*os.File) {}
