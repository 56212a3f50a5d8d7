package tier

import (
	"errors"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestUploadReplacesTheFilesOfTheTail: the pieces stay in effect for their records only.
func TestUploadReplacesTheFilesOfTheTail(t *testing.T) {
	m := new(storetest.Memory)
	tr, s := newLive(t, m, 3)
	c, err := stream.OpenConsumer(tr.dir, "risk")
	noError(t, err)
	noError(t, c.Commit(18))
	_, err = tr.ShipTail(t.Context())
	noError(t, err)
	upload := func(roots int) *stream.Stream {
		t.Helper()
		report, err := openTier(t, tr.dir, m, Options{}).Upload(t.Context())
		if err != nil || report.Roots != roots {
			t.Fatalf("%+v, %v, want %d roots", report, err, roots)
		}
		return restoreAll(t, m, tr.id(), 19)
	}
	noError(t, c.Remove()) // the files are now those of the root again
	if left, err := upload(1).Consumers(); err != nil || len(left) > 0 {
		t.Errorf("a removed consumer is restored: %+v, %v", left, err)
	}
	_, err = s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 77}})
	noError(t, err)
	if got := upload(1).Info().Retention; got.KeepRecords != 77 {
		t.Errorf("the restored policy is %+v", got)
	}
	upload(0)
}

func TestRestoreTellsAConsumerOfRecordsThatWereNotUploaded(t *testing.T) {
	m := new(storetest.Memory)
	tr, _ := newLive(t, m, 3)
	commits := map[string]stream.Seq{"ahead": 19, "level": 16}
	for name, next := range commits {
		c, err := stream.OpenConsumer(tr.dir, name)
		noError(t, err)
		noError(t, c.Commit(next))
	}
	_, err := tr.Upload(t.Context())
	noError(t, err)
	restored := restoreAll(t, m, tr.id(), 16)
	snap, err := restored.Snapshot()
	noError(t, err)
	defer func() { noError(t, snap.Close()) }()
	for name, next := range commits {
		c, err := stream.OpenConsumer(restored.Info().Dir, name)
		noError(t, err)
		err = snap.Check(c.Position())
		if c.Position().Seq != 16 || errors.Is(err, stream.ErrRewound) != (next > 16) {
			t.Errorf("%s continues at %d with %v", name, c.Position().Seq, err)
		}
	}
}
