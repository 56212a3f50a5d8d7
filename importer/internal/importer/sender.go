package importer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/retry"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A file's producer ID is the hash of one of these prefixes and its checksum. They never change.
const (
	// wholeFile numbers all records of the file, in batches that every run reproduces.
	wholeFile = "import "
	// dedupedFile numbers what --dedupe kept. Such batches only show that the file was imported.
	dedupedFile = "import --dedupe "
)

const correctionAdvice = "to correct a mapping, import into a new stream: --again keeps the earlier records, so " +
	"their trades would count twice"

var (
	errOtherWay = errors.New("it was imported before in another way, or with another capacity or number of " +
		"partitions; with the same mapping, --dedupe appends the missing rows; " + correctionAdvice)
	errDeduped = errors.New("it was imported before in another way, with --dedupe: use that again")
)

// A target is one partition or a plain stream. *store.Stream documents the methods.
type target interface {
	AppendGuarded(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) ([]store.Appended, error)
	Producer(ctx context.Context, id stream.ProducerID) (uint64, error)
	Get(ctx context.Context, seq stream.Seq) ([]byte, error)
	BatchMax() int
}

// A sender appends each input as the numbered batches of a producer that stands for its content. The
// destination thus knows how far the file has come, even after a crash or a change of leader.
type sender struct {
	im      *importer
	targets []target
	layout  partition.Layout
	encode  func(rows []byte) error // stores dictionary entries, and makes the codes in rows final
	guard   *codeguard.Guard        // of those codes; nil in a directory

	// expected, if not nil, is each target's next sequence number. Records of another client might be duplicates.
	expected []stream.Seq
	// waits is set once another client has appended to a target. Batches then go one at a time.
	waits bool
}

// progress is a producer with its newest batch number in each target.
type progress struct {
	id     stream.ProducerID
	newest []uint64
	// unchecked has, by target, where the newest batch ends if the record there could not be read.
	unchecked map[int]unreadable
}

// An unreadable record may be the start of a batch that a restore has cut.
type unreadable struct {
	seq stream.Seq
	err error
}

func (p progress) begun() bool { return len(p.newest) > 0 && slices.Max(p.newest) > 0 }

// history returns what the destination remembers of an input's two producers.
func (s *sender) history(ctx context.Context, id string) (whole, deduped progress, err error) {
	ask := func(prefix string) progress {
		sum := sha256.Sum256([]byte(prefix + id))
		p := progress{stream.ProducerID(sum[:16]), make([]uint64, len(s.targets)), make(map[int]unreadable)}
		for i := 0; i < len(s.targets) && err == nil; i++ {
			p.newest[i], err = s.targets[i].Producer(ctx, p.id)
		}
		return p
	}
	whole, deduped = ask(wholeFile), ask(dedupedFile)
	return whole, deduped, err
}

// plan decides how to send an input that the destination has seen before.
func (s *sender) plan(ctx context.Context, in *input, whole, deduped progress) (plan, error) {
	o := &s.im.o
	switch {
	case o.Again && !o.Dedupe:
		return plan{batches: true, repeated: true}, nil
	case deduped.begun() && !o.Dedupe:
		return plan{}, errDeduped
	case whole.begun() && !o.Again:
		complete, err := s.recognize(ctx, in, whole)
		if complete {
			return plan{complete: true, count: in.records + in.left.GetCardinality()}, nil
		}
		if err != nil && (!o.Dedupe || !errors.Is(err, errOtherWay) && !errors.Is(err, errCut)) {
			return plan{}, err
		}
	}
	if o.Dedupe {
		return plan{batches: true, producer: &deduped, extend: true, repeated: true}, nil
	}
	return plan{batches: true, producer: &whole}, nil
}

// send carries out an input's plan.
func (s *sender) send(ctx context.Context, in *input) error {
	if in.plan.complete {
		s.im.alreadyThere(in, in.plan.count)
		return nil
	}
	if in.plan.repeated {
		s.im.report.Duplicates += in.there
	}
	if err := s.transfer(ctx, in); err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	return nil
}

