package unique

import (
	"context"
	"hash/maphash"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/schema"
)

// GenerationKeys bounds each of a Table's two generations, at about 40 bytes for a key.
const GenerationKeys = 2 << 20

// generationLeast keeps a short window from starting a generation with every batch.
const generationLeast = 4096

// timesPage is the number of times in one allocation.
const timesPage = 1024

// A generation has the keys of some consecutive records: for each hash, the latest ts at which it was used.
type generation struct {
	hashes           *keytable.Table
	times            []*[timesPage]int64 // by the id of a hash; apart from the hashes, so that growing copies none
	earliest, latest int64
}

func newGeneration() generation {
	return generation{hashes: keytable.New(1, nil, budget.New(nil, math.MaxInt32)), earliest: math.MaxInt64,
		latest: Never}
}

// insert adds hashes as unused, and sets their ids.
func (g *generation) insert(hashes [][]uint64, ids []uint32) error {
	err := g.hashes.Insert(hashes, ids)
	for len(g.times)*timesPage < g.hashes.Len() {
		page := new([timesPage]int64)
		for i := range page {
			page[i] = Never
		}
		g.times = append(g.times, page)
	}
	return err
}

func (g *generation) timeOf(id uint32) *int64 { return &g.times[id/timesPage][id%timesPage] }

// time returns where the generation keeps the ts of a hash, or nil.
func (g *generation) time(hash uint64) *int64 {
	var id [1]uint32
	if g.hashes.Len() == 0 {
		return nil
	}
	g.hashes.Lookup([][]uint64{{hash}}, id[:])
	if id[0] == keytable.Absent {
		return nil
	}
	return g.timeOf(id[0])
}

// A Table has the hashes of a window's keys, because a lookup in the stream takes far longer than an append. It asks
// the stream only about a key whose hash it knows, or whose window reaches back beyond those. The stream has the last
// word as long as it has the records. One goroutine at a time may use a Table.
type Table struct {
	// Keep is the longest window of the table's users, or 0 for no limit. Older keys may be forgotten.
	Keep int64

	seed         maphash.Seed
	newer, older generation
	forgotten    int64 // records with a ts up to this may be in neither generation
	unseen       int64 // records with a ts up to this were gone before the table could read them
	bypassed     bool  // records in the bucket were not read, because the writer has their saved keys
	excuse       excuse
	admitted     bool // a batch has come since the last Release
	released     bool // Release has forgotten keys, perhaps those of batches that are on their way

	missing uint64 // the number of records that were gone at the last lookup,
	gone    int64  // and their latest ts

	hashes   [1][]uint64 // these are of the current batch
	times    []int64
	ids      []uint32
	olderIDs []uint32
}

// NewTable returns a table of no records.
func NewTable(keep int64) *Table {
	return &Table{Keep: keep, seed: maphash.MakeSeed(), newer: newGeneration(), older: newGeneration(),
		forgotten: Never, unseen: Never, gone: Never}
}

// Skip notes that the stream has records with a ts up to latest that the table was not given.
func (t *Table) Skip(latest int64) { t.forgotten = max(t.forgotten, latest) }

// Bypass is Skip for the result of a Survey: there may be later records, whose keys are saved.
func (t *Table) Bypass(before int64) {
	t.Skip(before)
	t.bypassed = true
}

// Miss notes that records with a ts up to latest were gone before the table could be given them.
func (t *Table) Miss(latest int64) { t.unseen = max(t.unseen, latest) }

// Add notes the keys of stored records. They may have been added before.
func (t *Table) Add(k Key, rows []byte) error {
	if _, _, err := t.insert(k, rows); err != nil {
		return err
	}
	t.use()
	return nil
}

