package fix

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// One fill may come under two identities: from a backup gateway, on both sides of a router, as a trade capture report,
// or as a confirmation. The first counts. The second is stored as a memo that names the first, rather than left out:
// a later import must know that the fill has had its copy, and a bust may refer to the copy.

// A Copy makes a memo of the record of a fill.
type Copy struct {
	of    string // the ExecID of the fill that counts
	flags int64
}

// Apply changes a record as History.Admit has done.
func (c Copy) Apply(l *Layout, rec []byte) {
	// holdsCopies has checked the fields. An ID that is too long for prior is only not linked.
	_ = l.schema.PutBits(rec, l.kind.Index, int64(shapes.Memo))
	_ = l.schema.PutBits(rec, l.flags.Index, l.get(rec, &l.flags)|c.flags)
	clear(l.prior.Bytes(rec))
	_ = l.prior.PutID(l.prior.Bytes(rec), []byte(c.of))
}

// idOf returns the text of an ID field.
func idOf(f *schema.Member, rec []byte) []byte {
	id := f.Bytes(rec)
	if f.Kind == schema.UUID {
		return f.AppendID(nil, id)
	}
	if end := bytes.IndexByte(id, 0); end >= 0 {
		return id[:end]
	}
	return id
}

func (h *History) tradeOf(rec []byte, hashed *hashes) trade {
	return trade{lot: hashed.lot, exec: hashed.exec, order: hashed.orderID,
		ts: schema.Time(rec), session: uint32(h.get(rec, &h.session)), account: uint32(h.get(rec, &h.account)),
		form: formOf(uint64(h.get(rec, &h.flags)))}
}

// addFill adds a fill that is the first of its identity, and makes it a memo if it is a copy.
func (h *History) addFill(d *tradingDay, rec []byte, r *Report, hashed *hashes) {
	t := h.tradeOf(rec, hashed)
	var original *trade
	if !d.trades.uniform(&t) || r.habits.confirms {
		original = h.originalOf(d, t, r, h.hasRoom(d, rec, r, hashed.order))
		if original == nil || !h.holdsCopies() {
			original = nil
			h.doubt(d, t, r)
		}
	}
	if original == nil {
		h.sample(d, t)
		d.trades.add(t, idOf(&h.exec, rec))
		return
	}
	r.Copy = &Copy{of: string(d.trades.id(original)), flags: shapes.FlagReplay}
	if original.session == t.session && !original.form.isCapture() && !t.form.isCapture() {
		r.Copy.flags |= flagConfirms
	}
	r.Copy.Apply(h.Layout, rec)
	h.pair(original, &t)
	d.trades.add(t, d.trades.id(original))
	h.doubts.add("fills that repeat one of another session, message type or ExecID",
		"each counts once, and its copy is stored as a memo")
}

func (h *History) pair(original, duplicate *trade) {
	duplicate.isCopy = true
	if original.form != duplicate.form {
		original.copies |= 1 << duplicate.form
	} else if h.router(original.session, duplicate.session) != "" {
		original.copies |= 1 << routedForm
	}
}

// pairStored marks the originals of the stored copies from a number on.
func (h *History) pairStored(d *tradingDay, from int32) {
	for i := from; i < d.trades.count; i++ {
		t := d.trades.at(i)
		if !t.isCopy {
			continue
		}
		like := trade{lot: t.lot, exec: maphash.Bytes(h.seed, d.trades.id(t))}
		if original := h.find(d, byExec, like, 0, func(o *trade) bool { return !o.isCopy }); original != nil {
			h.pair(original, t)
		}
	}
}

func (h *History) find(d *tradingDay, s search, like trade, as form, accept func(*trade) bool) *trade {
	return d.trades.find(s, like, as, h.schema.Unit().PerSecond(), accept)
}

// agree reports whether two values are equal, or one is missing.
func agree[T uint32 | uint64](a, b T) bool { return a == b || a == 0 || b == 0 }

// originalOf returns the trade of which t is a copy, or nil. hasRoom says that its CumQty proves a further fill.
func (h *History) originalOf(d *tradingDay, t trade, r *Report, hasRoom bool) *trade {
	found := h.find(d, byExec, t, 0, func(o *trade) bool {
		if o.form.isCapture() != t.form.isCapture() {
			return agree(o.order, t.order)
		}
		// Two venues may use the same small IDs, but not at the same time too.
		sameTime := r.Timed && o.ts == t.ts || !r.Timed && r.Resent
		return o.session != t.session && o.order == t.order && agree(o.account, t.account) && sameTime
	})
	for other := plainForm; other < routedForm && found == nil; other++ {
		like := t
		like.form = other
		switch {
		case d.trades.forms&(1<<other) == 0, other == captureForm, t.form == captureForm:
		case (other == ownIDForm) != (t.form == ownIDForm):
			found = h.find(d, byTime, like, t.form, func(o *trade) bool {
				return agree(o.order, t.order) && agree(o.account, t.account)
			})
			if found == nil && t.order != 0 {
				found = h.find(d, byOrder, like, t.form, func(*trade) bool { return true })
			}
		case t.order != 0 && !hasRoom && (other != t.form || r.habits.confirms && r.HasCumQty):
			found = h.find(d, byOrder, like, t.form, func(o *trade) bool { return o.session == t.session })
		}
	}
	for _, session := range h.linked(d, t.session) {
		if found == nil {
			like := t
			like.session = session
			found = h.find(d, bySession, like, routedForm, func(*trade) bool { return true })
		}
	}
	return found
}

