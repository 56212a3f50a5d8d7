package stream

import (
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
)

func TestStoredStrayTime(t *testing.T) {
	noError := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	present := time.Now().Add(-time.Hour).UnixNano()
	future := time.Now().AddDate(1, 0, 0).UnixNano()
	for name, c := range map[string]struct{ base, stored, want int64 }{
		"a wrong year among the present": {present, future, present + 2},
		"a stream with its own clock":    {future, future + 3, future + 3},
	} {
		dir := t.TempDir()
		s, err := Create(dir, Options{Schema: shapes.TradeSchema(), Durability: Os, Capacity: 2})
		noError(err)
		trades, err := Bind[shapes.Trade](s)
		noError(err)
		for i := range int64(6) {
			_, _, err := trades.Append([]shapes.Trade{{TS: c.base + i}})
			noError(err)
		}
		_, err = s.Retain(retention.Policy{BeforeSeq: 2}, false)
		noError(err)
		drops := s.drops
		noError(s.Close())
		drops.Ranges[0].MaxTime = c.stored // as an earlier release has left it
		noError(streamdir.WriteDrops(disk.OS(), dir, drops))

		s, err = Open(dir, OpenOptions{})
		noError(err)
		check := func(want int64) {
			snap, err := s.Snapshot()
			noError(err)
			defer snap.Close()
			if got := snap.RetainedAfter(); got != want || snap.StartSince(want+1) != snap.Start() {
				t.Errorf("%s: the latest dropped time is %d, want %d", name, got, want)
			}
		}
		check(c.want)
		_, err = s.Retain(retention.Policy{BeforeSeq: 4}, false)
		noError(err)
		check(c.base + 3)
		noError(s.Close())
	}
}
