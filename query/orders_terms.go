package query

import (
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// The terms of a request are its order's type and its time in force. If they are in fields of their own, they overrule
// the kind limit.

// bindTerms adds the fields of an order's type and time in force to the scan, and refuses values without a meaning.
func (r *eventReader) bindTerms(q *Query) error {
	if types := roles.Read(q.resolver()).OrderTypes(); types.Field.Name != "" {
		r.fields = append(r.fields, types.Field.Name)
		r.orderType = q.codeColumn(roles.Kind, &r.fields, len(r.fields)-1)
		r.orderType.Codes = types
		if err := checkCodes(types); err != nil {
			return err
		}
	}
	m := q.role(roles.TimeInForce)
	if m.Name == "" {
		return nil
	}
	r.fields = append(r.fields, m.Name)
	if err := q.refuseIDsBeside([]string{m.Name}, 0); err != nil {
		return err
	}
	r.tif = q.codeColumn(roles.TimeInForce, &r.fields, len(r.fields)-1)
	if len(r.tif.Values) == 0 && !r.tif.AreStrings && !r.tif.IsStated && q.storedRecords() > 0 {
		return fmt.Errorf("%w: the stream does not state what the values of %s mean; state that, as in "+
			"ledgerctl alter DIR --values '%[2]s:{0=gtc,1=ioc,2=fok}'", ErrInvalid, m.Name)
	}
	return checkCodes(r.tif.Codes)
}

func (r *eventReader) hasTerms() bool { return r.tif.Field.Name != "" || r.orderType.Field.Name != "" }

// applyTerms reads the terms of a batch, and changes the kinds of its limit orders. A stop order keeps that kind.
func (r *eventReader) applyTerms(rows *Rows, kinds []int64) {
	if r.tif.Field.Name != "" {
		r.timesInForce = r.tif.keys(rows)[:rows.n]
	}
	if r.orderType.Field.Name != "" {
		r.orderTypes = r.orderType.keys(rows)[:rows.n]
	}
	for i, kind := range kinds {
		if kind != int64(shapes.Limit) {
			continue
		}
		if byTerms, isStop := r.termsOf(rows, i); !isStop {
			kinds[i] = int64(byTerms)
		}
	}
}

// termsOf returns the kind that an order has by its terms, or 0 if one has no word. For a stop order, that is the kind
// once it is triggered.
func (r *eventReader) termsOf(rows *Rows, i int) (kind shapes.Kind, isStop bool) {
	if r.orderTypes != nil {
		kind = kindOfType(&r.orderType.Codes, r.orderTypes[i], rows.nulls[r.orderType.at])
		isStop = kind == roles.StopOrder
		if kind != shapes.Limit && kind != shapes.PostOnly && !isStop {
			return kind, false
		}
	}
	if r.timesInForce == nil {
		return kindOrLimit(kind), isStop
	}
	if inForce := kindInForce(&r.tif.Codes, r.timesInForce[i], rows.nulls[r.tif.at]); inForce != shapes.Limit {
		return inForce, isStop
	}
	return kindOrLimit(kind), isStop
}

func kindOrLimit(kind shapes.Kind) shapes.Kind {
	if kind == shapes.PostOnly {
		return kind
	}
	return shapes.Limit
}

// isStop reports whether a record enters a stop order.
func (r *eventReader) isStop(kind shapes.Kind, rows *Rows, i int) bool {
	if r.orderTypes == nil || (kind != shapes.Limit && kind != shapes.New) {
		return false
	}
	_, isStop := r.termsOf(rows, i)
	return isStop
}

// kindOfType returns the kind of an order with a stored type, or 0 if that value is no type of order. An order that
// states no type is a limit order. null may be nil.
func kindOfType(types *roles.Codes, key int64, null *int64) shapes.Kind {
	switch kind := shapes.Kind(types.Of(key)); kind {
	case shapes.Limit, shapes.Market, shapes.IOC, shapes.FOK, shapes.PostOnly, roles.StopOrder:
		return kind
	}
	if isUnstated(types, key, null) {
		return shapes.Limit
	}
	return 0
}

// kindInForce returns the kind of an order with a stored time in force, or 0 if that value has no word. An order that
// states none is a limit order. null may be nil.
func kindInForce(tif *roles.Codes, key int64, null *int64) shapes.Kind {
	kind := roles.KindInForce(tif.Of(key))
	if kind == 0 && isUnstated(tif, key, null) {
		return shapes.Limit
	}
	return kind
}

func isUnstated(c *roles.Codes, key int64, null *int64) bool {
	return (c.AreStrings && key == 0) || (null != nil && key == *null)
}
