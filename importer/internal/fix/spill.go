package fix

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"unsafe"

	"example.com/ledger/internal/base/descriptors"
)

// A spill keeps the executions of evicted days, with what their reports have said beyond the stream. An import appends
// nothing before it has checked all files, and a later file may return to an earlier day.
type spill struct {
	file *os.File // nil until the first day is written
	size int64
	days map[Day]spilledDay
}

// A spilledDay is some executions, some trades, and the IDs of those.
type spilledDay struct {
	start              int64
	executions, trades int32
	idBytes            int
}

// bytesOf returns the memory of a value. Only this process reads the file.
func bytesOf[T trade | execution](v *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(v)), unsafe.Sizeof(*v))
}

func (s *spill) write(d *tradingDay) error {
	if s.file == nil {
		file, err := descriptors.CreateTemp("", "ledger-import-*.tmp")
		if err != nil {
			return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
		}
		_ = os.Remove(file.Name()) // where an open file keeps its name, close removes it
		s.file, s.days = file, map[Day]spilledDay{}
	}
	day := spilledDay{s.size, d.executions.count, d.trades.count, len(d.trades.ids)}
	w := bufio.NewWriterSize(s.file, 64<<10)
	write := func(b []byte) {
		_, _ = w.Write(b) // Flush returns the error
		s.size += int64(len(b))
	}
	for i := range day.executions {
		write(bytesOf(d.executions.at(i)))
	}
	for i := range day.trades {
		write(bytesOf(d.trades.at(i)))
	}
	write(d.trades.ids)
	if err := w.Flush(); err != nil {
		return fmt.Errorf("keep the ExecIDs of earlier days: %w", err)
	}
	s.days[d.day] = day
	return nil
}

// read replaces the executions and trades of d, which are the stored ones, by all that write has kept of that day.
func (s *spill) read(d *tradingDay) error {
	day, ok := s.days[d.day]
	if !ok {
		return nil
	}
	r := bufio.NewReader(io.NewSectionReader(s.file, day.start, s.size-day.start))
	d.executions, d.trades = executions{}, trades{ids: make([]byte, day.idBytes)}
	var e execution
	for range day.executions {
		if _, err := io.ReadFull(r, bytesOf(&e)); err != nil {
			return fmt.Errorf("read the ExecIDs of an earlier day: %w", err)
		}
		d.executions.add(&e)
		d.hasUnsure = d.hasUnsure || e.late
	}
	var t trade
	for i := range day.trades {
		if _, err := io.ReadFull(r, bytesOf(&t)); err != nil {
			return fmt.Errorf("read the fills of an earlier day: %w", err)
		}
		if i >= d.loaded {
			d.spilled.Put(t.order)
		}
		d.trades.addWithID(&t)
	}
	if _, err := io.ReadFull(r, d.trades.ids); err != nil {
		return fmt.Errorf("read the IDs of an earlier day's fills: %w", err)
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
