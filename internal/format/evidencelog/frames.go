package evidencelog

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/klauspost/crc32"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// A frame is a header (length and checksum), a payload and a trailer. The trailer is written after the
// rest is durable. So readers never see a frame that a power loss can undo, and a bad frame that has
// a trailer is corruption rather than an interrupted append.
const (
	headerSize  = 8
	trailerSize = 16
	trailerMark = "EVIDENCE"

	// PayloadMax bounds a frame's payload.
	PayloadMax = 16 << 20
)

// FrameSize returns how many bytes of the log a payload takes.
func FrameSize(payload []byte) int64 { return headerSize + int64(len(payload)) + trailerSize }

func trailer(offset int64) []byte {
	return binary.LittleEndian.AppendUint64([]byte(trailerMark), uint64(offset))
}

func header(offset int64, payload []byte) []byte {
	sum := crc32.Update(crc32.ChecksumIEEE(trailer(offset)), crc32.IEEETable, payload)
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, uint32(len(payload))), sum)
}

// readFrame reads the frame at an offset from r. The payload is nil unless its checksum holds.
func readFrame(r io.Reader, offset int64) (payload []byte, complete bool, err error) {
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, false, unlessEOF(err)
	}
	size := binary.LittleEndian.Uint32(head)
	if size == 0 || size > PayloadMax {
		return nil, false, nil
	}
	rest := make([]byte, size+trailerSize)
	n, err := io.ReadFull(r, rest)
	if payload = rest[:size:size]; n < len(payload) || !bytes.Equal(head, header(offset, payload)) {
		return nil, false, unlessEOF(err)
	}
	return payload, bytes.Equal(rest[size:n], trailer(offset+headerSize+int64(size))), unlessEOF(err)
}

func unlessEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}

func (l Log) from(offset int64) io.Reader {
	return io.NewSectionReader(l, offset, math.MaxInt64-offset)
}

// Frame returns the payload of a frame that Scan has found.
func (l Log) Frame(offset int64) ([]byte, error) {
	payload, _, err := readFrame(bufio.NewReaderSize(l.from(offset), 1024), offset)
	if payload == nil && err == nil {
		err = l.corrupt(offset)
	}
	return payload, err
}

func (l Log) corrupt(offset int64) error {
	return &disk.CorruptError{Path: l.Path(offset), Offset: offset % ChunkSize,
		Detail: "a frame of the evidence log is missing or fails its checksum"}
}

// Scan calls each, unless it is nil, for every complete frame from an offset on, and returns where they
// end, also with an error. It needs no lock. An interrupted append is no error; corruption is disk.ErrCorrupt.
func (l Log) Scan(offset int64, each func(offset int64, payload []byte) error) (end int64, err error) {
	suspect := int64(-1)
	for {
		r := bufio.NewReaderSize(l.from(offset), 64<<10)
		for {
			payload, complete, err := readFrame(r, offset)
			if err == nil && complete && each != nil {
				err = each(offset, payload)
			}
			if err != nil {
				return offset, err
			}
			if !complete {
				break
			}
			offset += FrameSize(payload)
		}
		if offset == suspect {
			return offset, l.corrupt(offset)
		}
		if found, err := l.hasTrailer(offset); err != nil || !found {
			return offset, err
		}
		suspect = offset // unless a writer has just completed the frame
	}
}

// hasTrailer reports whether any frame was completed after an offset.
func (l Log) hasTrailer(after int64) (bool, error) {
	chunks, err := l.chunks(after)
	if err != nil {
		return false, err
	}
	for _, chunk := range chunks {
		first := max(after, chunk*ChunkSize)
		b := make([]byte, (chunk+1)*ChunkSize-first+trailerSize)
		n, err := l.ReadAt(b, first)
		if err = unlessEOF(err); err != nil {
			return false, err
		}
		for i := 0; ; i++ {
			skip := bytes.Index(b[i:n], []byte(trailerMark))
			if skip < 0 {
				break
			}
			if i += skip; bytes.HasPrefix(b[i:n], trailer(first+int64(i))) {
				return true, nil
			}
		}
	}
	return false, nil
}

// Append writes a frame at end, where Scan or Recover stopped, and makes it durable. The caller holds the
// lock. After an error, call Recover.
func (l Log) Append(end int64, payload []byte) error {
	if len(payload) == 0 || len(payload) > PayloadMax {
		return fmt.Errorf("%s: a frame of %d bytes is not 1 to %d", l.Path(end), len(payload), PayloadMax)
	}
	frame := append(header(end, payload), payload...)
	last := end + int64(len(frame))
	if end == 0 { // a generation appears with its first frame or not at all
		if err := l.FS.SyncDir(l.Dir); err != nil {
			return err
		}
		return l.write(0, append(frame, trailer(last)...))
	}
	// The previous trailer is written again, in case its writer died or failed before it was durable.
	if err := l.write(end-trailerSize, append(trailer(end-trailerSize), frame...)); err != nil {
		return err
	}
	if err := l.FS.SyncDir(Folder(l.Dir)); err != nil {
		return err
	}
	return l.write(last, trailer(last))
}

// Recover completes or removes an interrupted append at end, where Scan stopped without an error.
// It reports whether there is a further frame now. The caller holds the lock.
func (l Log) Recover(end int64) (completed bool, err error) {
	payload, _, err := readFrame(l.from(end), end)
	if err != nil {
		return false, err
	}
	if payload == nil {
		// Truncate needs space for a copy. Without it the next frame overwrites the rest, which has no trailer.
		if err := l.Truncate(end); !errors.Is(err, disk.ErrNoSpace) {
			return false, err
		}
		return false, nil
	}
	return true, l.Append(end, payload)
}

// A File is a part of a log that holds only complete frames, or the start of one that the next file completes.
type File struct {
	Name string // within Folder
	Size int64  // the file may have more bytes
}

// Files lists the files of the log that ends at an offset.
func (l Log) Files(end int64) []File {
	var files []File
	for first := int64(0); first < end; first += ChunkSize {
		files = append(files, File{Name(l.Generation, first/ChunkSize), min(ChunkSize, end-first)})
	}
	return files
}

// Content returns the bytes of one of Files.
func (l Log) Content(f File) ([]byte, error) {
	_, chunk, _ := ParseName(f.Name)
	b, err := streamdir.Read(l.FS, l.Path(chunk*ChunkSize), ChunkSize)
	if err == nil && int64(len(b)) < f.Size {
		err = l.corrupt(chunk*ChunkSize + int64(len(b)))
	}
	if err != nil {
		return nil, err
	}
	return b[:f.Size], nil
}
