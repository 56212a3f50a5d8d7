package query

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// gapText prints a gap as "previous-next", a reset as "previous/next" and an unverified gap as "?".
func gapText(t *testing.T, q *Query, o GapOptions) string {
	o.Field = "n"
	found := orPanic(q.Gaps(t.Context(), o))
	words := slices.Repeat([]string{"?"}, found.Unverified)
	for _, g := range found.List {
		sign := map[bool]string{false: "-", true: "/"}[g.Reset]
		words = append(words, fmt.Sprint(g.Previous.Number, sign, g.Next.Number))
	}
	return strings.Join(words, " ")
}

func TestGapsAndResets(t *testing.T) {
	cases := []struct {
		numbers []int64
		rule    Resets
		want    string
	}{
		{nil, ResetsAuto, ""},
		{[]int64{5, 0, 6, 6, -1, 9}, ResetsAuto, "6-9"},
		{[]int64{1, 5, 6, 7, 8, 3}, ResetsAuto, "1-3 3-5"},
		{[]int64{3, 1, 2, 4}, ResetsAuto, ""},
		{[]int64{1, 2, 3, 5, 6, 1, 2, 4}, ResetsAuto, "3-5 6/1 2-4"},
		{[]int64{1, 3, 4, 5, 6, 1, 2, 8}, ResetsAuto, "6-8"},
		{[]int64{98, 100, 1, 99, 2, 4}, ResetsAuto, "100/1 2-4"},
		{[]int64{99, 100, 1, 100, 1, 2}, ResetsAuto, "100/1"},
		{[]int64{1, 2, 3, 1, 2, 3, 5, 1, 2}, ResetsAuto, "3/1 3-5 5/1"},
		{[]int64{99, 100, 1, 2}, ResetsNever, "2-99"},
		{[]int64{7, 9, 9, 8, 10}, ResetsAlways, "7-9 9/8 8-10"},
	}
	var records []keyedRecord
	for key, c := range cases {
		for _, n := range c.numbers {
			records = append(records, keyedRecord{0, int64(key), n})
		}
	}
	v := largeKeyed.snapshot(t, records)
	for key, c := range cases {
		if got := gapText(t, From(v).Where(Eq("key", key)), GapOptions{Resets: c.rule}); got != c.want {
			t.Errorf("%v: got %q, want %q", c.numbers, got, c.want)
		}
	}
}

func TestGapsMatchModel(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	var data [2][]keyedRecord
	var numbers [3][]int64
	for i := range 12_000 {
		key := random.Int64N(3)
		n := 1 + []int64{random.Int64N(2000), int64(i/3) + random.Int64N(9), int64(12_000 - i)}[key]
		data[i%2], numbers[key] = append(data[i%2], keyedRecord{int64(i), key - 1, n}), append(numbers[key], n)
	}
	var want []string
	for _, list := range numbers {
		slices.Sort(list)
		for i, n := range list[1:] {
			if n > list[i]+1 {
				want = append(want, fmt.Sprint(list[i], "-", n))
			}
		}
	}
	q := From(largeKeyed.snapshot(t, data[0]), largeKeyed.snapshot(t, data[1])).By("key")
	if got := gapText(t, q, GapOptions{Resets: ResetsNever}); got != strings.Join(want, " ") {
		t.Errorf("got %s, want %s", got, want)
	}
	if _, err := q.MaxMemory(1<<17).Gaps(t.Context(), GapOptions{Field: "n"}); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v, want ErrMemory", err)
	}
}

func TestDroppedRecordsAreNotVenueGaps(t *testing.T) {
	a := smallKeyed.snapshot(t, []keyedRecord{{1, 1, 1}, {3, 1, 3}, {-1, 1, 4}, {-1, 1, 6}, {8, 1, 8}, {10, 1, 10}})
	b := smallKeyed.snapshot(t, []keyedRecord{{5, 2, 5}, {7, 2, 7}})
	for want, q := range map[string]*Query{
		"? 1-3 8-10": From(a), "? ? 1-3 8-10": From(a, b), "? 1-3 8-10 5-7": From(a, b).By("key"),
	} {
		if got := gapText(t, q, GapOptions{PartitionKey: "key"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
