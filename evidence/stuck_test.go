package evidence

import (
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func TestRetentionEmptiesAFullDisk(t *testing.T) {
	for _, free := range []int64{0, 100} { // none, or enough for a part of a frame
		r := newRig(t, stream.Options{Capacity: 100})
		r.learn(1000) // the log's file is larger than the reserve
		r.append(450)
		check(r.s.Seal())
		c := r.enable()
		const capacity = 1 << 24
		r.disk.SetCapacity(capacity)
		check(disk.Make(r.fs, "/filler", false, disk.Zeros(must(r.fs.Free(dir))-free)))
		if dropped, err := r.s.Retain(retention.Policy{BeforeSeq: 300}, false); len(dropped) != 3 {
			t.Fatalf("%d bytes free: dropped %v: %v", free, dropped, err)
		}
		must(verifyOn(r.fs, c, r.checkpoint()))
	}
}
