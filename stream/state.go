package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
)

// Positions and open orders depend on all records, so kept.json carries them past retention. The engine knows no
// trading rule. It only keeps this order:
//
//  1. A Carrier computes the checkpoints that include the records which are due. Appends and seals continue.
//  2. The stream is synced, so that no power cut can take a record that a checkpoint has seen.
//  3. kept.json is replaced, durably.
//  4. drops.json names the records.
//
// With a bucket, records end when they expire there, so package tier asks for the first three steps. A cluster
// replicates the file through its log.
//
// A crash after the third step leaves checkpoints that are ahead of the drops, which is harmless. A writer trusts only
// the checkpoints that its own Carrier has returned, because a restore may have rewound the stream under older ones.

// A Carrier computes the checkpoints of a stream.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Carrier interface {
	// Begins reports whether a stream without checkpoints may need some. It must be quick.
	Begins(Info) bool
	// Carry returns the content of kept.json that includes the due records, or nil if nothing is to be kept.
	Carry(ctx context.Context, info Info, due []Range) ([]byte, error)
	// CheckChange refuses settings with which the checkpoints could no longer be continued.
	CheckChange(old, next Info) error
	// Attach makes an open writer known until Close calls detach. The checkpoints of another stream may have seen its
	// records, and need them synced. The writer calls sealed after each seal, which must not wait.
	Attach(*Stream) (sealed, detach func())
}

var errNoCarrier = fmt.Errorf("%w: the stream keeps positions or orders, which only a writer of package store, a "+
	"server or ledgerctl can carry forward", errors.ErrUnsupported)

// A stateKeeper guards kept.json.
type stateKeeper struct {
	carrier Carrier // may be nil

	sealed, detach func() // see Carrier.Attach

	mu      sync.Mutex                     // held from reading the file to writing it; taken before obsoleteFiles.using
	known   atomic.Pointer[knownState]     // nil until the file has been read
	carried atomic.Pointer[journal.Ranges] // the records that may be dropped; nil for none
}

// knownState is what the writer remembers of kept.json.
type knownState struct{ hasCheckpoints, isOff, awaitsFirstDrop bool }

func knownOf(f statefile.File) *knownState {
	return &knownState{hasCheckpoints: len(f.Checkpoints) > 0, isOff: f.IsOff, awaitsFirstDrop: f.AwaitsFirstDrop()}
}

// start tells the carrier that the writer is open.
func (k *stateKeeper) start(s *Stream) {
	if k.carrier == nil {
		return
	}
	sealed, detach := k.carrier.Attach(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	k.sealed, k.detach = sealed, detach
}

// noteSeal is called under the stream's mutex.
func (k *stateKeeper) noteSeal() {
	if k.sealed != nil {
		k.sealed()
	}
}

func (k *stateKeeper) stop() {
	if k.detach != nil {
		k.detach()
	}
}

// isNeeded reports whether the end of records must wait for this writer's checkpoints.
func (k *stateKeeper) isNeeded(s *Stream) (bool, error) {
	if s.replica {
		return false, nil
	}
	if k.known.Load() == nil {
		f, err := statefile.Open(s.fsys, s.dir, s.id)
		if err != nil {
			return true, err
		}
		f.Close()
		k.known.CompareAndSwap(nil, knownOf(f))
	}
	switch known := k.known.Load(); {
	case known.hasCheckpoints:
		return true, nil
	case known.isOff, s.deleted() != nil: // no checkpoint can begin without the first records
		return false, nil
	case k.carrier == nil:
		return known.awaitsFirstDrop, nil
	}
	return k.carrier.Begins(s.newestInfo()), nil
}

// deleted returns the records that were dropped on purpose, and are not in the bucket.
func (s *Stream) deleted() (ranges []journal.Range) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.drops.Ranges {
		isUnused := metafile.KindOf(d.Reason) == metafile.DropBefore
		isInBucket := d.Tiered() && s.info.Tier != ""
		if !isUnused && !isInBucket && !d.ByDamage() {
			ranges = append(ranges, journal.Range{From: d.From, To: d.To})
		}
	}
	return ranges
}

