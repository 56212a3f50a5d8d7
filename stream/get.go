package stream

import (
	"fmt"

	"example.com/ledger/segment"
)

// Get appends record seq in the form of docs/spec/format.md to dst, of which only
// what is beyond its length is written. Errors: ErrNotFound above the end,
// ErrDropped, ErrCorrupt.
func (snap *Snapshot) Get(dst []byte, seq Seq) ([]byte, error) {
	if snap.closed.Load() {
		return dst, ErrClosed
	}
	if uint64(seq) >= snap.end {
		return dst, fmt.Errorf("%w: record %d: the next one is %d", ErrNotFound, seq, snap.end)
	}
	if s := snap.substitutes.at(uint64(seq)); s != nil {
		return s.get(snap, dst, uint64(seq))
	}
	files := snap.v.files
	i := locate(files, uint64(seq))
	if i < len(files) && files[i].first <= uint64(seq) {
		return snap.record(dst, files[i].File, int(uint64(seq)-files[i].first))
	}
	if snap.v.base.covers(uint64(seq)) {
		return snap.getFromBase(dst, seq)
	}
	p, at := snap.find(uint64(seq), i)
	if at > uint64(seq) {
		var err error
		if p, _, err = snap.elsewhere(uint64(seq), at); err != nil {
			return dst, err
		}
	}
	if p.file == nil {
		w := snap.v.stored.Width()
		i := int(uint64(seq)-p.mem.first) * w
		if snap.v.history != nil {
			return snap.projectedRecord(dst, segment.FromRows(snap.v.stored, uint64(seq), p.mem.rows[i:i+w]), 0)
		}
		return append(dst, p.mem.rows[i:i+w]...), nil
	}
	return snap.record(dst, p.file, int(uint64(seq)-p.file.Header().First))
}

// record appends record i of a file.
func (snap *Snapshot) record(dst []byte, f *segment.File, i int) ([]byte, error) {
	f.Prefetch(i)
	f, g, err := snap.acquire(f)
	if err != nil {
		return dst, err
	}
	switch {
	case snap.v.history != nil:
		dst, err = snap.projectedRecord(dst, g, i)
	case snap.remote.ctx != nil: // only g has the context
		dst, err = g.Record(dst, i)
	default:
		dst, err = f.Record(dst, i)
	}
	f.Release()
	return dst, err
}
