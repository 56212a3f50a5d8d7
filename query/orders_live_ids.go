package query

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// This file reads the IDs of records for LiveOrders, and finds the stored records that have some IDs.

// An orderKey is an ID as it is printed, which is the same in all fields and in both streams.
type orderKey struct {
	table int // OrderIDs or ClientIDs
	id    string
}

// linksBy reports whether the IDs of a field link records. Only a state is found by its ClOrdID.
func (s *liveSource) linksBy(n *nameColumn) bool {
	return n.words > 0 && (n.table == orders.OrderIDs || s.run.HoldsStates)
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

// eachID visits the IDs in a row, at the places that names give. The order's own field links even if it is empty.
func (s *liveSource) eachID(names []nameColumn, rows *Rows, i int, visit func(table int, id []byte)) {
	for k := range names {
		n := &names[k]
		isOwnID := k == 0 && s.orderSource == s.run.own
		if s.linksBy(n) && (isOwnID || n.isSet(rows, i)) {
			s.text = s.appendID(s.text[:0], n, func(word int) uint64 { return uint64(rows.vals[n.at+word][i]) })
			visit(n.table, s.text)
		}
	}
}

// keysOf returns the IDs of a record of one of the streams. The result is valid until the next call.
func (l *LiveOrders) keysOf(source int, record []byte) []orderKey {
	s := l.streams[source]
	l.keys = l.keys[:0]
	s.eachID(s.names, s.rows.load(record), 0, func(table int, id []byte) {
		l.keys = append(l.keys, orderKey{table, string(id)})
	})
	return l.keys
}

func (l *LiveOrders) keyOfOrder(o *Order) orderKey {
	s := l.streams[ofOrders]
	n, stored := &s.names[0], make([]byte, idSizeMax)
	if n.Kind.IsID() {
		_ = n.PutID(stored[:n.Kind.Size()], o.IDText) // the field has had this text; without one, the ID stays empty
	} else {
		binary.LittleEndian.PutUint64(stored, o.ID.num[0])
	}
	id := s.appendID(nil, n, func(word int) uint64 { return binary.LittleEndian.Uint64(stored[wordSize*word:]) })
	return orderKey{orders.OrderIDs, string(id)}
}

// survey notes every stored ID as seen. It returns those whose groups are worth having from the start: the IDs of the
// newest records, and of the records that a checkpoint has saved, which no later snapshot has.
func (l *LiveOrders) survey(ctx context.Context) (map[orderKey]bool, error) {
	wanted := map[orderKey]bool{}
	for _, s := range l.streams {
		saved, names, fields := s.endOfSaved(), slices.Clone(s.names), []string{}
		for k, n := range s.names { // the scan has only the IDs
			names[k].at, fields = len(fields), append(fields, s.fields[n.at:][:n.words]...)
		}
		err := From(s.q.v).OnMissing(func(*stream.DroppedError) {}).eachRows(ctx, fields, func(rows *Rows) error {
			for row := range rows.n {
				isWanted := rows.Seq(row) < saved || rows.Seq(row)+closedGroupsKept >= s.next
				s.eachID(names, rows, row, func(table int, id []byte) {
					l.groups.seen.add(hashOfKey(table, id))
					if isWanted {
						wanted[orderKey{table, string(id)}] = true
					}
				})
			}
			return l.groups.chargeSeen()
		})
		if err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// recall loads the groups of some IDs from the records that were taken so far.
func (l *LiveOrders) recall(ctx context.Context, snapshots []*stream.Snapshot, wanted map[orderKey]bool) error {
	if len(wanted) == 0 {
		return nil
	}
	naming := func(source int, keys map[orderKey]bool) *Query {
		s := l.streams[source]
		return From(snapshots[source]).Workers(1).Where(And(Ge("seq", s.first), Lt("seq", s.next), s.naming(keys)))
	}
	for fresh := maps.Clone(wanted); len(fresh) > 0; {
		q := naming(ofOrders, fresh)
		fresh = map[orderKey]bool{}
		err := eachRecord(ctx, q, func(record []byte) error {
			keys := l.keysOf(ofOrders, record)
			for _, key := range keys {
				if !wanted[key] {
					wanted[key], fresh[key] = true, true
				}
			}
			return l.groups.add(ofOrders, record, keys)
		})
		if err != nil {
			return err
		}
	}
	if len(l.streams) == 1 {
		return nil
	}
	return eachRecord(ctx, naming(ofFills, wanted), func(record []byte) error {
		isOther := func(key orderKey) bool { return !wanted[key] } // its group would have only this record
		return l.groups.add(ofFills, record, slices.DeleteFunc(l.keysOf(ofFills, record), isOther))
	})
}

// naming holds for the records in which eachID finds one of some keys.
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
		if isOwnID := k == 0 && s.orderSource == s.run.own; !isOwnID {
			named = And(named, Not(isEmpty(n.Member)))
		}
		terms = append(terms, named)
	}
	return Or(terms...)
}

// eachRecord visits the stored records that q selects, in row form. Each is valid only during its call.
func eachRecord(ctx context.Context, q *Query, visit func(record []byte) error) error {
	var record []byte
	return q.OnMissing(func(*stream.DroppedError) {}).eachRows(ctx, []string{"seq"}, func(rows *Rows) (err error) {
		for i := 0; i < rows.n && err == nil; i++ {
			if record, err = rows.Record(record[:0], i); err == nil {
				binary.LittleEndian.PutUint64(record, uint64(rows.Seq(i))) // a saved record stands at another number
				err = visit(record)
			}
		}
		return err
	})
}

// droppedIDs returns those of the opening, or nil.
func (l *LiveOrders) droppedIDs() *savedIDs {
	if from := l.rules.o.From; from != nil {
		return from.saved.IDs
	}
	return nil
}

func (l *LiveOrders) noteDroppedIDs() error {
	if ids := l.droppedIDs(); ids != nil {
		for _, hour := range ids.Hours {
			for i := range len(hour.Hashes) / wordSize {
				l.dropped.add(hour.at(i))
			}
		}
	}
	return l.rules.mem.Reserve(5 * l.dropped.uncharged) // the opening's own hashes stay in memory too
}

// mayBeUnsure reports whether a new record may belong to an order whose records were dropped. Only findUnsure can
// decide that.
func (l *LiveOrders) mayBeUnsure(record []byte) bool {
	ids := l.droppedIDs()
	if ids == nil {
		return false
	}
	if schema.Time(record) < ids.Since {
		return true
	}
	if len(ids.Hours) == 0 {
		return false
	}
	s := l.streams[ofOrders]
	rows, id := s.rows.load(record), &s.names[0]
	var words [idSizeMax / wordSize]uint64
	for word := range id.words {
		words[word] = uint64(rows.vals[id.at+word][0])
	}
	hash := hashOfID(words[:id.words])
	return l.dropped.has(hash) && slices.ContainsFunc(ids.Hours, func(h savedHour) bool { return h.has(hash) })
}
