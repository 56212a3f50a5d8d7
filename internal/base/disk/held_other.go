//go:build !linux || portable

package disk

func (*dirLock) readHead(string, []byte) (n int, size int64, ok bool, err error) {
	return 0, 0, false, nil
}

func (*dirLock) list() (entries []Entry, ok bool) { return nil, false }