// Withdraw undoes Admit for a batch that was not stored. Its hashes stay, so the stream is asked about them.
func (t *Table) Withdraw(k Key, rows []byte) {
	for record := range slices.Chunk(rows, k.Schema.Width()) {
		hash := k.hash(t.seed, record)
		for _, ts := range [...]*int64{t.newer.time(hash), t.older.time(hash)} {
			if ts != nil {
				*ts = Never
			}
		}
	}
}

// insert makes rows the current batch, and adds its hashes as unused. It reports whether one was known or is there
// twice, and the earliest ts of a key.
func (t *Table) insert(k Key, rows []byte) (known bool, earliest int64, _ error) {
	hashes, times := t.hashes[0][:0], t.times[:0]
	earliest = math.MaxInt64
	for width := k.Schema.Width(); len(rows) >= width; rows = rows[width:] {
		if k.present(rows) {
			ts := schema.Time(rows)
			earliest = min(earliest, ts)
			hashes, times = append(hashes, k.hash(t.seed, rows)), append(times, ts)
		}
	}
	n, before := len(hashes), t.newer.hashes.Len()
	t.hashes[0], t.times, t.ids = hashes, times, slices.Grow(t.ids[:0], n)[:n]
	if err := t.newer.insert(t.hashes[:], t.ids); err != nil {
		return false, 0, err
	}
	known = t.newer.hashes.Len() < before+n
	if known || t.older.hashes.Len() == 0 {
		return known, earliest, nil
	}
	t.olderIDs = slices.Grow(t.olderIDs[:0], n)[:n]
	t.older.hashes.Lookup(t.hashes[:], t.olderIDs)
	return slices.ContainsFunc(t.olderIDs, func(id uint32) bool { return id != keytable.Absent }), earliest, nil
}

// use notes the times of the current batch.
func (t *Table) use() {
	g := &t.newer
	for i, ts := range t.times {
		last := g.timeOf(t.ids[i])
		*last = max(*last, ts)
		g.earliest, g.latest = min(g.earliest, ts), max(g.latest, ts)
	}
}

// lastUse returns the latest ts that the table has for a record's hash.
func (t *Table) lastUse(k Key, record []byte) int64 {
	hash, last := k.hash(t.seed, record), int64(Never)
	for _, ts := range [...]*int64{t.newer.time(hash), t.older.time(hash)} {
		if ts != nil {
			last = max(last, *ts)
		}
	}
	return last
}

// Crowded reports whether it is time for Rotate.
func (t *Table) Crowded() bool {
	n := t.newer.hashes.Len()
	spansWindow := t.Keep != 0 && t.newer.earliest <= Rule{Window: t.Keep}.ExpiredBy(t.newer.latest)
	return t.released || n >= GenerationKeys || (t.Len() >= generationLeast && spansWindow)
}

// Len returns the number of keys in the table.
func (t *Table) Len() int { return t.newer.hashes.Len() + t.older.hashes.Len() }

// Rotate forgets the older generation. Lookups must be able to see its records.
func (t *Table) Rotate() {
	t.Skip(t.older.latest)
	t.older, t.newer, t.released = t.newer, newGeneration(), false
}

// Admit notes the keys of a batch that is about to be appended, or returns a *Refusal.
func (t *Table) Admit(ctx context.Context, s Stored, r Rule, k Key, rows []byte) error {
	t.admitted = true
	if t.Crowded() {
		if err := s.Settle(ctx); err != nil {
			return err
		}
		t.Rotate()
	}
	known, earliest, err := t.insert(k, rows)
	if err != nil || len(t.times) == 0 {
		return err
	}
	if known {
		if err := s.Settle(ctx); err != nil {
			return err
		}
	}
	expired := r.ExpiredBy(earliest)
	// Saved keys are kept for two windows. A record that is later than one may need those that only the bucket has.
	needsBucket := t.bypassed && (r.Window == 0 || earliest < r.ExpiredBy(k.Now()))
	unsure := needsBucket || expired < t.forgotten
	late := unsure && isLate(r, k, earliest)
	if late {
		t.missing = 0 // a merge lets keys expire without a drop, so the lookup must ask what is gone
	}
	if unsure && !known && r.Window != 0 {
		if unsure, err = t.mustLookUp(ctx, s, expired, late); err != nil {
			return err
		}
	}
	if known || unsure {
		if err := t.lookUp(ctx, s, r, k, rows, expired); err != nil {
			return err
		}
	}
	gone := t.gone
	if !needsBucket { // the table has all later keys
		gone = min(gone, t.forgotten)
	}
	if !r.AllowGaps && expired < max(t.unseen, gone) {
		return &Refusal{Err: ErrGone, Record: firstAt(k, rows, earliest)}
	}
	t.use()
	return nil
}

