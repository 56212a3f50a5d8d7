package client

import "example.com/ledger/internal/remote/protocol"

// StateNumbers sets the function that lists the fields of protocol.Numbers. store.OpenOptions.Numbers outranks it.
func (d *driver) StateNumbers(fields func() string) { d.typedNumbers.Store(&fields) }

// numberFields returns the fields in which the driver's writers append plain numbers, or false if that is not known.
func (d *driver) numberFields() (fields string, known bool) {
	if d.root.numbers != "" {
		return d.root.numbers, true
	}
	if list := d.typedNumbers.Load(); list != nil {
		return (*list)(), true
	}
	return "", false
}

// stateNumbers tells the server of a new list before the next batch. appends.mu must be held.
func (s *wireStream) stateNumbers(l *link, handle uint32) {
	if s.numbers == nil {
		return
	}
	fields, known := s.numbers()
	if now := (statedNumbers{l, handle, fields}); known && now != s.stated {
		l.out.Put(0, &protocol.Numbers{Handle: handle, Fields: fields})
		s.stated = now
	}
}

// statedNumbers is the last protocol.Numbers that a wireStream has sent.
type statedNumbers struct {
	link   *link
	handle uint32
	fields string
}
