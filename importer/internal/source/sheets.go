package source

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"io"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/importer/internal/workbook"
)

// keptTextMax limits the temporary file of Sheets, in bytes. A sheet that does not fit is parsed at each reading.
const keptTextMax = 1 << 30

// Sheets keeps the text of each sheet that an import has read to its end. An import may read a file several times, as
// for inference and then for the records, and nearly all of a reading's time goes into XML.
//
// The zero value is ready, and nil keeps nothing. One goroutine at a time may use it.
type Sheets struct {
	kept map[sheetKey]keptSheet
	file *columnar.TempFile // the texts, one after another; nil before the first
	size int64              // of the texts in kept

	isRecording bool // a reader writes its text after the others

	// idle is the workbook whose reading ended last. The search for the header reads only a few rows, but all shared
	// strings, which the next reading then needs.
	idle    *workbook.Book
	idleSum [sha256.Size]byte
}

// A sheetKey has all that decides a sheet's text.
type sheetKey struct {
	sum             [sha256.Size]byte // of the workbook
	choice, decimal string
}

// A keptSheet is a complete reading.
type keptSheet struct {
	name         string
	rounded      int // see workbook.Sheet
	offset, size int64
}

// Use makes the readers of files keep their sheets in s.
func (s *Sheets) Use(files []*File) {
	for _, f := range files {
		if !f.Once {
			f.sheets = s
		}
	}
}

// Close removes the temporary files. All readers must be closed.
func (s *Sheets) Close() error {
	err := s.release(nil, [sha256.Size]byte{})
	if s.file != nil {
		err = errors.Join(err, s.file.Close())
	}
	return err
}

// open returns the text of a sheet of a workbook with that checksum. It takes over book, also if it fails.
func (s *Sheets) open(book *workbook.Book, sum [sha256.Size]byte, p Preset) (*sheetText, error) {
	key := sheetKey{sum, p.Format.Sheet, cmp.Or(p.Numbers.Decimal, ".")}
	if s != nil {
		if k, ok := s.kept[key]; ok {
			return &sheetText{Reader: io.NewSectionReader(s.file, k.offset, k.size), name: k.name,
				rounded: &k.rounded, close: func() error { return nil }}, book.Close()
		}
		if s.idle != nil && s.idleSum == sum {
			if err := book.Close(); err != nil {
				return nil, err
			}
			book, s.idle = s.idle, nil
		}
	}
	sheet, err := book.Sheet(key.choice)
	if err != nil {
		return nil, errors.Join(err, book.Close())
	}
	r := &recorder{from: &sheetRows{sheet: sheet, decimal: key.decimal}, key: key}
	if s != nil && !s.isRecording {
		s.isRecording, r.to = true, s
	}
	return &sheetText{Reader: r, name: sheet.Name, rounded: &sheet.Rounded, close: func() error {
		r.stop()
		return errors.Join(sheet.Close(), s.release(book, sum))
	}}, nil
}

// release makes book the idle one, and closes the one before.
func (s *Sheets) release(book *workbook.Book, sum [sha256.Size]byte) error {
	if s != nil {
		book, s.idle, s.idleSum = s.idle, book, sum
	}
	if book == nil {
		return nil
	}
	return book.Close()
}

// A recorder passes on the text of a sheet, and adds the text to Sheets if all of it was read.
type recorder struct {
	from    *sheetRows
	to      *Sheets // nil once the recording has stopped
	key     sheetKey
	pending []byte
	written int64
}

// Read implements io.Reader.
func (r *recorder) Read(p []byte) (int, error) {
	const blockSize = 256 << 10
	n, err := r.from.Read(p)
	if r.to == nil {
		return n, err
	}
	r.pending = append(r.pending, p[:n]...)
	isComplete := err == io.EOF
	if (isComplete || len(r.pending) >= blockSize) && !r.flush() {
		r.stop()
	} else if isComplete {
		r.keep()
	}
	return n, err
}

// flush reports whether the pending text was written. A failure costs only time, so the import continues.
func (r *recorder) flush() bool {
	s := r.to
	if s.size+r.written+int64(len(r.pending)) > keptTextMax {
		return false
	}
	if s.file == nil {
		file, err := columnar.NewTempFile()
		if err != nil {
			return false
		}
		s.file, s.kept = file, map[sheetKey]keptSheet{}
	}
	_, err := s.file.WriteAt(r.pending, s.size+r.written)
	r.written += int64(len(r.pending))
	r.pending = r.pending[:0]
	return err == nil
}

func (r *recorder) keep() {
	s, sheet := r.to, r.from.sheet
	s.kept[r.key] = keptSheet{name: sheet.Name, rounded: sheet.Rounded, offset: s.size, size: r.written}
	s.size += r.written
	r.stop()
}

// stop ends the recording, and frees the space of an incomplete text.
func (r *recorder) stop() {
	s := r.to
	if s == nil {
		return
	}
	r.to, r.pending, s.isRecording = nil, nil, false
	if s.file != nil {
		_ = s.file.Truncate(s.size) // otherwise the next text overwrites the rest
	}
}
