package evidence

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Bounds of one frame. A backlog takes several.
const (
	frameEntries = 4096
	framePieces  = 1024
	frameRecords = 1 << 20
)

// A draft is a signed frame in the making. It leaves its tree unchanged.
type draft struct {
	ctx  context.Context
	l    *Log
	t    *tree
	snap *stream.Snapshot

	frame    frame
	frontier frontier
	audit    auditTree
	history  *schema.History // the logged versions, with those of this frame
	strings  map[string]int  // how many this frame adds to each field
	signers  []Key
	err      error
}

func (l *Log) newDraft(ctx context.Context, t *tree, snap *stream.Snapshot) *draft {
	return &draft{ctx: ctx, l: l, t: t, snap: snap, frame: frame{kind: frameSigned},
		frontier: slices.Clone(t.frontier), audit: t.audit.tree, history: t.audit.history, strings: map[string]int{}}
}

func (d *draft) auditSize() int64 { return d.t.audit.size() + int64(len(d.frame.entries)) }

func (d *draft) full() bool { return len(d.frame.entries) >= frameEntries }

// add appends an entry to the audit log and returns its index.
func (d *draft) add(e Entry) int64 {
	index := d.auditSize()
	e.At = d.l.o.Now().UTC()
	data, err := json.Marshal(e)
	if err != nil {
		d.err = err
	}
	d.frame.entries, d.audit = append(d.frame.entries, data), d.audit.with(index, data)
	return index
}

// addKeys chooses the signers, and logs a rotation if one is due.
func (d *draft) addKeys() error {
	a, own := &d.t.audit, d.l.o.Keys
	if slices.Contains(a.retired, own[0].Public) {
		return fmt.Errorf("%w: the key %q was retired", ErrKey, own[0].Signer.Name())
	}
	if !slices.ContainsFunc(own, func(k Key) bool { return slices.Contains(a.keys, k.Public) }) {
		return fmt.Errorf("%w: the audit log does not list the key %q; rotate to it with the previous key",
			ErrKey, own[0].Signer.Name())
	}
	add, retire := d.wantedKeys()
	add = add.without(a.keys).without(a.retired)
	retire = slices.DeleteFunc(retire, func(k string) bool { return !slices.Contains(a.keys, k) })
	if len(add)+len(retire) > 0 {
		d.add(Entry{Kind: KindKeys, Principal: d.l.o.Principal, AddKeys: add, RetireKeys: retire})
	}
	d.signers = own[:1:1]
	for _, k := range own[1:] {
		// A previous key that another node still uses is not retired, but must vouch for the new one.
		vouches := slices.Contains(add, own[0].Public) && slices.Contains(a.keys, k.Public)
		if vouches || slices.Contains(retire, k.Public) {
			d.signers = append(d.signers, k)
		}
	}
	return nil
}

// wantedKeys returns the keys that should be authorized, and those that they replace.
func (d *draft) wantedKeys() (add, retire PublicKeys) {
	if d.l.host.Keys != nil {
		add, retire = d.l.host.Keys(d.ctx)
	}
	add = slices.Concat(add, PublicKeys{d.l.o.Keys[0].Public})
	for _, k := range d.l.o.Keys[1:] {
		retire = append(slices.Clip(retire), k.Public)
	}
	retire = retire.without(add)
	slices.Sort(add)
	slices.Sort(retire)
	return slices.Compact(add), slices.Compact(retire)
}

// addRecords hashes the records below a sequence number, and reports whether they all fit in the frame.
// Subtrees never span segments, so the loss of one leaves its neighbours provable.
func (d *draft) addRecords(end uint64) (all bool, err error) {
	r := d.t.records(d.ctx, d.snap)
	r.hashGaps = true
	defer r.close()
	target := d.t.index(min(end, uint64(d.snap.End())))
	stop := min(target, (d.t.size()+frameRecords)/tileSize*tileSize)
	for from := d.frontier.size(); from < stop && len(d.frame.pieces) < framePieces; from = d.frontier.size() {
		s := r.seek(from)
		to := min(s.to, stop)
		if s.gap {
			d.add(Entry{Kind: KindGap, Ranges: []Range{{d.t.seq(from), d.t.seq(to)}}})
		}
		for x := range cover(from, to) {
			h, err := r.hash(x)
			if err != nil {
				return false, err
			}
			d.frame.hashes, d.frontier = append(d.frame.hashes, h), d.frontier.push(hashed{x, h}, nil)
		}
		d.frame.pieces = append(d.frame.pieces, to-from)
	}
	return d.frontier.size() >= target, nil
}

// commit signs the draft and appends it to the log, unless it is empty.
func (d *draft) commit() (err error) {
	if d.err != nil || len(d.frame.entries)+len(d.frame.pieces) == 0 {
		return d.err
	}
	c := Checkpoint{Stream: d.t.id, Generation: d.t.log.Generation, Size: d.frontier.size(), Root: d.frontier.root(),
		AuditSize: d.auditSize(), AuditRoot: d.audit.root(d.auditSize())}
	if d.l.host.Agree != nil && len(d.frame.pieces) > 0 {
		if err := d.l.host.Agree(d.ctx, c); err != nil {
			return err
		}
	}
	if d.frame.checkpoint, err = c.signed(d.signers, d.stringCounts()...); err != nil {
		return err
	}
	return d.l.commit(d.ctx, d.t.log, d.t.end, d.frame)
}
