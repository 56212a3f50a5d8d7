package evidencelog

import (
	"bytes"
	"cmp"
	"errors"
	"io"

	"example.com/ledger/internal/format/streamdir"
)

// This file is for the replicas of a cluster, whose frames come from a replicated log or from another node.
// The node is their only writer, so no lock is needed.

var errStop = errors.New("stop scanning")

// Reaches reports whether the log has the byte before an offset. After an error that is not known.
func (l Log) Reaches(end int64) (bool, error) {
	if end == 0 {
		return true, nil
	}
	_, err := l.ReadAt(make([]byte, 1), end-1)
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	return err == nil, err
}

// Put is Append for a frame that the log may have already. Any other bytes from the offset on are removed.
// The error is disk.ErrCorrupt if the log ends before the offset.
func (l Log) Put(offset int64, payload []byte) error {
	if reached, err := l.Reaches(offset); !reached {
		return cmp.Or(err, l.corrupt(offset))
	}
	found, complete, err := readFrame(l.from(offset), offset)
	switch {
	case err != nil:
		return err
	case !complete || !bytes.Equal(found, payload):
		err = errors.Join(makeFolder(l.FS, l.Dir), l.Truncate(offset))
	default:
		var followed bool
		if followed, err = l.Reaches(offset + FrameSize(payload) + 1); followed {
			return nil // the next append has made it durable
		}
	}
	if err != nil {
		return err
	}
	return l.Append(offset, payload)
}

// ScanTo calls each for the frames before end, which must be complete, and ignores what follows.
func (l Log) ScanTo(end int64, each func(payload []byte)) error {
	at, err := l.Scan(0, func(offset int64, payload []byte) error {
		if offset >= end {
			return errStop
		}
		each(payload)
		return nil
	})
	switch {
	case at == end:
		return nil
	case err == nil || errors.Is(err, errStop):
		return l.corrupt(min(at, end))
	}
	return err
}

// Parse calls each for the frames of a log that is in memory, and reports whether all bytes belong to them.
func Parse(content []byte, each func(payload []byte)) bool {
	r := bytes.NewReader(content)
	for r.Len() > 0 {
		offset, _ := r.Seek(0, io.SeekCurrent) // cannot fail
		payload, complete, _ := readFrame(r, offset)
		if !complete {
			return false
		}
		each(payload)
	}
	return true
}

// Restore makes content the whole log. It writes only the files that differ.
func (l Log) Restore(content []byte) error {
	if err := errors.Join(makeFolder(l.FS, l.Dir), l.FS.SyncDir(l.Dir)); err != nil {
		return err
	}
	for i, f := range l.Files(int64(len(content))) {
		first := int64(i) * ChunkSize
		part := content[first : first+f.Size]
		if old, _ := streamdir.Read(l.FS, l.Path(first), ChunkSize); bytes.Equal(old, part) {
			continue
		}
		if err := l.replace(first, part); err != nil {
			return err
		}
	}
	return l.Truncate(int64(len(content)))
}