// firstAt returns the index of the first record with a key and that ts.
func firstAt(k Key, rows []byte, ts int64) int {
	i := 0
	for record := range slices.Chunk(rows, k.Schema.Width()) {
		if k.present(record) && schema.Time(record) == ts {
			break
		}
		i++
	}
	return i
}

// A table rotates only when it admits a batch. Its owner therefore calls Release from time to time, so that the keys of
// a busy day do not stay in memory through a quiet night.

// WatchIdle calls release once in each window, which has a unit of which perSecond make a second, until that returns
// false.
func WatchIdle(window, perSecond int64, release func() bool) {
	if window == 0 {
		return
	}
	every := time.Duration(min(max(window/perSecond, 1), 60)) * time.Second
	var again func()
	again = func() {
		if release() {
			time.AfterFunc(every, again)
		}
	}
	time.AfterFunc(every, again)
}

// Release forgets all keys if they are many, all have expired by now, and no batch has come since the last call.
func (t *Table) Release(now int64) {
	isIdle := !t.admitted
	t.admitted = false
	latest := max(t.newer.latest, t.older.latest)
	if !isIdle || t.Keep == 0 || t.Len() < generationLeast || latest > (Rule{Window: t.Keep}).ExpiredBy(now) {
		return
	}
	t.Rotate()
	t.Rotate()
	t.hashes, t.times, t.ids, t.olderIDs = [1][]uint64{}, nil, nil, nil
	t.released = true
}

// A window can have far more keys than a Table. But once retention has dropped the records that the table has
// forgotten, the writer checks their saved keys, and a lookup would find nothing. So a table that needs many lookups
// asks whether that is so. The writer answers for keys that it has lost since, but not for those that have expired, so
// each batch that is late enough to need one asks again. Otherwise an excuse ends only to notice a restore.
const (
	excuseAfter = 256 // lookups
	excuseLife  = time.Second
)

// An excuse says that the stream has no record with a ts in (after, forgotten].
type excuse struct {
	after, forgotten int64
	given            time.Time // zero if there is none
	lookups          int       // since the stream was asked
}

// isLate reports whether the saved keys that a record needs may expire at any time. They are kept for two windows, and
// half of one is left for the difference between clocks.
func isLate(r Rule, k Key, ts int64) bool { return ts < k.Now()-r.Window/2 }

// mustLookUp reports whether the stream may have forgotten records with a ts after a time.
func (t *Table) mustLookUp(ctx context.Context, s Stored, after int64, late bool) (bool, error) {
	e := &t.excuse
	if e.given.IsZero() {
		if e.lookups++; e.lookups < excuseAfter {
			return true, nil
		}
	} else if !late && after >= e.after && t.forgotten == e.forgotten && time.Since(e.given) < excuseLife {
		return false, nil
	}
	*e = excuse{}
	if t.forgotten == math.MaxInt64 {
		return true, nil
	}
	if has, err := s.Has(ctx, after, t.forgotten); has || err != nil {
		return true, err
	}
	gone, err := s.GoneUntil(ctx, after)
	if err != nil {
		return true, err
	}
	t.gone, t.missing = gone, 0
	*e = excuse{after: after, forgotten: t.forgotten, given: time.Now()}
	return false, nil
}
