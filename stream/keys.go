package stream

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// A keySaver saves the unique keys of records that the writer drops, so that duplicates are still detected. The keys
// are stored in immutable files, called runs, which keys.json lists.
type keySaver struct {
	job // merges the runs

	changes atomic.Uint64 // incremented at each write of keys.json, and when the writer closes
	longest atomic.Int64  // the longest deduplication time window that a producer has declared
	rules   atomic.Int64  // the number of unique-key rules in keys.json when it was last read

	mu       sync.Mutex         // held from reading keys.json to writing it
	declared []savedkeys.Window // deduplication windows declared since Open; kept in case keys.json is lost
	ahead    journal.Ranges     // records whose keys SaveKeysAhead has already saved
	now      int64              // current time for key expiry: min(newest sealed ts, clock) at the last drop
	merging  bool
	corrupt  []uint64 // the IDs of the key files that are corrupt and cannot be merged
}

func (g *gapLookup) keyPlace() savedkeys.Place {
	return savedkeys.Place{FS: g.fsys, Dir: g.dir, Stream: g.id}
}

// write replaces keys.json. The caller holds keys.mu.
func (k *keySaver) write(f *savedkeys.File) error {
	s := k.s
	err := s.gone.keyPlace().Write(f)
	k.changes.Add(1) // even after an error, because the file may have been replaced
	s.mu.Lock()
	defer s.mu.Unlock()
	s.showChange()
	return err
}

// lock locks keys.mu, or returns an error if the stream is closed or poisoned. Close waits for that lock.
func (k *keySaver) lock() error {
	s := k.s
	k.mu.Lock()
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.usable()
	if err != nil {
		k.mu.Unlock()
	}
	return err
}

// DeclareKeys makes all later drops save the unique keys of the records that are inside the time window w.
//
// Not public: a window binds all later writers, and only the store's check for duplicates uses the keys.
func (internalAPI) DeclareKeys(s *Stream, w savedkeys.Window) error { return s.keys.declare(w) }

func (k *keySaver) declare(w savedkeys.Window) error {
	if err := k.lock(); err != nil {
		return err
	}
	defer k.mu.Unlock()
	f, err := k.s.gone.keyPlace().ReadOwn()
	if err != nil {
		return err
	}
	k.longest.Store(max(k.longest.Load(), w.Span))
	k.declared = append(slices.DeleteFunc(k.declared, w.Covers), w)
	defer func() { // reserve space for future drops afterwards, so that the reserve cannot crowd out keys.json
		k.rules.Store(int64(len(f.Rules)))
		k.s.keepReserve()
	}()
	if r := f.Rule(w.Fields); r != nil && r.Covers(w) {
		if f.IsOld() {
			_ = k.write(f) // upgrade the format; on failure, the old format works, and the next drop retries
		}
		return nil
	}
	f.Declare(w)
	k.ahead = nil
	return k.write(f)
}

// SaveKeysAhead saves the unique keys of segments that are about to be dropped. Saving is the slow part of a drop, so
// call this first if the drop will block appends. Errors are ignored, because the drop tries again.
func (r *Replica) SaveKeysAhead(chosen []retention.Dropped) { r.s.keys.saveAhead(chosen) }

func (k *keySaver) saveAhead(chosen []retention.Dropped) {
	if k.lock() != nil {
		return
	}
	defer k.mu.Unlock()
	if k.save(chosen, k.s.now()) != nil {
		return
	}
	for _, d := range chosen {
		k.ahead = k.ahead.Add(d.First, d.End)
	}
}

func (k *keySaver) saveInTurn(chosen []retention.Dropped, at time.Time) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.save(chosen, at)
}

