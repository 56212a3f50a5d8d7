package migrate

import (
	"bytes"
	"fmt"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// compare reads the new stream's segments back from disk, checks them, and holds their
// records against the old stream's, as far as that still has them.
func (m *migration) compare(n *stream.Snapshot) error {
	list, total, err := m.runs(n)
	if err != nil {
		return err
	}
	for _, r := range list {
		for at := r.from; at < r.to; {
			f, _ := m.at(at)
			if f == nil {
				return &stream.CorruptError{Path: m.dest, Offset: -1, From: at, To: at + 1,
					Detail: "the record was not copied"}
			}
			end := min(r.to, f.Header().End())
			if !m.o.Quick || m.fresh[f.Header().First] {
				if err := m.compareSegment(f, r, at, end); err != nil {
					return err
				}
				m.report.Compared += end - at
			}
			if err := m.ctx.Err(); err != nil {
				return err
			}
			m.progress(int(end-at), 2*total)
			at = end
		}
	}
	return nil
}

func (m *migration) compareSegment(f *segment.File, r run, from, to uint64) error {
	defer f.Evict()
	if err := f.Check(m.ctx); err != nil {
		return err
	}
	want, _, err := m.records(m.newRows[:0], r, from, to)
	if err != nil {
		return err
	}
	g, err := f.Acquire()
	if err != nil {
		return err
	}
	first := f.Header().First
	got, err := g.Rows(m.oldRows[:0], int(from-first), int(to-first))
	f.Release()
	if err != nil {
		return err
	}
	m.newRows, m.oldRows = want, got
	if !bytes.Equal(got, want) {
		return &stream.CorruptError{Path: f.Path(), Offset: -1, From: from, To: to,
			Err: fmt.Errorf("not what the old stream has: remove %s and begin again", m.dest)}
	}
	return nil
}
