package query

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
)

// This file builds the scan predicates that select the records of given orders.

// withClears extends p to also match Clear records, which cancel all orders of a book.
func (r *orderRun) withClears(p Pred) Pred {
	if r.IsReports || !r.HasKinds {
		return p
	}
	return Or(p, oneOf(r.own.kind.Codes, uint8(shapes.Clear)))
}

// fillsOf returns a predicate for the fills of the orders in c. The predicate "named" selects those orders' records.
func (r *orderRun) fillsOf(ctx context.Context, c *orders.Candidates, named Pred) (Pred, error) {
	if r.BySeq {
		return seqsOfOrder(ctx, r.q, named, r.fills.q, r.o.FillFields, r.opening.part(orders.Origin{}))
	}
	return r.fills.naming(c), nil
}

// naming returns a predicate that matches the records with any ID of the candidate orders.
func (s *orderSource) naming(c *orders.Candidates) Pred {
	var terms []Pred
	for i := range s.names {
		n := &s.names[i]
		if n.words == 0 {
			continue
		}
		keys := slices.Collect(maps.Keys(c.Names[n.table]))
		if n.Kind.IsID() {
			terms = append(terms, In(n.Name, s.textsOf(n, keys)...))
			continue
		}
		codes := s.codesOf(n, keys)
		if isOrder := i == 0; !isOrder { // 0 is a valid ID in the first ID field, but means no ID in the others
			codes = slices.DeleteFunc(codes, func(code uint64) bool { return code == 0 })
		}
		terms = append(terms, inStored(n.Name, n.Kind.Signed(), codes))
	}
	return Or(terms...)
}

// textsOf converts keys made by Names.KeyOf to ID strings. It omits the IDs that do not fit in the field n.
func (s *orderSource) textsOf(n *nameColumn, keys []string) (texts []string) {
	field := s.run.names[n.table].Field
	for _, key := range keys {
		var stored [idSizeMax]byte
		copy(stored[:], key)
		if text := string(field.AppendID(nil, stored[:field.Kind.Size()])); fitsID(n.Member, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// codesOf converts ID keys (see Names.KeyOf) to the integers that the field n stores, such as dictionary codes.
func (s *orderSource) codesOf(n *nameColumn, keys []string) (codes []uint64) {
	field, theirs := s.run.names[n.table].Field.Name, s.run.own.strings
	for _, key := range keys {
		code := binary.LittleEndian.Uint64([]byte(key))
		if !s.recodes(n.Name, field) {
			codes = append(codes, code)
			continue
		}
		text, hasText := "", false
		if hasStrings(theirs, field) {
			text, hasText = theirs.Text(field, code)
		}
		if !hasText {
			text = strconv.FormatUint(code, 10)
		}
		if own, found := codeOfID(s.strings, n.Name, text); found {
			code = own
		}
		codes = append(codes, code)
	}
	return codes
}
