package fix

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"unsafe"
)

const spilledSize = 13 // bytes of one execution: its identity, its values and Late

// A spill keeps the executions of evicted days that are not in the stream yet. An import appends nothing before it has
// checked all files, and a later file may return to an earlier day.
type spill struct {
	file *os.File // nil until the first day is written
	size int64
	days map[Day]spilledDay
}

// A spilledDay is some executions, followed by some trades with their IDs.
type spilledDay struct {
	start              int64
	executions, trades int
}

// bytes returns the memory of a trade. Only this process reads the file.
func (t *trade) bytes() []byte { return unsafe.Slice((*byte)(unsafe.Pointer(t)), unsafe.Sizeof(*t)) }

func (s *spill) write(d *tradingDay) error {
	if s.file == nil {
		file, err := os.CreateTemp("", "ledger-import-*.tmp")
		if err != nil {
			return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
		}
		_ = os.Remove(file.Name()) // where an open file keeps its name, close removes it
		s.file, s.days = file, map[Day]spilledDay{}
	}
	day := spilledDay{start: s.size, trades: int(d.trades.count - d.loaded)}
	w := bufio.NewWriterSize(s.file, 64<<10)
	for identity, e := range d.executions.all() {
		if e.Stored {
			continue
		}
		b := binary.LittleEndian.AppendUint64(w.AvailableBuffer(), identity)
		b = binary.LittleEndian.AppendUint32(b, e.Values)
		b = append(b, 0)
		if e.Late {
			b[spilledSize-1] = 1
		}
		_, _ = w.Write(b) // Flush returns the error
		s.size += spilledSize
		day.executions++
	}
	for i := d.loaded; i < d.trades.count; i++ {
		t := d.trades.at(i)
		_, _ = w.Write(t.bytes())
		_, _ = w.Write(d.trades.id(t))
		s.size += int64(len(t.bytes())) + int64(t.idSize)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
	}
	s.days[d.day] = day
	return nil
}

// read adds to d what write has kept of that day.
func (s *spill) read(d *tradingDay) error {
	day, ok := s.days[d.day]
	if !ok {
		return nil
	}
	r := bufio.NewReader(io.NewSectionReader(s.file, day.start, s.size-day.start))
	var b [spilledSize]byte
	for range day.executions {
		if _, err := io.ReadFull(r, b[:]); err != nil {
			return fmt.Errorf("read the ExecIDs of an earlier day: %w", err)
		}
		e, _ := d.executions.put(binary.LittleEndian.Uint64(b[:]))
		e.Values = binary.LittleEndian.Uint32(b[8:])
		e.Late = b[spilledSize-1] == 1
		d.hasUnsure = d.hasUnsure || e.Late
	}
	var t trade
	var id [256]byte
	for range day.trades {
		_, err := io.ReadFull(r, t.bytes())
		if err == nil {
			_, err = io.ReadFull(r, id[:t.idSize])
		}
		if err != nil {
			return fmt.Errorf("read the fills of an earlier day: %w", err)
		}
		d.spilled.put(t.order)
		d.trades.add(t, id[:t.idSize])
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
