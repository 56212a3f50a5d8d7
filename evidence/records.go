package evidence

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A record's leaf is leafRecord, the number of its schema version (u16, little-endian) and the stored row.
// The version is hashed so that a proof cannot present a row under another schema of the same width.
// A sequence number that was lost before it was hashed has the leaf leafGap.
const (
	leafRecord = 0
	leafGap    = 1
	leafHeader = 3
)

var gapHash = tlog.RecordHash([]byte{leafGap})

// records reads the leaves of a tree from a snapshot. It is fastest in order, and must be closed.
type records struct {
	ctx  context.Context
	t    *tree
	snap *stream.Snapshot
	// hashGaps makes every dropped record a gap, not only those that the audit log names.
	hashGaps bool
	// inspect, unless it is nil, sees each segment before its records are read. An error makes them unreadable.
	inspect func(stream.Part, segment.Segment) error

	missing, tiered journal.Ranges // sequence numbers that were found to be deleted, or in a bucket out of reach

	span   span
	rows   []byte
	leaves [tileSize]Hash
}

// A span is a run of leaves that are alike: records of one segment, gaps, or unreadable for one reason.
type span struct {
	from, to int64
	part     *stream.Part // acquired
	segment  segment.Segment
	version  int
	gap      bool
	err      error
}

func (t *tree) records(ctx context.Context, snap *stream.Snapshot) *records {
	return &records{ctx: ctx, t: t, snap: snap}
}

func (r *records) close() {
	if r.span.part != nil {
		r.span.part.Release()
	}
	r.span = span{}
}

// seek returns the span that has a leaf.
func (r *records) seek(index int64) *span {
	if r.span.from <= index && index < r.span.to {
		return &r.span
	}
	r.close()
	seq := r.t.seq(index)
	r.span = span{from: index, to: math.MaxInt64,
		err: fmt.Errorf("%w: the stream ends before record %d", stream.ErrNotFound, seq)}
	for p, err := range r.snap.Parts(stream.Seq(seq), r.snap.End()) {
		if err == nil && uint64(p.First) != seq {
			err = tampered("record %d was compacted away", seq)
			r.span.to = r.t.index(uint64(p.First))
		} else if err == nil {
			r.span.to = r.t.index(uint64(p.End))
			err = r.acquire(p)
		}
		if r.span.err = err; err != nil {
			r.boundFailure(seq)
		}
		break
	}
	return &r.span
}

func (r *records) acquire(p stream.Part) error {
	g, err := p.Acquire()
	if err != nil {
		return err
	}
	h := r.snap.Versions()
	version := h.At(uint64(p.First))
	if g = g.Stored(); !g.Schema().Equal(h.Version(version).Stored) || h.At(uint64(p.End)-1) != version {
		p.Release()
		return rangeError{tampered("the records %d to %d are not stored in version %d of the schema",
			p.First, p.End-1, version), Range{uint64(p.First), uint64(p.End)}}
	}
	g.Recheck()
	if r.inspect != nil {
		if err := r.inspect(p, g); err != nil {
			p.Release()
			return err
		}
	}
	r.span.part, r.span.segment, r.span.version = &p, g, version
	return nil
}

// boundFailure ends the span where its error stops applying, and turns it into a gap if it is one.
func (r *records) boundFailure(seq uint64) {
	s := &r.span
	end := uint64(r.snap.End())
	if corrupt, ok := disk.PlaceOf(s.err); ok && corrupt.To > seq {
		end = min(end, corrupt.To)
	}
	if dropped, ok := errors.AsType[*stream.DroppedError](s.err); ok {
		end = min(end, max(seq+1, uint64(dropped.To)))
		r.noteMissing(seq, end, s.err)
	}
	if deleted(s.err) {
		gaps := r.t.audit.gaps
		if s.gap = gaps.Has(seq); s.gap {
			end = min(end, gaps.Skip(seq))
		} else if next, ok := gaps.Next(seq); ok {
			end = min(end, next)
		}
		if s.gap = s.gap || r.hashGaps; s.gap {
			s.err = nil
		}
	}
	s.to = min(s.to, r.t.index(end))
}

func (r *records) noteMissing(from, to uint64, why error) {
	if deleted(why) {
		r.missing = r.missing.Add(from, to)
	} else {
		r.tiered = r.tiered.Add(from, to)
	}
}

// deleted reports whether err means that records are gone for good.
func deleted(err error) bool {
	return errors.Is(err, stream.ErrDropped) && !errors.Is(err, stream.ErrTiered)
}

// allMissing reports whether no record of x can be read.
func (r *records) allMissing(x node) bool {
	for index := x.from(); index < x.to(); {
		s := r.seek(index)
		if s.part != nil {
			return false
		}
		index = s.to
	}
	return true
}

// hash computes a node of at most tileLevel from its records.
func (r *records) hash(x node) (Hash, error) {
	if err := r.ctx.Err(); err != nil {
		return Hash{}, err
	}
	leaves := r.leaves[:x.to()-x.from()]
	for rest, index := leaves, x.from(); len(rest) > 0; {
		s := r.seek(index)
		n := min(int64(len(rest)), s.to-index)
		if err := r.hashLeaves(s, index, rest[:n]); err != nil {
			return Hash{}, err
		}
		rest, index = rest[n:], index+n
	}
	return fold(leaves), nil
}

func (r *records) hashLeaves(s *span, index int64, hashes []Hash) (err error) {
	if s.err != nil {
		return s.err
	}
	if s.gap {
		for i := range hashes {
			hashes[i] = gapHash
		}
		return nil
	}
	lo := int(index - s.from)
	if r.rows, err = s.segment.Rows(r.rows[:0], lo, lo+len(hashes)); err != nil {
		return err
	}
	var buffer [leafHeader + schema.RecordMax]byte
	width := s.segment.Schema().Width()
	leaf := s.leafHeader(buffer[:0])[:leafHeader+width]
	for i := range hashes {
		copy(leaf[leafHeader:], r.rows[i*width:])
		hashes[i] = tlog.RecordHash(leaf)
	}
	return nil
}

func (s *span) leafHeader(dst []byte) []byte {
	return binary.LittleEndian.AppendUint16(append(dst, leafRecord), uint16(s.version))
}

// leaf returns the leaf of a record that exists, and its schema version.
func (r *records) leaf(index int64) (leaf []byte, version int, err error) {
	s := r.seek(index)
	if s.gap {
		return nil, 0, &stream.DroppedError{From: stream.Seq(r.t.seq(s.from)), To: stream.Seq(r.t.seq(s.to)),
			Reason: "lost before it was hashed"}
	}
	if s.err != nil {
		return nil, 0, s.err
	}
	lo := int(index - s.from)
	leaf, err = s.segment.Rows(s.leafHeader(nil), lo, lo+1)
	return leaf, s.version, err
}
