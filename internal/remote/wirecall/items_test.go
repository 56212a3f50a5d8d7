package wirecall

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

func TestSentinelsCross(t *testing.T) {
	for name, sentinel := range sentinels {
		sent := fmt.Errorf("context: %w", sentinel)
		b, err := AppendJSON(nil, KindFailure, NewFailure(sent, strings.Clone))
		item, _, _ := Cut(b)
		got := new(Failure)
		if err != nil || item.JSON(got) != nil || !errors.Is(got, sentinel) || got.Error() != sent.Error() {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// FuzzItems checks that no decoder panics, and that accepted steps and rows survive another round.
func FuzzItems(f *testing.F) {
	sch := shapes.FillSchema()
	step := store.FromRows(sch, make([]byte, 2*sch.Width()), []int{1, 0})
	step.Cursor = store.Cursor{{End: 1}, {End: 2}}
	seed, _ := AppendStep(nil, step)
	f.Add(seed)
	f.Add([]byte("\x06\x03\x00\x00\x00\x01a\x00"))
	seed, _ = AppendJSON(nil, KindFailure, NewFailure(&report.ArgumentError{Text: "a", Pos: 1}, strings.Clone))
	f.Add(seed)
	seed, _ = AppendJSON(nil, KindValue, Request{Op: OpCreate, Config: store.Config{Schema: sch}})
	f.Add(seed)
	f.Fuzz(func(t *testing.T, b []byte) {
		item, _, _ := Cut(b)
		if step, err := item.Step(sch); err == nil {
			if again, err := AppendStep(nil, step); err != nil || !bytes.Equal(again[itemHeader:], item.Data) {
				t.Errorf("the step became %x, %v", again, err)
			}
		}
		var row, again report.Row
		if item.Row(&row, 2) == nil {
			copied, _, _ := Cut(AppendRow(nil, &row))
			if err := copied.Row(&again, 2); err != nil || !bytes.Equal(row.Cell(1), again.Cell(1)) {
				t.Errorf("the row became %v, %v", again, err)
			}
		}
		_ = item.JSON(new(Request))
		if failure := new(Failure); item.JSON(failure) == nil {
			if e, ok := errors.AsType[*report.ArgumentError](failure); ok && (e.Pos < 0 || e.Pos > len(e.Text)) {
				t.Errorf("position %d in %q", e.Pos, e.Text)
			}
		}
	})
}
