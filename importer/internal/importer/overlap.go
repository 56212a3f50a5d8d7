package importer

import (
	"context"
	"errors"
	"fmt"
	"io"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// ErrOverlap means that a file that was never imported has rows that the stream has.
var ErrOverlap = errors.New("--dedupe appends only the new rows, --again appends all of them")

// overlapRows is how many rows of an input are compared at a time.
const overlapRows = 1 << 20

// An overlap counts the rows of an input that the destination or an earlier input has too. Only records
// of the input's own times are read, so a file that continues a stream costs one empty scan.
type overlap struct {
	im      *importer
	earlier []*input // to be appended by this run, before the input
	isFirst bool     // the stream is known to have no records

	rows   uint64
	unread error // why the destination could not be read
}

// identify returns what stands for a row: its time and key, or all its values if there is no key.
func (o *overlap) identify(record []byte) uint64 {
	k := o.im.stats.keys
	if !k.identify(record) {
		return o.im.hashValues(record)
	}
	return k.hashWithTime(o.im.stats.seen.seed, record)
}

// compare examines all records of src.
func (o *overlap) compare(ctx context.Context, src recordSource) error {
	var hashes []uint64
	for record, end := make([]byte, o.im.width), false; !end; {
		var e extent
		for hashes = hashes[:0]; len(hashes) < overlapRows; {
			err := src.Next(record)
			if end = err == io.EOF; end {
				break
			} else if err != nil {
				return err
			}
			hashes = append(hashes, o.identify(record))
			o.im.cover(&e, record)
		}
		if err := o.comparePart(ctx, hashes, e); err != nil {
			return err
		}
	}
	return nil
}

func (o *overlap) comparePart(ctx context.Context, hashes []uint64, e extent) error {
	var counts hashtable.Table[uint32]
	match := func(record []byte) {
		for ; len(hashes) > 0; hashes = hashes[1:] { // not before it is needed
			n, _ := counts.Put(hashes[0])
			*n++
		}
		if n := counts.Find(o.identify(record)); n != nil && *n > 0 {
			*n--
			o.rows++
		}
	}
	if o.unread == nil && !o.im.appendTime {
		for record, err := range o.im.stored(ctx, e) {
			if o.unread = err; err != nil {
				break
			}
			match(record)
		}
	}
	for _, in := range o.earlier {
		if !in.extent.meets(e) {
			continue
		}
		err := o.im.kept(in, func(src recordSource) error {
			for record := make([]byte, o.im.width); ; {
				if err := src.Next(record); err == io.EOF {
					return nil
				} else if err != nil {
					return err
				}
				if e.contains(schema.Time(record)) {
					match(record)
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

const acceptAdvice = "--accept " + importing.OverlapDoubt + " appends them unchecked"

// stopsForOverlap reports whether rows that cannot be compared with the stream stop the import.
func (im *importer) stopsForOverlap() bool { return !im.o.acceptsOverlap }

// verdict refuses an input whose rows the stream has, or may have. With mayRepeat, known rows are only counted.
func (o *overlap) verdict(in *input, mayRepeat bool) error {
	im := o.im
	if im.appendTime && im.dest != nil && !o.isFirst {
		o.unread = errors.New("the stream replaces their times")
	}
	if o.unread != nil && o.rows == 0 && im.stopsForOverlap() {
		err := fmt.Errorf("%s: cannot check whether the stream has some of its rows already, and %s: %w", in.Name,
			acceptAdvice, o.unread)
		if !im.o.DryRun {
			return err
		}
		im.o.Note("unless it was imported before, it is refused: %v", err)
	}
	if o.rows == 0 {
		return nil
	}
	place := "the stream"
	if len(o.earlier) > 0 {
		place = "the stream or an earlier file"
	}
	found := fmt.Sprintf("%s: %s already has %d of its rows", in.Name, place, o.rows)
	switch {
	case im.o.DryRun:
		im.o.Note("%s: unless it was imported before, it needs --dedupe or --again", found)
	case !mayRepeat:
		return fmt.Errorf("%s: %w", found, ErrOverlap)
	default:
		im.o.Note("%s; they are appended again, which --dedupe prevents", found)
	}
	if im.stats.keys == nil && len(o.earlier) == 0 { // admit has counted the others
		im.report.Duplicates += o.rows
	}
	return nil
}

// refuseOverlaps checks the inputs that no import has seen before.
func (p planner) refuseOverlaps(ctx context.Context, inputs []input) error {
	im := p.im
	if im.o.Again || im.o.Dedupe {
		return nil
	}
	var pending []*input
	for i := range inputs {
		in := &inputs[i]
		if in.plan.unseen {
			err := im.refuseOverlap(ctx, in, pending)
			if errors.Is(err, ErrOverlap) {
				err = p.unlessOvertaken(ctx, in, err)
			}
			if err != nil {
				return err
			}
		}
		if !in.plan.complete {
			pending = append(pending, in)
		}
	}
	return nil
}

// unlessOvertaken returns the refusal of an overlap, unless another import has begun the same file since the input
// got its plan. The rows are then the file's own, and the input gets the plan of a file that is partly there.
func (p planner) unlessOvertaken(ctx context.Context, in *input, refusal error) error {
	whole, deduped, err := p.history(ctx, in)
	if err == nil && !whole.begun() {
		return refusal
	}
	if err == nil {
		in.plan, err = p.sender.plan(ctx, in, whole, deduped)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	return nil
}

func (im *importer) refuseOverlap(ctx context.Context, in *input, pending []*input) error {
	o := &overlap{im: im, isFirst: im.appendTime && im.isEmpty(ctx)}
	for _, other := range pending {
		if other.extent.meets(in.extent) {
			o.earlier = append(o.earlier, other)
		}
	}
	var holds bool
	if holds, o.unread = im.holdsAny(ctx, in.extent); holds || len(o.earlier) > 0 {
		if err := im.kept(in, func(src recordSource) error { return o.compare(ctx, src) }); err != nil {
			return fmt.Errorf("%s: %w", in.Name, err)
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	// Equal files of two partitions give equal records if the stream does not keep what tells them apart.
	return o.verdict(in, in.twin && in.Merged)
}
