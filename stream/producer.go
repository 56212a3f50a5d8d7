package stream

import (
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/streamdir"
)

// A ProducerID names who sends numbered batches: a gateway's UUID, say.
type ProducerID [16]byte

// What a stream remembers of producers.
const (
	// ProducersMax is how many producers a stream remembers. Beyond it the one
	// whose newest batch is the oldest is forgotten: ErrProducerUnknown from then on.
	ProducersMax = producer.ProducersMax
	// ProducerWindow is to how many of its newest batches a producer gets the first
	// answer again. With more than 32 producers it is 32,768 for all of them
	// together, and at least 16 for each. A server remembers more for its busiest producers.
	ProducerWindow = producer.WindowMax
)

// Why a numbered batch was not appended. Each comes in a *ProducerError.
var (
	// ErrProducer: the number was given before, with other records.
	ErrProducer = producer.ErrMismatch
	// ErrProducerWindow: the number was given before and its records were appended;
	// which ones they are, and whether these are the same, is no longer remembered.
	ErrProducerWindow = producer.ErrWindow
	// ErrProducerGap: the number is above the next one.
	ErrProducerGap = producer.ErrGap
	// ErrProducerUnknown: the stream doesn't know the producer, and the batch is not
	// its first, or it did and has forgotten it.
	ErrProducerUnknown = producer.ErrUnknown
)

// A ProducerError has the numbers of a batch that was refused. errors.Is finds one
// of ErrProducer, ErrProducerWindow, ErrProducerGap and ErrProducerUnknown in it.
type ProducerError struct {
	Producer   ProducerID
	Number     uint64 // that was given
	Newest     uint64 // the producer's newest one; 0 where it is not known
	First, End Seq    // ErrProducer: the records that the number stands for
	Err        error
}

// Error names the numbers.
func (e *ProducerError) Error() string {
	switch e.Err {
	case ErrProducer:
		return fmt.Sprintf("%v: batch %d has records [%d, %d)", e.Err, e.Number, e.First, e.End)
	case ErrProducerUnknown:
		return fmt.Sprintf("%v: %x gave number %d", e.Err, e.Producer, e.Number)
	}
	return fmt.Sprintf("%v: got batch %d, and the newest is %d", e.Err, e.Number, e.Newest)
}

// Unwrap returns the sentinel.
func (e *ProducerError) Unwrap() error { return e.Err }

// ProducerInfo is how far a producer is.
type ProducerInfo struct {
	Newest     uint64 // the number of its newest batch: the next one is above it by 1
	First, End Seq    // that batch's records; both 0 where they are no longer remembered

	Forgotten bool // the stream does not know the producer, which may have stored batches nevertheless
}

// Producer returns how far a producer is, so that one that starts again knows its
// next number. Its newest batch may not be durable yet: WaitDurable(ctx, End) waits
// for that. The error is ErrProducerUnknown for one that has appended nothing or was
// forgotten.
func (s *Stream) Producer(id ProducerID) (ProducerInfo, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	newest, b, ok := s.producers.Newest(producer.ID(id))
	if !ok {
		unknown := ProducerInfo{Forgotten: s.producers.Forgotten(producer.ID(id))}
		return unknown, fmt.Errorf("%w: %x", ErrProducerUnknown, id)
	}
	return ProducerInfo{Newest: newest, First: Seq(b.First), End: Seq(b.End())}, nil
}

// BeginProducer lets a producer begin that has never sent a batch, to this stream or to what it
// is a copy of: AppendOnce takes an id that it doesn't know for a forgotten one, and refuses it
// with ErrProducerUnknown, once in a thousand times after many were forgotten, and always after
// the file of producers was lost. It is kept in memory until the first batch. For an id
// that has sent batches it is a mistake that can append one twice.
func (s *Stream) BeginProducer(id ProducerID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.producers.Begin(producer.ID(id))
}

// AppendOnce is Append for a producer that may send a batch again because it
// didn't hear the answer. The producer numbers its batches 1, 2, 3, without gaps.
// The number is atomic with the batch: the next one appends; one that was given
// before returns the first answer, and nothing is appended, also after a crash and
// in a copy made by Backup. A batch that failed leaves no hole: its number is still
// the next. What is on disk on return is as for Append.
//
// A batch is known again by its records' bytes after the sequence number, ts
// included: send again what was sent, not records with a new time. Where the engine
// sets ts (Options.AppendTime), it doesn't count.
//
// Errors, besides those of Append: a *ProducerError; ErrBatchSize for an empty batch;
// ErrOption where a segment has no room for a record and its batch's number.
func (s *Stream) AppendOnce(id ProducerID, number uint64, recs []byte) (first, end Seq, err error) {
	if number == 0 {
		return 0, 0, fmt.Errorf("%w: batch numbers start at 1", ErrOption)
	}
	return s.AppendWith(recs, AppendOptions{Producer: id, Number: number})
}

// capacityForNumbers is the least capacity of a stream that takes numbered batches.
func capacityForNumbers(width int) int { return 1 + extensionCost(producer.EntrySize, width) }

// entryOf makes the entry of a numbered batch, whose First is not known yet.
func (s *Stream) entryOf(o AppendOptions, recs []byte) (producer.Entry, error) {
	if len(recs) == 0 {
		return producer.Entry{}, fmt.Errorf("%w: an idempotent append needs at least one record", ErrBatchSize)
	}
	width := s.view.width // the checksum covers the records as they were sent
	if len(recs)%width == 0 {
		s.view.schema.ClearPadding(recs)
	}
	return producer.Entry{ID: producer.ID(o.Producer), Batch: producer.Batch{Number: o.Number,
		Count: uint64(len(recs) / width), Sum: producer.Sum(recs, width, s.summedFrom())}}, nil
}

