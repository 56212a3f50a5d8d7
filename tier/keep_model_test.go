package tier

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const day = 24 * time.Hour

// A keptStream has two records in a segment, with the times of a simulated clock, and a bucket in memory.
type keptStream struct {
	t     *testing.T
	m     namedMemory
	dir   string
	times []time.Time // of each segment
}

func newKeptStream(t *testing.T, layout segment.Layout) *keptStream {
	k := &keptStream{t: t, m: namedMemory{new(storetest.Memory)}}
	k.dir = newStreamOf(t, 0, stream.Options{Schema: fills, Capacity: 2, Durability: stream.Os, Layout: layout})
	k.set(k.dir, 0)
	return k
}

func (k *keptStream) tier(dir string) *Tier {
	return openTier(k.t, dir, k.m, Options{entriesMax: 4, Patience: -1})
}

func (k *keptStream) set(dir string, days int) {
	settings := Settings{URL: k.m.String(), KeepDays: days}.String()
	noError(k.t, errorOf(stream.Alter(dir, stream.Change{Tier: &settings}, stream.OpenOptions{})))
}

// add appends a segment for each age, in days.
func (k *keptStream) add(ages ...int) {
	s, err := stream.Open(k.dir, stream.OpenOptions{})
	noError(k.t, err)
	for _, age := range ages {
		at := time.Now().UTC().Add(-time.Minute).AddDate(0, 0, -age)
		rows := make([]byte, 2*fills.Width())
		for i := range 2 {
			schema.PutTime(rows[i*fills.Width():], at.UnixNano())
			noError(k.t, fills.PutInt(rows[i*fills.Width():], 0, int64(2*len(k.times)+i)))
		}
		_, _, err := s.Append(rows)
		noError(k.t, err)
		k.times = append(k.times, at)
	}
	noError(k.t, s.Seal(), s.Close())
}

func (k *keptStream) wait(d time.Duration) {
	time.Sleep(d)
	k.m.Tick(d)
}

// serve does what a server does when it starts: it uploads, and then expires.
func (k *keptStream) serve(dir string) (stream.TierStats, error) {
	info, err := stream.ReadInfo(dir)
	noError(k.t, err)
	w := newWorker(info, Options{entriesMax: 4, Patience: -1}, new(Buckets), 0)
	w.shared.client, w.shared.healthy = k.m, true
	err = w.Upload(k.t.Context())
	return w.Stats(), err
}

// retain drops all segments from the disk that the bucket allows, apart from the newest ones.
func (k *keptStream) retain(dir string, segments int) error {
	s, err := stream.Open(dir, attach(k.t, k.tier(dir)))
	noError(k.t, err)
	return errors.Join(errorOf(s.Retain(retention.Policy{KeepRecords: uint64(2 * segments)}, false)), s.Close())
}

// copyDir returns a copy as on another machine, where the original is not in its marked place.
func (k *keptStream) copyDir() string {
	dest := k.copyBeside()
	hideOriginal(k.t, dest)
	return dest
}

func (k *keptStream) copyBeside() string {
	dest := filepath.Join(k.t.TempDir(), "fills")
	noError(k.t, os.CopyFS(dest, os.DirFS(k.dir)))
	return dest
}

func (k *keptStream) onDisk(i int) bool {
	_, err := os.Stat(segmentPath(k.dir, uint64(2*i)))
	return err == nil
}

// readable returns the segments that a read of the whole stream gets, and checks their records.
func (k *keptStream) readable() map[int]bool {
	k.t.Helper()
	r, _ := newReader(k.t, k.tier(k.dir), 0)
	snap, err := r.Snapshot()
	noError(k.t, err)
	defer snap.Close()
	found := make(map[int]bool)
	for p, err := range snap.Parts(snap.First(), snap.End()) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		noError(k.t, err)
		row, err := snap.Get(nil, p.End-1)
		noError(k.t, err)
		if got := fills.Int(row, 0); got != int64(p.End-1) {
			k.t.Fatalf("record %d has the value %d", p.End-1, got)
		}
		found[int(p.First/2)] = true
	}
	return found
}

