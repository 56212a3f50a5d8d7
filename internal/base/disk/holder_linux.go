//go:build !portable

package disk

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Holder returns the process that holds the lock of a directory, and the name of its
// program; pid is 0 where that isn't known. It is for messages: the process may have
// ended since.
func Holder(dir string) (pid int, program string) {
	info, err := os.Stat(dir)
	if err != nil {
		return 0, ""
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, ""
	}
	f, err := os.Open("/proc/locks")
	if err != nil {
		return 0, ""
	}
	defer f.Close()
	dev := uint64(st.Dev)
	place := fmt.Sprintf("%02x:%02x:%d", unix.Major(dev), unix.Minor(dev), st.Ino)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		// 1: FLOCK  ADVISORY  WRITE 4711 fe:00:9977858 0 EOF
		f := strings.Fields(lines.Text())
		if len(f) < 6 || f[1] != "FLOCK" || f[5] != place {
			continue
		}
		if pid, err = strconv.Atoi(f[4]); err != nil || pid <= 0 {
			return 0, "" // of another container, whose numbers mean nothing here
		}
		if name, err := os.ReadFile(filepath.Join("/proc", f[4], "comm")); err == nil {
			program = strings.TrimSpace(string(name))
		}
		return pid, program
	}
	return 0, ""
}
