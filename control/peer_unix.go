//go:build linux || darwin || freebsd

package control

import (
	"fmt"
	"net"
	"os"
	"syscall"
)

const supported = true

// trusted returns nil if the process at the other end runs as root, as this one's account
// or as the owner of the directory.
func trusted(c *net.UnixConn, dir string) error {
	uid, err := peerUser(c)
	if err != nil {
		return err
	}
	if uid == 0 || uid == os.Geteuid() || uid == ownerOf(dir) {
		return nil
	}
	return fmt.Errorf("%w: user %d is neither the owner of %s nor root", ErrAccess, uid, dir)
}

// peerUser returns the user of the process at the other end.
func peerUser(c *net.UnixConn) (uid int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return -1, err
	}
	if cerr := raw.Control(func(fd uintptr) { uid, err = peer(int(fd)) }); cerr != nil {
		return -1, cerr
	}
	return uid, err
}

// ownerOf returns the user that a directory belongs to, -1 if that isn't known.
func ownerOf(dir string) int {
	info, err := os.Stat(dir)
	if err != nil {
		return -1
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return -1
	}
	return int(st.Uid)
}

// giveTo gives a socket that root has made to the owner of its directory.
func giveTo(path, dir string) {
	if owner := ownerOf(dir); owner > 0 && os.Geteuid() == 0 {
		_ = os.Lchown(path, owner, -1) // or only root can ask
	}
}