// A keptModel says which segments the settings have allowed to go, by days alone.
type keptModel struct {
	*keptStream
	random  *rand.Rand
	wanted  int               // by the stream's settings
	inForce int               // differs while a directory that has moved wants fewer days
	moved   bool              // since the last adoption
	since   map[int]time.Time // when a server first ran with a setting that excludes the segment
	lapsed  map[int]bool      // a day of grace has passed since then, so that only a local file is left for certain
	erased  int               // segments
	log     []string
}

func (x *keptModel) excludes(days, i int) bool {
	return days != 0 && days < 100_000 && x.times[i].Before(time.Now().UTC().AddDate(0, 0, -days))
}

func (x *keptModel) note(format string, args ...any) {
	x.log = append(x.log, fmt.Sprintf(format, args...))
}

func (x *keptModel) alter() {
	choices := []int{0, 1, 7, 30, 365, 2557, 365_000, 999_999, math.MaxInt}
	x.wanted = choices[x.random.IntN(len(choices))]
	x.note("keep %d days", x.wanted)
	x.set(x.dir, x.wanted)
	if x.moved && x.random.IntN(2) == 0 {
		x.adopt()
	}
	x.turn()
}

func (x *keptModel) adopt() {
	x.note("adopt")
	noError(x.t, x.tier(x.dir).Adopt(x.t.Context()))
	x.moved = false
}

// mayExpire notes that a server has run with the setting in force, whether it has finished or not.
func (x *keptModel) mayExpire() {
	for i := range x.times {
		since, expired := x.since[i]
		switch {
		case !x.excludes(x.inForce, i):
		case !expired:
			x.since[i] = time.Now()
		case time.Since(since) >= day:
			x.lapsed[i] = true
		}
	}
}

// turn runs a server, sometimes after one that dies halfway, and then retention.
func (x *keptModel) turn() {
	shorter := x.wanted != 0 && (x.inForce == 0 || x.wanted < x.inForce)
	if !x.moved || !shorter {
		x.inForce = x.wanted
	}
	before := x.readable()
	x.mayExpire()
	if x.random.IntN(3) == 0 {
		last, fate := x.m.Requests()+x.random.IntN(40), storetest.Fate(1+x.random.IntN(2))
		x.note("die after %d requests", last-x.m.Requests())
		x.m.Decide = func(n int, _, _ string) storetest.Fate {
			switch {
			case n < last:
				return storetest.Fine
			case n == last:
				return fate
			}
			return storetest.Lost
		}
		_, _ = x.serve(x.dir)
		x.m.Decide = nil
		noError(x.t, x.retain(x.dir, 1+x.random.IntN(20)))
	}
	x.note("serve")
	noError(x.t, errorOf(x.serve(x.dir)))
	for i := len(x.times) - 1; i >= x.erased && !x.excludes(x.inForce, i); i-- {
		if x.lapsed[i] && !x.onDisk(i) {
			break
		}
		delete(x.since, i) // it is in the bucket again, and so survives a restore
		delete(x.lapsed, i)
	}
	noError(x.t, x.retain(x.dir, 1+x.random.IntN(20)))
	x.check(before)
}

// check requires the segments that the setting keeps, unless an earlier one has had their last copy deleted.
func (x *keptModel) check(readableBefore map[int]bool) {
	readable := x.readable()
	status, err := x.tier(x.dir).Status(x.t.Context())
	noError(x.t, err)
	for i := range x.times {
		listed := int(status.First) <= 2*i
		switch {
		case i < x.erased || x.excludes(x.inForce, i):
			if listed {
				x.t.Fatalf("segment %d has not expired, after %q", i, x.log)
			}
		case !readable[i] && (!x.lapsed[i] || readableBefore[i]):
			x.t.Fatalf("segment %d is lost, after %q", i, x.log)
		}
	}
}

