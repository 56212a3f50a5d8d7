package importer

import (
	"hash/maphash"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/schema"
)

// seenRecords is how many records back a duplicate is found at least.
const seenRecords = 1 << 20

// stats are the facts about records that the report has.
type stats struct {
	s               *schema.Schema
	keys            *keys // nil where records have no key: then all of a record is its key
	seen            seen
	qty, venue      int // fields; −1 for none
	sym, flags      int
	labels          []schema.Member // see labelFields
	last, lastVenue int64
	r               Report
}

func (st *stats) init(s *schema.Schema, key []string) {
	st.s, st.keys = s, newKeys(s, key)
	st.seen = seen{seed: maphash.MakeSeed(), size: seenRecords}
}

// findFields finds the fields that the statistics look at, by any name that they have had.
func (st *stats) findFields(v source.Versions) {
	field := func(name string) int {
		if i, ok := st.s.Index(v.Current(name)); ok {
			return i
		}
		return -1
	}
	st.qty, st.venue, st.sym, st.flags = field("qty"), field("venue_ts"), field("sym"), field("flags")
}

// duplicate notes the key of a record, and reports whether one before had it. Without a key, all of it counts.
func (st *stats) duplicate(rec []byte, keyed bool) (bool, error) {
	if keyed {
		return st.keys.add(rec)
	}
	return st.seen.add(schema.Time(rec), rec[8:]), nil
}

func (st *stats) add(rec []byte) {
	r, ts := &st.r, schema.Time(rec)
	if r.Records == 0 {
		r.MinTime, r.MaxTime = ts, ts
	} else if ts < st.last {
		r.Backward++
	}
	r.MinTime, r.MaxTime, st.last = min(r.MinTime, ts), max(r.MaxTime, ts), ts
	if st.venue >= 0 {
		v := st.s.Int(rec, st.venue)
		if r.Records > 0 && v < st.lastVenue {
			r.VenueBackward++
		}
		st.lastVenue = v
	}
	if st.qty >= 0 && st.s.Int(rec, st.qty) == 0 {
		r.ZeroQty++
	}
	r.Records++
}

// into copies the facts to a report.
func (st *stats) into(r *Report) {
	f := &st.r
	r.Records, r.MinTime, r.MaxTime = f.Records, f.MinTime, f.MaxTime
	r.Backward, r.VenueBackward, r.ZeroQty = f.Backward, f.VenueBackward, f.ZeroQty
}
