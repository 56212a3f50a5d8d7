package query

import (
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// The indexes of the columns that an eventReader reads. The first five are in the same order as rowRoles.
const (
	ofAccount = iota
	ofSymbol
	ofSide
	ofPrice
	ofQuantity
	ofKind
	ofFlags
	ofDay
	ofSource
	orderNumbers
)

// eventColumns have the values of a batch of events, by those indexes.
type eventColumns = [orderNumbers][]int64

// noValues is a column of zeros, used in place of a field that the stream lacks.
var noValues [rowsWindow]int64

// An eventReader decides what the records of a stream say about their orders, for both Orders and Books. It leaves the
// IDs to its caller, which adds their fields to those of the scan.
type eventReader struct {
	fields          []string                    // of the scan; the first is ts
	members         [orderNumbers]schema.Member // the field of each column; Name is empty if the stream lacks it
	places          [orderNumbers]int           // the index of each member in fields
	texts           [orderNumbers]*textColumn   // the codes of account, symbol and source, if stored as text or UUIDs
	side, kind, tif codeColumn
	orderType       codeColumn
	keyNulls        [orderNumbers]int64 // the null of such a key, where that is to become 0
	defaultKind     shapes.Kind         // if not 0, every record has this kind
	kinds           []int64             // scratch
	timesInForce    []int64             // the keys of the current batch; nil if tif is not bound
	orderTypes      []int64             // likewise
}

func isKeyColumn(column int) bool {
	return column == ofAccount || column == ofSymbol || column == ofSource
}

// bind lays out the scan for the members. Those of texts must have their tables.
func (r *eventReader) bind(q *Query) error {
	r.fields = []string{"ts"}
	for i, m := range r.members {
		if m.Name != "" && r.texts[i] == nil {
			r.places[i], r.fields = len(r.fields), append(r.fields, m.Name)
		}
	}
	if err := q.refuseIDsBeside(r.fields, r.places[ofSide], r.places[ofKind]); err != nil {
		return err
	}
	r.side = q.codeColumn(roles.Side, &r.fields, r.places[ofSide]) // the index is 0 (ts) if the stream has no side
	r.kind = q.codeColumn(roles.Kind, &r.fields, r.places[ofKind])
	for i, c := range r.texts {
		if c != nil {
			c.at = r.addField(q, r.members[i])
		}
	}
	return nil
}

// addField adds all words of a field to the scan, and returns the place of the first.
func (r *eventReader) addField(q *Query, m schema.Member) (at int) {
	at = len(r.fields)
	for _, word := range (column{name: m.Name, id: m.Index, kind: m.Kind}).words(q.s) {
		r.fields = append(r.fields, word.name)
	}
	return at
}

// readColumns returns the columns of a batch. A null becomes 0, except in the places that are kept. The side is as
// roles.Codes knows it, and the kind is a standard one.
func (r *eventReader) readColumns(rows *Rows, kept ...int) (v eventColumns, err error) {
	kept = append(kept, r.side.at, r.kind.at, r.tif.at, r.orderType.at)
	for key, null := range r.keyNulls {
		if null != 0 {
			kept = append(kept, r.places[key])
			values := rows.Bits(r.places[key])
			for i, v := range values {
				values[i] = exchanged(v, null)
			}
		}
	}
	rows.zeroNullsBeside(kept...)
	for i := range r.members {
		switch {
		case i == ofKind:
			v[i] = r.readKinds(rows)
		case r.members[i].Name == "":
			v[i] = noValues[:]
		case r.texts[i] != nil:
			if v[i], err = r.texts[i].read(rows); err != nil {
				return v, err
			}
		case i == ofSide:
			v[i] = r.side.keys(rows)
		default:
			v[i] = rows.Bits(r.places[i])
		}
	}
	return v, nil
}

func (r *eventReader) readKinds(rows *Rows) []int64 {
	var kinds []int64
	switch {
	case r.defaultKind != 0:
		if len(r.kinds) < rows.n || r.hasTerms() {
			r.kinds = slices.Repeat([]int64{int64(r.defaultKind)}, rows.n)
		}
		kinds = r.kinds[:rows.n]
	case r.hasTerms():
		r.kinds = append(r.kinds[:0], r.kind.read(rows)[:rows.n]...)
		kinds = r.kinds
	default:
		return r.kind.read(rows)
	}
	if r.hasTerms() {
		r.applyTerms(rows, kinds)
	}
	return kinds
}

// sideOf returns the side for a value of the column ofSide.
func (r *eventReader) sideOf(key int64) shapes.Side {
	return shapes.Side(min(uint64(r.side.Of(key)), uint64(^shapes.Side(0))))
}
