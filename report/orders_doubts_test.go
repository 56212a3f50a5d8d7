package report

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// filledOrders returns a stream of filled orders, named by their numbers. Order 7 then has the bust of an unknown fill.
func filledOrders(t *testing.T, count int) *executionFeed {
	var records []shapes.Execution
	for i := range count {
		ts, id := int64(i), fmt.Sprint(i)
		records = append(records, reported(ts, shapes.New, "n"+id, id, 5), reported(ts, shapes.Execute, "f"+id, id, 5))
	}
	records = append(records, busting(int64(count), "b", "lost", "7"))
	feed := newExecutionFeed(t)
	typed, err := stream.Bind[shapes.Execution](feed.Stream)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := typed.Append(records); err != nil {
		t.Fatal(err)
	}
	return feed
}

func TestFiltersSelectAnOrderThatABustLeavesUnknown(t *testing.T) {
	for _, count := range []int{10, 40_000} { // the longer list evicts closed orders
		feed := filledOrders(t, count)
		for _, c := range []struct {
			args Args
			want []string
		}{
			{Args{"open": "1"}, []string{"7 unknown"}},
			{Args{"where": "status == open"}, []string{"7 unknown"}},
			{Args{"where": "status == unknown"}, []string{"7 unknown"}},
			{Args{"where": "status != filled"}, []string{"7 unknown"}},
			{Args{"where": "status == cancelled"}, nil},
			{Args{"open": "1", "where": "qty > 5"}, nil},
			{Args{"open": "1", "to": fmt.Sprint(2 * count)}, nil},
			{Args{"open": "1", "amendments": "ignore", "where": `order == "8"`}, nil},
		} {
			var table Table
			err := Run(t.Context(), feed, Request{"orders", c.args}, &table, Options{MaxMemory: 32 << 20})
			var got []string
			for _, row := range table.Rows {
				got = append(got, row[0]+" "+row[10])
			}
			isRightError := err == nil
			if c.want != nil {
				isRightError = errors.Is(err, ErrUndecided)
			}
			if !slices.Equal(got, c.want) || !isRightError {
				t.Errorf("%d orders, %v: %q, %v; want %q", count, c.args, got, err, c.want)
			}
		}
	}
}