// save saves the unique keys of the chosen segments. The caller holds keys.mu.
//
// Every key in a deduplication window must be in a segment or in a key file (run) that keys.json lists. So the order
// is: write the runs, replace keys.json, and only then record the drop in drops.json. A crash after the first step
// leaves unlisted runs, which the next merge removes. A crash after the second leaves keys in both places. That is
// harmless: either copy catches a duplicate, and when the next drop saves the same run again, Rule.Add lists it once.
//
// If the keys cannot be saved, recordDrop decides whether the drop goes ahead, and then records their loss.
func (k *keySaver) save(chosen []retention.Dropped, at time.Time) error {
	s := k.s
	isSaved := func(d retention.Dropped) bool { return k.ahead.Covers(d.First, d.End) }
	chosen = slices.DeleteFunc(slices.Clone(chosen), isSaved)
	if len(chosen) == 0 {
		return nil
	}
	read := s.gone.keyPlace().Read
	if len(k.declared) > 0 { // keys are in use, so use ReadOwn, which also detects a lost keys.json
		read = s.gone.keyPlace().ReadOwn
	}
	f, err := read()
	if err != nil {
		return err
	}
	for _, w := range k.declared {
		f.Declare(w)
	}
	k.rules.Store(int64(len(f.Rules)))
	if len(f.Rules) == 0 {
		return nil
	}
	// Verify the records' checksums now. The saved keys get a new checksum, which would hide earlier corruption.
	newest := ReadOptions{Schema: s.newestInfo().Versions().Newest().Stored, Recheck: true}
	snap, err := s.versions.snapshotIn(s.view, s.published.Load(), &s.gone, newest) // local files only
	if err != nil {
		return err
	}
	defer snap.Close()
	// Keys expire by their age relative to the newest record's ts. Cap that ts at the clock, so that one record dated
	// in the future cannot expire all keys.
	now := int64(savedkeys.Never)
	for _, file := range snap.v.files {
		now = max(now, file.Header().MaxTime)
	}
	k.now = min(now, timeIn(at, snap.s.Unit()))
	defer k.startMerging() // the merge also removes key files that a failure leaves behind
	for _, r := range f.Rules {
		// Record in r which earlier drops saved no keys, before drops.json merges their ranges with this drop's range.
		snap.savedKeys().CountAllUnsaved(r)
		if err := snap.addKeys(r, chosen, r.Expired(k.now)); err != nil {
			return err
		}
	}
	return k.write(f)
}

// addKeys adds the keys of the chosen segments to the rule r, and discards keys with ts <= expired.
func (snap *Snapshot) addKeys(r *savedkeys.Rule, chosen []retention.Dropped, expired int64) error {
	const atOnce = 1 << 20
	var fields []schema.Member
	for name := range strings.SplitSeq(r.Fields, ",") {
		field, ok := snap.Versions().Member(snap.s, name)
		if !ok { // the stream was restored from a copy that predates this key field
			return nil
		}
		fields = append(fields, field)
	}
	r.Expire(expired)
	keys := make([]savedkeys.Key, 0, min(atOnce, chosen[0].Records()))
	save := func() error {
		run, err := snap.gone.keyPlace().Save(keys)
		r.Add(run)
		keys = keys[:0]
		return err
	}
	add := func(k savedkeys.Key) error {
		if k.Time <= expired {
			r.Gaps.Gone = max(r.Gaps.Gone, k.Time)
			return nil
		}
		keys = append(keys, k)
		if len(keys) == atOnce {
			return save()
		}
		return nil
	}
	for _, d := range chosen {
		r.Counted = r.Counted.Add(d.First, d.End)
		if d.MaxTime <= expired {
			r.Gaps.Gone = max(r.Gaps.Gone, d.MaxTime)
		} else if err := snap.eachKey(fields, d.Segment, add); err != nil {
			return err
		}
	}
	return save()
}

func (snap *Snapshot) eachKey(fields []schema.Member, of retention.Segment, visit func(savedkeys.Key) error) error {
	var rows []byte
	for batch, err := range snap.Range(Seq(of.First), Seq(of.End)) {
		if err == nil {
			rows, err = batch.Rows(rows[:0])
		}
		if err != nil {
			return err
		}
		for record := range slices.Chunk(rows, snap.s.Width()) {
			hash, present := savedkeys.Hash(snap.s, fields, record)
			if !present {
				continue
			}
			if err := visit(savedkeys.Key{Hash: hash, Time: schema.Time(record), Seq: schema.Seq(record)}); err != nil {
				return err
			}
		}
	}
	return nil
}

// windowRecords estimates how many records a duplicate check (Unique) has to cover. It counts the records of the sealed
// segments that overlap the longest time window of any check. That window ends at ts = end, or now if that is earlier.
func (k *keySaver) windowRecords(snap *Snapshot, end int64) (n uint64) {
	w := savedkeys.Window{Span: k.longest.Load()}
	if w.Span == 0 {
		return 0
	}
	start := w.Before(min(end, timeIn(k.s.now(), snap.s.Unit())))
	for _, file := range snap.v.files {
		if h := file.Header(); h.MaxTime > start {
			n += h.Count
		}
	}
	return n
}
