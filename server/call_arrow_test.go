package server

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestScanAsArrow(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	config := store.Config{Schema: shapes.FillSchema(), Partitions: 2, Key: "sym"}
	check(t, s.dial("ops").Store().Create(bounded(t), "set", config))
	c := s.raw("ops")
	call := func(name, scan, arrow string) (*protocol.Result, error) {
		const format = `{"op":"scan","name":%q,"scan":%s,"arrow":%s}`
		var result protocol.Result
		var data []byte
		request := c.ask(&protocol.Call{JSON: fmt.Appendf(nil, format, name, scan, arrow)})
		for !result.Last {
			check(t, c.want(request, &result))
			data = append(data, result.Data...)
		}
		result.Data = data
		return &result, failureOf(&result)
	}
	for scan, want := range map[string][]int64{
		`{}`: {0, 1, 2}, `{"reverse":true}`: {2, 1, 0}, `{"limit":2}`: {0, 1}, `{"where":"seq != 1"}`: {0, 2},
		`{"since":9}`: nil, `{"where":"seq != 0"}`: {1, 2}, `{"where":"seq != 0","reverse":true}`: {2, 1},
		`{"where":"seq % 2 == 1"}`: {1},
	} {
		result, err := call("a", scan, `{"columns":["ts"]}`)
		check(t, err)
		if got := arrowTimes(t, result.Data); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", scan, got, want)
		}
	}
	_, err := call("a", `{}`, `{"columns":["none"]}`)
	wantError(t, "an unknown column", err, stream.ErrOption)
	_, err = call("set", `{}`, `{}`)
	wantError(t, "a set", err, stream.ErrOption)
}

// arrowTimes returns the only column of the Arrow items that a step without records follows.
func arrowTimes(t *testing.T, data []byte) (times []int64) {
	t.Helper()
	var pending []int64
	for len(data) > 0 {
		item, size, err := wirecall.Cut(data)
		if err != nil || size == 0 {
			t.Fatalf("an incomplete item: %v", err)
		}
		data = data[size:]
		if item.Kind == wirecall.KindStep {
			step, err := item.Step(shapes.FillSchema())
			if err != nil || step.Len() > 0 {
				t.Fatalf("a step has %d records: %v", step.Len(), err)
			}
			times, pending = append(times, pending...), nil
		}
		if item.Kind != wirecall.KindArrow {
			continue
		}
		r, err := ipc.NewReader(bytes.NewReader(item.Data))
		check(t, err)
		for r.Next() {
			column, ok := r.RecordBatch().Column(0).(*array.Int64)
			if !ok || r.RecordBatch().NumCols() != 1 {
				t.Fatalf("the schema is %v", r.Schema())
			}
			pending = append(pending, column.Int64Values()...)
		}
		check(t, r.Err())
		r.Release()
	}
	return times
}
