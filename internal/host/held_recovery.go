package host

import (
	"fmt"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// This file covers the cases in which a read before the first append lacks records that precede that append: the
// reader could not confirm them, or an earlier writer appended them after the read.

// noteRead notes a scan or query of a partition.
func (d *held) noteRead(index int) {
	l := d.members()[index]
	l.wasRead.Store(true)
	l.unread.Store(nil)
}

// findUnread notes the records that a writer which has just been opened has beyond the member's last read.
func (l *member) findUnread(end stream.Seq) {
	l.mu.Lock()
	reader := l.reader
	l.mu.Unlock()
	if reader == nil || !l.wasRead.Load() {
		return
	}
	if read, _ := reader.Unconfirmed(); read < end {
		l.unread.Store(&stream.Range{From: read, To: end})
		l.d.checkUnread.Store(true)
	}
}

// warnOfUnread warns, before the first append, of the records that the program has still not read.
func (d *held) warnOfUnread() {
	d.checkUnread.Store(false)
	for _, l := range d.members() {
		unread := l.unread.Swap(nil)
		if unread == nil {
			continue
		}
		text := fmt.Sprintf("%s has kept the records [%d, %d) of an earlier writer, which this program has not read; "+
			"read them now, or open the stream with OpenOptions.Write before reading it",
			l.info.Dir, unread.From, unread.To)
		d.backend.Warn(text)
	}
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
			return d.openWriter()
		}
	}
	return nil
}
