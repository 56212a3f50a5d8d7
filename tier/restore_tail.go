package tier

import (
	"context"
	"path/filepath"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// readTail fetches the records that came after the newest root's.
func (r *restore) readTail(ctx context.Context) error {
	r.end, r.newer = r.sealedEnd(), make(map[string][]byte)
	chain, gap, err := r.survey.tailGap(ctx, r.end)
	if err == nil && gap.From < gap.To {
		err = r.tolerate(Problem{r.store.name(tailPrefix), gap.From, gap.To, errTailGap})
	}
	if err != nil {
		return err
	}
	indexes := make(map[string]uint64) // of the files in r.newer
	for _, p := range chain {
		h, files, rows, err := r.store.piece(ctx, p, r.root.Owner)
		if err != nil {
			return r.tolerate(r.store.needed(p.key, p.first, p.end, err))
		}
		width := uint64(len(rows)) / (p.end - p.first)
		r.rows = append(r.rows, rows[(r.end-p.first)*width:]...)
		r.end = p.end
		for name, b := range files {
			// Two leaders may have written the chain. The producers always belong to the piece's end.
			if h.Index >= max(r.root.Index, indexes[name]) || name == metafile.ProducersFile {
				r.newer[name], indexes[name] = b, h.Index
			}
		}
	}
	return nil
}

// seal makes segments of the records that weren't sealed, and returns the ranges with theirs.
func (r *restore) seal(settings []byte, held []metafile.Drop) ([]metafile.Drop, error) {
	if len(r.rows) == 0 {
		return held, nil
	}
	s, err := metafile.DecodeStream(metafile.StreamFile, settings)
	if err != nil {
		return held, err
	}
	layout, err := segment.ParseLayout(s.Layout)
	if err != nil {
		return held, err
	}
	id, err := metafile.ParseID(s.ID)
	if err != nil {
		return held, err
	}
	meta := segment.Meta{ID: id, Capacity: uint32(s.Capacity), Schema: s.Schema}
	var w segment.Writer
	for rows := r.rows; len(rows) > 0; {
		part := rows[:min(len(rows), s.Capacity*s.Schema.Width())]
		rows = rows[len(part):]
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
