package workbook

import (
	"errors"
	"io"

	"example.com/ledger/importer/internal/columnar"
)

const (
	stringsMax      = 1 << 24
	stringsInMemory = 16 << 20 // bytes
)

// A stringTable holds the strings that cells refer to by number. The first ones are in memory, because those that
// repeat come early. The others are in a temporary file.
type stringTable struct {
	ends    []uint32 // of each string, in head followed by the file; partMax keeps them in range
	head    []byte
	file    *columnar.TempFile
	pending []byte // not yet written to the file
}

func (b *Book) readStrings(part string) error {
	s, err := b.scan(part)
	if err != nil {
		return err
	}
	defer s.part.Close()
	var text []byte
	for {
		element, err := s.next()
		if errors.Is(err, io.EOF) {
			return b.strings.flush()
		}
		if err != nil {
			return err
		}
		if element.Name.Local != "si" {
			continue
		}
		if text, err = s.appendRichText(text[:0]); err != nil {
			return err
		}
		if err := b.strings.add(text); err != nil {
			return err
		}
	}
}

func (t *stringTable) start(i int) uint32 {
	if i == 0 {
		return 0
	}
	return t.ends[i-1]
}

func (t *stringTable) add(text []byte) error {
	if len(t.ends) == stringsMax {
		return overLimit("there are more than %d shared strings", stringsMax)
	}
	t.ends = append(t.ends, t.start(len(t.ends))+uint32(len(text)))
	if len(t.head) < stringsInMemory {
		t.head = append(t.head, text...)
		return nil
	}
	t.pending = append(t.pending, text...)
	if len(t.pending) < 1<<20 {
		return nil
	}
	return t.flush()
}

func (t *stringTable) flush() (err error) {
	if len(t.pending) == 0 {
		return nil
	}
	if t.file == nil {
		if t.file, err = columnar.NewTempFile(); err != nil {
			return err
		}
	}
	_, err = t.file.Write(t.pending)
	t.pending = t.pending[:0]
	return err
}

func (t *stringTable) get(i int) (string, error) {
	start, end := int64(t.start(i)), int64(t.ends[i])
	if end <= int64(len(t.head)) {
		return string(t.head[start:end]), nil
	}
	text := make([]byte, end-start)
	_, err := t.file.ReadAt(text, start-int64(len(t.head)))
	return string(text), err
}

func (t *stringTable) close() error {
	if t.file == nil {
		return nil
	}
	return t.file.Close()
}
