package query

import (
	"slices"
	"sort"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Where each order counts its ExecIDs from 1, thousands of busts have the ref 1, and thousands of fills the exec 1.
// Comparing each with each would take quadratic time. But a target is chosen by what it shares with the amendment, and
// among equals by time. So the fills are put on shelves: one for each order and day, one for each day and symbol, and
// so on. An amendment is compared only with a few records of each shelf that it would be on itself: those just before
// it, the last ones, and the first. The best target is among them, and so is an equal one that makes it ambiguous.

// crowdedAbove is how many amendments with one ID are compared with every record that has it. Tests lower it.
var crowdedAbove = 32

// shelfNeighbors is how many records in a row are taken from a shelf.
const shelfNeighbors = 3

// A crowd has the amendments with one ID, and the records that they may name.
type crowd struct {
	amendments []*chainLink
	named      []*chainLink // in the order of the scan; only if the amendments are more than crowdedAbove
}

// A shelfLabel has what some records have in common. The fields that it does not compare are zero.
type shelfLabel struct {
	compared          int // tells apart the labels of one record
	order, client     string
	day, sym, px, qty uint64
}

// A recordClass has the traits by which a reference accepts or prefers a record, whatever it shares with it. Each
// class has its own shelves, so that busts or copies cannot hide a fill.
type recordClass struct {
	session                                uint64
	flags                                  int64
	side                                   shapes.Side
	isCopy, isAmendable, repeatsID         bool
	capture, hasOrder, hasClient, isOpened bool
}

// appendLabels appends a label for each combination of values that a record can share with its amendment.
func (c *executionChains) appendLabels(labels []shelfLabel, l *chainLink) []shelfLabel {
	first := len(labels)
	for _, label := range [...]shelfLabel{{order: l.order, day: l.day}, {order: l.order}, {day: l.day}, {}} {
		for _, sym := range [...]uint64{0, l.sym} {
			label.sym = sym
			withPrice, withQuantity, withBoth := label, label, label
			withPrice.px = l.px
			withQuantity.qty = l.qty
			withBoth.px, withBoth.qty = l.px, l.qty
			labels = append(labels, label, withPrice, withQuantity, withBoth)
		}
	}
	labels = append(labels, shelfLabel{order: l.order, day: l.day, sym: l.sym, client: textOf(c.roles.client, l.rec)})
	for i := range labels[first:] {
		labels[first+i].compared = i
	}
	return labels
}

func (c *executionChains) classOf(t *chainLink) recordClass {
	r := c.roles
	return recordClass{session: t.session, flags: t.flags, side: t.side, isCopy: r.isCopy(t.rec),
		isAmendable: r.amendable(t), repeatsID: r.repeatsID(t), capture: t.capture, hasOrder: t.order != "",
		hasClient: !isZeroBytes(roleBytes(r.client, t.rec)), isOpened: c.inOpening(&t.tradeRecord)}
}

// appendWanted appends the labels of an amendment, and those of its target so far, whose other side it may need.
func (c *executionChains) appendWanted(labels []shelfLabel, l *chainLink) []shelfLabel {
	labels = c.appendLabels(labels, l)
	if l.target.link != nil {
		labels = c.appendLabels(labels, l.target.link)
	}
	return labels
}

// A shelf has indexes in crowd.named, by time.
type shelf struct {
	class   recordClass
	records []int32
}

// shelve returns the shelves that the amendments of a crowd will look at.
func (c *executionChains) shelve(all *crowd) map[shelfLabel]*[]shelf {
	shelves := map[shelfLabel]*[]shelf{}
	var labels []shelfLabel
	for _, l := range all.amendments {
		labels = c.appendWanted(labels[:0], l)
		for _, label := range labels {
			if shelves[label] == nil {
				shelves[label] = new([]shelf)
			}
		}
	}
	byTime := make([]int32, len(all.named))
	for i := range byTime {
		byTime[i] = int32(i)
	}
	slices.SortFunc(byTime, func(x, y int32) int {
		return compareByTime(&all.named[x].tradeRecord, &all.named[y].tradeRecord)
	})
	for _, i := range byTime {
		class := c.classOf(all.named[i])
		labels = c.appendLabels(labels[:0], all.named[i])
		for _, label := range labels {
			if list := shelves[label]; list != nil {
				*list = putOnShelf(*list, class, i)
			}
		}
	}
	return shelves
}

func putOnShelf(list []shelf, class recordClass, record int32) []shelf {
	for i := range list {
		if list[i].class == class {
			list[i].records = append(list[i].records, record)
			return list
		}
	}
	return append(list, shelf{class, []int32{record}})
}

// appendNeighbors appends the records of a shelf that an amendment is compared with.
func (all *crowd) appendNeighbors(found, records []int32, l *chainLink) []int32 {
	later := sort.Search(len(records), func(i int) bool {
		return schema.Time(all.named[records[i]].rec) > schema.Time(l.rec)
	})
	found = append(found, records[0])
	found = append(found, records[max(later-shelfNeighbors, 0):later]...)
	return append(found, records[max(len(records)-shelfNeighbors, later):]...)
}

// eachNeighbor visits each amendment of a crowd with the records that may be its best target.
func (c *executionChains) eachNeighbor(all *crowd, visit func(l, t *chainLink)) {
	if len(all.named) <= crowdedAbove {
		for _, t := range all.named {
			for _, l := range all.amendments {
				visit(l, t)
			}
		}
		return
	}
	shelves := c.shelve(all)
	var labels []shelfLabel
	var found []int32
	for _, l := range all.amendments {
		labels, found = c.appendWanted(labels[:0], l), found[:0]
		for _, label := range labels {
			for _, s := range *shelves[label] {
				found = all.appendNeighbors(found, s.records, l)
			}
		}
		slices.Sort(found)
		for _, i := range slices.Compact(found) {
			visit(l, all.named[i])
		}
	}
}
