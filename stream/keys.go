package stream

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// keysLost ends the reason of a drop whose keys could not be saved.
const keysLost = " (keys lost)"

// DeclareKeys makes all later drops save the keys inside a window.
func (internalAPI) DeclareKeys(s *Stream, w savedkeys.Window) error {
	f, err := savedkeys.ReadHead(s.fsys, s.dir, s.id)
	if err != nil {
		return err
	}
	if r := f.Rule(w.Fields); r != nil && r.Covers(w) {
		return nil
	}
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	err = s.usable()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	if f, err = savedkeys.Read(s.fsys, s.dir, s.id); err != nil {
		return err
	}
	f.Declare(w)
	s.obsoleteFiles.keysSaved = nil
	return f.Write(s.fsys, s.dir)
}

// SaveKeysAhead does the slow part of a drop, for a caller whose drop would make appends wait. After a failure, the
// drop tries again.
func (internalAPI) SaveKeysAhead(s *Stream, chosen []retention.Dropped) {
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	err := s.usable()
	s.mu.Unlock()
	if err != nil || s.saveKeys(chosen, s.now()) != nil {
		return
	}
	for _, d := range chosen {
		s.obsoleteFiles.keysSaved = s.obsoleteFiles.keysSaved.Add(d.First, d.End)
	}
}

// saveKeysOrMark precedes a drop, and returns the end of its reason. Retention is the remedy for a full disk and for a
// damaged segment, so neither stops it.
func (s *Stream) saveKeysOrMark(chosen []retention.Dropped, at time.Time) (mark string, _ error) {
	err := s.saveKeys(chosen, at)
	if errors.Is(err, ErrNoSpace) || errors.Is(err, ErrCorrupt) || errors.Is(err, ErrFault) {
		s.emit(Event{Kind: EventRetained, Err: fmt.Errorf("the unique keys of dropped records are lost: %w", err)})
		return keysLost, nil
	}
	return "", err
}

func (s *Stream) saveKeys(chosen []retention.Dropped, at time.Time) error {
	unsaved := func(d retention.Dropped) bool { return len(s.obsoleteFiles.keysSaved.Gaps(d.First, d.End)) > 0 }
	if !slices.ContainsFunc(chosen, unsaved) {
		return nil
	}
	f, err := savedkeys.Read(s.fsys, s.dir, s.id)
	if err != nil || len(f.Rules) == 0 {
		return err
	}
	newest := ReadOptions{Schema: s.newestInfo().Versions().Newest().Stored}
	snap, err := s.versions.snapshotIn(s.view, s.published.Load(), &s.gone, newest) // without the bucket
	if err != nil {
		return err
	}
	defer snap.Close()
	// The records' times decide, as they do for a window. But one in the future must not expire the others.
	now := int64(savedkeys.Never)
	for _, file := range s.versions.files() {
		now = max(now, file.Header().MaxTime)
	}
	now = min(now, timeIn(at, snap.s.Unit()))
	for _, r := range f.Rules {
		for _, d := range snap.v.drops { // now, because this drop may be merged with them
			if gap := (&DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason}); isRetained(gap) {
				snap.countUnsaved(r, gap)
			}
		}
		if err := snap.addKeys(f, r, chosen, now); err != nil {
			return err
		}
	}
	return f.Write(s.fsys, s.dir)
}

// addKeys gives a rule the keys of segments. It keeps two windows, so that a record may be late by one.
func (snap *Snapshot) addKeys(f *savedkeys.File, r *savedkeys.Rule, chosen []retention.Dropped, now int64) error {
	const atOnce = 1 << 20
	expired := now
	for range 2 {
		expired = max(expired, savedkeys.Never+r.Span) - r.Span
	}
	var fields []schema.Member
	for name := range strings.SplitSeq(r.Fields, ",") {
		field, ok := snap.Versions().Member(snap.s, name)
		if !ok { // the stream is a copy from before the field was added
			return nil
		}
		fields = append(fields, field)
	}
	var keys []savedkeys.Key
	for _, d := range chosen {
		r.Counted = r.Counted.Add(d.First, d.End)
		if d.MaxTime <= expired {
			r.Gaps.Gone = max(r.Gaps.Gone, d.MaxTime)
			continue
		}
		var err error
		if keys, err = snap.appendKeys(keys, fields, d.Segment); err != nil {
			return err
		}
		if len(keys) >= atOnce {
			f.Add(r, keys, expired)
			keys = keys[:0]
		}
	}
	f.Add(r, keys, expired)
	return nil
}

