package cli

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/control"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/importer"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// spreadRecords is how many records of a file go to a partition in one numbered batch. It
// never changes: a file that is imported again is known by its batches.
const spreadRecords = 1024

// importPartitions appends the rows of files to partitions, by key. They become a stream of
// their own first, next to the partitions, which is checked as a whole; its records are then
// appended as numbered batches of a producer that stands for the file. So an import that was
// killed goes on where it ended in each partition, and no file is appended twice.
func (a *app) importPartitions(ctx context.Context, o importer.Options) (r importer.Report, err error) {
	dir := filepath.Clean(o.Dir)
	if o.Dedupe {
		return r, usagef("--dedupe compares with one stream, and %s holds partitions", dir)
	}
	s, err := partition.Open(dir, partition.OpenOptions{OpenOptions: stream.OpenOptions{Control: control.Serve}})
	if err != nil {
		return r, err
	}
	defer func() { err = closeWriter(s, err) }()
	if o.SameSchema && o.Schema != nil && !s.Schema().Equal(o.Schema) {
		return r, fmt.Errorf("the partitions are there, and have %s, not %s", s.Schema(), o.Schema)
	}
	o.Schema = s.Schema()
	o.Dir = filepath.Join(filepath.Dir(dir), "."+filepath.Base(dir)+".spreading")
	o.Stream = stream.Options{Durability: stream.Os}
	if err := os.RemoveAll(o.Dir); err != nil { // what a killed import has left
		return r, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(o.Dir)) }()
	o.Note = withoutCreated(o.Note)
	r, err = importer.Import(ctx, o)
	r.Appended, r.There = 0, 0 // only the temporary stream has them so far
	if err != nil || o.DryRun {
		return r, err
	}
	r.Spread = true
	return r, a.spread(ctx, s, o, &r)
}

// withoutCreated is for a stream that goes again.
func withoutCreated(note func(string, ...any)) func(string, ...any) {
	return func(text string, args ...any) {
		if !strings.HasPrefix(text, "created ") {
			note(text, args...)
		}
	}
}

// spread appends what was imported to the partitions.
func (a *app) spread(ctx context.Context, s *partition.Stream, o importer.Options, r *importer.Report) error {
	return a.withSnapshot(o.Dir, func(snap *stream.Snapshot) error {
		x, err := newSpreader(s, o, snap)
		if err != nil {
			return err
		}
		files, err := importer.Imported(o.Dir, snap.Position(0).Stream, snap.End())
		if err != nil {
			return err
		}
		for _, f := range files {
			x.begin(f, o.Again)
			if err = x.file(ctx, snap, f); err != nil {
				err = fmt.Errorf("%s: %w", f.Name, err)
				break
			}
			if x.there == uint64(f.End-f.First) && x.there > 0 {
				a.note("%s is in the partitions already: %d records; --again appends them once more", f.Name, x.there)
			}
		}
		r.Appended, r.There = x.appended, x.allThere
		return errors.Join(err, s.Sync())
	})
}

// A spreader appends the records of files to partitions.
type spreader struct {
	s     *partition.Stream
	texts *learner
	from  *dictionary.Dictionary // of the records that come
	named []int                  // the fields whose numbers stand for texts there

	producer stream.ProducerID
	numbered bool
	waiting  [][]byte // of each partition: records of the next batch
	numbers  []uint64 // of each partition: the last batch's

	appended, there, allThere uint64
}

func newSpreader(s *partition.Stream, o importer.Options, snap *stream.Snapshot) (*spreader, error) {
	x := &spreader{s: s}
	var err error
	if x.from, err = dictionary.Load(o.Dir, snap.Position(0).Stream); err != nil {
		return nil, err
	}
	var learn []string
	for i, f := range s.Schema().Fields() {
		if x.from.Has(f.Name) {
			x.named, learn = append(x.named, i), append(learn, f.Name)
		}
	}
	if x.texts, err = partitionLearner(s, learn); err != nil {
		return nil, err
	}
	for text, tick := range o.Ticks {
		if err := x.texts.d.SetTick("sym", text, tick); err != nil {
			return nil, err
		}
	}
	return x, nil
}

// producerOf returns a file's producer: its content, whatever its name.
func producerOf(f importer.File, again bool) (id stream.ProducerID) {
	if f.Sum == "" || again {
		_, _ = rand.Read(id[:]) // never fails
	} else {
		sum := sha256.Sum256([]byte("import " + f.Sum))
		copy(id[:], sum[:])
	}
	return id
}

// begin begins a file.
func (x *spreader) begin(f importer.File, again bool) {
	x.producer = producerOf(f, again)
	x.waiting, x.numbers, x.there = make([][]byte, x.s.Len()), make([]uint64, x.s.Len()), 0
}

// file appends the records of a file.
func (x *spreader) file(ctx context.Context, snap *stream.Snapshot, f importer.File) error {
	w := x.s.Schema().Width()
	var rows []byte
	for b, err := range snap.Range(f.First, f.End) {
		if err == nil {
			rows, err = b.Rows(rows[:0])
		}
		if err != nil {
			return err
		}
		for rec := range slices.Chunk(rows, w) {
			if err := x.translate(rec); err != nil {
				return err
			}
			p := x.s.Of(rec)
			if x.waiting[p] = append(x.waiting[p], rec...); len(x.waiting[p]) == spreadRecords*w {
				if err := errors.Join(ctx.Err(), x.flush(p)); err != nil {
					return err
				}
			}
		}
	}
	for p := range x.waiting {
		if err := x.flush(p); err != nil {
			return err
		}
	}
	return nil
}

// translate gives a record the numbers that its texts have in the partitions.
func (x *spreader) translate(rec []byte) error {
	s := x.s.Schema()
	for _, i := range x.named {
		name := s.Field(i).Name
		text, ok := x.from.Text(name, s.Uint(rec, i))
		if !ok {
			continue // 0: none
		}
		n, _, err := x.texts.Number(name, text)
		if err != nil {
			return err
		}
		if err := s.PutUint(rec, i, n); err != nil {
			return err
		}
	}
	return x.texts.Check(rec)
}

// flush appends what waits for a partition.
func (x *spreader) flush(p int) error {
	batch := x.waiting[p]
	if len(batch) == 0 {
		return nil
	}
	if err := x.texts.save(batch); err != nil {
		return err
	}
	x.numbers[p]++
	at := x.s.Partition(p)
	next, n := at.Cursors().Appended, uint64(len(batch)/x.s.Schema().Width())
	first, _, err := at.AppendWith(batch,
		stream.AppendOptions{Producer: x.producer, Number: x.numbers[p], Async: true})
	x.waiting[p] = batch[:0]
	switch {
	case errors.Is(err, stream.ErrProducerWindow), err == nil && first < next:
		x.there += n
		x.allThere += n
	case errors.Is(err, stream.ErrProducer), errors.Is(err, stream.ErrProducerUnknown):
		return &hintedError{fmt.Errorf("partition %d: it was imported before in another way, or before partitions were added", p),
			"--again appends it once more"}
	case err != nil:
		return fmt.Errorf("partition %d: %w", p, err)
	default:
		x.appended += n
	}
	return nil
}
