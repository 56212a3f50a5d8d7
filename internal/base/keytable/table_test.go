package keytable

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/budget"
)

func TestAgainstAMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	styles := []func(i int) uint64{
		func(int) uint64 { return r.Uint64N(9) - 4 },
		func(int) uint64 { return r.Uint64N(9) + math.MaxInt64 - 4 },
		func(int) uint64 { return math.MaxInt64 - r.Uint64N(500) },
		func(int) uint64 { return r.Uint64N(9000) },
		func(int) uint64 { return r.Uint64() >> r.UintN(64) },
		func(i int) uint64 { return uint64(i / 3) },
		func(i int) uint64 { return uint64(-i) },
		func(i int) uint64 { return uint64(i/1500)<<40 + r.Uint64N(50) },
	}
	for range 100 {
		width, mem := r.IntN(4), budget.New(nil, 1<<30)
		table, model := New(width, []uint64{7}, mem), map[[3]uint64]uint32{}
		style, size := r.Perm(len(styles)), []int{3, 30, 1500}[r.IntN(3)]
		for at := 0; at < 2500; at += size {
			keys, rows := make([][]uint64, width), make([][3]uint64, size)
			for i := range rows {
				for c := range keys {
					rows[i][c] = styles[style[c]](at + i)
					keys[c] = append(keys[c], rows[i][c])
				}
			}
			checkBatch(t, table, model, keys, rows)
		}
		ids, err := table.Sorted([]bool{true})
		sorted := slices.SortedFunc(maps.Keys(model), func(a, b [3]uint64) int {
			return cmp.Or(cmp.Compare(int64(a[0]), int64(b[0])), slices.Compare(a[1:], b[1:]))
		})
		if err != nil || !slices.EqualFunc(ids, sorted, func(id uint32, k [3]uint64) bool { return model[k] == id }) {
			t.Fatalf("styles %v: wrong order, %v", style[:width], err)
		}
		if table.Free(); mem.Used() != int64(4*len(ids)) {
			t.Fatalf("%d bytes are reserved for %d ids", mem.Used(), len(ids))
		}
	}
}

func checkBatch(t *testing.T, table *Table, model map[[3]uint64]uint32, keys [][]uint64, rows [][3]uint64) {
	ids := make([]uint32, len(rows))
	table.Lookup(keys, ids)
	for i, id := range ids {
		if want, ok := model[rows[i]]; ok && id != want || !ok && id != Absent {
			t.Fatalf("Lookup(%v) = %d, want %d, %v", rows[i], id, want, ok)
		}
	}
	if err := table.Insert(keys, ids); err != nil {
		t.Fatal(err)
	}
	for i, id := range ids {
		want, ok := model[rows[i]]
		if ok && id != want || !slices.Equal(table.Key(id), rows[i][:len(keys)]) || table.Value(id)[0] != 7 {
			t.Fatalf("Insert(%v) = %d, with key %v", rows[i], id, table.Key(id))
		}
		model[rows[i]] = id
	}
}

func TestKeysWithOneHash(t *testing.T) {
	keys, rows := make([][]uint64, 2), make([][3]uint64, 200)
	for i := range rows {
		a := uint64(i % 150)
		rows[i] = [3]uint64{a, mix(seed, a)} // the second word cancels the first
		keys[0], keys[1] = append(keys[0], a), append(keys[1], rows[i][1])
	}
	table, model := New(2, []uint64{7}, budget.New(nil, 1<<20)), map[[3]uint64]uint32{}
	checkBatch(t, table, model, keys, rows[:10])
	checkBatch(t, table, model, keys, rows[:shortBatch])
	checkBatch(t, table, model, keys, rows)
	if table.Len() != 150 {
		t.Fatalf("%d keys, want 150", table.Len())
	}
}

func TestWrongExpectationsLoseNoKey(t *testing.T) {
	const keys = 5000
	for _, expected := range []int{10, keys / 2, 4 * keys, 1 << 24} { // the last exceeds the budget
		table := NewShard(2, nil, budget.New(nil, 8<<20))
		for i := range 2 * keys {
			if i == 100 {
				table.Expect(expected)
			}
			key, id := uint64(i%keys), []uint32{0}
			err := table.Insert([][]uint64{{key / 200 << 40}, {key}}, id) // the first 200 fit a direct index
			if err != nil || uint64(id[0]) != key {
				t.Fatalf("expecting %d keys: key %d has the id %d, %v", expected, key, id[0], err)
			}
		}
	}
}
