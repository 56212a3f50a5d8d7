package flow

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// SessionRecords is the number of records that a Market makes from the open to the close.
	SessionRecords = 500_000
	// MarketPause is the shortest time between two records of a Market.
	MarketPause = 2 * time.Microsecond

	sessionMinutes = 390 // 9:30 to 16:00
)

// hours says when each record of a Market is due. That depends only on the record's number, so a longer day begins
// with the shorter one, and a saved position needs nothing from here.
type hours struct {
	session int                       // counted from 0
	open    time.Time                 // of that session
	first   [sessionMinutes + 1]int64 // of each minute, the number of its first record in the session
}

// newHours shares a session's records among its minutes.
func newHours(open time.Time, random *rand.Rand) *hours {
	h := &hours{open: open}
	for minute := range sessionMinutes {
		// The first minutes are about four times as busy as noon, and the last ones three times.
		weight := 100 + 10_000/(20+minute) + 5_000/(15+sessionMinutes-minute)
		h.first[minute+1] = h.first[minute] + int64(weight*(50+random.IntN(100)))
	}
	total := h.first[sessionMinutes]
	for minute := range h.first {
		h.first[minute] = h.first[minute] * SessionRecords / total
	}
	return h
}

// due returns a time, in nanoseconds since 1970, within the part of its minute that belongs to a record.
func (h *hours) due(seq uint64, random *rand.Rand) int64 {
	n := int64(seq % SessionRecords)
	next, _ := slices.BinarySearch(h.first[:], n+1)
	minute := next - 1
	share := int64(time.Minute) / (h.first[next] - h.first[minute])
	start := h.opening(int(seq / SessionRecords)).Add(time.Duration(minute) * time.Minute)
	return start.UnixNano() + (n-h.first[minute])*share + random.Int64N(share/2)
}

// opening returns the start of a session, which is not before the last one asked for. Sessions are on weekdays.
func (h *hours) opening(session int) time.Time {
	for h.session < session {
		h.open = h.open.AddDate(0, 0, 1)
		if h.open.Weekday() != time.Saturday && h.open.Weekday() != time.Sunday {
			h.session++
		}
	}
	return h.open
}
