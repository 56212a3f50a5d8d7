package migrate

import (
	"bytes"
	"slices"

	"example.com/ledger/internal/engine/tape"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A spreadConsumer is a named consumer of the old streams.
type spreadConsumer struct {
	metafile.Consumer
	at   []stream.Seq // in each old stream
	read []stream.Seq // the same, but after the lost records that it has committed
}

// consumers returns the consumers of the old streams. One that has no position in a stream has
// dealt with none of its records.
func (x *spreading) consumers() (all []*spreadConsumer, err error) {
	for i, r := range x.readers {
		list, err := readConsumers(x.fsys, r.Info().Dir)
		if err != nil {
			return nil, err
		}
		for _, c := range list {
			k := slices.IndexFunc(all, func(have *spreadConsumer) bool { return have.Name == c.Name })
			if k < 0 {
				k = len(all)
				streams := len(x.readers)
				all = append(all, &spreadConsumer{c, make([]stream.Seq, streams), make([]stream.Seq, streams)})
			}
			all[k].at[i] = stream.Seq(c.Position)
			all[k].read[i] = stream.Seq(max(c.Position, c.RewoundFrom))
			all[k].Hold = max(all[k].Hold, c.Hold)
		}
	}
	return all, nil
}

// carryConsumers gives the new streams the consumers. Each goes on at the first record there that
// it hasn't dealt with.
func (x *spreading) carryConsumers(consumers []*spreadConsumer) error {
	lists := make([][]metafile.Consumer, len(x.to))
	for _, c := range consumers {
		at, err := x.unread(c)
		if err != nil {
			return err
		}
		lost := x.lost(c)
		for i := range x.to { // nobody knows which of them the lost records would have gone to
			carried := metafile.Consumer{Name: c.Name, Hold: c.Hold, At: c.At, Position: at[i] + lost}
			lists[i] = append(lists[i], carried.UpTo(at[i]))
		}
	}
	for i, t := range x.to {
		if err := t.writeConsumers(lists[i], t.end()); err != nil {
			return err
		}
	}
	return nil
}

// lost returns how many records a consumer has committed that the old streams no longer have.
func (x *spreading) lost(c *spreadConsumer) (records uint64) {
	for i, n := range x.from {
		records += uint64(c.read[i] - min(c.at[i], n.End()))
	}
	return records
}

// unread returns where a consumer goes on in each new stream.
func (x *spreading) unread(c *spreadConsumer) ([]uint64, error) {
	at := make([]uint64, len(x.to))
	for i, t := range x.to {
		at[i] = t.end()
	}
	for i, n := range x.from {
		if err := x.unreadOf(n, c.at[i], at); err != nil {
			return nil, err
		}
	}
	return at, nil
}

// unreadOf lowers at to where the new streams have the first records of an old one from a number on.
func (x *spreading) unreadOf(n *stream.Snapshot, from stream.Seq, at []uint64) error {
	found, left := make([]bool, len(at)), len(at)
	from = max(min(from, n.End()), n.Oldest())
	var rec []byte
	for e, err := range tape.Merge(x.ctx, []stream.Seq{from}, []*stream.Snapshot{n}, x.o.refuseTiered) {
		if err == nil {
			rec, err = x.to[0].convert.append(rec[:0], e.Record)
		}
		if err != nil {
			return err
		}
		to := x.by.Of(rec)
		if found[to] {
			continue
		}
		seq, err := x.to[to].find(rec)
		if err != nil {
			return err
		}
		at[to], found[to] = min(at[to], seq), true
		if left--; left == 0 {
			break
		}
	}
	return nil
}

// find returns the number of the first record that has the same content.
func (t *target) find(rec []byte) (uint64, error) {
	entries, err := t.fsys.ReadDir(t.dest)
	if err != nil {
		return 0, err
	}
	ts, width := schema.Time(rec), len(rec)
	for _, e := range entries {
		first, ok := segment.ParseName(e.Name)
		if !ok {
			continue
		}
		f, err := t.open(first)
		if err != nil {
			return 0, err
		}
		if h := f.Header(); ts < h.MinTime || ts > h.MaxTime {
			continue
		}
		rows, err := rowsOf(f, f.Header().End())
		if err != nil {
			return 0, err
		}
		for at := 0; at < len(rows); at += width {
			if bytes.Equal(rows[at+8:at+width], rec[8:]) {
				return first + uint64(at/width), nil
			}
		}
	}
	return 0, nil // it reads all again
}