// reservePerRecord is the room in kept.json for each record of a segment. A record leaves at most one lot or order.
const reservePerRecord = 16

// reserve returns the room for the kept.json that the drop of one more segment writes beside the current one.
func (k *stateKeeper) reserve(s *Stream) int64 {
	if isNeeded, _ := k.isNeeded(s); !isNeeded { // a drop reports the error
		return 0
	}
	current, _ := s.fsys.Stat(filepath.Join(s.dir, metafile.StateFile)) // a missing file has no size
	return current.Size*5/4 + int64(s.Info().Capacity)*reservePerRecord
}

// lacks reports whether this writer's checkpoints do not include some records yet.
func (k *stateKeeper) lacks(r Range) bool {
	carried := k.carried.Load()
	return carried == nil || !carried.Covers(uint64(r.From), uint64(r.To))
}

func rangeOf(d retention.Dropped) Range { return Range{Seq(d.First), Seq(d.End)} }

// covered takes out of a choice what no checkpoint includes yet, and wakes the job that writes those.
func (k *stateKeeper) covered(s *Stream, chosen []retention.Dropped) []retention.Dropped {
	if len(chosen) == 0 || s.Info().Tier != "" {
		return chosen
	}
	if isNeeded, _ := k.isNeeded(s); !isNeeded { // carry reports the error
		return chosen
	}
	included := slices.DeleteFunc(slices.Clone(chosen), func(d retention.Dropped) bool { return k.lacks(rangeOf(d)) })
	if len(included) < len(chosen) {
		s.retainer.wake()
	}
	return included
}

// carry stores the checkpoints for all that a policy would drop now. On a full disk they may only include the first
// segments, whose drop then makes room. The caller holds no lock but obsoleteFiles.asked.
func (k *stateKeeper) carry(s *Stream, p retention.Policy) (isAll bool, _ error) {
	if isNeeded, _ := k.isNeeded(s); !isNeeded { // include reports the error
		return true, nil
	}
	segments, _ := s.Droppable(p) // the drop itself reports the error
	if len(segments) == 0 {
		return true, nil
	}
	due := make([]Range, len(segments))
	for i, d := range segments {
		due[i] = rangeOf(d)
	}
	return k.include(s, due)
}

// include stores the checkpoints for the due records, if any are needed, and reports a failure.
func (k *stateKeeper) include(s *Stream, due []Range) (isAll bool, _ error) {
	isNeeded, err := k.isNeeded(s)
	if !isNeeded {
		return true, nil
	}
	count := len(due)
	if err == nil {
		err = k.carryTo(s, due)
	}
	for errors.Is(err, ErrNoSpace) && count > 1 {
		count /= 2
		err = k.carryTo(s, due[:count])
	}
	if errors.Is(err, ErrClosed) {
		return false, err
	}
	if err != nil {
		s.countStateFailure()
		err = statefile.NotCarried(err)
	}
	s.noteOutcome(jobState, Event{Kind: EventRetained, Err: err})
	return count == len(due), err
}

func (k *stateKeeper) carryTo(s *Stream, due []Range) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.ContainsFunc(due, k.lacks) {
		return nil
	}
	if k.carrier == nil {
		return errNoCarrier
	}
	if disk.Moved(s.fsys) { // the carrier would read what has taken over the path
		return fmt.Errorf("%w: %s was moved or replaced under its writer", ErrStreamChanged, s.dir)
	}
	ctx, cancel := context.WithCancelCause(orBackground(s.ctx))
	defer cancel(nil)
	go func() {
		select {
		case <-s.closing:
			cancel(ErrClosed)
		case <-ctx.Done():
		}
	}()
	content, err := k.carrier.Carry(ctx, s.newestInfo(), due)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err == nil && content != nil {
		err = k.replace(s, "", func() ([]byte, error) { return content, nil })
	}
	if err != nil {
		return err
	}
	var carried journal.Ranges
	for _, r := range due {
		carried = carried.Add(uint64(r.From), uint64(r.To))
	}
	k.carried.Store(&carried)
	return nil
}

