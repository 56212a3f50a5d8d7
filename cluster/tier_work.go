package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// Intervals of the work on buckets.
const (
	tierEveryMax = 5 * time.Second
	checkTurns   = 12 // a node that has nothing to upload reads the bucket once in so many turns
)

// A tierWorker is the goroutine of one stream's bucket. It ends when either number changes.
type tierWorker struct {
	generation uint64
	term       uint64 // in which this node leads; 0 for a follower
	stop       func() // waits for the end
}

// supervise runs one worker for each stream that has a bucket. No other goroutine of the
// engine waits for a bucket.
func (t *tiering) supervise(e *engine) {
	workers := make(map[uint32]tierWorker)
	tick := time.NewTicker(t.o.tierEvery / 4)
	defer tick.Stop()
	for {
		now, changed := t.roles.get()
		term := uint64(0)
		if now.Here && now.ready {
			term = now.Term
		}
		wanted := make(map[uint32]*listed)
		if e.ctx.Err() == nil {
			for _, l := range e.catalog.tiered() {
				wanted[l.number] = l
			}
		}
		for number, w := range workers {
			if l := wanted[number]; l == nil || l.tier.Generation != w.generation || term != w.term {
				w.stop()
				delete(workers, number)
			}
		}
		if e.ctx.Err() != nil && len(workers) == 0 {
			return
		}
		for number, l := range wanted {
			if _, ok := workers[number]; !ok {
				workers[number] = t.startWorker(e, l, term)
			}
		}
		select {
		case <-e.ctx.Done():
		case <-changed:
		case <-tick.C:
		}
	}
}

func (t *tiering) startWorker(e *engine, l *listed, term uint64) tierWorker {
	ctx, cancel := context.WithCancel(e.ctx)
	j, unusable := t.job(e, l)
	var schedule tierapi.Schedule
	_ = json.Unmarshal([]byte(l.tier.Settings), &schedule) // the bucket reports invalid settings
	j.bucket.update(func(s *stream.TierStats) { s.SafeSeq, s.SafeAt, s.ExpiryHeld = 0, time.Time{}, "" })
	var running sync.WaitGroup
	every := t.o.tierEvery
	switch {
	case unusable != nil:
		running.Go(func() { j.repeat(ctx, checkTurns*every, func() error { return unusable }) })
	case term == 0:
		running.Go(func() {
			pause(ctx, every) // a node that is about to lead sends no request
			turn := followerTurn{j: j, idle: checkTurns}
			j.repeat(ctx, every, func() error { return turn.run(ctx) })
		})
	default:
		turn := leaderTurn{j: j, keepDays: schedule.KeepDays, begun: make(chan struct{})}
		running.Go(func() { j.repeat(ctx, every, func() error { return turn.run(ctx) }) })
		if schedule.TailSeconds > 0 {
			j.bucket.update(func(s *stream.TierStats) { s.SafeAt = time.Now() }) // so that failures age it
			running.Go(func() {
				select {
				case <-ctx.Done():
				case <-turn.begun:
				}
				interval := time.Duration(timemath.MulAdd(int64(schedule.TailSeconds), int64(t.o.tailUnit), 0))
				j.repeat(ctx, interval, func() error { return j.shipTail(ctx) })
			})
		}
	}
	return tierWorker{generation: l.tier.Generation, term: term, stop: func() {
		cancel()
		running.Wait()
	}}
}

// repeat calls f at once and then at intervals, until ctx ends. After errors the interval grows,
// until a command such as AdoptTier succeeds.
func (j *tierJob) repeat(ctx context.Context, every time.Duration, f func() error) {
	for wait := every; ctx.Err() == nil; {
		commands := j.bucket.commands.Load()
		if err := f(); err == nil {
			wait = every
		} else {
			j.owner.noteFailure(ctx, j.bucket, j.l.name, err)
			wait = min(2*wait, max(every, checkTurns*j.owner.o.tierEvery))
		}
		for left := wait; left > 0 && ctx.Err() == nil; left -= every {
			pause(ctx, min(left, every))
			if j.bucket.commands.Load() != commands {
				break
			}
		}
	}
}

// A followerTurn reads the bucket from time to time, and when the log shows that it has changed. That keeps this
// node's catalogue of the bucket up to date.
type followerTurn struct {
	j       *tierJob
	checked state.Tier // at the last check that succeeded
	idle    int        // turns since then
}

