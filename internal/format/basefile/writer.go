package basefile

import (
	"fmt"
	"hash/crc32"
	"io"

	"example.com/ledger/schema"
)

// blocksPerWrite is how many blocks a Writer buffers.
const blocksPerWrite = 16

// A Writer writes one base file. Its bytes depend only on the header and the rows.
type Writer struct {
	// Header may be changed until Finish, except for Width. Count, the times and the checksums are the Writer's.
	Header Header

	out    io.WriterAt
	offset int64
	next   uint64 // the lowest sequence number that may follow
	rows   []byte
	index  []byte
}

// NewWriter starts a file at offset 0 of out.
func NewWriter(out io.WriterAt, h Header) *Writer {
	h.Count, h.MinTime, h.MaxTime = 0, 0, 0
	return &Writer{
		Header: h, out: out, offset: HeaderSize, next: h.From,
		rows: make([]byte, 0, blocksPerWrite*BlockRows*h.Width),
	}
}

// Add appends one row. Sequence numbers must ascend.
func (w *Writer) Add(row []byte) error {
	h, seq, ts := &w.Header, schema.Seq(row), schema.Time(row)
	if seq < w.next {
		return fmt.Errorf("base file: record %d is out of order", seq)
	}
	if h.Count == 0 {
		h.MinTime, h.MaxTime = ts, ts
	}
	h.MinTime, h.MaxTime, w.next = min(h.MinTime, ts), max(h.MaxTime, ts), seq+1
	h.Count++
	if w.rows = append(w.rows, row[:h.Width]...); len(w.rows) == cap(w.rows) {
		return w.flush()
	}
	return nil
}

func (w *Writer) flush() error {
	for rest := w.rows; len(rest) > 0; {
		block := rest[:min(len(rest), BlockRows*w.Header.Width)]
		w.index = le.AppendUint32(le.AppendUint64(w.index, schema.Seq(block)), crc32.ChecksumIEEE(block))
		rest = rest[len(block):]
	}
	err := w.write(w.rows)
	w.rows = w.rows[:0]
	return err
}

func (w *Writer) write(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	_, err := w.out.WriteAt(b, w.offset)
	w.offset += int64(len(b))
	return err
}

// Finish writes the index and the header, and returns the header. It does not sync.
func (w *Writer) Finish() (Header, error) {
	if w.next > w.Header.Horizon {
		return Header{}, fmt.Errorf("base file: record %d is not below the horizon %d", w.next-1, w.Header.Horizon)
	}
	if err := w.flush(); err != nil {
		return Header{}, err
	}
	if err := w.write(w.index); err != nil {
		return Header{}, err
	}
	w.Header.IndexCRC = crc32.ChecksumIEEE(w.index)
	_, err := w.out.WriteAt(w.Header.encode(), 0)
	return w.Header, err
}
