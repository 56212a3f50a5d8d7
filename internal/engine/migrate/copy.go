package migrate

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// list reads which segments the destination has. Those that may have records whose
// numbers the old stream has given to others since are removed, as are damaged ones.
func (m *migration) list() error {
	var err error
	if m.drops, err = readDrops(m.fsys, m.dir); err != nil {
		return err
	}
	copied, err := readDrops(m.fsys, m.dest)
	if err != nil && !errors.Is(err, stream.ErrCorrupt) {
		return err
	}
	first, second := metafile.MigrationLineages(m.old.ID)
	own := func(l metafile.Lineage) bool { return l.ID == first || l.ID == second }
	copied.Lineages = slices.DeleteFunc(copied.Lineages, own)
	again, _ := metafile.Rewound(m.drops.Lineages, metafile.Current(copied.Lineages), math.MaxUint64)
	entries, err := m.fsys.ReadDir(m.dest)
	if err != nil {
		return err
	}
	tag := m.meta.Schema.Tag(m.seg.ID)
	for _, e := range entries {
		first, ok := segment.ParseName(e.Name)
		if !ok {
			continue
		}
		path := filepath.Join(m.dest, e.Name)
		f, err := segment.OpenOn(m.fsys, path, m.meta.Schema, tag)
		if err == nil && f.Header().End() <= again {
			m.have[first], m.firsts = f, append(m.firsts, first) // the listing is sorted
			continue
		}
		if err != nil && !errors.Is(err, stream.ErrCorrupt) {
			return err
		}
		if err := m.fsys.Remove(path); err != nil {
			return err
		}
	}
	// From here on what is copied is of these lineages.
	return m.replace(metafile.DropsFile, metafile.Drops{ID: m.meta.ID, Lineages: m.drops.Lineages}.Encode)
}

