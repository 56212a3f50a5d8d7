package store

import (
	"slices"
	"testing"

	"example.com/ledger/stream"
)

func TestNoLoopEndsWithAnErrorThatIsSkipped(t *testing.T) {
	for _, last := range []error{&stream.RewoundError{From: 2}, &stream.DroppedError{To: 2}} {
		steps := func(yield func(Records, error) bool) {
			_ = yield(Records{Cursor: Cursor{{}}}, last) && yield(Records{}, last)
		}
		var skipped []bool
		for _, err := range withFinalError(steps) {
			skipped = append(skipped, isSkippable(err))
		}
		if want := []bool{true, true, false}; !slices.Equal(skipped, want) {
			t.Errorf("%v: the steps are skipped as %v, want %v", last, skipped, want)
		}
	}
}
