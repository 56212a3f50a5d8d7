package tier

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// A hosted is a stream that is open with Serve, on the clock of package synctest.
type hosted struct {
	*stream.Stream
	t       *testing.T
	archive string
}

func onSimulatedClock(t *testing.T, f func(*testing.T)) {
	packer.EncodeAll([]byte{0}, nil) // its first use makes a channel, which must not belong to this test
	synctest.Test(t, f)
}

func withHosted(t *testing.T, o stream.Options, settings Settings, f func(*hosted)) {
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "bucket")
	noError(t, os.Mkdir(archive, 0o700))
	onSimulatedClock(t, func(t *testing.T) {
		o.Schema, o.Capacity, o.AppendTime, o.Tier = fills, 8, true, Serve(Options{})
		s, err := stream.Create(dir, o)
		noError(t, err)
		h := &hosted{s, t, archive}
		defer func() { noError(t, h.Close()) }()
		settings.URL = "file://" + filepath.ToSlash(archive)
		_, err = s.Alter(stream.Change{Tier: new(settings.String())})
		noError(t, err)
		f(h)
	})
}

func (h *hosted) add(n int) {
	_, _, err := h.Append(make([]byte, n*fills.Width()))
	noError(h.t, err)
}

func (h *hosted) after(d time.Duration) stream.Stats {
	time.Sleep(d)
	synctest.Wait()
	stats, err := h.Stats()
	noError(h.t, err)
	return stats
}

func (h *hosted) reopen(between func()) {
	noError(h.t, h.Close())
	between()
	var err error
	h.Stream, err = stream.Open(h.Info().Dir, stream.OpenOptions{Tier: Serve(Options{})})
	noError(h.t, err)
}

func (h *hosted) bucketDown() { noError(h.t, os.Rename(h.archive, h.archive+".away")) }
func (h *hosted) bucketUp()   { noError(h.t, os.Rename(h.archive+".away", h.archive)) }

func TestLagSurvivesARestartDuringAnOutage(t *testing.T) {
	withHosted(t, stream.Options{}, Settings{}, func(h *hosted) {
		h.add(16)
		h.after(time.Minute)
		h.reopen(h.bucketDown)
		if got := h.after(time.Minute).Tier; !got.Waiting.IsZero() || got.EndSeq != 16 || got.Failures < 2 {
			h.t.Fatalf("with everything uploaded: %+v", got)
		}
		sealed := time.Now()
		h.add(8)
		h.after(time.Minute)
		h.add(8)
		h.reopen(func() { time.Sleep(time.Hour) })
		if got := h.after(0).Tier; !got.Waiting.Equal(sealed) {
			h.t.Fatalf("waiting since %v, want %v", got.Waiting, sealed)
		}
		h.bucketUp()
		if got := h.after(2 * time.Minute).Tier; !got.Waiting.IsZero() || got.EndSeq != 32 {
			h.t.Fatalf("after the outage: %+v", got)
		}
		_, err := h.Alter(stream.Change{Tier: new(Settings{URL: "file://" + h.archive + "/missing"}.String())})
		noError(h.t, err)
		if got := h.after(0).Tier; got.Waiting.IsZero() || got.EndSeq != 0 {
			h.t.Errorf("with another bucket: %+v", got)
		}
	})
}

func TestRecoveryPointAgesDuringAnOutage(t *testing.T) {
	withHosted(t, stream.Options{Durability: stream.Sealed}, Settings{TailSeconds: 5}, func(h *hosted) {
		h.add(3)
		shipped := h.after(30 * time.Second).Tier
		quiet := h.after(time.Minute).Tier
		requests := func(s *stream.TierStats) (n uint64) {
			for _, r := range s.Requests {
				n += r.Count
			}
			return n
		}
		if quiet.SafeSeq != 3 || !quiet.SafeAt.Equal(time.Now()) || requests(quiet) != requests(shipped) {
			h.t.Fatalf("a quiet stream: %+v after %+v", quiet, shipped)
		}
		safe := time.Now()
		h.add(2)
		h.reopen(h.bucketDown)
		h.after(time.Minute)
		h.reopen(func() { time.Sleep(time.Hour) })
		if got := h.after(0).Tier; !got.SafeAt.Equal(safe) {
			h.t.Fatalf("the recovery point is of %v, want %v", got.SafeAt, safe)
		}
		h.bucketUp()
		if got := h.after(30 * time.Second).Tier; got.SafeSeq != 5 || !got.SafeAt.Equal(time.Now()) {
			h.t.Errorf("after the outage: %+v", got)
		}
	})
}

func TestHostDropsAndExpiresWithoutAppends(t *testing.T) {
	o := stream.Options{Retention: retention.Policy{MaxAge: time.Minute}}
	withHosted(t, o, Settings{KeepDays: 1}, func(h *hosted) {
		h.add(16)
		if got := h.after(30 * time.Second); got.FirstSeq != 0 || got.Tier.EndSeq != 16 {
			h.t.Fatalf("young segments: %+v", got)
		}
		if got := h.after(time.Minute); got.FirstSeq != 16 {
			h.t.Fatalf("old segments: %+v", got)
		}
		h.reopen(func() { time.Sleep(48 * time.Hour); h.bucketDown() })
		h.after(time.Minute)
		h.bucketUp()
		h.after(2 * time.Minute)
		tr, _, err := OpenStream(h.Info().Dir, Options{})
		noError(h.t, err)
		if status, err := tr.Status(h.t.Context()); err != nil || status.Segments != 0 || status.End != 16 {
			h.t.Errorf("after the expiry: %+v, %v", status, err)
		}
	})
}

func TestFencedHostResumesAfterAdoption(t *testing.T) {
	withHosted(t, stream.Options{}, Settings{}, func(h *hosted) {
		h.add(8)
		h.after(time.Minute)
		dir := h.Info().Dir
		h.reopen(func() { noError(h.t, os.RemoveAll(filepath.Join(dir, "tier"))) }) // as in a restored copy
		h.add(8)
		if got := h.after(time.Minute).Tier; !got.Fenced || got.Waiting.IsZero() {
			h.t.Fatalf("before the adoption: %+v", got)
		}
		tr, _, err := OpenStream(dir, Options{})
		noError(h.t, err)
		noError(h.t, tr.Adopt(h.t.Context()))
		if got := h.after(2 * hostPoll).Tier; got.Fenced || got.EndSeq != 16 {
			h.t.Errorf("after the adoption: %+v", got)
		}
	})
}