func (t *followerTurn) run(ctx context.Context) error {
	l := t.j.e.catalog.find(t.j.l.name)
	t.idle++
	if l == nil || l.tier == t.checked && t.idle < checkTurns {
		return nil
	}
	if err := t.j.check(ctx); err != nil {
		return err
	}
	t.checked, t.idle = l.tier, 0
	return nil
}

// A leaderTurn uploads, drops what the bucket has, and expires.
type leaderTurn struct {
	j        *tierJob
	keepDays int
	begun    chan struct{} // closed after the first upload, which the tail continues

	published  *listed   // the settings of the last upload that succeeded
	lacksState bool      // that upload has left kept.json out
	idle       int       // turns since the last request
	expiry     time.Time // when the next one is due
	backlog    uint64    // the end of the segments that the last expiry missed because they were not uploaded, or 0
}

func (t *leaderTurn) run(ctx context.Context) (err error) {
	j := t.j
	l := j.current()
	if l == nil {
		return nil // the worker is about to be stopped
	}
	if t.published == nil && l.tier.Uploaded == 0 { // nobody may have probed an adopted stream's bucket
		if err := j.check(ctx); errors.Is(err, tierapi.ErrUnavailable) { // the probe writes
			return err
		}
		if err := j.owner.o.Tier.Probe(ctx, l.tier.Settings); err != nil {
			return err
		}
	}
	errSeen := j.uploadSeen(ctx)
	if _, sealed := j.e.store.Next(l.number, l.tier.Uploaded); sealed || l != t.published || t.lacksState {
		t.idle = 0
		if _, err := j.upload(ctx); err != nil {
			return err
		}
		if t.published == nil {
			close(t.begun)
		}
		t.published, t.lacksState = l, errSeen != nil
	} else if t.idle++; t.idle >= checkTurns {
		if err := j.check(ctx); err != nil {
			return err
		}
		t.idle = 0
	}
	if !l.policy.IsZero() {
		err = j.e.applyPolicy(ctx, l)
	}
	return errors.Join(errSeen, err, t.expire(ctx))
}

// expire runs once a day. If sealed segments were then still waiting for a quorum, it runs again after their upload.
func (t *leaderTurn) expire(ctx context.Context) error {
	j := t.j
	uploaded := j.target().Uploaded
	daily := !time.Now().Before(t.expiry)
	if !daily && (t.backlog == 0 || uploaded < t.backlog) {
		return nil
	}
	sealed, err := j.e.store.SealedEnd(j.l.number)
	if err != nil {
		return err
	}
	var r TierReport
	if t.keepDays > 0 {
		r, err = j.expire(ctx, bySettings)
	} else { // without a setting, nothing is deleted
		r.Reinstated, err = j.reinstate(ctx)
	}
	if err != nil {
		return err
	}
	j.bucket.update(func(s *stream.TierStats) {
		t.expiry = time.Now().Add(tierapi.NoteExpiry(r, s, j.owner.o.Logger, j.l.name))
	})
	t.backlog = 0
	if daily && uploaded < sealed {
		t.backlog = sealed
	}
	return nil
}

// shipTail uploads the records that are not sealed yet. Without new ones, a manifest takes the small files that
// have changed.
func (j *tierJob) shipTail(ctx context.Context) error {
	began, stamp := time.Now(), ""
	err := j.withCut(ctx, func(c tierapi.Cut) (err error) {
		var shipped stream.Seq
		j.bucket.update(func(s *stream.TierStats) { shipped = s.SafeSeq })
		stamp = stampOf(c)
		end := max(stream.Seq(c.Uploaded), shipped)
		if uint64(end) < c.End {
			stored := j.bucket.files.Begin(stamp)
			end, err = j.bucket.ShipTail(ctx, c)
			// In the first turn, the pieces may be those of an earlier leader.
			stored(err == nil && shipped > 0 && uint64(end) == c.End)
		}
		if err == nil && uint64(end) >= c.End {
			j.bucket.update(func(s *stream.TierStats) { s.SafeSeq, s.SafeAt = end, began })
		}
		return err
	})
	if err == nil && j.bucket.files.Due(stamp) {
		_, err = j.upload(ctx)
	}
	return err
}

// stampOf is the stamp of a cut for a tierapi.FileMark. It covers what can change without a new entry in the
// catalog, which leaderTurn watches.
func stampOf(c tierapi.Cut) string {
	var state []byte
	for _, x := range c.Consumers {
		state = append(state, tierapi.ConsumerStamp(x)...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Sidecars)) {
		state = fmt.Appendln(state, name, len(c.Sidecars[name]), crc32.ChecksumIEEE(c.Sidecars[name]))
	}
	return fmt.Sprintf("%x", sha256.Sum256(state))
}
