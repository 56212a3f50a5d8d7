package query

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/schema"
)

// A book knows its orders, and a replay its books, by numbers. This file numbers the IDs that are texts or UUIDs.

const (
	textIDBytes   = 64 + idSizeMax // the memory of an entry in textIDs
	textIDsUnkept = 1 << 12        // how many IDs of closed orders may always wait to be forgotten
)

// textIDs has the numbers of the orders that may rest. 0 is the number of no order.
type textIDs struct {
	numbers map[string]uint64 // by the stored words, without the padding
	last    uint64
	limit   int // the size at which the IDs of closed orders are forgotten
	key     []byte
}

// keyIn returns the ID in a row. It is valid until the next call, and empty for no ID.
func (t *textIDs) keyIn(rows *Rows, i int, n *nameColumn) []byte {
	t.key = t.key[:0]
	for _, word := range rows.vals[n.at:][:n.words] {
		t.key = binary.LittleEndian.AppendUint64(t.key, uint64(word[i]))
	}
	for len(t.key) > 0 && binary.LittleEndian.Uint64(t.key[len(t.key)-wordSize:]) == 0 {
		t.key = t.key[:len(t.key)-wordSize]
	}
	return t.key
}

// assign returns the number of an ID under which an order may begin to rest.
func (t *textIDs) assign(key []byte, mem *Budget) (uint64, error) {
	if number, isKnown := t.numbers[string(key)]; isKnown {
		return number, nil
	}
	t.last++
	if len(key) == 0 { // no later record can name such an order
		return t.last, nil
	}
	t.numbers[string(key)] = t.last
	return t.last, mem.Reserve(textIDBytes)
}

// keepResting forgets the IDs of all orders that do not rest. No book may have a pending record.
func (t *textIDs) keepResting(books []*bookState, mem *Budget) {
	rests := map[uint64]bool{}
	for _, s := range books {
		for id := range s.KnownIDs {
			rests[id] = true
		}
	}
	before := len(t.numbers)
	maps.DeleteFunc(t.numbers, func(_ string, number uint64) bool { return !rests[number] })
	mem.Release(int64(before-len(t.numbers)) * textIDBytes)
	t.limit = 2*len(t.numbers) + textIDsUnkept
}

// savedTexts are the texts of a checkpoint's numbers, as the records store them.
type savedTexts struct {
	Orders  map[uint64][]byte `json:"orders,omitempty"`
	Last    uint64            `json:"last,omitempty"`    // the greatest number of an order so far
	Symbols [][]byte          `json:"symbols,omitempty"` // from the number 1 on
	Venues  [][]byte          `json:"venues,omitempty"`
}

func (t *savedTexts) bytes() int64 {
	if t == nil {
		return 0
	}
	return int64(len(t.Orders)+len(t.Symbols)+len(t.Venues)) * textIDBytes
}

// saveTexts returns nil if the stream has only numbers. No book may have a pending record.
func (r *bookReplay) saveTexts() *savedTexts {
	if r.ids == nil && r.texts[ofSymbol] == nil && r.texts[ofSource] == nil {
		return nil
	}
	saved := &savedTexts{Symbols: r.texts[ofSymbol].all(), Venues: r.texts[ofSource].all()}
	if r.ids != nil {
		r.ids.keepResting(r.books, r.q.budget)
		saved.Orders, saved.Last = map[uint64][]byte{}, r.ids.last
		for key, number := range r.ids.numbers {
			saved.Orders[number] = []byte(key)
		}
	}
	return saved
}

// restoreTexts gives the texts of a checkpoint their numbers again. saved may be nil.
func (r *bookReplay) restoreTexts(saved *savedTexts) error {
	saved = cmp.Or(saved, new(savedTexts))
	if r.ids != nil {
		r.ids.last = saved.Last
		for number, key := range saved.Orders {
			r.ids.numbers[string(key)] = number
		}
	}
	return cmp.Or(r.q.budget.Reserve(int64(len(saved.Orders))*textIDBytes), r.texts[ofSymbol].restore(saved.Symbols),
		r.texts[ofSource].restore(saved.Venues))
}

// all returns the stored IDs by their numbers. c may be nil.
func (c *textColumn) all() (stored [][]byte) {
	for number := 1; c != nil && number <= c.table.Len(); number++ {
		id := make([]byte, c.field.Kind.Size())
		c.put(id, int64(number))
		stored = append(stored, id)
	}
	return stored
}

// restore fills an empty column with the result of all. c may be nil.
func (c *textColumn) restore(stored [][]byte) error {
	for i, id := range stored {
		if c == nil || len(id) != c.field.Kind.Size() {
			return badCheckpoint("its symbols or venues do not fit the stream")
		}
		var keys [][]uint64
		for word := range slices.Chunk(id, wordSize) {
			keys = append(keys, []uint64{binary.LittleEndian.Uint64(word)})
		}
		if err := c.table.Insert(keys, c.ids[:1]); err != nil {
			return err
		}
		if int(c.ids[0]) != i {
			return badCheckpoint("it has a symbol or a venue twice")
		}
	}
	return nil
}

// has reports whether a number is 0 or that of an ID. c may be nil, and then has every number.
func (c *textColumn) has(number uint64) bool { return c == nil || number <= uint64(c.table.Len()) }

// bindIDs adds the fields of the order's ID and of the ID that a replacement ends. prior may have no Name.
func (r *bookReplay) bindIDs(order, prior schema.Member) (err error) {
	r.order = nameColumn{Member: order, at: r.addField(r.q, order), words: wordCount(order.Kind)}
	if order.Kind.IsID() {
		r.ids = &textIDs{numbers: map[string]uint64{}, limit: textIDsUnkept}
	}
	if prior.Name == "" {
		return nil
	}
	if prior.Kind.IsID() != order.Kind.IsID() || isText(prior.Kind) != isText(order.Kind) {
		return fmt.Errorf("%w: %s (%v) cannot hold the IDs of %s (%v)", ErrInvalid, prior.Name, prior.Kind, order.Name,
			order.Kind)
	}
	r.prior = nameColumn{Member: prior, at: r.addField(r.q, prior), words: wordCount(prior.Kind)}
	r.priorCodes, err = mergeCodes(r.q.budget, r.o.Dictionary, prior.Name, order.Name)
	return err
}

// readIDs returns the numbers of the order and of the prior order in each row.
func (r *bookReplay) readIDs(rows *Rows, kinds []int64) (order, prior []int64, err error) {
	if r.ids == nil {
		if r.prior.words == 0 {
			return rows.Bits(r.order.at), noValues[:], nil
		}
		return rows.Bits(r.order.at), rows.Bits(r.prior.at), nil
	}
	if len(r.ids.numbers) > r.ids.limit {
		if err := r.flush(); err != nil {
			return nil, nil, err
		}
		r.ids.keepResting(r.books, r.q.budget)
	}
	order, prior = sized(&r.numbers[0], rows.n), sized(&r.numbers[1], rows.n)
	for i := range order {
		var number uint64
		if key := r.ids.keyIn(rows, i, &r.order); givesID(kinds[i]) {
			if number, err = r.ids.assign(key, r.q.budget); err != nil {
				return nil, nil, err
			}
		} else {
			number = r.ids.numbers[string(key)]
		}
		order[i], prior[i] = int64(number), 0
		if key := r.ids.keyIn(rows, i, &r.prior); len(key) > 0 {
			prior[i] = int64(cmp.Or(r.ids.numbers[string(key)], noCode))
		}
	}
	return order, prior, nil
}