// routes has the sessions of a day that share a router with one session.
type routes struct {
	examined int // of the day's sessions
	sessions []uint32
	sampled  int // fills that were compared by time, to notice a router that the names do not show
}

func (d *tradingDay) routesOf(session uint32) *routes {
	known := d.routes[session]
	if known == nil {
		known = &routes{}
		d.routes[session] = known
	}
	return known
}

func (h *History) linked(d *tradingDay, session uint32) []uint32 {
	known := d.routesOf(session)
	if known.examined == len(d.trades.sessions) {
		return known.sessions
	}
	for _, other := range d.trades.sessions[known.examined:] {
		if router := h.router(session, other); router != "" {
			known.sessions = append(known.sessions, other)
			h.doubts.add("sessions with fills in both directions", fmt.Sprintf("a fill that %s passes on counts "+
				"twice if its symbol, side, price or quantity changes; to count only those that it receives, %s",
				router, advice("", "skip 49="+router)))
		}
	}
	known.examined = len(d.trades.sessions)
	return known.sessions
}

// ends returns the sender and the target of a session.
func (h *History) ends(session uint32) (sender, target string) {
	sender, target, _ = strings.Cut(h.stream.Session(session), ">")
	return sender, target
}

// router returns the party that receives in one of two sessions and sends in the other, or "".
func (h *History) router(a, b uint32) string {
	senderA, targetA := h.ends(a)
	senderB, targetB := h.ends(b)
	switch {
	case a == b:
	case targetA == senderB:
		return targetA
	case targetB == senderA:
		return targetB
	}
	return ""
}

// The subjects of doubts about fills that may be copies.
const (
	sameIDs     = "fills with the ExecID and values of one in another session or order"
	sameMoment  = "fills with the time and values of one in another session"
	sameCapture = "fills with the values of one in another message type"
)

// doubt takes note of a fill that counts although it resembles another. Only the user can tell.
func (h *History) doubt(d *tradingDay, t trade, r *Report) {
	elsewhere := func(o *trade) bool { return o.session != t.session }
	subject, twin := sameIDs, h.find(d, byExec, t, 0, elsewhere)
	if known := d.routesOf(t.session); twin == nil && known.sampled < samplesMax {
		known.sampled++
		subject, twin = sameMoment, h.find(d, byMoment, t, 0, elsewhere)
	}
	if twin != nil && !h.doubts.again(subject) {
		rule := "skip 49=" + r.habits.sender
		sender, _ := h.ends(twin.session)
		if _, target := h.ends(t.session); subject == sameIDs && twin.order == t.order {
			rule = "from " + r.habits.sender + ": set session=" + h.stream.Session(twin.session)
		} else if sender == r.habits.sender {
			rule = "skip 56=" + target
		}
		h.doubts.add(subject, fmt.Sprintf("both count, so if %s repeats %s, use a new stream and %s",
			h.stream.Session(t.session), h.stream.Session(twin.session), advice("", rule)))
	}
	for other := plainForm; other < routedForm && twin == nil; other++ {
		if d.trades.forms&(1<<other) == 0 || other.isCapture() == t.form.isCapture() {
			continue
		}
		like := t
		like.form = other
		twin = h.find(d, byForm, like, t.form, func(o *trade) bool { return agree(o.order, t.order) })
		if twin != nil && !h.doubts.again(sameCapture) {
			h.doubts.add(sameCapture, "both count, so if trade capture reports repeat the execution reports, "+
				"use a new stream and "+advice("", "skip 35=AE"))
		}
	}
}

// samplesMax is how many fills of a day the later ones of their session are compared with. A sample stays in the
// processor's cache, and is enough to notice a sender that repeats its fills under other OrderIDs.
const samplesMax = 1024

// sample adds a fill to the sample of its day, and reports whether that has it under another OrderID.
func (d *tradingDay) sample(t trade) bool {
	key := t.lot ^ t.exec ^ uint64(t.session)
	if order := d.samples.find(key); order != nil {
		return *order != t.order
	}
	if d.samples.used < samplesMax {
		order, _ := d.samples.put(key)
		*order = t.order
	}
	return false
}

func (h *History) sample(d *tradingDay, t trade) {
	if d.sample(t) {
		h.doubts.add(sameIDs, "both count, because their OrderIDs differ")
	}
}
