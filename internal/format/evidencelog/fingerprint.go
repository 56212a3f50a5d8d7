package evidencelog

import (
	"crypto/sha256"
	"fmt"
	"io"
)

// Fingerprint identifies the frames before end without reading them all. It covers the size, inode and modification
// time of each file that no append touches any more, and the bytes after those files. Appends do not change it.
func (l Log) Fingerprint(end int64) ([]byte, error) {
	sum := sha256.New()
	settled := (end - trailerSize) / ChunkSize * ChunkSize // Append writes the last trailer again
	for first := int64(0); first < settled; first += ChunkSize {
		file, err := l.FS.Stat(l.Path(first))
		if err != nil {
			return nil, err
		}
		if file.Size != ChunkSize {
			return nil, l.corrupt(first)
		}
		if file.ID == 0 { // this file system cannot show a change
			settled = first
			break
		}
		sum.Write(fmt.Appendln(nil, file.ID))
	}
	if _, err := io.CopyN(sum, l.from(settled), end-settled); err != nil {
		return nil, err
	}
	return sum.Sum(nil), nil
}
