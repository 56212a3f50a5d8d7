package everywhere

import (
	"errors"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A consumer learns of records that a new partition received and dropped while it was away.
func TestConsumeReportsGapOfNewPartition(t *testing.T) {
	everywhere(t, 16, []int{2}, func(t *testing.T, f *fixture) {
		for _, part := range must(f.Parts(f.ctx)) {
			check(t, must(part.Consumer(f.ctx, "c")).Reset(f.ctx, 0))
		}
		check(t, f.Grow(f.ctx, 4))
		f.fill(0, 200)
		must(f.Seal(f.ctx))
		must(f.Retain(f.ctx, retention.Policy{BeforeSeq: 16}, false))
		f.fill(200, 201)
		seen := 0
		for ticks, err := range f.ticks.Consume(f.ctx, "c", store.ConsumeOptions{}) {
			if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
				seen += int(gap.To - gap.From)
				continue
			}
			check(t, err)
			if seen += len(ticks); ticks[len(ticks)-1].N == 200 {
				break
			}
		}
		if seen != 201 {
			t.Errorf("%d of 201 records were delivered or reported as dropped", seen)
		}
	})
}
