package query

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// unknownVenue is the venue of a book from a checkpoint that has no venues, until a record shows it.
const unknownVenue = math.MaxUint64

// venues yields all books of the instrument, s first.
func (s *bookState) venues(yield func(*bookState) bool) {
	for b := s; yield(b) && b.sibling != s; b = b.sibling {
	}
}

// onVenue returns the instrument's book on a venue, or nil. s may be nil.
func (s *bookState) onVenue(venue uint64) *bookState {
	if s == nil {
		return nil
	}
	if s.venue == unknownVenue && s.sibling == s {
		s.venue = venue
	}
	for b := range s.venues {
		if b.venue == venue {
			return b
		}
	}
	return nil
}

// consolidate returns the sum of an instrument's books.
func (r *bookReplay) consolidate(first *bookState) (Book, error) {
	sum, last := Book{Instrument: first.instrument}, first
	var books []*book.Book
	for s := range first.venues {
		books = append(books, &s.Book)
		sum.Venues++
		sum.Unknown += s.Unknown
		sum.Unclear += s.Unclear
		if s.stream == last.stream && s.seq > last.seq || s.stream != last.stream && s.time > last.time {
			last = s
		}
	}
	sum.Stream, sum.Seq, sum.Time = last.stream, last.seq, last.time
	sum.InstrumentText = string(r.texts[ofSymbol].appendText(nil, int64(sum.Instrument)))
	err := r.addLevels(&sum, books, r.o.Depth, r.q.budget)
	return sum, err
}

// addLevels gives sum the best levels of some books together.
func (r levelScales) addLevels(sum *Book, books []*book.Book, depth int, mem *Budget) error {
	sides, err := book.Depth(books, depth, mem)
	if err == nil {
		sum.Bids, err = r.levels(sides[shapes.Buy], mem)
	}
	if err == nil {
		sum.Asks, err = r.levels(sides[shapes.Sell], mem)
	}
	return err
}

// levels converts the levels of one side, and releases them.
func (r levelScales) levels(side []book.Level, mem *Budget) (levels []BookLevel, err error) {
	if levels, err = budget.Grow(mem, levels, len(side)); err != nil {
		return nil, err
	}
	for _, l := range side {
		levels = append(levels, r.level(l))
	}
	mem.Release(int64(cap(side)) * budget.Footprint[book.Level]())
	return levels, nil
}

// bestOfVenues returns the best levels of all books of the instrument together.
func (s *bookState) bestOfVenues() (best [2]book.Level, err error) {
	for b := range s.venues {
		if err := b.AddBest(&best); err != nil {
			return best, err
		}
	}
	return best, nil
}

// requoteVenues applies the pending record of one of an instrument's books. It returns the best levels
// of all of them, and reports whether these changed.
func (s *bookState) requoteVenues() (best [2]book.Level, changed bool, err error) {
	if s.sibling == s {
		err = s.Flush()
		changed = err == nil && s.Requote()
		return s.Best, changed, err
	}
	before, err := s.bestOfVenues()
	if err == nil {
		err = s.Flush()
	}
	if err != nil || !s.Requote() {
		return before, false, err
	}
	best, err = s.bestOfVenues()
	return best, err == nil && best != before, err
}

// assignVenues finds the venues of the books of a checkpoint that has none. It refuses the checkpoint
// if a book may hold the orders of several venues.
func (r *bookReplay) assignVenues(ctx context.Context, all Query) error {
	all.whole, all.history, all.missing = false, false, func(*stream.DroppedError) {}
	fields := []string{"venue"}
	instruments := all.optional(&fields, r.o.Instrument, "sym")
	confirmed := map[*bookState]bool{} // by a record that the checkpoint includes
	for rows, err := range all.Rows(ctx, fields...) {
		if err != nil {
			return err
		}
		venues := rows.Bits(0)
		for i, instrument := range r.optionalBits(rows, instruments) {
			slot, _ := r.index.Find(uint64(instrument))
			s, included := slot.Value, rows.Seq(i) < r.next[rows.Stream(i)]
			if s == nil {
				continue
			}
			if s.venue == unknownVenue {
				s.venue, confirmed[s] = uint64(venues[i]), included
			}
			if s.venue != uint64(venues[i]) && (included || !confirmed[s]) {
				return badCheckpoint("an earlier release saved it with one book for the venues %d and %d",
					s.venue, venues[i])
			}
		}
	}
	return nil
}

// checkBookRoles is checkRoles for the optional fields of a book.
func (q *Query) checkBookRoles(o *BookOptions) error {
	if q.holdsExecutions() {
		return fmt.Errorf("%w: a stream of executions has only our own orders, not a venue's book; "+
			"lifecycle shows one of them", ErrInvalid)
	}
	names := []string{"prior"}
	if o.Instrument == "" {
		names = append(names, "sym")
	}
	if o.Records == RecordsBySchema {
		names = append(names, "client", "trade")
	}
	if !o.IgnoreVenue {
		names = append(names, "venue")
	}
	return cmp.Or(q.checkRoles(names...), q.checkSymbol(o.Price, o.Instrument))
}
