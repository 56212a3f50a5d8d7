package tier

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestTieredGaps follows one long-lived reader through changes of the tier.
func TestTieredGaps(t *testing.T) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := newStream(t, 40)
	remote := NewRemote(t.Context(), dir, Options{})
	attached, err := stream.OpenReaderWith(dir, stream.ReadOptions{Remote: remote})
	check(nil, err)
	core, err := stream.OpenReader(dir)
	check(nil, err)
	s, err := stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
	check(nil, err)
	defer func() { check(nil, errors.Join(s.Close(), core.Close(), attached.Close(), remote.Close())) }()
	use := func(bucket string) *Tier {
		check(s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(bucket)}.String())}))
		tr, _, err := OpenStream(dir, Options{})
		check(nil, err)
		check(tr.Upload(t.Context()))
		return tr
	}
	c, err := stream.OpenConsumer(dir, "risk")
	check(nil, err)
	expect := func(r *stream.Reader, reason string, tiered bool, oldest, at20 stream.Seq, lag int64) {
		t.Helper()
		snap, err := r.Snapshot()
		check(nil, err)
		_, err = snap.Get(nil, 0)
		if errors.Is(err, stream.ErrTiered) != tiered || (err == nil) != (reason == "") ||
			err != nil && !strings.Contains(err.Error(), reason) {
			t.Errorf("record 0: %v, want %q", err, reason)
		}
		for start, want := range map[stream.Start]stream.Seq{
			stream.FromOldest(): oldest, stream.FromTime(20_000): at20, stream.FromTime(35_000): 35,
		} {
			if got, err := start.In(snap); got != want || err != nil {
				t.Errorf("start %v: %d, %v, want %d", start, got, err, want)
			}
		}
		if cs, err := r.Consumers(); err != nil || cs[0].Lag != 32 || cs[0].LagTime != lag ||
			cs[0].LagTimePartial != tiered {
			t.Errorf("consumers: %+v, %v, want a lag time of %d", cs, err, lag)
		}
		check(nil, snap.Close())
	}
	first := t.TempDir()
	use(first)
	check(s.Retain(retention.Policy{KeepRecords: 8}, false))
	check(nil, errors.Join(c.Reset(8), c.Hold(100)))
	expect(core, "moved to a bucket", true, 0, 0, 7000)
	expect(attached, "", false, 0, 20, 31_000)
	check(s.Alter(stream.Change{Tier: new("")}))
	expect(attached, "tier is off", true, 0, 0, 7000)
	use(t.TempDir())
	expect(attached, "tier was changed", true, 0, 0, 7000)
	check(use(first).Expire(t.Context(), ExpireOptions{Before: 16_000}))
	expect(attached, "expired in the bucket", false, 16, 20, 23_000)
}
