//go:build unix

package descriptors

import (
	"syscall"
	"testing"
)

func TestSharesLeaveRoomForFiles(t *testing.T) {
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old) })
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 128, Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	if got, want := [...]int{Wire(), HTTP(), Peers(), Fetches()}, [...]int{32, 8, 24, 8}; got != want {
		t.Errorf("with 128 descriptors, the shares are %v, want %v", got, want)
	}
}
