package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/stream"
)

const (
	batchRecords  = 8192 // records an append, unless the stream's capacity is smaller than half of it
	batchesToNote = 128  // batches between two positions on disk: what came after one is compared
)

// write appends the inputs, which have been checked, to the stream.
func (im *importer) write(ctx context.Context, s *stream.Stream, inputs []input) error {
	if err := im.lockedDictionary(s.Info().ID, s.Cursors().Published, inputs); err != nil {
		return err
	}
	if err := im.refuseOvertaken(s, inputs); err != nil {
		return err
	}
	p, err := loadPositions(im.o.Dir, s.Info().ID)
	if err != nil {
		return err
	}
	p.fsys = stream.Internal(access.Key{}).FS(s)
	if err := dictionary.Internal(access.Key{}).Pin(im.dict, p.fsys); err != nil {
		return err
	}
	sender := im.directSender(s)
	if err := (planner{im, p, sender, uint64(s.Cursors().Appended)}).plan(ctx, inputs); err != nil {
		return err
	}
	batch := min(batchRecords, 2*s.Info().Capacity)
	for i := range inputs {
		switch in := &inputs[i]; {
		case in.Once:
			err = im.follow(ctx, in, s, batch)
		case in.plan.complete:
			err = sender.send(ctx, in)
		case in.plan.batches:
			if err = sender.send(ctx, in); err == nil {
				err = s.Sync()
			}
		default:
			w := &writer{im: im, s: s, in: in, positions: p, batch: batch}
			err = w.run(ctx)
		}
		if err != nil {
			return err
		}
	}
	if im.mustStoreEntries() {
		return im.dict.Save(im.o.Dir)
	}
	return nil
}

// lockedDictionary reads the dictionary again, now that nobody else changes it. Records
// that the checks have made keep their numbers of texts if no text has come in between.
func (im *importer) lockedDictionary(id [16]byte, end stream.Seq, inputs []input) error {
	d, err := openDictionary(im.o.Dir, id)
	if err != nil {
		return err
	}
	if maps.Equal(im.texts, d.Lens()) && end == im.end { // newer records may hold the codes that were chosen
		im.dict.SetStream(id)
		return nil
	}
	im.dict, im.texts = d, d.Lens()
	for i := range inputs {
		inputs[i].extent.mixed = true // the symbol may get another code
	}
	im.spool.drop()
	return im.addEntries(im.dict)
}

// A recordSource has the records of one input.
type recordSource interface {
	// Next fills rec with the next record. io.EOF says that there is none.
	Next(rec []byte) error
}

// A writer appends one input.
type writer struct {
	im        *importer
	s         *stream.Stream
	in        *input
	positions *positions
	batch     int // records an append
	src       recordSource
	r         *inputReader // what src reads; nil where the records are in the spool

	at      position // what is on disk, or will be
	keep    bool     // there is a position: the input can be read again
	resumed *stream.Snapshot
	noted   int    // batches since the position was written
	have    []byte // scratch
}

// run appends an input that can be read again.
func (w *writer) run(ctx context.Context) (err error) {
	if err := w.resume(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.compared()) }()
	if w.in.spooled && w.im.spool.complete() {
		w.src = w.im.spool.read(w.in.offset, w.in.records)
	} else {
		if w.r, err = w.im.open(w.in); err != nil {
			return err
		}
		defer w.r.Close()
		w.r.Rejects = discard(w.im.o.Rejects) // they were written by the check
		w.src = &without{w.r, &w.in.left, 0}
	}
	var n uint64
	for last := false; !last; {
		if err := ctx.Err(); err != nil {
			return errors.Join(w.note(n), err)
		}
		rows, err := w.read(n)
		if err != nil && err != io.EOF {
			return errors.Join(err, w.note(n))
		}
		last = err == io.EOF
		if n, err = w.put(rows, n); err != nil {
			return fmt.Errorf("%s: %w", w.in.Name, err)
		}
	}
	if w.r != nil && w.r.Sum() != w.in.sum || n != w.in.records {
		return fmt.Errorf("%s: %w", w.in.Name, errChanged)
	}
	return w.note(n)
}

// without leaves records out by their numbers.
type without struct {
	src  recordSource
	left *roaring64.Bitmap
	n    uint64
}

func (w *without) Next(rec []byte) error {
	for {
		err := w.src.Next(rec)
		if w.n++; err != nil || !w.left.Contains(w.n-1) {
			return err
		}
	}
}

func discard(w io.Writer) io.Writer {
	if w == nil {
		return nil
	}
	return io.Discard
}

