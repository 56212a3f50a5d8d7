package stream

import (
	"slices"

	"example.com/ledger/segment"
)

// aheadBytes bounds what loops ask for ahead of records that are elsewhere.
const aheadBytes = 64 << 20

// An ahead asks for parts that are elsewhere before a loop comes to them: for the columns that it has
// read of the part before.
type ahead struct {
	snap  *Snapshot
	next  Seq // of the first part that wasn't asked for
	to    Seq
	queue []asked // that the loop hasn't come to
	bytes int     // of the queue
}

type asked struct {
	end   Seq
	bytes int
}

// after is called when the loop is done with a part.
func (a *ahead) after(p Part) {
	if !p.far {
		return
	}
	for len(a.queue) > 0 && a.queue[0].end <= p.End {
		a.bytes -= a.queue[0].bytes
		a.queue = a.queue[1:]
	}
	fields := p.file.Touched()
	width := 0
	for _, f := range fields {
		width += 8
		if f != segment.TimeField {
			width += p.file.Schema().Field(f).Kind.Size() - 8
		}
	}
	for q, err := range a.snap.Parts(max(a.next, p.End), a.to) {
		size := q.Len() * width
		if err != nil || !q.far || width == 0 || len(a.queue) > 0 && a.bytes+size > aheadBytes {
			return
		}
		g, err := q.acquireStored()
		if err != nil {
			return // the loop reports it
		}
		// A later version has all stored fields of an earlier one, at the same indexes.
		g.Ahead(slices.DeleteFunc(slices.Clone(fields), func(f int) bool { return f >= g.Schema().NumFields() }))
		q.Release()
		a.queue, a.bytes, a.next = append(a.queue, asked{q.End, size}), a.bytes+size, q.End
	}
}
