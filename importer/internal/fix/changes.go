package fix

import (
	"fmt"
	"hash/crc64"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Change is what a History has made of a record. A second reading of the file repeats it.
type Change struct {
	set        int64  // flags
	isCopy     bool   // the fill becomes a memo
	amends     bool   // the fill becomes a bust or a correction of its stored record
	original   string // the ExecID of the fill that counts in its place
	isAnswered *bool  // if not nil, a later record may make the change needless
}

// IsProvisional reports whether a second reading may give another record than the first.
func (c Change) IsProvisional() bool { return c.isAnswered != nil }

// Apply changes a record as History.Admit has done.
func (c Change) Apply(l *Layout, rec []byte) {
	if c.isAnswered != nil && *c.isAnswered {
		return
	}
	flags := l.get(rec, &l.flags)
	if c.isCopy || c.amends { // in such records, the bits of these marks have other meanings
		flags &^= fixrecord.Unpriced | fixrecord.Duplicate
	}
	if c.amends && c.set&shapes.FlagCorrect != 0 && l.hasMark(rec, fixrecord.Unpriced) {
		flags |= fixrecord.Unpriced
	}
	// holdsCopies has checked the fields. An ID that is too long for prior is only not linked.
	_ = l.schema.PutBits(rec, l.flags.Index, flags|c.set)
	if c.isCopy {
		_ = l.schema.PutBits(rec, l.kind.Index, int64(shapes.Memo))
	}
	if c.amends {
		l.referToItself(rec)
	}
	if c.isCopy || c.set&shapes.FlagBust != 0 {
		clear(l.prior.Bytes(rec))
		_ = l.prior.PutID(l.prior.Bytes(rec), []byte(c.original))
	}
}

var idTable = crc64.MakeTable(crc64.ISO)

// referToItself moves a fill's ExecID to ref. The new ID tells apart the amendments of fills that share theirs.
func (l *Layout) referToItself(rec []byte) {
	exec := string(idOf(&l.exec, rec))
	clear(l.ref.Bytes(rec))
	_ = l.ref.PutID(l.ref.Bytes(rec), []byte(exec)) // a stream widens both fields alike
	own := fmt.Appendf(nil, "%s|%s|%d|%d", exec, idOf(&l.client, rec), schema.Time(rec), l.get(rec, &l.px))
	own = fmt.Append(own, l.get(rec, &l.flags))
	_ = l.exec.PutID(l.exec.Bytes(rec), fmt.Appendf(nil, "settled %016x", crc64.Checksum(own, idTable))) // or keep it
}

func (h *History) change(rec []byte, r *Report, c Change) {
	r.Change = &c
	c.Apply(h.Layout, rec)
}
