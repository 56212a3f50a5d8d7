package store

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"example.com/ledger/store/internal/structs"
)

// numberTimes checks the times that a struct holds as numbers. Only a value's magnitude can reveal a wrong unit.
type numberTimes struct {
	fields []structs.NumberTime
	// A plausible time is in [early, early+span]: from 1971 to the year 9999, or to the largest int64 if that is less.
	early, span uint64
}

func newNumberTimes(s *Stream, fields []structs.NumberTime) numberTimes {
	if s.early == 0 { // time units are not checked inside a server: see endOf1970
		return numberTimes{}
	}
	late, perSecond := int64(math.MaxInt64), s.Schema().Unit().PerSecond()
	if year10000 := time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC).Unix(); year10000 < late/perSecond {
		late = year10000 * perSecond
	}
	return numberTimes{fields: fields, early: s.early, span: uint64(late) - s.early}
}

// watchNumberTimes warns if the first record of a batch has a numeric time outside the plausible range.
func (s *Stream) watchNumberTimes(rows []byte) {
	for i := range s.times.fields {
		f := &s.times.fields[i]
		if v := binary.LittleEndian.Uint64(rows[f.Offset:]); v-s.times.early > s.times.span {
			s.warnOfUnit(f, int64(v))
		}
	}
}

func (s *Stream) warnOfUnit(f *structs.NumberTime, stored int64) {
	// clockMin is below any current time, even in seconds. A smaller number is a counter, or an unset time.
	const clockMin = 100_000_000
	if stored < clockMin {
		return
	}
	if _, given := s.noted.Load(f); given {
		return
	}
	s.noted.Store(f, true)
	when := "after the year 9999"
	if uint64(stored) < s.times.early {
		when = "in 1970"
	}
	s.warn(fmt.Sprintf("%s gives a time %s, because it is taken to count %s; state its unit in the tag, "+
		"as in unit=ms, and use a new stream", f.Label, when, f.Unit))
}
