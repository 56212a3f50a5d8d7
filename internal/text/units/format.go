package units

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/digits"
	"example.com/ledger/schema"
)

// Years that RFC 3339 can write, in seconds since 1970.
const (
	yearZero  int64 = -62167219200 // 0000-01-01T00:00:00Z
	yearAfter int64 = 253402300800 // 10000-01-01T00:00:00Z
)

const secondsPerDay = 24 * 60 * 60

// A Clock writes times of one unit as RFC 3339 in UTC. It remembers the last
// second it wrote, since neighbours in a stream share it. Its zero value is not
// ready: see NewClock. One goroutine at a time.
type Clock struct {
	unit   schema.Unit
	per    int64
	digits int
	day    int64 // of prefix, since 1970
	// prefix, such as "2026-10-12T09:30:00.", is valid for the times [from, to). A second that
	// int64 holds only in part has from > to.
	prefix   [24]byte
	from, to int64
}

// NewClock returns a Clock for times in u.
func NewClock(u schema.Unit) *Clock {
	c := &Clock{unit: u, per: u.PerSecond(), day: math.MinInt64}
	for p := c.per; p > 1; p /= 10 {
		c.digits++
	}
	return c
}

// Append appends ts with all the digits of the clock's unit. A time outside the
// years 0 to 9999, which RFC 3339 can't write, is appended as a number with its
// unit; ParseTime reads both back. Append may overwrite spare capacity of b.
func (c *Clock) Append(b []byte, ts int64) []byte {
	const space = digits.Space + 1
	b = slices.Grow(b, space)
	at := []uint32{0}
	c.PutEach(b[len(b):len(b)+space], at, []int64{ts})
	return b[:len(b)+int(at[0])-1]
}

// PutEach is digits.PutEach for times.
func (c *Clock) PutEach(buf []byte, at []uint32, times []int64) {
	at = at[:len(times)]
	for i, ts := range times {
		start := int(at[i])
		if (ts < c.from || ts >= c.to) && !c.seek(ts) {
			at[i] = uint32(len(append(digits.AppendInt(buf[:start], ts, 0), c.unit.String()+","...)))
			continue
		}
		d, fraction := (*[digits.Space]byte)(buf[start:start+digits.Space]), uint32(ts-c.from)
		*(*[16]byte)(d[:]), *(*[4]byte)(d[16:]) = [16]byte(c.prefix[:]), [4]byte(c.prefix[16:])
		if c.digits == 9 {
			d[20] = '0' + byte(fraction/1e8)
			binary.LittleEndian.PutUint64(d[21:], digits.Eight(fraction%1e8))
		} else {
			binary.LittleEndian.PutUint64(d[20:], digits.Eight(fraction)>>((64-8*c.digits)&63))
		}
		n := 20 + c.digits
		d[n], d[n+1], at[i] = 'Z', ',', uint32(start+n+2)
	}
}

// seek sets the prefix to the second of ts, and reports whether RFC 3339 can represent it.
func (c *Clock) seek(ts int64) bool {
	second, fraction := floorDiv(ts, c.per)
	if second < yearZero || second >= yearAfter {
		return false
	}
	c.from, c.to = ts-fraction, ts-fraction+c.per
	day, s := floorDiv(second, secondsPerDay)
	if day != c.day {
		c.day = day
		time.Unix(second, 0).UTC().AppendFormat(c.prefix[:0], time.RFC3339)
		c.prefix[19] = '.'
	}
	const colons = (':'-'0')<<16 | (':'-'0')<<40 // turns "09030000" into "09:30:00"
	binary.LittleEndian.PutUint64(c.prefix[11:], digits.Eight(uint32(s/3600*1e6+s/60%60*1e3+s%60))+colons)
	return true
}

// AppendTime appends one time: see Clock.
func AppendTime(b []byte, ts int64, u schema.Unit) []byte { return NewClock(u).Append(b, ts) }

// floorDiv divides, rounding down, so that the remainder is never negative.
func floorDiv(a, b int64) (q, r int64) {
	q, r = a/b, a%b
	if r < 0 {
		q, r = q-1, r+b
	}
	return q, r
}
