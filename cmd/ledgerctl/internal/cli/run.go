package cli

import (
	"context"
	"io"
	"os"
)

// Run runs one command in this process, without a terminal, and returns its exit code.
// Canceling ctx has the effect of an interrupt.
func Run(ctx context.Context, args []string, stdin *os.File, stdout, stderr io.Writer) int {
	a := &app{in: stdin, out: newOutput(stdout), errs: stderr}
	return a.run(ctx, args)
}
