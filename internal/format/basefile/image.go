package basefile

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// An Image reads the bytes of a base file, which may be mapped. A block is verified at its first use in each period.
// Errors are a *disk.CorruptError or disk.ErrFault. It is safe for concurrent use.
type Image struct {
	Header

	path     string
	data     []byte
	index    []byte // a copy, so that a search cannot fault
	opened   time.Time
	verified []atomic.Uint64 // by block: the period of its last check
}

// Decode verifies the header and the index. path is for errors only.
func Decode(path string, data []byte) (*Image, error) {
	m := &Image{path: path, data: data, opened: time.Now()}
	if err := disk.Guard(m.decode); err != nil {
		return nil, err
	}
	return m, nil
}

func (m *Image) decode() (err error) {
	corrupt := func(offset int64, err error) error {
		return &disk.CorruptError{Path: m.path, Offset: offset, From: m.From, To: m.Horizon, Err: err}
	}
	if m.Header, err = DecodeHeader(m.data); err != nil {
		return corrupt(0, err)
	}
	if m.Size() != int64(len(m.data)) {
		return corrupt(-1, fmt.Errorf("%d bytes instead of %d", len(m.data), m.Size()))
	}
	m.index = slices.Clone(m.data[m.indexOffset():])
	if crc32.ChecksumIEEE(m.index) != m.IndexCRC {
		return corrupt(m.indexOffset(), errors.New("checksum mismatch in the index"))
	}
	for i := range m.Blocks() {
		if m.first(i) < m.From || m.first(i) >= m.first(i+1) {
			return corrupt(m.indexOffset()+int64(i)*entrySize, errors.New("the index is out of order"))
		}
	}
	m.verified = make([]atomic.Uint64, m.Blocks())
	return nil
}

// first returns the first sequence number of block i, or the horizon after the last block.
func (m *Image) first(i int) uint64 {
	if i*entrySize == len(m.index) {
		return m.Horizon
	}
	return le.Uint64(m.index[i*entrySize:])
}

// BlockRange returns the sequence numbers that block i covers.
func (m *Image) BlockRange(i int) (from, to uint64) { return m.first(i), m.first(i + 1) }

// Find returns the first block that may have a record at or after seq.
func (m *Image) Find(seq uint64) int {
	return sort.Search(m.Blocks(), func(i int) bool { return m.first(i+1) > seq })
}

// period returns a number above 0 that grows whenever earlier checks expire.
func (m *Image) period() uint64 {
	return 1 + uint64(time.Since(m.opened).Abs()/disk.CheckLifetime) + disk.Findings.Load()
}

// block returns the verified rows of block i. It may fault.
func (m *Image) block(i int) ([]byte, error) {
	offset := HeaderSize + i*BlockRows*m.Width
	rows := m.data[offset:min(offset+BlockRows*m.Width, int(m.indexOffset()))]
	period := m.period()
	if m.verified[i].Load() == period {
		return rows, nil
	}
	from, to := m.BlockRange(i)
	corrupt := func(detail string) ([]byte, error) {
		return nil, &disk.CorruptError{Path: m.path, Offset: int64(offset), From: from, To: to, Detail: detail}
	}
	if crc32.ChecksumIEEE(rows) != le.Uint32(m.index[i*entrySize+8:]) {
		return corrupt("checksum mismatch in a block")
	}
	for at, next := 0, from; at < len(rows); at += m.Width {
		seq := schema.Seq(rows[at:])
		if seq < next || seq >= to || at == 0 && seq != from {
			return corrupt("sequence numbers are out of order")
		}
		next = seq + 1
	}
	m.verified[i].Store(period)
	return rows, nil
}

// AppendRows appends the rows of block i whose sequence numbers are in [from, to) to dst.
func (m *Image) AppendRows(dst []byte, i int, from, to uint64) ([]byte, error) {
	err := disk.Guard(func() error {
		rows, err := m.block(i)
		search := func(seq uint64) int {
			return m.Width * sort.Search(len(rows)/m.Width, func(k int) bool {
				return schema.Seq(rows[k*m.Width:]) >= seq
			})
		}
		dst = append(dst, rows[search(from):search(max(from, to))]...)
		return err
	})
	return dst, err
}

// AppendRun appends count rows to dst, starting at that position in the file. They must be in one block.
func (m *Image) AppendRun(dst []byte, position, count int) ([]byte, error) {
	err := disk.Guard(func() error {
		rows, err := m.block(position / BlockRows)
		if err == nil {
			dst = append(dst, rows[position%BlockRows*m.Width:][:count*m.Width]...)
		}
		return err
	})
	return dst, err
}

// A Run is rows of one block with consecutive sequence numbers.
type Run struct {
	Position   int // of the first row in the file
	First, End uint64
}

// AppendRuns appends the runs of block i, cut to [from, to), to dst.
func (m *Image) AppendRuns(dst []Run, i int, from, to uint64) ([]Run, error) {
	err := disk.Guard(func() error {
		rows, err := m.block(i)
		for k, known := 0, len(dst); k*m.Width < len(rows); k++ {
			switch seq := schema.Seq(rows[k*m.Width:]); {
			case seq < from || seq >= to:
			case len(dst) > known && dst[len(dst)-1].End == seq:
				dst[len(dst)-1].End++
			default:
				dst = append(dst, Run{Position: i*BlockRows + k, First: seq, End: seq + 1})
			}
		}
		return err
	})
	return dst, err
}

// Verify checks every block that has not been checked yet, and returns the first error.
func (m *Image) Verify() error {
	return disk.Guard(func() error {
		for i := range m.Blocks() {
			if _, err := m.block(i); err != nil {
				return err
			}
		}
		return nil
	})
}

// CopyTo writes the file's bytes to out.
func (m *Image) CopyTo(out disk.File) error {
	const step = 1 << 20
	return disk.Guard(func() error {
		var buffer []byte
		for at := 0; at < len(m.data); at += step {
			buffer = append(buffer[:0], m.data[at:min(at+step, len(m.data))]...)
			if _, err := out.WriteAt(buffer, int64(at)); err != nil {
				return err
			}
		}
		return nil
	})
}
