package cli

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/spf13/pflag"
)

// socketParentMax leaves room for a directory and a name within the 104 bytes that macOS allows a socket's path.
const socketParentMax = 80

// checkPrivateFlags refuses the flags that --private decides itself.
func checkPrivateFlags(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		switch f.Name {
		case "private", "read-only", "query-memory", "total-query-memory", "log", "log-level", "quiet", "no-color":
		default:
			err = usagef("--%s cannot be combined with --private", f.Name)
		}
	})
	return err
}

// servePrivately serves the program that started this one. The system closes that program's end of the standard input
// however it ends, so the server cannot outlive it.
func (a *app) servePrivately(ctx context.Context, root string, f *serveFlags) (err error) {
	f.readOnly, f.http = true, "none"
	f.wire = "127.0.0.1:0" // Python has no Unix sockets on Windows, where the token alone keeps other accounts out
	if runtime.GOOS != "windows" {
		var dir string
		if dir, err = makeSocketDir(); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
		f.wire = "unix:" + filepath.Join(dir, "s")
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		_, _ = io.Copy(io.Discard, a.in) // an error ends the input too
		stop()
	}()
	return a.serve(ctx, root, f)
}

// makeSocketDir creates a directory that only this account can enter.
func makeSocketDir() (string, error) {
	parent := os.TempDir()
	if len(parent) > socketParentMax || !filepath.IsAbs(parent) {
		parent = "/tmp"
	}
	return os.MkdirTemp(parent, "ledger-")
}

// announcePrivately gives the address and the token to the parent, and stores them nowhere.
func (a *app) announcePrivately(s *service, wire door) error {
	address := wire.listener.Addr().String()
	if wire.listener.Addr().Network() == "unix" {
		address = "unix:" + address
	}
	if err := json.NewEncoder(a.out).Encode(map[string]string{"address": address, "token": s.token}); err != nil {
		return err
	}
	return a.out.Flush()
}
