package fix

import (
	"fmt"
	"math/big"
	"slices"
)

// entriesMax bounds the reports of one message.
const entriesMax = 1000

// A group is a repeating group of which each entry is a trade.
type group struct {
	count slot
	first int32 // the tag that begins an entry
	// renamed has the tags of an entry that stand for those of a plain report. Earlier ones win.
	renamed [][2]int32
	// own are further tags that never apply to another entry. Without a data dictionary, nothing else says where the
	// last entry ends.
	own []int32
}

var (
	fillGroup = group{count: noFills, first: 1363, renamed: [][2]int32{{1363, 17}, {1364, 31}, {1365, 32}}}
	legGroup  = group{count: noLegs, first: 600, renamed: [][2]int32{{600, 55}, {601, 65}, {602, 48}, {603, 22},
		{608, 461}, {609, 167}, {610, 200}, {611, 541}, {612, 202}, {1358, 201}, {620, 107}, {624, 54}, {556, 15},
		{614, 231}, {587, 63}, {588, 64}, {637, 31}, {1418, 32}, {687, 32}}}
	sideGroup = group{count: noSides, first: 54,
		renamed: [][2]int32{{1427, 17}, {1009, 32}, {752, 442}, {1154, 15}, {1155, 120}},
		own:     []int32{1, 11, 12, 14, 37, 38, 41, 44, 109, 440, 447, 448, 452, 453}}
)

// A splitGroup has the entries of one message, which share its fees.
type splitGroup struct {
	whole   *Message
	entries []*Message     // those that count
	inside  map[int32]bool // the tags that each entry has for itself
	bounds  []*big.Rat     // the quantity before each entry, and that of all; nil until it is needed
}

// split returns a message for each entry, which also has the fields outside the group.
func (g *group) split(m *Message) ([]*Message, error) {
	var starts []int
	for i, f := range m.fields {
		if f.tag == g.first && f.start > m.slots[g.count].start {
			starts = append(starts, i)
		}
	}
	if count, _ := wholeNumber(m.value(g.count)); count != int64(len(starts)) {
		return nil, m.wrong(g.count, fmt.Errorf("%d entries that begin with tag %d follow", len(starts), g.first))
	}
	if len(starts) > entriesMax {
		return nil, m.wrong(g.count, fmt.Errorf("a group can have at most %d entries", entriesMax))
	}
	if len(starts) == 0 {
		return nil, nil
	}
	last := starts[len(starts)-1]
	inside := map[int32]bool{}
	for _, f := range m.fields[starts[0]:last] {
		inside[f.tag] = true
	}
	shared := slices.Clone(m.fields[:starts[0]])
	for _, f := range m.fields[last:] {
		if !inside[f.tag] && !slices.Contains(g.own, f.tag) {
			shared = append(shared, f)
		}
	}
	all := &splitGroup{whole: m, inside: inside}
	for i, end := range append(starts[1:], len(m.fields)) {
		if end == len(m.fields) { // this entry has what follows the group already, such as the legs
			shared = shared[:starts[0]]
		}
		part := g.entry(m, m.fields[starts[i]:end], shared)
		part.group, part.own = all, m.fields[starts[i]:end]
		all.entries = append(all.entries, part)
	}
	for _, f := range m.fields[last:] {
		if g.count == noSides && (f.tag == commissionTag || f.tag == miscFeeAmtTag) {
			inside[f.tag] = true
		}
	}
	return all.entries, nil
}

func (g *group) entry(m *Message, own, shared []field) *Message {
	part := &Message{raw: m.raw, habits: m.habits, err: m.err, source: m.source, unusual: true, isEntry: true}
	for _, pair := range g.renamed {
		if i := slices.IndexFunc(own, func(f field) bool { return f.tag == pair[0] }); i >= 0 {
			part.addMissing([]field{{pair[1], own[i].extent}})
		}
	}
	part.addMissing(own)
	part.addMissing(shared)
	for _, s := range []slot{senderCompID, targetCompID, sendingTime, possDupFlag, possResend} {
		part.slots[s] = m.slots[s] // they may be those of a wrapper
	}
	return part
}

// addMissing adds the fields whose slots were empty before the call, and those that have no slot.
func (m *Message) addMissing(fields []field) {
	before := m.slots
	for _, f := range fields {
		s := noSlot
		if int(f.tag) < len(roles) {
			s = roles[f.tag].slot
		}
		if before[s].start != 0 && s != partyID {
			continue
		}
		m.fields = append(m.fields, f)
		if s != noSlot {
			m.fill(s, f.extent)
		}
	}
}
