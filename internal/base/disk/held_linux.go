//go:build !portable

package disk

import (
	"cmp"
	"encoding/binary"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.com/ledger/internal/base/descriptors"
)

// readHead reads the beginning of a regular file in the locked directory, in half the time that an
// os.File takes. The only error is fs.ErrNotExist; ok is false where there is another, and
// for what is no regular file.
func (l *dirLock) readHead(name string, b []byte) (n int, size int64, ok bool, err error) {
	cerr := l.within(func(dir int) {
		fd, oerr := unix.Openat(dir, name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if oerr == unix.ENOENT {
			ok, err = true, &fs.PathError{Op: "open", Path: name, Err: oerr}
		}
		if oerr != nil {
			return
		}
		defer unix.Close(fd)
		var st unix.Stat_t
		if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
			return
		}
		n, oerr = unix.Pread(fd, b, 0)
		size, ok = st.Size, oerr == nil && int64(n) == min(st.Size, int64(len(b)))
	})
	return n, size, ok && cerr == nil, err
}

// list returns what is in the locked directory, by name, without a call for each: sizes and IDs
// are missing. ok is false if it can't.
func (l *dirLock) list() (entries []Entry, ok bool) {
	err := l.within(func(dir int) {
		fd, err := unix.Openat(dir, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return
		}
		defer unix.Close(fd)
		buf := make([]byte, 16<<10)
		for ok = true; ok; {
			n, err := unix.Getdents(fd, buf)
			if n == 0 && err == nil {
				return
			}
			entries, ok = appendEntries(entries, buf[:max(n, 0)])
			ok = ok && err == nil
		}
	})
	if err != nil || !ok {
		return nil, false
	}
	slices.SortFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Name, b.Name) })
	return entries, true
}

// appendEntries decodes what getdents64 has returned. ok is false where the file system doesn't say
// of what type a file is.
func appendEntries(entries []Entry, b []byte) (_ []Entry, ok bool) {
	const lengthAt, typeAt, nameAt = 16, 18, 19 // in a struct linux_dirent64
	for len(b) > 0 {
		size := int(binary.NativeEndian.Uint16(b[lengthAt:]))
		name, _, _ := strings.Cut(string(b[nameAt:size]), "\x00")
		kind := b[typeAt]
		b = b[size:]
		if kind == unix.DT_UNKNOWN {
			return nil, false
		}
		if name != "." && name != ".." {
			entries = append(entries, Entry{Name: name, Regular: kind == unix.DT_REG, Dir: kind == unix.DT_DIR,
				Socket: kind == unix.DT_SOCK, Link: kind == unix.DT_LNK})
		}
	}
	return entries, true
}

// within calls f with the directory's descriptor, which stays open meanwhile.
func (l *dirLock) within(f func(fd int)) error {
	descriptors.Reserve() // f opens a file
	raw, err := l.d.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { f(int(fd)) })
}
