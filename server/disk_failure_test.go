package server

import (
	"io/fs"
	"syscall"
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// The cluster fault campaign checks the same with a disk that really fails.
func TestDiskFailureSendsReadersElsewhere(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		cause := &fs.PathError{Op: "open", Path: "stream.json", Err: syscall.EIO}
		got := protocol.NewError(s.server.registry.mode.readFailure(cause))
		if elsewhere := got.Code == protocol.CodeOf(wire.ErrDiverged) && got.Retry; elsewhere != (s.node != nil) {
			t.Errorf("the client gets %+v", *got)
		}
		cause.Err = syscall.ENOENT
		if err := s.server.registry.mode.readFailure(cause); err != error(cause) {
			t.Errorf("another error became %v", err)
		}
	})
}
