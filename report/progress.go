package report

import (
	"context"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
)

const progressPeriod = 100 * time.Millisecond

// watchProgress calls Options.Progress until the view is released. Progress is estimated from the
// number of segments that the snapshots have read or skipped.
func (x *execution) watchProgress() {
	if x.o.Progress == nil || x.args.flag("follow") {
		return
	}
	from, to := x.bounds()
	var parts, records int64
	for i, snap := range x.view.Snapshots {
		for p, _ := range snap.Outline(max(from, x.view.Start(i)), to) { // the query reports an error
			parts, records = parts+1, records+int64(p.Len())
		}
	}
	ctx, cancel := context.WithCancel(x.request)
	var watching sync.WaitGroup
	watching.Go(func() {
		for parts > 0 && wait.Sleep(ctx, progressPeriod) == nil {
			done := 0
			for _, snap := range x.view.Snapshots {
				done += snap.Stats().SegmentsRead + snap.Stats().SegmentsSkipped
			}
			x.o.Progress(int64(float64(records)*min(1, float64(done)/float64(parts))), records)
		}
	})
	x.cleanup = append(x.cleanup, watching.Wait, cancel)
}