func (snap *Snapshot) appendKeys(keys []savedkeys.Key, fields []schema.Member,
	of retention.Segment) ([]savedkeys.Key, error) {
	var rows []byte
	for batch, err := range snap.Range(Seq(of.First), Seq(of.End)) {
		if err == nil {
			rows, err = batch.Rows(rows[:0])
		}
		if err != nil {
			return nil, err
		}
		for record := range slices.Chunk(rows, snap.s.Width()) {
			if hash, present := savedkeys.Hash(snap.s, fields, record); present {
				keys = append(keys, savedkeys.Key{Hash: hash, Time: schema.Time(record), Seq: schema.Seq(record)})
			}
		}
	}
	return keys, nil
}

func isRetained(gap *DroppedError) bool {
	return strings.HasPrefix(gap.Reason, metafile.ReasonRetention) && !strings.HasSuffix(gap.Reason, keysLost)
}

// countUnsaved notes the records of a gap that were dropped without a rule.
func (snap *Snapshot) countUnsaved(r *savedkeys.Rule, gap *DroppedError) {
	for _, unsaved := range r.Counted.Gaps(uint64(gap.From), uint64(gap.To)) {
		r.Gaps.Unsaved = max(r.Gaps.Unsaved, snap.latestIn(gap))
		r.UnsavedEnd = max(r.UnsavedEnd, unsaved.To)
		r.Counted = r.Counted.Add(unsaved.From, unsaved.To)
	}
}

// KeyGaps is GoneUntil for the records whose keys in some fields are not saved. It also returns the end of those that
// were dropped without a rule.
func (internalAPI) KeyGaps(snap *Snapshot, fields string, from Seq) (_ savedkeys.Gaps, unsavedEnd Seq, _ error) {
	f, err := savedkeys.ReadHead(snap.gone.fsys, snap.gone.dir, snap.gone.id)
	if err != nil {
		return savedkeys.Gaps{}, 0, err
	}
	r := f.Declare(savedkeys.Window{Fields: fields})
	gaps, retained := f.Inherited, int64(savedkeys.Never)
	for gap := range snap.goneFrom(from) {
		if isRetained(gap) {
			retained = max(retained, snap.latestIn(gap))
			snap.countUnsaved(r, gap)
		} else {
			gaps.Gone = max(gaps.Gone, snap.latestIn(gap))
		}
	}
	// A rule also counts records that are still in the bucket.
	gaps = gaps.Add(savedkeys.Gaps{Gone: min(r.Gaps.Gone, retained), Unsaved: min(r.Gaps.Unsaved, retained)})
	if f.Damaged {
		gaps.Gone = max(gaps.Gone, gaps.Unsaved)
	}
	return gaps, Seq(r.UnsavedEnd), nil
}

// AfterBucket returns where a search for the records after a time can begin without asking the bucket, or 0. It also
// returns the latest ts of the records below.
func (internalAPI) AfterBucket(snap *Snapshot, after int64) (from Seq, before int64) {
	before = savedkeys.Never
	end, latest := uint64(0), before
	for _, d := range snap.v.drops {
		if d.From != end || d.MaxTime > after {
			break
		}
		end = d.To
		if d.MaxTime == 0 { // as in Drops.Add, these are taken to be no later than the next
			continue
		}
		latest = max(latest, d.MaxTime)
		if tiered(d) || d.Reason == metafile.ReasonExpired {
			from, before = Seq(end), latest
		}
	}
	return from, before
}

// keys copies the saved keys. It follows the segments, so that it has those of any that retention took meanwhile.
func (b *backup) keys(end uint64) error {
	f, err := savedkeys.Read(b.fsys, b.dir, b.info.ID)
	if err != nil {
		return err
	}
	f.Cut(end)
	return f.Write(b.fsys, b.dest)
}
