package query

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"

	"example.com/ledger/internal/trading/orders"
)

// This file reads the IDs of records for LiveOrders, and finds the stored records that have some IDs.

// An orderKey is an ID as it is printed, which is the same in all fields and in both streams.
type orderKey struct {
	table int // OrderIDs or ClientIDs
	id    string
}

// linksBy reports whether the IDs of a field link records. Only a state or an execution is found by its ClOrdID.
func (s *liveSource) linksBy(n *nameColumn) bool {
	return n.words > 0 && (n.table == orders.OrderIDs || s.run.keepsStored())
}

// appendID appends the printed form of an ID.
func (s *liveSource) appendID(text []byte, n *nameColumn, word func(int) uint64) []byte {
	if n.Kind.IsID() {
		return appendID(text, n.Kind, word)
	}
	if hasStrings(s.strings, n.Name) {
		if name, isNamed := s.strings.Text(n.Name, word(0)); isNamed {
			return append(text, name...)
		}
	}
	return strconv.AppendUint(text, word(0), 10)
}

// idIn returns the printed form of an ID in a row. The result is valid until the next call.
func (s *liveSource) idIn(n *nameColumn, rows *Rows, i int) []byte {
	s.text = s.appendID(s.text[:0], n, func(word int) uint64 { return uint64(rows.vals[n.at+word][i]) })
	return s.text
}

// linksEmpty reports whether a field links records even if it is empty, as the order's own does outside of executions.
func (s *liveSource) linksEmpty(field int) bool {
	return field == 0 && s.orderSource == s.run.own && !s.run.IsReports
}

// keysOf returns the IDs of a record of one of the streams. The result is valid until the next call.
func (l *LiveOrders) keysOf(source int, row []byte) []orderKey {
	s := l.streams[source]
	l.keys = l.keys[:0]
	if s.executions != nil {
		for _, name := range s.executions.orderNames(row) {
			key := orderKey{orders.OrderIDs, name.id}
			if name.ours {
				key.table = orders.ClientIDs
			}
			l.keys = append(l.keys, key)
		}
		return l.keys
	}
	rows := s.rows.load(row)
	for field := range s.names {
		if n := &s.names[field]; s.linksBy(n) && (s.linksEmpty(field) || n.isSet(rows, 0)) {
			l.keys = append(l.keys, orderKey{n.table, string(s.idIn(n, rows, 0))})
		}
	}
	return l.keys
}

func (l *LiveOrders) keyOfOrder(o *Order) orderKey {
	s := l.streams[ofOrders]
	if s.executions != nil && len(o.IDText) == 0 { // it is pending
		return orderKey{orders.ClientIDs, string(o.ClientText)}
	}
	n, stored := &s.names[0], make([]byte, idSizeMax)
	if n.Kind.IsID() {
		_ = n.PutID(stored[:n.Kind.Size()], o.IDText) // the field has had this text; without one, the ID stays empty
	} else {
		binary.LittleEndian.PutUint64(stored, o.ID.num[0])
	}
	id := s.appendID(nil, n, func(word int) uint64 { return binary.LittleEndian.Uint64(stored[wordSize*word:]) })
	return orderKey{orders.OrderIDs, string(id)}
}

// recall loads the groups of some IDs, which must not be in memory, and reports whether any record has one of them.
func (l *LiveOrders) recall(ctx context.Context, h *liveHistory, wanted map[orderKey]bool) (isFound bool, _ error) {
	if len(wanted) == 0 {
		return false, nil
	}
	var found [2][]linkedRecord
	for fresh := maps.Clone(wanted); len(fresh) > 0; {
		records, err := h.records(ctx, ofOrders, l.streams[ofOrders].naming(fresh))
		if err != nil {
			return false, err
		}
		sought := fresh
		fresh = map[orderKey]bool{}
		for _, record := range records {
			keys := l.keysOf(ofOrders, record.row)
			if !slices.ContainsFunc(keys, func(key orderKey) bool { return sought[key] }) { // it has a placeholder
				continue
			}
			found[ofOrders] = append(found[ofOrders], record)
			for _, key := range keys {
				if !wanted[key] {
					wanted[key], fresh[key] = true, true
				}
			}
		}
	}
	if len(l.streams) > 1 {
		var err error
		if found[ofFills], err = h.records(ctx, ofFills, l.streams[ofFills].naming(wanted)); err != nil {
			return false, err
		}
	}
	isOther := func(key orderKey) bool { return !wanted[key] } // the group of a fill's other order would lack records
	for source := range l.streams {
		if err := l.place(ctx, h, source, found[source]); err != nil {
			return false, err
		}
		for _, record := range found[source] {
			if err := l.add(source, record, slices.DeleteFunc(l.keysOf(source, record.row), isOther)); err != nil {
				return false, err
			}
		}
	}
	return len(found[ofOrders])+len(found[ofFills]) > 0, nil
}

// naming holds for the records in which keysOf may find one of some keys.
func (s *liveSource) naming(keys map[orderKey]bool) Pred {
	var terms []Pred
	for k := range s.names {
		n := &s.names[k]
		if !s.linksBy(n) {
			continue
		}
		var texts []string
		var codes []uint64
		for key := range keys {
			switch {
			case key.table != n.table:
			case !n.Kind.IsID():
				if code, found := codeOfID(s.strings, n.Name, key.id); found {
					codes = append(codes, code)
				}
			case fitsID(n.Member, key.id):
				texts = append(texts, key.id)
			}
		}
		named := inStored(n.Name, n.Kind.Signed(), codes)
		if n.Kind.IsID() {
			named = In(n.Name, texts...)
		}
		if !s.linksEmpty(k) {
			named = And(named, Not(isEmpty(n.Member)))
		}
		terms = append(terms, named)
	}
	return Or(terms...)
}
