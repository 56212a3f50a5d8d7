package importer

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"

	"example.com/ledger/stream"
)

// follow appends an input that can be read only once, such as a pipe: each record as
// soon as the next would have to be waited for. What was read before an error, or the
// end of the run, is appended.
func (im *importer) follow(ctx context.Context, in *input, s *stream.Stream, batch int) (err error) {
	r, err := im.open(in)
	if err != nil {
		return err
	}
	defer r.Close()
	reading := context.WithoutCancel(ctx) // the rows that have arrived are still appended
	watch := im.newPipeWatch(in, s)
	for err == nil {
		var rows []byte
		rows, err = im.gather(reading, r, batch)
		if oerr := watch.see(reading, rows); oerr != nil {
			return oerr
		}
		for len(rows) > 0 {
			n := min(len(rows), batch*im.width)
			if aerr := im.append(s, rows[:n]); aerr != nil {
				return fmt.Errorf("%s: %w", in.Name, aerr)
			}
			rows = rows[n:]
		}
	}
	im.report.Duplicates += in.there
	if err != io.EOF {
		return err
	}
	im.finish(r)
	return r.CheckType(im.stats.r.Records)
}

// gather returns the records that are there, or the next one. The more texts the
// dictionary has, the more records are gathered between two of its copies on disk: so
// the time for texts that are all different grows with their number, not its square.
func (im *importer) gather(ctx context.Context, r *inputReader, batch int) (rows []byte, err error) {
	texts := 0
	for _, n := range im.dict.Lens() {
		texts += n
	}
	rows = im.rows[:0]
	for most := max(batch, texts/2); len(rows) < most*im.width && (len(rows) == 0 || r.Ready()); {
		at := len(rows)
		rows = append(rows, make([]byte, im.width)...)
		keep := false
		if keep, err = r.Step(rows[at:]); keep {
			keep, err = im.admit(ctx, r, rows[at:])
		}
		if !keep {
			rows = rows[:at]
		}
		if err != nil {
			break
		}
	}
	im.rows = rows
	return rows, err
}

// A pipeWatch compares the batches of a pipe with the records that the stream had before it.
type pipeWatch struct {
	im    *importer
	in    *input
	done  bool
	clear span // times of which the stream has no record
}

func (im *importer) newPipeWatch(in *input, s *stream.Stream) *pipeWatch {
	w := &pipeWatch{im: im, in: in, done: im.o.Again || im.o.Dedupe || s.Cursors().Published == 0}
	if !w.done {
		im.compared, im.texts = []stream.Seq{s.Cursors().Published}, im.dict.Lens()
	}
	return w
}

// see refuses a batch with known rows. The batches before it stay in the stream.
func (w *pipeWatch) see(ctx context.Context, rows []byte) error {
	if len(rows) == 0 {
		return nil
	}
	im, o := w.im, &overlap{im: w.im}
	var e extent
	var hashes []uint64
	for record := range slices.Chunk(rows, im.width) {
		im.cover(&e, record)
	}
	if err := im.checkRemoved(w.in, e.lo); err != nil {
		return err
	}
	if w.done || w.clear.contains(e.lo) {
		return nil
	}
	later := span{e.lo, math.MaxInt64, true}
	if holds, err := im.holdsAny(ctx, extent{span: later, mixed: true}); !holds && err == nil && !im.appendTime {
		w.clear = later // a live feed needs no further scan
		return nil
	}
	for record := range slices.Chunk(rows, im.width) {
		hashes = append(hashes, o.identify(record))
	}
	if err := o.comparePart(ctx, hashes, e); err != nil {
		return err
	}
	w.done = o.unread != nil || im.appendTime
	return o.verdict(w.in, false)
}
