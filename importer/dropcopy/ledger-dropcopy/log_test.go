//go:build linux

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/poll"
)

func TestUnreadLogStopsNothing(t *testing.T) {
	for _, reader := range []string{"stalled", "gone"} {
		t.Run(reader, func(t *testing.T) {
			r := plainRig(t, true)
			unread, stderr, err := os.Pipe()
			must(0, err)
			defer func() { _, _ = unread.Close(), stderr.Close() }()
			size, _, _ := syscall.Syscall(syscall.SYS_FCNTL, stderr.Fd(), syscall.F_GETPIPE_SZ, 0)
			must(stderr.Write(make([]byte, size)))
			if reader == "gone" {
				must(0, unread.Close())
			}

			cmd := exec.CommandContext(t.Context(), os.Args[0], "--http=127.0.0.1:0",
				r.settings("DESK", "VENUE", true), r.location)
			cmd.Env, cmd.Stderr = append(os.Environ(), asProgram+"=1"), stderr
			must(0, cmd.Start())
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			poll.Until(t, "the session listens", func() bool { // the address of --http is logged before that
				c, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", r.port))
				return err == nil && c.Close() == nil
			})
			must(0, cmd.Process.Signal(syscall.SIGTERM))
			poll.Until(t, "the program ends", func() bool { return len(ended) > 0 })
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
}
