package query

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash/crc32"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	checkpointFormat = "ledger-book"
	// A file has the lowest version that can hold its books, so that earlier releases read it.
	versionWithVenues = 2
	checkpointVersion = 3 // has texts, unclear records or replaced orders
)

// checkpointFile is the JSON form of a BookCheckpoint.
type checkpointFile struct {
	Format  string          `json:"format"`
	Version int             `json:"version"`
	Streams []savedPosition `json:"streams"`
	bookScope
	Latest   int64       `json:"latest"`
	Gaps     []savedGap  `json:"gaps,omitempty"`
	ByVenue  bool        `json:"by_venue,omitempty"` // venues were kept apart
	Books    []byte      `json:"books"`              // see bookState.encode; from version 2 on each follows its venue
	Texts    *savedTexts `json:"texts,omitempty"`
	Unclear  []int64     `json:"unclear,omitempty"`  // of each book
	Replaced [][]uint64  `json:"replaced,omitempty"` // of each book: see book.Book.ReplacedIDs
	Checksum uint32      `json:"checksum"`
}

type savedPosition struct {
	ID      string     `json:"id"`
	Lineage uint64     `json:"lineage"`
	Seq     stream.Seq `json:"seq"`
	Last    uint32     `json:"last,omitempty"`
}

type savedGap struct {
	From   stream.Seq `json:"from"`
	To     stream.Seq `json:"to"`
	Reason string     `json:"reason"`
}

// checksum covers the books and the numbers that a query cannot verify.
func (f *checkpointFile) checksum() uint32 {
	head := binary.AppendVarint(binary.AppendVarint(nil, f.Latest), f.Through)
	for _, p := range f.Streams {
		head = appendUvarints(head, p.Lineage, uint64(p.Seq))
	}
	for _, g := range f.Gaps {
		head = appendUvarints(head, uint64(g.From), uint64(g.To))
	}
	if f.Version > 1 {
		head = appendUvarints(head, uint64(f.Version))
	}
	if f.Version > versionWithVenues {
		more, _ := json.Marshal([]any{f.Texts, f.Unclear}) // they have only bytes and integers
		head = append(head, more...)
	}
	for _, ids := range f.Replaced {
		head = appendUvarints(appendUvarints(head, uint64(len(ids))), ids...)
	}
	return crc32.Update(crc32.ChecksumIEEE(head), crc32.IEEETable, f.Books)
}

// MarshalJSON implements json.Marshaler.
func (c BookCheckpoint) MarshalJSON() ([]byte, error) {
	f := checkpointFile{Format: checkpointFormat, Version: 1, bookScope: c.scope, Latest: c.latest, ByVenue: !c.merged}
	if slices.ContainsFunc(c.books, func(s *bookState) bool { return s.venue != 0 }) {
		f.Version = versionWithVenues
	}
	hasUnclear := slices.ContainsFunc(c.books, func(s *bookState) bool { return s.Unclear > 0 })
	hasReplaced := slices.ContainsFunc(c.books, func(s *bookState) bool { return len(s.ReplacedIDs()) > 0 })
	if hasUnclear || hasReplaced || c.texts != nil {
		f.Version, f.Texts = checkpointVersion, c.texts
	}
	for i, p := range c.next {
		f.Streams = append(f.Streams, savedPosition{hex.EncodeToString(p.Stream[:]), p.Lineage, p.Seq, c.last[i]})
	}
	for _, g := range c.gaps {
		f.Gaps = append(f.Gaps, savedGap{g.From, g.To, g.Reason})
	}
	for _, s := range slices.SortedFunc(slices.Values(c.books), compareInstruments) {
		if f.Version > 1 {
			f.Books = appendUvarints(f.Books, s.venue)
		}
		if hasUnclear {
			f.Unclear = append(f.Unclear, s.Unclear)
		}
		if hasReplaced {
			f.Replaced = append(f.Replaced, s.ReplacedIDs())
		}
		f.Books = s.encode(f.Books)
	}
	f.Checksum = f.checksum()
	return json.Marshal(f)
}

// UnmarshalJSON is ParseBookCheckpoint with the default memory budget.
func (c *BookCheckpoint) UnmarshalJSON(data []byte) error {
	parsed, err := ParseBookCheckpoint(data, nil)
	if err == nil {
		*c = *parsed
	}
	return err
}