// recognize checks that the stored batches are those of this input, and reports whether none is missing.
func (s *sender) recognize(ctx context.Context, in *input, p progress) (complete bool, err error) {
	complete, err = s.compare(ctx, in, p, s.layout)
	for l := s.layout; errors.Is(err, errOtherWay) && len(l.Before) > 0; { // the set may have grown since
		l.Partitions, l.Before = l.Before[len(l.Before)-1], l.Before[:len(l.Before)-1]
		if complete, err = s.compare(ctx, in, p, l); err == nil && !complete {
			return false, errOtherWay
		}
	}
	return complete, err
}

// compare is recognize for one layout. It repeats the newest batch of each target, which appends
// nothing and makes the target compare checksums.
func (s *sender) compare(ctx context.Context, in *input, p progress, l partition.Layout) (complete bool, err error) {
	verified, counts := true, make([]uint64, len(s.targets))
	ends := make([]stream.Seq, len(s.targets)) // of the newest batches
	recode, err := s.im.storedCodes(ctx)
	if err != nil {
		return false, err
	}
	err = s.im.reread(in, func(src recordSource) error {
		return s.cut(ctx, src, l, recode, func(i int, number uint64, rows []byte) error {
			if number == p.newest[i]+1 && ends[i] > 0 && s.partlyStored(ctx, i, p, ends[i], rows) {
				return errCut
			}
			if counts[i] = number; number != p.newest[i] {
				return nil
			}
			done, err := s.repeat(ctx, i, rows, stream.AppendOptions{Producer: p.id, Number: number})
			switch {
			case errors.Is(err, stream.ErrProducer):
				return errOtherWay
			case errors.Is(err, stream.ErrProducerWindow):
				// If another import has moved on meanwhile, transfer compares its newer batches.
				newest, err := s.targets[i].Producer(ctx, p.id)
				verified = verified && newest > number
				return err
			case err == nil:
				ends[i] = done[0].End
			}
			return err
		})
	})
	if err != nil || slices.Equal(counts, p.newest) {
		return err == nil, err
	}
	for i, count := range counts {
		if count < p.newest[i] || !verified {
			return false, errOtherWay
		}
	}
	return false, nil
}

// repeat sends a batch whose number target i already has, perhaps from another version of the schema.
func (s *sender) repeat(ctx context.Context, i int, rows []byte, o stream.AppendOptions) ([]store.Appended, error) {
	if part, ok := s.targets[i].(*store.Stream); ok {
		return retry.Append(ctx, s.im.db, part, s.guarded(rows), o)
	}
	return s.targets[i].AppendGuarded(ctx, s.guarded(rows), o)
}

// partlyStored reports whether target i has the start of a batch at seq without knowing its number.
// A restore from a bucket leaves that: it ends with a segment, which may be inside a batch.
func (s *sender) partlyStored(ctx context.Context, i int, p progress, seq stream.Seq, rows []byte) bool {
	stored, err := s.targets[i].Get(ctx, seq)              // usually there is no such record
	if err != nil && !errors.Is(err, stream.ErrNotFound) { // the append role may not read
		p.unchecked[i] = unreadable{seq, err}
	}
	if err != nil || !bytes.Equal(stored[8:], rows[8:s.im.width]) {
		return false
	}
	newest, err := s.targets[i].Producer(ctx, p.id) // the same import may be running elsewhere
	return err != nil || newest == p.newest[i]
}

func (s *sender) guarded(rows []byte) codeguard.Rows {
	return codeguard.Rows{Bytes: rows, Guard: s.guard}
}

