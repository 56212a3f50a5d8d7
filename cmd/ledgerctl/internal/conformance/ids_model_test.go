package conformance

import (
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"example.com/ledger/store"
)

// idFields come before side, so that integers follow them. A segment file stores the second name shortened.
const idFields = "--field uid:uuid --field client_order_id:char24 "

// clientIDs share words in every position, so a comparison that leaves out a word confuses two of them.
var clientIDs = []string{"", "DESK-20261012-0000000001", "DESK-20261012-0000000002", "DESK-20261013-0000000001",
	"PROP-20261012-0000000001", "DESK-202", "0001", "é東"}

// The ids of a record are empty where it has none. No two records have the same uid.
type ids struct{ uid, client string }

// uidOf returns a UUID that shares each of its halves with others.
func uidOf(i int) string {
	if i%7 == 3 {
		return ""
	}
	return fmt.Sprintf("%08x-0000-4000-8000-%012x", 0x33333333*uint32(i%5), i/5)
}

func idsOf(i int, random *rand.Rand) *ids {
	return &ids{uidOf(i), clientIDs[random.IntN(len(clientIDs))]}
}

func haveIDs(rs []record) bool { return len(rs) > 0 && rs[0].ids != nil }

func (f *fixture) fields() string {
	if !f.hasIDs {
		return fields
	}
	return strings.Replace(fields, "--field side", idFields+"--field side", 1)
}

func byUID(r record) string    { return r.ids.uid }
func byClient(r record) string { return r.ids.client }

// having leaves out the records without that ID, as aggregates and joins do.
func having(rs []record, id func(record) string) []record {
	return filter(rs, func(r record) bool { return id(r) != "" })
}

// groupByID returns the groups in the order of their IDs' bytes.
func groupByID(rs []record, id func(record) string) (groups [][]record) {
	byID := map[string][]record{}
	for _, r := range rs {
		byID[id(r)] = append(byID[id(r)], r)
	}
	for _, k := range slices.Sorted(maps.Keys(byID)) {
		groups = append(groups, byID[k])
	}
	return groups
}

// An orderWithIDs is an order in a stream with idFields.
type orderWithIDs struct {
	Seq           uint64
	TS            int64
	Order         uint32
	_             uint32
	Px, Qty, Fee  int64
	Sym           uint16
	Account       uint32
	UID           [16]byte
	ClientOrderID [24]byte
	Side, Kind    uint8
	_             [6]byte
}

// uuidBytes and uuidText do without the product's conversions, which they check.
func (c *cell) uuidBytes(text string) (id [16]byte) {
	_, err := hex.Decode(id[:], []byte(strings.ReplaceAll(text, "-", "")))
	c.ok(err)
	return id
}

func uuidText(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// decode returns the records of a step, and the IDs of each, which are nil in a stream without any.
func (p program) decode(step store.Records) (orders []order, all []*ids) {
	if !p.hasIDs {
		orders, err := p.typed().Decode(step)
		p.ok(err)
		return orders, make([]*ids, len(orders))
	}
	typed, err := store.Bind[orderWithIDs](p.s)
	p.ok(err)
	decoded, err := typed.Decode(step)
	p.ok(err)
	for _, o := range decoded {
		orders = append(orders, order{Seq: o.Seq, TS: o.TS, Order: o.Order, Px: o.Px, Qty: o.Qty, Fee: o.Fee,
			Sym: o.Sym, Account: o.Account, Side: o.Side, Kind: o.Kind})
		all = append(all, &ids{uuidText(o.UID), strings.TrimRight(string(o.ClientOrderID[:]), "\x00")})
	}
	return orders, all
}

// appendWithIDs gives each order the IDs of its record.
func (p program) appendWithIDs(orders []order, rs []record) result {
	wide := make([]orderWithIDs, len(orders))
	for i, o := range orders {
		wide[i] = orderWithIDs{TS: o.TS, Order: o.Order, Px: o.Px, Qty: o.Qty, Fee: o.Fee, Sym: o.Sym,
			Account: o.Account, UID: p.uuidBytes(rs[i].ids.uid), Side: o.Side, Kind: o.Kind}
		copy(wide[i].ClientOrderID[:], rs[i].ids.client)
	}
	typed, err := store.Bind[orderWithIDs](p.s)
	p.ok(err)
	return appendValues(p, typed, wide)
}