// ParseBookCheckpoint reads and validates what MarshalJSON wrote. It charges the books to mem; nil
// means MemoryDefault. Errors: ErrCheckpoint, and those of the budget.
func ParseBookCheckpoint(data []byte, mem *Budget) (*BookCheckpoint, error) {
	var f checkpointFile
	switch err := json.Unmarshal(data, &f); {
	case f.Format == checkpointFormat && (f.Version < 1 || f.Version > checkpointVersion):
		return nil, badCheckpoint("it has version %d, and this release reads 1 to %d", f.Version, checkpointVersion)
	case err != nil:
		return nil, badCheckpoint("it is not a saved book: %w", err)
	case f.Format != checkpointFormat || len(f.Streams) == 0:
		return nil, badCheckpoint("it is not a saved book")
	case f.Checksum != f.checksum():
		return nil, badCheckpoint("its checksum does not match")
	}
	c := &BookCheckpoint{scope: f.bookScope, latest: f.Latest, texts: f.Texts,
		merged: f.Version != versionWithVenues && !f.ByVenue}
	for _, p := range f.Streams {
		id, err := hex.DecodeString(p.ID)
		if err != nil || len(id) != 16 {
			return nil, badCheckpoint("%.40q is not a stream ID", p.ID)
		}
		c.next = append(c.next, stream.Position{Stream: [16]byte(id), Lineage: p.Lineage, Seq: p.Seq})
		c.last = append(c.last, p.Last)
	}
	for _, g := range f.Gaps {
		c.gaps = append(c.gaps, stream.DroppedError{From: g.From, To: g.To, Reason: g.Reason})
	}
	d := &bookDecoder{data: f.Books, mem: cmp.Or(mem, NewBudget(nil, MemoryDefault))}
	for len(d.data) > 0 {
		venue := uint64(0)
		if f.Version > 1 {
			venue = d.unsigned()
		}
		s := d.book(c.next)
		s.venue = venue
		if len(c.books) < len(f.Unclear) {
			s.Unclear = f.Unclear[len(c.books)]
		}
		if len(c.books) < len(f.Replaced) {
			s.RestoreReplacedIDs(f.Replaced[len(c.books)])
		}
		d.require(len(c.books) == 0 || compareInstruments(c.books[len(c.books)-1], s) < 0, "instruments out of order")
		if d.err != nil {
			return nil, d.err
		}
		c.books = append(c.books, s)
	}
	return c, nil
}

func appendUvarints(b []byte, values ...uint64) []byte {
	for _, v := range values {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// encode appends a book as varints: a header, the ids that may have traded in rising order, and the orders in the
// order of their arrival. Ids and prices are differences from the previous one. Prices and
// quantities are divided by their greatest common divisor, which the header has.
func (s *bookState) encode(b []byte) []byte {
	orders := s.Orders()
	var tick, lot uint64
	for _, r := range orders {
		tick, lot = commonDivisor(uint64(max(r.Px, -r.Px)), tick), commonDivisor(uint64(r.Qty), lot)
	}
	tick, lot = max(tick, 1), max(lot, 1)
	used := s.TradedIDs()
	b = appendUvarints(b, s.instrument, uint64(s.stream), uint64(s.seq), uint64(s.time), uint64(s.Unknown),
		tick, lot, uint64(len(used)), uint64(len(orders)))
	previous := uint64(0)
	for _, id := range used {
		b, previous = binary.AppendUvarint(b, id-previous), id
	}
	id, px := uint64(0), int64(0)
	for _, r := range orders {
		b, id = binary.AppendVarint(b, int64(r.ID-id)), r.ID
		b, px = binary.AppendVarint(b, r.Px/int64(tick)-px), r.Px/int64(tick)
		b = binary.AppendUvarint(b, uint64(r.Qty)/lot*2+uint64(r.Side))
	}
	return b
}

func commonDivisor(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// A bookDecoder reads what encode wrote, and keeps the first error.
type bookDecoder struct {
	data []byte
	mem  *Budget
	err  error
}

func (d *bookDecoder) require(ok bool, problem string) {
	if !ok && d.err == nil {
		d.err = badCheckpoint("it has %s", problem)
	}
}

func (d *bookDecoder) unsigned() uint64 {
	v, n := binary.Uvarint(d.data)
	d.require(n > 0, "a truncated book")
	d.data = d.data[max(n, 0):]
	return v
}

func (d *bookDecoder) signed() int64 {
	v := d.unsigned()
	return int64(v>>1) ^ -int64(v&1)
}

func (d *bookDecoder) book(next []stream.Position) *bookState {
	s := &bookState{instrument: d.unsigned()}
	snapshot := d.unsigned()
	s.stream, s.seq, s.time = int(snapshot), stream.Seq(d.unsigned()), int64(d.unsigned())
	s.Unknown = int64(d.unsigned())
	tick, lot, used, orders := d.unsigned(), d.unsigned(), d.unsigned(), d.unsigned()
	d.require(snapshot < uint64(len(next)) && s.seq < next[snapshot].Seq, "a record beyond its end")
	d.require(s.Unknown >= 0 && tick > 0 && lot > 0 && max(used, orders) <= uint64(len(d.data)), "an invalid header")
	var ids []uint64
	if d.err = cmp.Or(d.err, d.mem.Reserve(budget.Footprint[bookState]())); d.err == nil {
		ids, d.err = budget.Make[uint64](d.mem, int(used))
	}
	highest := uint64(0)
	for i := range ids {
		ids[i] = highest + d.unsigned()
		d.require(i == 0 || ids[i] > highest, "used ids out of order")
		highest = ids[i]
	}
	id, px := uint64(0), int64(0)
	for n := uint64(0); n < orders && d.err == nil; n++ {
		id, px = id+uint64(d.signed()), px+d.signed()
		sized := d.unsigned()
		o := book.Order{ID: id, Side: shapes.Side(sized % 2), Px: px * int64(tick), Qty: int64(sized / 2 * lot)}
		isNew, err := s.RestoreOrder(o, d.mem)
		d.err = cmp.Or(d.err, err)
		d.require(isNew, "an order twice")
		d.require(sized/2 > 0 && sized/2 <= math.MaxInt64/lot, "an invalid quantity")
	}
	if d.err == nil {
		s.RestoreTradedIDs(ids)
	}
	return s
}
