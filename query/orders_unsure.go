package query

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// This file finds the unsure records, which orders_dropped_ids.go defines.

// An unsureSearch compares the records that a checkpoint has not seen with its hashes.
type unsureSearch struct {
	*orderRun
	ids       *savedIDs
	goneUntil int64       // the latest time of the dropped records
	hours     []savedHour // those of ids that have dropped records
}

func (r *orderRun) newUnsureSearch(ids *savedIDs, goneUntil int64) unsureSearch {
	s := unsureSearch{orderRun: r, ids: ids, goneUntil: goneUntil}
	s.hours = slices.DeleteFunc(slices.Clone(ids.Hours), func(h savedHour) bool { return h.Hour > r.hourOf(goneUntil) })
	return s
}

// findUnsure returns the records after the opening that may belong to an order whose records were dropped. goneUntil
// is the latest time of those.
func (r *orderRun) findUnsure(ctx context.Context, ids *savedIDs, goneUntil int64) (map[orders.Place]bool, error) {
	const placeBytes = 48
	marks, err := r.newUnsureSearch(ids, goneUntil).marks(ctx)
	if err != nil {
		return nil, err
	}
	unsure := map[orders.Place]bool{}
	for i, seqs := range ids.Unsure {
		for _, seq := range seqs {
			unsure[orders.Place{Stream: i, Seq: uint64(seq)}] = true
		}
	}
	for _, m := range marks {
		unsure[placeOf(m.at)] = true
	}
	return unsure, r.mem.Reserve(placeBytes * int64(len(marks)))
}

// unseen returns the records that some hashes have not been compared with.
func (r *orderRun) unseen(ids *savedIDs) picks {
	firsts := make([]stream.Seq, len(r.q.snapshots()))
	copy(firsts, ids.Seen)
	return picksFrom(firsts)
}

// marks returns a mark for each record that the checkpoint has not seen, and that may belong to a dropped order.
func (s unsureSearch) marks(ctx context.Context) ([]mark, error) {
	search := markSearch{links: links{[]linkedStream{newLinkedStream(s.q, s.orderIDField())}, s.q.budget},
		rules: fmt.Sprint("unsure", s.areGapsEarlier), bases: s.bases(), mayBegin: true, isRecent: true}
	search.state = func() (string, error) { return fmt.Sprint(s.ids.Since, s.ids.Seen, s.goneUntil), nil }
	search.find = func(newer picks, kept []mark) ([]mark, error) {
		if newer == nil {
			return s.judge(ctx, nil, nil)
		}
		linked, err := s.linkedToSuspects(ctx, search.links, newer)
		if err != nil {
			return nil, err
		}
		return s.judge(ctx, linked, slices.DeleteFunc(kept, func(m mark) bool { return linked.has(m.at) }))
	}
	if s.o.To == nil && s.q.env.pins == nil {
		if marks, ok := s.q.marks(ctx, search); ok {
			return marks, nil
		}
	}
	return s.judge(ctx, nil, nil)
}

// lastHourOf returns the last hour in which a dropped record has had a record's ID, or nil. isSuspect is true then, and
// also if the record is older than all hashes.
func (s unsureSearch) lastHourOf(record *hashedRecord) (last *savedHour, isSuspect bool) {
	for i := range slices.Backward(s.hours) {
		if s.hours[i].has(record.hash) {
			return &s.hours[i], true
		}
	}
	return nil, record.ts < s.ids.Since && record.ts <= s.goneUntil
}

// linkedToSuspects returns the records that share their ID with a suspect among some records.
func (s unsureSearch) linkedToSuspects(ctx context.Context, l links, records picks) (picks, error) {
	var suspects []recordPlace
	err := s.eachID(ctx, records, Pred{}, func(record *hashedRecord) error {
		if _, isSuspect := s.lastHourOf(record); isSuspect {
			suspects = append(suspects, recordAt(record.Place))
		}
		if len(suspects) > l.few() {
			return errTooManyLinked
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return l.to(ctx, picksOf(len(records), suspects), l.few())
}

// judge appends the marks of some records, among which are all that share an ID with any of them.
func (s unsureSearch) judge(ctx context.Context, among picks, marks []mark) ([]mark, error) {
	const markBytes = 96
	mem := s.mem.Step()
	defer mem.Reset()
	var isSure map[uint64]bool
	err := s.eachID(ctx, s.unseen(s.ids).and(among), Pred{}, func(record *hashedRecord) (err error) {
		last, isSuspect := s.lastHourOf(record)
		if isSuspect && isSure == nil {
			isSure, err = s.savedHashes(ctx)
		}
		if err != nil || !isSuspect || isSure[record.hash] {
			return err
		}
		if s.beginsAnother(record, last) {
			isSure[record.hash] = true
		} else {
			marks = append(marks, mark{at: recordAt(record.Place)})
		}
		return mem.Reserve(markBytes)
	})
	return marks, err
}

// beginsAnother reports whether a suspect is the first record of a new order. last is the result of lastHourOf.
func (s unsureSearch) beginsAnother(record *hashedRecord, last *savedHour) bool {
	const hoursPerDay = 24
	now := s.hourOf(record.ts)
	return last != nil && record.mayEnter && now/hoursPerDay > last.Hour/hoursPerDay && now > last.Hour+1
}

// savedHashes returns the hashed OrderIDs of the orders whose records the opening has.
func (r *orderRun) savedHashes(ctx context.Context) (map[uint64]bool, error) {
	hashes := map[uint64]bool{}
	var included partRanges
	for _, p := range r.opening.orders {
		included = append(included, p.includes)
	}
	return hashes, r.eachID(ctx, included.picks(), Pred{}, func(record *hashedRecord) error {
		if _, use := r.opening.sideOf(orders.Origin{Place: record.Place}); hasWholeOrder(use) {
			hashes[record.hash] = true
		}
		return nil
	})
}

// isUnsure reports whether a record may belong to an order whose records were dropped. o may be nil.
func (o *orderOpening) isUnsure(at orders.Place) bool { return o != nil && o.unsure[at] }

// unsurePlaces lists the records that may belong to an order whose records were dropped. o may be nil.
func (o *orderOpening) unsurePlaces() (places []recordPlace) {
	if o != nil {
		for at := range o.unsure {
			places = append(places, recordAt(at))
		}
	}
	return places
}
