package stream

import (
	"errors"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

func TestMaxAgeRefusesATimeInAnotherUnit(t *testing.T) {
	now, month := time.Date(2026, 10, 14, 0, 0, 0, 0, time.UTC), retention.Policy{MaxAge: 30 * 24 * time.Hour}
	o := Options{Schema: stampSchema, Capacity: 4, Retention: month, Now: func() time.Time { return now }}
	s := must[*Stream](t)(createOn(sim.New().FS(), "/s", o))
	defer s.Close()
	appendAt := func(ts int64) error {
		record := make([]byte, stampSchema.Width())
		schema.PutTime(record, ts)
		_, _, err := s.Append(record)
		return err
	}
	for _, ts := range []int64{0, now.Unix(), now.UnixMilli(), now.UnixMicro()} {
		if err := appendAt(ts); !errors.Is(err, ErrRange) || s.Cursors().Appended != 0 {
			t.Errorf("the ts %d: %v, and the stream ends at %d", ts, err, s.Cursors().Appended)
		}
	}
	batch := make([]byte, 3*stampSchema.Width())
	schema.PutTime(batch, now.UnixNano())
	if _, _, err := s.Append(batch); !errors.Is(err, ErrRange) {
		t.Errorf("a batch whose first time alone is right: %v, want ErrRange", err)
	}
	noError(t, errors.Join(appendAt(now.UnixNano()), appendAt(now.AddDate(-10, 0, 0).UnixNano())))
	noError(t, errors.Join(s.SetRetention(retention.Policy{}), appendAt(now.UnixMilli()), s.SetRetention(month)))
	if err := appendAt(now.UnixMilli()); !errors.Is(err, ErrRange) {
		t.Errorf("after the policy is set again: %v, want ErrRange", err)
	}
}

func TestReserveSurvivesAPowerCut(t *testing.T) {
	d, s := onSim(t, Sealed, 4)
	put(t, s, 1)
	cut := d.Cut(func(int) int { return 0 })
	noError(t, s.Close())
	if e, err := cut.FS().Stat("/s/" + metafile.Reserve); err != nil || e.Size != reserveSize {
		t.Fatalf("the reserve has %d bytes: %v", e.Size, err)
	}
}

// The runtime ends a program in which a channel of a bubble reaches a later test.
func TestStreamsShareNoChannelOfABubble(t *testing.T) {
	appendTogether := func(t *testing.T) {
		s := must[*Stream](t)(Create(filepath.Join(t.TempDir(), "s"), Options{Schema: stampSchema, Capacity: 1024}))
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				for range 20 {
					if _, _, err := s.Append(make([]byte, stampSchema.Width())); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		if end := s.Cursors().Durable; end != 160 {
			t.Errorf("%d records are durable, want 160", end)
		}
		noError(t, s.Close())
	}
	for range 3 {
		synctest.Test(t, appendTogether)
		appendTogether(t)
	}
}