// append sends one batch to target i.
func (s *sender) append(ctx context.Context, i int, rows []byte, o stream.AppendOptions) ([]store.Appended, error) {
	if s.expected == nil {
		return s.targets[i].AppendGuarded(ctx, s.guarded(rows), o)
	}
	o.At = new(s.expected[i])
	done, err := s.targets[i].AppendGuarded(ctx, s.guarded(rows), o)
	for errors.Is(err, stream.ErrSeqMismatch) && s.passUnrelated(ctx, i) {
		s.waits = true // one record of the other client would end a pipeline
		o.At = new(s.expected[i])
		done, err = s.targets[i].AppendGuarded(ctx, s.guarded(rows), o)
	}
	return done, s.advance(i, done, err)
}

// advance notes the outcome of a batch that was expected at the end of target i.
func (s *sender) advance(i int, done []store.Appended, err error) error {
	if err == nil && done[0].First == s.expected[i] {
		s.expected[i] = done[0].End
	} else if errors.Is(err, stream.ErrSeqMismatch) {
		err = fmt.Errorf("another client appended records that %s has not compared; run it again: %w",
			s.im.o.comparer(), err)
	}
	return err
}

// appendAfter is append for a batch that may be partly stored from u on, unless u is zero. That is ruled
// out if the target ends there. Other clients' records look the same, so the user decides.
func (s *sender) appendAfter(ctx context.Context, i int, in *input, u unreadable, rows []byte,
	o stream.AppendOptions) ([]store.Appended, error) {
	at := o
	if u.err != nil {
		at.At = &u.seq
	}
	done, err := s.append(ctx, i, rows, at)
	if !errors.Is(err, stream.ErrSeqMismatch) || s.expected != nil {
		return done, err
	}
	if s.im.stopsForOverlap() {
		return nil, fmt.Errorf("an interrupted import may have stored the next %d rows, and %s; record %d would show "+
			"that, but cannot be read: %w", len(rows)/s.im.width, acceptAdvice, u.seq, u.err)
	}
	s.im.o.Note("%s: continuing an interrupted import; if the stream was restored from a bucket since, up to %d "+
		"rows may be appended twice. Record %d would show that, but cannot be read: %v",
		in.Name, len(rows)/s.im.width, u.seq, u.err)
	return s.append(ctx, i, rows, o)
}

// directSender recognizes or finishes, in the stream's directory, imports that went through a server.
func (im *importer) directSender(s *stream.Stream) *sender {
	return &sender{im: im, targets: []target{writerTarget{&host.DirWriter{Stream: s}}},
		encode: func([]byte) error { return im.dict.Save(im.o.Dir) }}
}

// A writerTarget is a stream that nobody else appends to.
type writerTarget struct{ *host.DirWriter }

// AppendGuarded implements target. Like retry.Append, it recognizes a batch from another version of the schema.
func (t writerTarget) AppendGuarded(ctx context.Context, rows codeguard.Rows,
	o stream.AppendOptions) ([]store.Appended, error) {
	send := func(version *schema.Schema, rows []byte) ([]store.Appended, error) {
		s, err := t.Stream.WithSchema(version)
		if err != nil {
			return nil, err
		}
		done, err := (&host.DirWriter{Stream: s}).Append(ctx, rows, o)
		return []store.Appended{done}, err
	}
	done, err := send(t.Stream.Schema(), rows.Bytes)
	if !errors.Is(err, stream.ErrProducer) {
		return done, err
	}
	return retry.InOtherVersions(t.Stream.Info().Versions(), t.Stream.Schema(), rows.Bytes, err, send)
}

// Producer implements target.
func (t writerTarget) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	batch, err := t.NewestBatch(ctx, id)
	return batch.Newest, err
}

// Get implements target.
func (t writerTarget) Get(_ context.Context, seq stream.Seq) ([]byte, error) {
	snap, err := t.Stream.Snapshot()
	if err != nil {
		return nil, err
	}
	record, err := snap.Get(nil, seq)
	return record, errors.Join(err, snap.Close())
}

// BatchMax implements target.
func (t writerTarget) BatchMax() int { return 2 * t.Stream.Info().Capacity }
