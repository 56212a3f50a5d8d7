package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/ledger/partition"
)

const (
	capacity = 32
	symbols  = 8
	fields   = "--unit ms --field order:u32 --field px:i64:2 --field qty:i64 --field fee:i64:2 " +
		"--field sym:u16 --field account:u32 --field side:u8 --field kind:u8" + sides
	sides = " --values side:{0=buy,1=sell}"
)

// A record is a limit order that can also be read as a fill. Symbol Sn has dictionary code n.
type record struct {
	second, order, cents, qty, sym, account, side int
	ids                                           *ids // nil if the stream has no ID fields

	part, seq    int
	segment      int // the first sequence number of its segment
	gone, tiered bool
}

// A model is every record ever appended to a stream, in append order.
type model struct {
	records      []record
	next, active []int // per partition: the next sequence number, and the first that is not sealed
	hasIDs       bool
}

type gap struct{ from, to int }

func sortGaps(gaps []gap) []gap {
	slices.SortFunc(gaps, func(a, b gap) int { return cmp.Or(a.from-b.from, a.to-b.to) })
	return gaps
}

func timestamp(second int) string {
	return time.Date(2020, 1, 6, 10, 0, second, 0, time.UTC).Format("2006-01-02T15:04:05.000Z")
}

func price(cents int) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }
func symbol(code int) string { return fmt.Sprint("S", code) }

// upcoming returns the next n records without appending them.
func (m *model) upcoming(n int) (rs []record) {
	for i := len(m.records); len(rs) < n; i++ {
		random := rand.New(rand.NewPCG(1, uint64(i)))
		rs = append(rs, record{second: i, order: i + 1, cents: 11100 + 25*random.IntN(8), qty: 1 + random.IntN(9),
			sym: 1 + i%symbols, account: 1 + random.IntN(3), side: random.IntN(2)})
		if m.hasIDs {
			rs[len(rs)-1].ids = idsOf(i, random)
		}
	}
	return rs
}

func (m *model) append(rs []record) {
	for _, r := range rs {
		p := partition.Of(uint64(r.sym), len(m.next))
		r.part, r.seq, r.segment = p, m.next[p], m.active[p]
		if m.next[p]++; m.next[p]-m.active[p] == capacity {
			m.active[p] = m.next[p]
		}
		m.records = append(m.records, r)
	}
}

func (m *model) seal() { copy(m.active, m.next) }

// retain removes from the disk the records before second, which must be a segment boundary.
func (m *model) retain(second int, bucket bool) {
	for i, r := range m.records {
		if r.second < second {
			m.records[i].gone, m.records[i].tiered = !bucket, bucket
		}
	}
}

// live returns the readable records. Their append order is also their time order.
func (m *model) live() []record { return filter(m.records, func(r record) bool { return !r.gone }) }

func inPartition(rs []record, p int) []record {
	return filter(rs, func(r record) bool { return r.part == p })
}

func (m *model) gaps(prefix bool) (gaps []gap) {
	for p := range m.next {
		next := 0
		for _, r := range inPartition(m.live(), p) {
			if r.seq > next && (next > 0 || prefix) {
				gaps = append(gaps, gap{next, r.seq})
			}
			next = r.seq + 1
		}
	}
	return gaps
}

func input(rs []record) string {
	text := "ts,order,px,qty,fee,sym,account,side,kind"
	if haveIDs(rs) {
		text += ",uid,client_order_id"
	}
	for _, r := range rs {
		text += fmt.Sprintf("\n%s,%d,%s,%d,111.50,%s,%d,%d,1",
			timestamp(r.second), r.order, price(r.cents), r.qty, symbol(r.sym), r.account, r.side)
		if r.ids != nil {
			text += "," + r.ids.uid + "," + r.ids.client
		}
	}
	return text + "\n"
}

func recordTable(rs []record, set bool) table {
	t := newTable("partition seq ts order px qty sym account side")
	if haveIDs(rs) {
		t.columns = append(t.columns, "uid", "client_order_id")
	}
	for i, r := range rs {
		t.add(r.part, r.seq, timestamp(r.second), r.order, price(r.cents), r.qty, symbol(r.sym), r.account, r.side)
		if r.ids != nil {
			t.rows[i]["uid"], t.rows[i]["client_order_id"] = r.ids.uid, r.ids.client
		}
	}
	return t.partitioned(set)
}

// groupBy returns the groups in key order.
func groupBy(rs []record, key func(record) int) (groups [][]record) {
	byKey := map[int][]record{}
	for _, r := range rs {
		byKey[key(r)] = append(byKey[key(r)], r)
	}
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		groups = append(groups, byKey[k])
	}
	return groups
}

func volume(rs []record) (sum int) {
	for _, r := range rs {
		sum += r.qty
	}
	return sum
}

func vwap(rs []record) string {
	sum := 0.0
	for _, r := range rs {
		sum += float64(r.cents * r.qty)
	}
	return fmt.Sprintf("%.6f", math.RoundToEven(sum*1e4/float64(volume(rs)))/1e6)
}

func totals(rs []record) table {
	t := newTable("sym count sum(qty) vwap(px,qty)")
	for _, g := range groupBy(rs, func(r record) int { return r.sym }) {
		t.add(symbol(g[0].sym), len(g), volume(g), vwap(g))
	}
	return t
}

func candles(rs []record, seconds int) table {
	t := newTable("ts open high low close volume vwap count")
	for _, g := range groupBy(rs, func(r record) int { return r.second / seconds }) {
		prices := groupBy(g, func(r record) int { return r.cents })
		t.add(timestamp(g[0].second/seconds*seconds), price(g[0].cents), price(prices[len(prices)-1][0].cents),
			price(prices[0][0].cents), price(g[len(g)-1].cents), volume(g), vwap(g), len(g))
	}
	return t
}

func levels(rs []record) table {
	t := newTable("price volume count")
	for _, g := range groupBy(rs, func(r record) int { return r.cents }) {
		t.add(price(g[0].cents), volume(g), len(g))
	}
	return t
}

func segmentsOf(rs []record) [][]record { return groupBy(rs, func(r record) int { return r.segment }) }

// segments lists the segments that have records.
func (m *model) segments() table {
	t := newTable("partition first_seq count min_ts max_ts state")
	for p := range m.next {
		for _, g := range segmentsOf(inPartition(m.live(), p)) {
			state := "sealed"
			if g[0].tiered {
				state = "tiered"
			} else if g[0].segment == m.active[p] {
				state = "active"
			}
			t.add(p, g[0].seq, len(g), timestamp(g[0].second), timestamp(g[len(g)-1].second), state)
		}
	}
	return t.partitioned(len(m.next) > 1)
}

func (m *model) stat() table {
	t := newTable("partition records segments first_seq next_seq min_ts max_ts dropped")
	for p, next := range m.next {
		rs := inPartition(m.live(), p)
		sealed := segmentsOf(filter(rs, func(r record) bool { return r.seq < m.active[p] }))
		t.add(p, len(rs), len(sealed)+1, rs[0].seq, next,
			timestamp(rs[0].second), timestamp(rs[len(rs)-1].second), next-len(rs))
	}
	return t.partitioned(len(m.next) > 1)
}
