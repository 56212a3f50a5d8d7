package host

import (
	"fmt"
	"log/slog"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// This file covers the cases in which a read before the first append lacks records that recovery keeps: the reader
// could not confirm them, or their writer crashed after the read.

// warnOfUnread warns if a writer that has just been opened has recovered records beyond the member's last read.
func (l *member) warnOfUnread(recovery stream.OpenReport) {
	l.mu.Lock()
	reader := l.reader
	l.mu.Unlock()
	if reader == nil || recovery.Clean {
		return
	}
	read, _ := reader.Unconfirmed()
	if read >= recovery.NextSeq {
		return
	}
	text := fmt.Sprintf("recovery of %s has kept the records [%d, %d), which this program has not read; "+
		"read them now, or open the stream with OpenOptions.Write before reading it", l.info.Dir, read, recovery.NextSeq)
	if l.d.backend.HasOnNote() {
		l.d.backend.Warn(text)
		return
	}
	slog.Warn("ledger: " + text)
}

// RecoverUnconfirmed opens a stream or set in a directory for writing, if recovery may keep records that a read does
// not show. It does nothing at other locations.
func RecoverUnconfirmed(s *store.Stream) error {
	src, ok := s.Source().(Source)
	if !ok {
		return nil
	}
	d, ok := src.d.Holder.(*held)
	if !ok {
		return nil
	}
	for _, m := range d.members() {
		view, err := m.view()
		if err != nil {
			return err
		}
		reader, reads := view.(*stream.Reader)
		if !reads {
			return nil
		}
		if _, records := reader.Unconfirmed(); records > 0 {
			return d.becomeWriter()
		}
	}
	return nil
}

// becomeWriter opens the writer for a caller that reads afterwards, and so needs no warning.
func (d *held) becomeWriter() error { return d.openWriter(false) }
