package fix

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

const spilledSize = 12 // bytes of one execution: its identity and its values

// A spill keeps the executions of evicted days that are not in the stream yet. An import appends nothing before it has
// checked all files, and a later file may return to an earlier day.
type spill struct {
	file *os.File // nil until the first day is written
	size int64
	days map[Day]*io.SectionReader
}

func (s *spill) write(d *tradingDay) error {
	if s.file == nil {
		file, err := os.CreateTemp("", "ledger-import-*.tmp")
		if err != nil {
			return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
		}
		_ = os.Remove(file.Name()) // where an open file keeps its name, close removes it
		s.file, s.days = file, map[Day]*io.SectionReader{}
	}
	start := s.size
	w := bufio.NewWriter(s.file)
	for identity, e := range d.executions.all() {
		if e.Stored {
			continue
		}
		b := binary.LittleEndian.AppendUint64(w.AvailableBuffer(), identity)
		b = binary.LittleEndian.AppendUint32(b, e.Values)
		_, _ = w.Write(b) // Flush returns the error
		s.size += spilledSize
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
	}
	s.days[d.day] = io.NewSectionReader(s.file, start, s.size-start)
	return nil
}

// read adds to d what write has kept of that day.
func (s *spill) read(d *tradingDay) error {
	section := s.days[d.day]
	if section == nil {
		return nil
	}
	r := bufio.NewReader(section)
	var b [spilledSize]byte
	for range section.Size() / spilledSize {
		if _, err := io.ReadFull(r, b[:]); err != nil {
			return fmt.Errorf("read the ExecIDs of an earlier day: %w", err)
		}
		e, _ := d.executions.put(binary.LittleEndian.Uint64(b[:]))
		e.Values = binary.LittleEndian.Uint32(b[8:])
	}
	delete(s.days, d.day)
	return nil
}

func (s *spill) close() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	if removal := os.Remove(s.file.Name()); !errors.Is(removal, os.ErrNotExist) {
		err = errors.Join(err, removal)
	}
	s.file = nil
	return err
}