// resume finds the position of the input, or begins one.
func (w *writer) resume() error {
	im, next := w.im, uint64(w.s.Cursors().Appended)
	w.keep = true
	w.at = position{Sum: w.in.id, Name: w.in.Name, Mapping: w.in.mapping, Records: w.in.records, Next: next}
	old := w.positions.find(w.in.id)
	continues, err := im.continues(w.in, old, next)
	if err != nil {
		return err
	}
	if !continues {
		im.report.Duplicates += w.in.there
		return w.positions.put(w.at)
	}
	w.at = *old
	if old.Next < next {
		w.resumed, err = w.s.Snapshot()
	}
	return err
}

// read returns the next batch of records; n were read before. It ends a batch where
// those end that the position says are there.
func (w *writer) read(n uint64) ([]byte, error) {
	im := w.im
	im.rows = im.rows[:0]
	batch := w.batch
	if n < w.at.Done {
		batch = int(min(uint64(batch), w.at.Done-n))
	}
	for range batch {
		at := len(im.rows)
		im.rows = append(im.rows, make([]byte, im.width)...)
		if err := w.src.Next(im.rows[at:]); err != nil {
			return im.rows[:at], err
		}
	}
	return im.rows, nil
}

// put appends a batch, unless it is there. It returns how many records have been
// dealt with.
func (w *writer) put(rows []byte, n uint64) (uint64, error) {
	im := w.im
	count := uint64(len(rows) / im.width)
	if count == 0 {
		return n, nil
	}
	if w.keep && n < w.at.Done { // read ended the batch there
		im.report.There += count
		return n + count, nil
	}
	if w.resumed != nil {
		same, err := w.same(rows, stream.Seq(w.at.Next+n-w.at.Done))
		im.report.There += uint64(same)
		n += uint64(same)
		count -= uint64(same)
		if err != nil || count == 0 {
			return n, err
		}
		rows = rows[same*im.width:]
		// This is where the run before ended. Somebody else may have appended since.
		if err := w.compared(); err != nil {
			return n, err
		}
		if err := w.note(n); err != nil {
			return n, err
		}
	}
	if err := im.append(w.s, rows); err != nil {
		return n, err
	}
	n += count
	if w.noted++; w.noted >= batchesToNote {
		return n, w.note(n)
	}
	return n, nil
}

// append appends records, whose texts are on disk before them.
func (im *importer) append(s *stream.Stream, rows []byte) error {
	if err := im.dict.Save(im.o.Dir); err != nil {
		return err
	}
	first, _, err := s.Append(rows)
	if err != nil {
		return err
	}
	if im.report.Appended == 0 {
		im.report.First = first
	}
	im.report.Appended += uint64(len(rows) / im.width)
	return nil
}

// compared ends the comparison with what the stream has.
func (w *writer) compared() error {
	if w.resumed == nil {
		return nil
	}
	snap := w.resumed
	w.resumed = nil
	return snap.Close()
}

// note writes that n records of the input are in the stream, once they are
// durable there.
func (w *writer) note(n uint64) error {
	if !w.keep || n < w.at.Done || w.resumed != nil && n < w.at.Records {
		return nil // what is on disk says as much
	}
	if err := w.s.Sync(); err != nil {
		return err
	}
	w.noted = 0
	if err := w.im.dict.Save(w.im.o.Dir); err != nil {
		return err
	}
	w.at.Done, w.at.Next = n, uint64(w.s.Cursors().Appended)
	return w.positions.put(w.at)
}

// same counts how many of the records, from the first, the stream has from seq on.
func (w *writer) same(rows []byte, seq stream.Seq) (n int, err error) {
	width := w.im.width
	w.s.Schema().ClearPadding(rows)
	for ; n*width < len(rows) && seq < w.resumed.End(); n, seq = n+1, seq+1 {
		w.have, err = w.resumed.Get(w.have[:0], seq)
		if errors.Is(err, stream.ErrDropped) {
			return n, fmt.Errorf("how far an import had come is not known any more (without "+
				PositionFile+" it begins again): %w", err)
		}
		if err != nil {
			return n, err
		}
		w.im.replaceLostCodes(w.have, rows[n*width:(n+1)*width])
		if !bytes.Equal(w.have[8:], rows[n*width+8:(n+1)*width]) {
			break
		}
	}
	return n, nil
}

// replaceLostCodes gives a copy of a stored record the codes of row where its own have lost their
// values. An import that resumes after the loss of the dictionary then still recognizes its records.
func (im *importer) replaceLostCodes(stored, row []byte) {
	if bytes.Equal(stored[8:], row[8:]) {
		return
	}
	for i, f := range im.schema.Fields() {
		old, code := im.schema.Uint(stored, i), im.schema.Uint(row, i)
		_, known := im.dict.Text(f.Name, old)
		if _, coded := im.dict.Text(f.Name, code); coded && !known && old != 0 {
			_ = im.schema.PutUint(stored, i, code) // it came from the same field
		}
	}
}
