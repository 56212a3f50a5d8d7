package disk

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/parallel"
)

const ended, lasts = 0, 24 * time.Hour

// paceUntil gives the process a new pacer, whose last append is at a time, until the test ends.
func paceUntil(t *testing.T, last time.Duration) {
	t.Cleanup(func() { processPacer = pacer{appends: &parallel.Synced} })
	processPacer = pacer{appends: new(parallel.Clock)}
	processPacer.appends.Note(last)
}

func TestOnlySyncedAppendsStartThePace(t *testing.T) {
	p := pacer{appends: new(parallel.Clock)}
	const now = time.Second
	expect := func(at, want time.Duration) {
		t.Helper()
		p.reserve(at, 1<<30)
		if got := p.reserve(at, PieceBytes); got != want {
			t.Fatalf("a piece at %v waits %v, want %v", at, got, want)
		}
	}
	p.count(now, 100)
	expect(now, 0)
	p.appended(now, 100)
	expect(now, turnWaitMax)
	expect(-now, 0) // the clock of testing/synctest starts in 2000
	expect(now+rateMemory, 0)
	p.count(now, bulkRate) // a neighbour at full speed
	expect(now, 0)
}

// A worker whose sleeps end at whole milliseconds gets the promised rate.
func TestPaceFollowsAppends(t *testing.T) {
	for _, perSecond := range []float64{1e6, 50e6, 125e6} {
		p := pacer{appends: new(parallel.Clock)}
		var written float64
		var wakes time.Duration
		for now := time.Millisecond; now <= 2*time.Second; now += time.Millisecond {
			p.appended(now, int64(perSecond/1000))
			for pieces := 0; now > time.Second && now >= wakes && pieces < 1000; pieces++ {
				size, _ := p.piece(now)
				wakes = now + p.reserve(now, size)
				written += float64(size)
			}
		}
		want := max(workRateMin, workFactor*perSecond)
		if written < 0.95*want || written > 1.05*want {
			t.Errorf("appends of %g bytes per second allow %g, want %g", perSecond, written, want)
		}
	}
}

func TestCallerAtFullSpeedEndsThePace(t *testing.T) {
	const took = 200 * time.Microsecond
	for name, c := range map[string]struct {
		gap   time.Duration
		bytes int64
		paces bool
	}{
		"batches on a schedule":       {5 * took, 32 << 10, true},
		"single orders at full speed": {took, 64, true},
		"batches at full speed":       {took, 8 << 10, false},
	} {
		p := pacer{appends: new(parallel.Clock)}
		for now := c.gap; now <= time.Second; now += c.gap {
			p.synced(now, took, c.bytes)
		}
		if _, paces := p.load(time.Second); paces != c.paces {
			t.Errorf("%s: paced is %v", name, paces)
		}
	}
}

func TestFilesWrittenInPiecesAreWhole(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	closed := make(chan struct{})
	close(closed)
	for _, until := range []time.Duration{ended, lasts} {
		paceUntil(t, until)
		for _, size := range []int{1, PieceBytes, PieceBytes + 1, unpacedBytes + zeroPiece + 1} {
			content := make([]byte, size)
			_, _ = rand.NewChaCha8([32]byte{}).Read(content)
			fills := []func(File) error{Content(content), Zeros(int64(size)), Awaited(Content(content))}
			for i, want := range [][]byte{content, make([]byte, size), content} {
				if err := Make(OS(), path, true, fills[i]); err != nil {
					t.Fatal(err)
				}
				got, err := os.ReadFile(path)
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("fill %d of %d bytes made other content, of %d bytes: %v", i, size, len(got), err)
				}
			}
		}
	}
}

func TestOnlyUnawaitedFilesTakeTurns(t *testing.T) {
	content := Content(make([]byte, 2*stepBytes))
	closed := make(chan struct{})
	close(closed)
	for name, c := range map[string]struct {
		fill       func(File) error
		until      time.Duration
		takesTurns bool
		syncs      uint64
	}{
		"in the background":       {content, lasts, true, 0},
		"at once":                 {AtOnce(content), lasts, false, 0},
		"not yet awaited":         {PacedUntil(make(chan struct{}), content), lasts, true, 0},
		"awaited meanwhile":       {PacedUntil(closed, content), lasts, false, 0},
		"awaited, beside appends": {Awaited(content), lasts, false, 1},
		"awaited, alone":          {Awaited(content), ended, false, 0},
	} {
		paceUntil(t, c.until)
		var syncs atomic.Uint64
		err := Make(OS(), filepath.Join(t.TempDir(), "file"), false, func(f File) error {
			f.(*osFile).syncs = &syncs
			return c.fill(f)
		})
		tookTurns := processPacer.next != 0
		if err != nil || tookTurns != c.takesTurns || syncs.Load() != c.syncs {
			t.Errorf("%s: took turns: %v; %d syncs; error %v", name, tookTurns, syncs.Load(), err)
		}
	}
}