// replace writes the content that next returns, while no drop is under way. A change by a user has a reason, for the
// audit log, and also erases the cache, whose positions followed the old content. The caller holds mu.
func (k *stateKeeper) replace(s *Stream, reason string, next func() ([]byte, error)) error {
	if err := s.Sync(); err != nil {
		return err
	}
	s.obsoleteFiles.using.Lock() // Close waits for this, and only then gives up the directory
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	err := s.usable()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	content, err := next()
	if err != nil {
		return err
	}
	f, err := statefile.Decode("the new checkpoints", content, metafile.FormatID(s.id))
	if err != nil {
		return err
	}
	done, err := s.beginStateChange(reason, content)
	if err != nil {
		return err
	}
	k.carried.Store(nil)
	err = withReserve(s.fsys, s.dir, func() error {
		return streamdir.Replace(s.fsys, s.dir, metafile.StateFile, disk.Content(content))
	})
	known := knownOf(f)
	known.hasCheckpoints = known.hasCheckpoints || err != nil // then either file may be there
	k.known.Store(known)
	done(err)
	if err == nil && reason != "" {
		err = memo.Erase(s.fsys, s.dir)
	}
	if err != nil {
		return err
	}
	return s.promiseState()
}

// KeptState returns the operations on the stream's kept.json that retention does not start by itself.
//
// Not public: only package report knows what a checkpoint must contain, and only package tier ends records without
// the engine.
func (internalAPI) KeptState(s *Stream) keptState { return keptState{s} }

type keptState struct{ s *Stream }

// IsNeeded reports whether Carry may store anything.
func (k keptState) IsNeeded() bool {
	isNeeded, _ := k.s.state.isNeeded(k.s) // Carry reports the error
	return isNeeded
}

// Carry stores the checkpoints that include the records below end, which are about to expire in the bucket.
func (k keptState) Carry(end Seq) error {
	_, err := k.s.state.include(k.s, []Range{{To: end}})
	return err
}

// Add adds the checkpoints of a file in the format of kept.json to the stream's own. A file without any only makes the
// first drop wait for some.
func (k keptState) Add(content []byte) error {
	s := k.s
	added, err := statefile.Decode("the new checkpoints", content, metafile.FormatID(s.id))
	if err != nil {
		return err
	}
	if s.replica {
		return ErrReplicated
	}
	if len(added.Checkpoints) == 0 && s.deleted() != nil {
		return nil
	}
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	return s.state.replace(s, added.Addition(), func() ([]byte, error) {
		f, err := statefile.Read(s.fsys, s.dir, s.id)
		if err != nil {
			return nil, err
		}
		if !f.Add(added, s.deleted(), s.Info().Tier != "") {
			return nil, fmt.Errorf("%w: retention has overtaken the query; run it again", ErrBusy)
		}
		return f.Encode()
	})
}

// erase removes all checkpoints, and keeps retention from beginning new ones.
func (k *stateKeeper) erase(s *Stream) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.replace(s, statefile.Erasure, statefile.File{Stream: metafile.FormatID(s.id), IsOff: true}.Encode)
}

// alterState erases the checkpoints if a valid change asks for that, and otherwise refuses one that would end them.
func (s *Stream) alterState(old Info, c Change) error {
	next, err := old.With(c)
	switch mayMatter := c.Schema != nil || c.Meanings != nil; {
	case err != nil:
		return err
	case c.NoState:
		return s.state.erase(s)
	case !mayMatter:
		return nil
	case s.state.carrier != nil && !s.replica:
		if err := s.state.carrier.CheckChange(old, next); err != nil {
			return err
		}
	}
	_ = memo.Erase(s.fsys, s.dir) // no query will find that cache again, and the next drop begins another
	return nil
}

func (s *Stream) countStateFailure() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.stateErrors++
}