// repeated returns the answer to a batch that was appended before. With neither that
// nor an error it is its producer's next one. Under mu.
func (s *Stream) repeated(b *numberedBatch) (old producer.Batch, again bool, err error) {
	e := &b.entries[0]
	old, again, newest, err := s.producers.Check(*e)
	b.repeated = again
	if err != nil {
		err = &ProducerError{Producer: ProducerID(e.ID), Number: e.Number, Newest: newest,
			First: Seq(old.First), End: Seq(old.End()), Err: err}
	}
	return old, again, err
}

func (i Info) producers(fsys disk.FS) streamdir.Producers {
	return streamdir.Producers{FS: fsys, Dir: i.Dir, ID: i.ID, Width: i.stored().Width(), Capacity: i.Capacity,
		Numbered: i.Numbered}
}

// recallProducers finds out what is known of producers: from their file, and from the
// journals.
func (s *Stream) recallProducers(d *dirState) error {
	t, err := s.info.producers(s.fsys).Read()
	if t == nil {
		return err
	}
	known := err == nil && !t.Empty()
	lost := d.lostRanges()
	gone := func(b producer.Batch) bool { return b.End() > d.plan.Stop || overlaps(lost, b.First, b.End()) }
	t.Cut(d.plan.Next, gone)
	if _, err := s.fsys.Stat(filepath.Join(s.dir, metafile.OwnersFile)); err == nil {
		t.Protect(func(producer.ID) bool { return true }) // a server may have held any of them
	}
	t.Replay(streamdir.Extensions(d.scans), gone)
	s.producers, s.savedProducers = *t.Clone(), t
	s.producers.Protect(s.heldProducers.has)
	s.savedProducers.Protect(s.heldProducers.has)
	if known {
		return s.noteNumbered()
	}
	if err == nil {
		return nil
	}
	s.emit(Event{Kind: EventLost, Err: err})
	return s.replaceProducers(d.plan.Next)
}

// noteNumbered notes in stream.json that there is a file of producers, if that isn't noted yet.
// Only who opens or closes the stream may call it. Where there is no room the next one does it.
func (s *Stream) noteNumbered() error {
	if s.info.Numbered || s.info.Durability == Replicated {
		return nil
	}
	defer streamdir.LockSettings(s.fsys, s.dir)()
	path := filepath.Join(s.dir, metafile.StreamFile)
	b, err := streamdir.Read(s.fsys, path, streamdir.SmallMax)
	var m metafile.Stream
	if err == nil {
		m, err = metafile.DecodeStream(path, b)
	}
	if err == nil {
		m.Numbered = true // what else it says stays, such as what it was migrated from
		b, err = m.Encode()
	}
	if err == nil {
		err = streamdir.Replace(s.fsys, s.dir, metafile.StreamFile, disk.Content(b))
	}
	if err == nil {
		s.info.Numbered = true
	} else if _, final := errors.AsType[*disk.SyncDirError](err); !final {
		err = nil
	}
	return err
}

// replaceProducers puts a file in the place of a damaged one, of which a copy goes to
// quarantine. At no instant there is none: all producers would be new ones then. Where
// there is no room the damaged one stays, and counts as such at the next Open, too.
func (s *Stream) replaceProducers(upto uint64) error {
	if b, err := streamdir.Read(s.fsys, filepath.Join(s.dir, metafile.ProducersFile),
		producer.SizeMax); err == nil {
		_, _ = streamdir.CopyAside(s.fsys, s.dir, metafile.ProducersFile, b)
	} else if e, err := s.fsys.Stat(filepath.Join(s.dir, metafile.ProducersFile)); err == nil && !e.Regular {
		_, _ = streamdir.SetAside(s.fsys, s.dir, metafile.ProducersFile) // a file can't replace it
	}
	err := s.saveProducers(upto)
	if _, final := errors.AsType[*disk.SyncDirError](err); final {
		return err
	}
	return nil
}

func overlaps(r journal.Ranges, from, to uint64) bool {
	next, ok := r.Next(from)
	return ok && next < to
}

// saveNumbered puts the numbered batches of a segment that is being sealed on disk, in the
// background: its journal, which has them, is about to be used again. wait returns when
// that is done.
func (s *Stream) saveNumbered(m *memtable) (wait func() error) {
	s.savedProducers.AddAll(m.numbered)
	if m.numbered = nil; !s.savedProducers.Changed() {
		return nothingToSave
	}
	saved := make(chan error, 1)
	go func() { saved <- s.saveProducers(m.end()) }()
	return func() error { return <-saved }
}

func nothingToSave() error { return nil }

// saveProducers writes the file of producers, if it doesn't have what it should, as of the
// batches that begin below upto. Only the sealer, or who recovers the stream, may call it.
func (s *Stream) saveProducers(upto uint64) error {
	if !s.savedProducers.Changed() {
		return nil
	}
	b := s.savedProducers.Encode(s.id, upto)
	if err := streamdir.Replace(s.fsys, s.dir, metafile.ProducersFile, disk.Content(b)); err != nil {
		return fmt.Errorf("%s: %w", metafile.ProducersFile, err)
	}
	s.savedProducers.Saved()
	return nil
}
