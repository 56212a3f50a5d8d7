package stream

import "time"

// Many streams get few records. So a writer whose active segment is nearly empty starts quiet: that segment has a small
// buffer, and the next journal is not opened. When half of the buffer is used, the maker replaces it and opens the
// next journal, while 31/32 of the segment are still free. The stream then stays like any other until it is closed.
//
// A quiet stream saves only memory. Its second journal is on disk, because a seal and a recovery need that file even
// when the disk is full.

const (
	quietShare       = 16   // the small buffer has this part of a segment
	quietCapacityMin = 8192 // a smaller segment would save little, and fill before the next journal is ready
)

// recoveredSize returns the size of the buffer for a segment in which recovery has found some records.
func recoveredSize(capacity, width int, records uint64) int {
	if capacity >= quietCapacityMin && records <= uint64(capacity/quietShare/2) {
		return capacity / quietShare * width
	}
	return capacity * width
}

// startRingLocked asks the maker for the next journal, unless the stream is quiet. A writer that would rather fail than
// wait is never quiet: a sudden burst can fill a segment faster than a journal is opened.
func (s *Stream) startRingLocked() {
	isImpatient := s.writeStallTimeout != 0 && s.writeStallTimeout < time.Second
	if isImpatient || s.ring.want > 0 || s.active == nil || !s.active.small {
		s.wantJournal()
	}
}

// wantJournal has the maker keep a journal ready from now on, and a full buffer. Under mu.
func (s *Stream) wantJournal() {
	s.ring.want = max(1, s.ring.want)
	s.kickMaker()
}

// mustGrow reports whether the maker has to replace the small buffer. Under mu.
func (s *Stream) mustGrow() bool { return s.ring.want > 0 && s.active != nil && s.active.small }

// fitSmall sees to it that n more records fit the buffer of m, which is small. Under mu.
func (s *Stream) fitSmall(m *memtable, n int) {
	size := (m.n + n) * s.width
	if size > len(m.rows) { // the appends have outrun the maker
		s.grow(m, make([]byte, s.info.Capacity*s.width))
	}
	if s.ring.want == 0 && (!m.small || size > len(m.rows)/2) {
		s.wantJournal()
	}
}

// growActive is the maker's way to replace the small buffer. Under mu, which it releases to allocate.
func (s *Stream) growActive() {
	size := s.info.Capacity * s.width
	s.mu.Unlock()
	rows := newRows(size)
	s.mu.Lock()
	if s.mustGrow() {
		s.grow(s.active, rows)
	} else {
		s.ring.buffers.put(rows) // for the next journal
	}
}

// grow moves the records of m to a full buffer. Older versions keep the small one, which has all that they show: a
// snapshot learns its end before it takes its version. Under mu.
func (s *Stream) grow(m *memtable, rows []byte) {
	copy(rows, m.rows[:m.n*s.width])
	m.rows, m.small = rows, false
	s.show(s.versions.files())
}
