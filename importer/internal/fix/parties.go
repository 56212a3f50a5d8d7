package fix

import (
	"hash/maphash"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// An exchange's log reports each trade to its buyer and to its seller. A record has no room for the ID that both
// reports share, so the History marks the second of them, and a volume leaves that one out.

var matchSeed = maphash.MakeSeed()

// matchOf returns a hash of the ID that a report shares with the other party's, or 0 if it has none.
func matchOf(m *Message) uint64 {
	candidates := []slot{trdMatchID, tradeID, tradeReportID, execID}
	if m.source&fixrecord.Capture == 0 { // the last two are shared only in a message that has both sides
		candidates = candidates[:2]
	}
	for _, s := range candidates {
		if id := m.value(s); !isZero(id) && !isPlaceholder(id) {
			return maphash.Bytes(matchSeed, id)
		}
	}
	return 0
}

// isPlaceholder reports whether an ID is what a sender writes if a tag is required and has no value.
func isPlaceholder(id []byte) bool {
	return slices.ContainsFunc(fixrecord.Placeholders, func(none string) bool {
		return len(id) == len(none) && strings.EqualFold(asString(id), none)
	})
}

// isSecondParty remembers the side of a fill's trade, and reports whether the other side was first. It must also see
// the fills that the stream has, so that an import that continues gives the same records.
func (h *History) isSecondParty(today *tradingDay, rec []byte, r *Report) bool {
	side := shapes.Side(h.get(rec, &h.side))
	if r.match == 0 || side > shapes.Sell || !h.isFill(rec) || !h.holdsDoubts() {
		return false
	}
	trade := r.match
	for _, value := range [...]int64{h.get(rec, &h.sym), h.get(rec, &h.px), h.get(rec, &h.qty)} {
		trade = (trade ^ trade>>29 ^ uint64(value)) * spread
	}
	first, isKnown := today.firstSides.Put(trade)
	if !isKnown {
		*first = side
	}
	return *first != side
}

// markSecondParty adds the mark to what the History has made of an admitted record, if that is still a fill.
func (h *History) markSecondParty(rec []byte, r *Report) {
	mark := int64(fixrecord.SecondParty)
	switch {
	case !h.isFill(rec):
	case r.Change == nil:
		h.mark(rec, r, mark)
	case !r.Change.IsProvisional():
		h.mark(rec, r, mark|r.Change.set)
	}
}