func readDrops(fsys disk.FS, dir string) (d metafile.Drops, err error) {
	path := filepath.Join(dir, metafile.DropsFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err != nil {
		return d, err
	}
	return metafile.DecodeDrops(path, b)
}

// replace puts a file of the destination in place.
func (m *migration) replace(name string, encode func() ([]byte, error)) error {
	b, err := encode()
	if err != nil {
		return err
	}
	return streamdir.Replace(m.fsys, m.dest, name, disk.Content(b))
}

// A run is a range of numbers without a gap, and where its records are.
type run struct {
	from, to uint64
	parts    []stream.Part
}

// runs returns what the old stream has.
func (m *migration) runs(n *stream.Snapshot) (list []run, total uint64, err error) {
	for p, err := range n.Parts(max(n.Oldest(), n.Horizon()), n.End()) {
		switch {
		case errors.Is(err, stream.ErrTiered) && !m.o.SkipStranded:
			return nil, 0, err
		case errors.Is(err, stream.ErrDropped):
			continue
		case err != nil:
			return nil, 0, fmt.Errorf("repair the old stream first: %w", err)
		case p.Len() == 0:
			continue
		}
		total += uint64(p.Len())
		if k := len(list) - 1; k >= 0 && list[k].to == uint64(p.First) {
			list[k].to, list[k].parts = uint64(p.End), append(list[k].parts, p)
			continue
		}
		list = append(list, run{uint64(p.First), uint64(p.End), []stream.Part{p}})
	}
	return list, total, nil
}

// records appends the converted records [from, to) of a run, and returns when the newest
// segment of them was sealed; 0 for one in memory.
func (m *migration) records(dst []byte, r run, from, to uint64) (_ []byte, sealedAt int64, err error) {
	for _, p := range r.parts {
		lo, hi := max(from, uint64(p.First)), min(to, uint64(p.End))
		if lo >= hi {
			continue
		}
		g, err := p.Acquire()
		if err != nil {
			return nil, 0, err
		}
		m.oldRows, err = g.Rows(m.oldRows[:0], int(lo-uint64(p.First)), int(hi-uint64(p.First)))
		p.Release()
		if err != nil {
			return nil, 0, err
		}
		if dst, err = m.convert.append(dst, m.oldRows); err != nil {
			return nil, 0, err
		}
		if h, sealed := p.Header(); sealed {
			sealedAt = max(sealedAt, h.SealedAt)
		}
	}
	return dst, sealedAt, nil
}

// copy writes the segments that are missing, and returns what the destination has then.
func (m *migration) copy(n *stream.Snapshot) (journal.Ranges, error) {
	list, total, err := m.runs(n)
	if err != nil {
		return nil, err
	}
	var w segment.Writer
	for _, r := range list {
		for at := r.from; at < r.to; {
			end := min(at+uint64(m.meta.Capacity), r.to)
			if f, next := m.at(at); f != nil && (f.Header().First < at || f.Header().End() >= end) {
				end = min(f.Header().End(), r.to)
				m.progress(int(end-at), 2*total)
				at = end
				continue
			} else if next > at {
				end = min(end, next)
			}
			if err := m.ctx.Err(); err != nil {
				return nil, err
			}
			var sealedAt int64
			if m.newRows, sealedAt, err = m.records(m.newRows[:0], r, at, end); err != nil {
				return nil, err
			}
			if err := m.write(&w, at, m.newRows, sealedAt); err != nil {
				return nil, err
			}
			m.report.Copied += end - at
			m.progress(int(end-at), 2*total)
			at = end
		}
	}
	var held []journal.Range
	for _, f := range m.have {
		held = append(held, journal.Range{From: f.Header().First, To: f.Header().End()})
	}
	return journal.Union(held), nil
}

// at returns the destination's segment that has a number, and the first number above it of
// a segment; above all numbers where there is none.
func (m *migration) at(seq uint64) (f *segment.File, next uint64) {
	i, found := slices.BinarySearch(m.firsts, seq)
	if found {
		i++
	}
	if i > 0 {
		if last := m.have[m.firsts[i-1]]; seq < last.Header().End() {
			f = last
		}
	}
	if i < len(m.firsts) {
		return f, m.firsts[i]
	}
	return f, math.MaxUint64
}

// write puts a segment on disk, and lists it.
func (m *migration) write(w *segment.Writer, first uint64, rows []byte, sealedAt int64) error {
	f, err := m.put(w, first, rows, sealedAt)
	if err != nil {
		return err
	}
	if i, found := slices.BinarySearch(m.firsts, first); !found {
		m.firsts = slices.Insert(m.firsts, i, first)
	}
	m.have[first], m.fresh[first] = f, true
	return nil
}

// put puts a segment on disk.
func (m *migration) put(w *segment.Writer, first uint64, rows []byte, sealedAt int64) (*segment.File, error) {
	if sealedAt == 0 {
		sealedAt = now().UnixMilli()
	}
	layout, err := segment.ParseLayout(m.meta.Layout)
	if err != nil {
		return nil, err
	}
	image, _, err := w.Encode(m.seg, layout, rows, sealedAt, segment.FlagDurable)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(m.dest, segment.Name(first))
	if err := disk.Replace(m.fsys, path, disk.Content(image)); err != nil {
		return nil, err
	}
	return m.open(first)
}

func (m *migration) open(first uint64) (*segment.File, error) {
	return segment.OpenOn(m.fsys, filepath.Join(m.dest, segment.Name(first)), m.meta.Schema,
		m.meta.Schema.Tag(m.seg.ID))
}

// writeDrops names what the new stream doesn't have, in the old one's words.
func (m *migration) writeDrops(n *stream.Snapshot, held journal.Ranges) error {
	m.report.FirstSeq, m.report.EndSeq = n.End(), n.End()
	if len(held) > 0 {
		m.report.FirstSeq = stream.Seq(held[0].From)
	}
	d := m.withBase(metafile.Drops{ID: m.meta.ID, Lineages: m.drops.Lineages})
	first, second := metafile.MigrationLineages(m.old.ID)
	for _, id := range []uint64{first, second} {
		d = d.Begin(metafile.Lineage{ID: id, From: uint64(n.End()), At: now()})
	}
	for _, gap := range held.Gaps(0, uint64(n.End())) {
		for _, old := range m.drops.Ranges {
			if old.Compacted() { // withBase has named the range as the snapshot has it
				continue
			}
			if old.Tiered() { // the bucket has let it go, and never had it of the new stream
				old.Reason = metafile.ReasonRetention
				if m.o.SkipStranded {
					old.Reason += ": left in a bucket by a migration"
				}
			}
			old.MaxTime = timeInUnit(old.MaxTime, n.Schema().Unit(), m.meta.Schema.Unit())
			if from, to := max(gap.From, old.From), min(gap.To, old.To); from < to {
				d = d.Add(old.Part(from, to))
			}
		}
		for _, lost := range n.Dropped() { // after a power loss, only the next writer puts them into drops.json
			from, to := max(gap.From, uint64(lost.From)), min(gap.To, uint64(lost.To))
			if lost.Reason == metafile.ReasonLoss && from < to {
				d = d.Add(metafile.Drop{From: from, To: to, Reason: lost.Reason, At: now()})
			}
		}
		// Retention may have taken more since the drops were read.
		d = d.Add(metafile.Drop{From: gap.From, To: gap.To, Reason: metafile.ReasonRetention, At: now()})
	}
	return m.replace(metafile.DropsFile, d.Encode)
}

// timeInUnit converts the latest ts of a dropped range. It returns 0, which means unknown, if the result does not fit.
func timeInUnit(ts int64, from, to schema.Unit) int64 {
	if to.PerSecond() <= from.PerSecond() {
		return ts / (from.PerSecond() / to.PerSecond())
	}
	factor := to.PerSecond() / from.PerSecond()
	if ts > math.MaxInt64/factor || ts < math.MinInt64/factor {
		return 0
	}
	return ts * factor
}
