package evidence

import (
	"errors"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// checked is what checkRecords has seen, in sequence numbers.
type checked struct {
	end      uint64 // of the records that a checkpoint covers
	verified uint64
	missing  journal.Ranges
	tiered   journal.Ranges // not readable, because the source has no bucket
	failed   journal.Ranges // differ, or cannot be checked
	partial  []Range        // stored subtrees of which only some records are there
}

// checkRecords hashes the first size leaves again, and then checks the roots of the checkpoints in against.
func (v *verifier) checkRecords(t *tree, size int64, against []Checkpoint) (c checked, err error) {
	r := t.records(v.ctx, v.snap)
	defer r.close()
	var inspected stream.Seq
	r.inspect = func(p stream.Part, g segment.Segment) error {
		if p.End <= inspected {
			return nil
		}
		err := v.checkSegment(p, g)
		if err == nil {
			inspected = p.End
		}
		return err
	}
	var differ journal.Ranges
	err = t.compareRecords(r, 0, size, func(x node, err error) error {
		from, to := t.seq(x.from()), t.seq(x.to())
		if errors.Is(err, stream.ErrDropped) {
			if !r.allMissing(x) {
				c.failed = c.failed.Add(from, to)
				c.partial = append(c.partial, Range{from, to})
			}
			return nil
		}
		if c.failed = c.failed.Add(from, to); errors.Is(err, ErrTampered) {
			differ = differ.Add(from, to)
			return nil
		}
		return v.found(err)
	})
	for _, d := range differ {
		v.findingIn(d.From, d.To, "records among %d to %d differ from what was signed")
	}
	if err != nil {
		return c, err
	}
	c.end, err = t.storedEnd(size)
	for _, checkpoint := range against {
		if err != nil {
			break
		}
		if err = t.extends(r, checkpoint); err == nil {
			c.end = max(c.end, t.seq(checkpoint.Size))
		}
		err = v.found(err)
	}
	if err == nil {
		v.countMissing(r, &c)
	}
	return c, err
}

// checkSegment checks what no hash covers: wrong bounds would hide signed records from filters and time ranges,
// and a new string would change what a signed number means.
func (v *verifier) checkSegment(p stream.Part, g segment.Segment) error {
	for _, x := range v.codes {
		if err := v.found(x.check(g, v.snap.Versions())); err != nil {
			return err
		}
		if x.first {
			v.noteNumbers(x, g)
		}
	}
	return v.found(p.Check(v.ctx))
}

// storedEnd returns the sequence number after the last stored subtree within the first size leaves.
func (t *tree) storedEnd(size int64) (uint64, error) {
	for _, ref := range t.framesOver(size, size+1) {
		subtrees, err := t.subtrees(ref)
		if err != nil {
			return 0, err
		}
		for _, x := range subtrees {
			if x.to() > size {
				return t.seq(x.from()), nil
			}
		}
	}
	return t.seq(size), nil
}

// below returns the part of the ranges that is below end.
func below(all journal.Ranges, end uint64) (some journal.Ranges) {
	for _, r := range all {
		some = some.Add(r.From, min(r.To, end))
	}
	return some
}

// countMissing finds the records below c.end that are gone, and counts those that were verified.
func (v *verifier) countMissing(r *records, c *checked) {
	first := r.t.seq(0)
	for _, err := range v.snap.Parts(stream.Seq(first), stream.Seq(c.end)) {
		if d, ok := errors.AsType[*stream.DroppedError](err); ok {
			r.noteMissing(max(first, uint64(d.From)), min(c.end, uint64(d.To)), err)
		}
	}
	c.missing, c.tiered = below(r.missing, c.end), below(r.tiered, c.end)
	others := slices.Clone(c.failed)
	for _, ranges := range []journal.Ranges{c.missing, c.tiered} {
		for _, m := range ranges {
			others = others.Add(m.From, m.To)
		}
	}
	for _, ok := range others.Gaps(first, c.end) {
		c.verified += ok.To - ok.From
	}
}