func (x *keptModel) grow() {
	x.add(make([]int, 1+x.random.IntN(6))...)
	pause := []time.Duration{time.Hour, 25 * time.Hour, 10 * day, 200 * day, 900 * day}[x.random.IntN(5)]
	x.note("grow to %d, wait %v", len(x.times), pause)
	x.wait(pause)
	x.turn()
}

// testSystem serves a copy for two days, which is told to keep one.
func (x *keptModel) testSystem() {
	x.note("copy")
	dir := x.copyDir()
	x.set(dir, 1)
	for range 2 {
		x.mayExpire()
		noError(x.t, errorOf(x.serve(dir)))
		x.wait(25 * time.Hour)
	}
	erase := ExpireOptions{Before: time.Now().UnixNano()}
	_, _ = x.tier(dir).Expire(x.t.Context(), erase)
	x.turn()
}

// leaveBehind continues in a copy with a new setting, while a timer still works on the old directory.
func (x *keptModel) leaveBehind() {
	x.note("leave behind")
	old := x.dir
	x.dir, x.moved = x.copyDir(), true
	x.alter()
	for range 2 {
		x.mayExpire()
		_, _ = x.tier(old).Expire(x.t.Context(), ExpireOptions{BySettings: true}) // it may be fenced
		_, _ = x.serve(old)
		x.wait(25 * time.Hour)
	}
	x.turn()
}

func (x *keptModel) move() {
	x.note("move")
	dest := filepath.Join(x.t.TempDir(), "fills")
	noError(x.t, os.Rename(x.dir, dest))
	x.dir, x.moved = dest, true
	x.grow()
}

func (x *keptModel) restore() {
	o := Options{Thin: x.random.IntN(2) == 0}
	x.note("restore, thin: %v", o.Thin)
	dest := filepath.Join(x.t.TempDir(), "fills")
	noError(x.t, errorOf(Restore(x.t.Context(), x.m, x.tier(x.dir).id(), dest, o)))
	x.dir, x.wanted = dest, x.inForce
	x.adopt()
	x.alter()
}

func (x *keptModel) erase() {
	if x.moved {
		x.adopt()
	}
	x.note("erase")
	before := time.Now().AddDate(0, 0, -1000)
	x.inForce = x.wanted
	x.mayExpire()
	noError(x.t, errorOf(x.tier(x.dir).Expire(x.t.Context(), ExpireOptions{Before: before.UnixNano()})))
	for x.erased < len(x.times) && x.times[x.erased].Before(before) {
		x.erased++
	}
	x.alter()
}

// TestKeptRecordsSurviveYears loses no record that a setting in force keeps, and keeps none in the bucket that it
// excludes, through years of settings, copies, restores, erasures and failures.
func TestKeptRecordsSurviveYears(t *testing.T) {
	longtest.SlowSequential(t)
	for seed := range longtest.Pick(2, 8, 300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onSimulatedClock(t, func(t *testing.T) {
				x := &keptModel{keptStream: newKeptStream(t, segment.Layout(seed%3)), since: map[int]time.Time{},
					lapsed: map[int]bool{}, random: rand.New(rand.NewPCG(uint64(seed), 0))}
				steps := []func(){x.grow, x.grow, x.grow, x.alter, x.alter, x.alter, x.testSystem, x.move, x.restore,
					x.erase, x.leaveBehind}
				x.grow()
				for _, i := range x.random.Perm(2 * len(steps)) {
					steps[i%len(steps)]()
				}

				x.adopt()
				x.wanted = 1
				x.set(x.dir, 1)
				for range 3 {
					x.wait(2 * day)
					x.turn()
				}
				if left := (&archive{t: t, b: x.m}).keys("/segments/"); len(left) > 0 {
					t.Errorf("all records have expired, but the bucket has %v, after %q", left, x.log)
				}
			})
		})
	}
}
