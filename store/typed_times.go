package store

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store/internal/structs"
)

// numberTimes checks the times that a struct holds as numbers. Only a value's magnitude can reveal a wrong unit.
type numberTimes struct {
	fields []structs.NumberTime
	// A plausible time is in [early, early+span]: from 1971 to the year 9999, or to the largest int64 if that is less.
	early, span uint64
	day         uint64
}

func newNumberTimes(unit schema.Unit, fields []structs.NumberTime) numberTimes {
	late, perSecond := int64(math.MaxInt64), unit.PerSecond()
	if year10000 := time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC).Unix(); year10000 < late/perSecond {
		late = year10000 * perSecond
	}
	early := uint64(time.Date(1971, 1, 1, 0, 0, 0, 0, time.UTC).Unix() * perSecond)
	return numberTimes{fields: fields, early: early, span: uint64(late) - early, day: uint64(24 * 60 * 60 * perSecond)}
}

// check refuses a batch whose first record has a clock's time in another unit.
func (t *numberTimes) check(rows []byte) error {
	for i := range t.fields {
		f := &t.fields[i]
		v := binary.LittleEndian.Uint64(rows[f.Offset:])
		isTimeOfDay := f.Stated && v < t.day
		if v-t.early <= t.span || isTimeOfDay || !isClock(v) {
			continue
		}
		when := "after the year 9999"
		if v < t.early {
			when = "in 1970"
		}
		return fmt.Errorf("record 0: %s: %w: it gives a time %s, because it is taken to count %s; state its unit in the "+
			"tag, as in unit=ms", f.Label, schema.ErrRange, when, f.Unit)
	}
	return nil
}

// isClock reports whether a number is a time from 2001 to 2065 in any unit. A counter or an unset time is not.
func isClock(v uint64) bool {
	const first, last = 1_000_000_000, 3_000_000_000
	for v > last {
		v /= 1000
	}
	return v >= first
}
