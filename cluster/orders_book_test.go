package cluster

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// orderID returns the ID of order n. The bits of n are dealt to the words in turn, so every word also occurs in
// other IDs, and only all words together identify the order.
func orderID(kind schema.Kind, n int) string {
	parts := make([]int, kind.Size()/8)
	for bit := 0; n>>bit > 0; bit++ {
		parts[bit%len(parts)] |= (n >> bit & 1) << (bit / len(parts))
	}
	if kind == schema.UUID {
		return fmt.Sprintf("%08x-0000-4000-8000-%012x", parts[0], parts[1])
	}
	var id []byte
	for _, part := range parts[1:] {
		id = fmt.Appendf(id, "%07d-", part)
	}
	return string(fmt.Append(id, parts[0]))
}

// putOrder fills a record without the conversions of package schema. It sets the IDs for which has is true.
func putOrder(t *testing.T, rec []byte, members []schema.Member, n int, has func(member int) bool) {
	schema.PutTime(rec, int64(n))
	for i, m := range members {
		switch {
		case !m.Kind.IsID():
			binary.LittleEndian.PutUint64(m.Bytes(rec), uint64(n))
		case !has(i):
		case m.Kind == schema.UUID:
			digits := strings.ReplaceAll(orderID(m.Kind, n), "-", "")
			if _, err := hex.Decode(m.Bytes(rec), []byte(digits)); err != nil {
				t.Fatal(err)
			}
		default:
			copy(m.Bytes(rec), orderID(m.Kind, n))
		}
	}
}

// findOrders returns the sequence number and the columns of each record that matches, as sorted lines.
func findOrders(t *testing.T, snap *stream.Snapshot, where string, columns ...string) (lines []string) {
	t.Helper()
	p, err := query.ParseWhere(snap.Schema(), where)
	if err != nil {
		t.Fatal(err)
	}
	for rows, err := range query.From(snap).Where(p).Rows(t.Context(), columns...) {
		if err != nil {
			t.Fatal(err)
		}
		for i := range rows.Len() {
			line := fmt.Append(nil, rows.Seq(i))
			for c := range columns {
				line = rows.AppendID(append(line, ' '), i, c)
				line = rows.At(i, c).Append(line)
			}
			lines = append(lines, string(line))
		}
	}
	slices.Sort(lines)
	return lines
}

// An orderBook is the naive model of a stream of orders. Its fields are qty and then IDs.
type orderBook struct {
	fields   []schema.Field // every field there ever was, under its newest name; a slot is an index of it
	versions []orderVersion
	acked    map[int]bookedOrder // by the order's number
	unused   []int               // numbers that no order has
}

type orderVersion struct {
	schema *schema.Schema
	slots  []int // of its members
}

type bookedOrder struct {
	seq stream.Seq
	ids map[int]string // by slot
}

func (k *orderBook) newest() orderVersion { return k.versions[len(k.versions)-1] }

func (k *orderBook) addVersion(t *testing.T, slots []int) {
	var fields []schema.Field
	for _, slot := range slots {
		fields = append(fields, k.fields[slot])
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	if err != nil {
		t.Fatal(err)
	}
	k.versions = append(k.versions, orderVersion{s, slots})
}

// check looks up every order, and as many that were never written, by each ID field.
func (k *orderBook) check(t *testing.T, place string, snap *stream.Snapshot, rng *rand.Rand) {
	t.Helper()
	if int(snap.End()) != len(k.acked) || !snap.Schema().Equal(k.newest().schema) {
		t.Fatalf("%s has %d records of %v, want %d of %v", place, snap.End(), snap.Schema(), len(k.acked),
			k.newest().schema)
	}
	numbers := append(slices.Sorted(maps.Keys(k.acked)), k.unused[:len(k.acked)]...)
	rng.Shuffle(len(numbers), func(i, j int) { numbers[i], numbers[j] = numbers[j], numbers[i] })
	for _, slot := range k.newest().slots[1:] {
		for list := range slices.Chunk(numbers, 300+rng.IntN(700)) {
			k.lookUp(t, place, snap, slot, list)
		}
		for range longtest.Short(2, 10) {
			k.lookUp(t, place, snap, slot, []int{numbers[rng.IntN(len(numbers))]})
		}
	}
}

func (k *orderBook) lookUp(t *testing.T, place string, snap *stream.Snapshot, slot int, numbers []int) {
	t.Helper()
	var quoted, columns, want []string
	field, slots := k.fields[slot], k.newest().slots
	for _, n := range numbers {
		quoted = append(quoted, `"`+orderID(field.Kind, n)+`"`)
		if order := k.acked[n]; order.ids[slot] != "" {
			line := fmt.Sprint(order.seq, " ", n)
			for _, s := range slots[1:] {
				line += " " + order.ids[s]
			}
			want = append(want, line)
		}
	}
	slices.Sort(want)
	for _, s := range slots {
		columns = append(columns, k.fields[s].Name)
	}
	where := field.Name + " in [" + strings.Join(quoted, ", ") + "]"
	if len(quoted) == 1 {
		where = field.Name + " == " + quoted[0]
	}
	if got := findOrders(t, snap, where, columns...); !slices.Equal(got, want) {
		t.Fatalf("%s: %.200s:\n got %d: %.500s\nwant %d: %.500s", place, where, len(got), strings.Join(got, "|"),
			len(want), strings.Join(want, "|"))
	}
}
