package stream

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream/internal/bell"
)

// A Stream is a stream open for writing: the only writer of its directory.
// Its methods may be called at the same time from any number of goroutines.
//
// A Stream appends and reads in one version of the schema for as long as it is open, even if Alter
// adds versions. See OpenOptions.Schema and WithSchema.
type Stream struct {
	*engine
	view      view
	principal string          // see As
	ctx       context.Context // of the request that has this handle, or nil
	spin      bool            // see Spinning
	loan      uint64          // 0 unless the handle is from Lend
}

// An engine is the state that all handles of an open stream share.
type engine struct {
	fsys              disk.FS
	dir               string
	lock              io.Closer
	events            events
	now               func() time.Time
	writeStallTimeout time.Duration // see OpenOptions
	backlog           Backlog
	outwaited         bool        // under mu: the slowest consumer stands still and isn't waited for
	heldSince         time.Time   // under mu: when appends began to wait for it, even if they have given up
	limitsLag         atomic.Bool // backlog has a limit
	onSync            func(time.Duration)
	schema            *schema.Schema // of journals and new segments; schema, width and tag change only in alterDeeply
	width             int
	recalls           uint64 // under mu: see loan.go
	converted         []byte // under mu: see storedLocked
	extension         []byte // under mu: see writeNumbers
	newestTime        int64  // under mu: the largest ts, where the engine stamps it
	tag               uint32
	id                [16]byte
	commit            bool // durability is Commit: published is durable
	checksTimes       bool // appends pass their first ts to Policy.CheckTime
	replica           bool // durability is Replicated
	report            OpenReport
	gone              gapLookup

	// What readers load without a lock. Each is stored under mu.
	published  atomic.Uint64
	durableNow atomic.Uint64
	appendedAt atomic.Uint64 // kept up on Commit only: on others published is it, and above
	versions   versions
	watchers   atomic.Int32 // tails that wait for published, and one for pageMoves
	wake       wakeup

	mu            sync.Mutex
	info          Info
	room          *sync.Cond // on mu: a journal became ready, or getting one failed
	idle          *sync.Cond // on mu: background work ended
	appended      uint64     // the next number
	durable       uint64
	fail          error // poisoned: why
	closed        bool
	settled       bool        // and nothing is published any more
	active        *memtable   // the one that appends go to; nil before the first record of a segment
	live          []*memtable // not yet sealed, oldest first; active is the last one
	gen           uint64      // of the newest journal
	drops         metafile.Drops
	lowDisk       bool
	unsyncedFiles []*segment.File // sealed without a sync and not known to be durable (Os)
	counts        counters

	producers      producer.Table
	savedProducers *producer.Table // what their file has; the sealer's
	savedWide      []producer.ID   // those with a wide window in that file, as of the last seal; under mu
	heldProducers  heldProducers
	spareNumbered  []producer.Entry // the memory of a sealed segment's list, for the next one

	group  group
	ring   ring
	sealer sealer

	jobs
	attached attachments

	page      disk.Mapping // the cursors page
	pageMark  disk.File    // shows readers that this writer lives; nil if the system cannot
	pageMoves bool         // stores into it may need room on disk
	shown     *uint64      // published, in the page
	bell      *bell.Bell   // in the page
	session   uint64
	sessions  metafile.Sessions

	alters   sync.Mutex // one Alter at a time; taken before mu
	altering bool       // appends that need a segment wait for Alter
}

// counters are Stats that only grow. Under mu.
type counters struct {
	appends, records, syncs, waits, rolls, seals uint64
	consumerWaits, unread                        uint64
	sealErrors, stateErrors                      uint64
}

// Schema returns the version of the stream's schema in which this handle appends and reads.
func (s *Stream) Schema() *schema.Schema { return s.view.schema }

// Info returns what the stream is, as stored. Its Schema is that of this handle.
func (s *Stream) Info() Info {
	info := s.newestInfo()
	info.Schema = s.view.schema
	return info
}

// Cursors are three exclusive ends: Appended ≥ Published and Appended ≥ Durable.
// On a Commit stream Published is Durable.
type Cursors struct {
	Appended  Seq // the next number
	Published Seq // readers see the records below
	Durable   Seq // the records below are on disk
}

// Cursors returns how far the stream is, without waiting for anything.
func (s *Stream) Cursors() Cursors {
	// Read in this order, Appended can't be seen below the others.
	d := s.durableNow.Load()
	p := s.published.Load()
	a := max(p, s.appendedAt.Load())
	return Cursors{Durable: Seq(d), Published: Seq(p), Appended: Seq(a)}
}

// writeMode is how this stream writes its journals.
func (s *Stream) writeMode() journal.WriteMode {
	if s.commit {
		return journal.Pwrite
	}
	return journal.Mmap
}

// advance moves the durable cursor, and with it what readers of a Commit stream
// see. Under mu, and never on a poisoned stream.
func (s *Stream) advance(to uint64) {
	if to <= s.durable {
		return
	}
	s.durable = to
	if err := s.showDurable(); err != nil && !s.pageMoves { // cut short by others
		_ = s.page.Unmap()
		s.hidePage(err)
	}
	s.durableNow.Store(to)
	if s.commit {
		s.publishDurable(to)
	} else { // for tails that end with what is durable
		ringPage(s.page)
		s.wake.all()
	}
	s.group.wake(to)
}

// publishDurable is publish for records that are acknowledged whatever becomes of the cursors page.
func (s *Stream) publishDurable(to uint64) {
	fault := disk.Guard(func() error {
		s.publish(to)
		return nil
	})
	if fault != nil {
		_ = s.page.Unmap()
		s.hidePage(fault)
		s.publish(to)
	}
}

// publish lets readers see the records below to. Under mu.
func (s *engine) publish(to uint64) {
	s.showPublished(to)
	s.published.Store(to)
	if s.bell.Awaited() {
		ringPage(s.page)
	}
	if s.watchers.Load() != 0 {
		s.wakeWatchers()
	}
}

// poison stops appends for good. Under mu.
func (s *Stream) poison(why error) {
	if s.fail == nil {
		s.fail = &poisonError{why}
		s.emit(Event{Kind: EventPoisoned, Err: why})
	}
	s.group.failAll()
	s.room.Broadcast()
	s.idle.Broadcast()
	s.wake.all()
}

type poisonError struct{ why error }

func (e *poisonError) Error() string   { return ErrPoisoned.Error() + ": " + e.why.Error() }
func (e *poisonError) Unwrap() []error { return []error{ErrPoisoned, e.why} }

// usable is nil if the stream takes appends. Under mu.
func (s *engine) usable() error {
	switch {
	case s.fail != nil:
		return s.fail
	case s.closed:
		return ErrClosed
	}
	return nil
}
