package tier

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// tailRows are the records [first, end) of a piece.
type tailRows struct {
	first, end uint64
	rows       []byte
	tag        uint32 // as in tailHead
}

func (x tailRows) width() uint64 { return uint64(len(x.rows)) / (x.end - x.first) }

// from returns the records from seq on, which must be below end.
func (x tailRows) from(seq uint64) tailRows {
	seq = max(seq, x.first)
	return tailRows{seq, x.end, x.rows[(seq-x.first)*x.width():], x.tag}
}

// tailByVersion joins the pieces that have the same schema version.
func (r *restore) tailByVersion(h *schema.History, id [16]byte) (runs []tailRows, err error) {
	for _, x := range r.tail {
		s := storedAt(h, x.first)
		if versionEnd(h, x.first, x.end) != x.end || x.width() != uint64(s.Width()) || x.tag != 0 && x.tag != s.Tag(id) {
			return nil, r.store.corrupt(tailPrefix,
				fmt.Errorf("the records [%d, %d) do not have the schema that stream.json gives them", x.first, x.end))
		}
		if n := len(runs) - 1; n >= 0 && h.At(runs[n].first) == h.At(x.first) {
			runs[n].end, runs[n].rows = x.end, append(runs[n].rows, x.rows...)
		} else {
			runs = append(runs, x)
		}
	}
	return runs, nil
}

// readTail fetches the records that came after the newest root's.
func (r *restore) readTail(ctx context.Context) error {
	r.end, r.newer, r.extents = r.sealedEnd(), make(map[string][]byte), nil
	r.consumers = nil
	r.noteSources(r.root.Sources)
	chain, gap, err := r.survey.tailGap(ctx, r.end)
	if err == nil && gap.From < gap.To {
		err = r.tolerate(Problem{r.store.name(tailPrefix), gap.From, gap.To, errTailGap})
	}
	if err != nil {
		return err
	}
	indexes := make(map[string]uint64) // of the files in r.newer, and of the folder of consumers
	for _, p := range chain {
		h, files, rows, err := r.store.piece(ctx, p, r.root.Owner)
		if err != nil {
			return r.tolerate(r.store.needed(p.key, p.first, p.end, err))
		}
		r.tail = append(r.tail, tailRows{p.first, p.end, rows, h.Tag}.from(r.end))
		r.end, r.extents = p.end, append(r.extents, takeExtents(files)...)
		r.noteSources(h.Sources)
		for name, b := range files {
			// Two leaders may have written the chain. The producers always belong to the piece's end.
			if h.follows(r.root) && h.Index >= indexes[name] || name == metafile.ProducersFile {
				r.newer[name], indexes[name] = b, h.Index
			}
		}
		if h.follows(r.root) && h.Index >= indexes[metafile.Consumers] {
			r.consumers, indexes[metafile.Consumers] = h.Consumers, h.Index
		}
	}
	return nil
}

// noteSources keeps what the last records follow from.
func (r *restore) noteSources(sources []sourceEnd) {
	r.report.sources = nil
	if len(sources) > 0 {
		r.report.sources = &sources
	}
}

// follows reports whether a piece's small files take the place of the root's.
func (h tailHead) follows(root *manifest) bool {
	if h.Index > 0 || root.Index > 0 {
		return h.Index >= root.Index
	}
	return h.End > root.Shipped
}

// removed reports whether a file is of a consumer that the newest piece no longer has.
func (r *restore) removed(name string) bool {
	return r.consumers != nil && isConsumerFile(name) && !slices.Contains(r.consumers, name)
}

// seal makes segments of the records that weren't sealed, and returns the ranges with theirs.
func (r *restore) seal(held []metafile.Drop) ([]metafile.Drop, error) {
	if len(r.tail) == 0 {
		return held, nil
	}
	s, id := r.stream, r.id
	layout, err := segment.ParseLayout(s.Layout)
	if err != nil {
		return held, err
	}
	runs, err := r.tailByVersion(s.Versions(), id)
	for _, x := range runs {
		meta := segment.Meta{ID: id, Capacity: uint32(s.Capacity), Schema: storedAt(s.Versions(), x.first)}
		if held, err = r.sealRows(meta, layout, x.rows, held); err != nil {
			break
		}
	}
	return held, err
}

// sealRows is seal for records of one schema version.
func (r *restore) sealRows(meta segment.Meta, layout segment.Layout, rows []byte,
	held []metafile.Drop) ([]metafile.Drop, error) {
	var w segment.Writer
	for part := range slices.Chunk(rows, int(meta.Capacity)*meta.Schema.Width()) {
		image, h, err := w.Encode(meta, layout, part, time.Now().UnixMilli(), segment.FlagDurable)
		if err == nil {
			err = disk.Replace(r.fsys, filepath.Join(r.dest, segment.Name(h.First)), disk.Content(image))
		}
		if err != nil {
			return held, err
		}
		held = append(held, metafile.Drop{From: h.First, To: h.End()})
		r.report.Tail += int(h.Count)
	}
	return held, nil
}

// clean removes segments that an earlier restore made, of records that have been sealed since.
func (r *restore) clean(held []metafile.Drop) error {
	ours := make(map[string]bool)
	for _, h := range held {
		ours[segment.Name(h.From)] = true
	}
	entries, err := r.fsys.ReadDir(r.dest)
	for _, e := range entries {
		if err == nil && filepath.Ext(e.Name) == filepath.Ext(segment.Name(0)) && !ours[e.Name] {
			err = r.fsys.Remove(filepath.Join(r.dest, e.Name))
		}
	}
	return err
}

// newestTries bounds how often a restore starts over because uploads overtake it.
const newestTries = 3

// readNewest reads the newest root and the tail after it. A running upload deletes the pieces that its root
// replaces, so it starts over if such a root has been committed meanwhile.
func (r *restore) readNewest(ctx context.Context) error {
	for try := 1; ; try++ {
		r.tail, r.report = nil, RestoreReport{}
		if err := r.inspect(ctx); err != nil {
			return err
		}
		err := r.readTail(ctx)
		if try == newestTries || err != nil && !damage(err) {
			return err
		}
		end, failed := r.survey.endNow(ctx)
		if failed != nil {
			return failed
		}
		if end <= r.end {
			return err
		}
	}
}

// openBatch returns how many records follow the last complete batch in a file of producers. An upload
// cuts that file at the root's end, so a batch that crosses the end is not in it.
func (r *restore) openBatch(producers []byte) uint64 {
	id, err := metafile.ParseID(r.root.Stream)
	if err != nil || r.report.Tail > 0 { // a piece of the tail ends with a batch
		return 0
	}
	table, err := producer.Decode(producers, id)
	if err != nil {
		return 0 // the stream has no producers, or opening it reports the damage
	}
	complete := uint64(r.report.First)
	table.Cut(r.end, func(newest producer.Batch) bool {
		complete = max(complete, newest.End())
		return false
	})
	return r.end - min(complete, r.end)
}
