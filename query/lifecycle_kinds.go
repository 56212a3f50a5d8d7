package query

import (
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// This file sets Event.Kind, by the rules of eventReader.

// nameTimesInForce changes the kind of an event from "limit" to a word such as "ioc", if the order's type or time in
// force says so.
func nameTimesInForce(orders *Query, events []Event) {
	tif, kinds := orders.codes(roles.TimeInForce), orders.codes(roles.Kind)
	types := roles.Read(orders.resolver()).OrderTypes()
	if (tif.Field.Name == "" && types.Field.Name == "") || orders.resolver().HoldsStates() {
		return
	}
	for i, e := range events {
		isLimit := kinds.Field.Name == "" || kinds.In(e.Record) == int64(shapes.Limit)
		kind := shapes.Limit
		if types.Field.Name != "" {
			kind = kindOfType(&types, types.KeyIn(e.Record), nil)
		}
		if kind == shapes.Limit && tif.Field.Name != "" {
			kind = kindInForce(&tif, tif.KeyIn(e.Record), nil)
		}
		if isLimit && kind != shapes.Limit && kind != 0 {
			events[i].Kind = kind.String()
		}
	}
}

// nameDecisions names the records of the stream of fills that are no fills. It leaves out the decisions about other
// orders, in which the order is only the cause.
func (s *requestSearch) nameDecisions(events []Event) ([]Event, error) {
	reading := roles.Read(s.fills.resolver())
	if !reading.HasDecisions() {
		return events, nil
	}
	kinds := reading.Codes(roles.Kind)
	for i, e := range events {
		switch kind := kinds.In(e.Record); {
		case kind == int64(shapes.Execute), kind == int64(shapes.Print):
		case kind == 0, kind >= shapes.KindLeft:
			events[i].Kind = "unknown"
		default:
			events[i].Kind = shapes.Kind(kind).String()
		}
	}
	decided := s.fills.role(roles.Order)
	if !slices.Contains(s.fillFields, decided.Name) || partyOf(reading, decided.Name, s.fillFields) != decidedParty {
		return events, checkCodes(kinds)
	}
	named, err := s.fills.filter(s.naming(s.o.FillDictionary, []string{decided.Name}))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(events, func(e Event) bool {
		return e.Kind != "" && textOf(decided, e.Record) != "" && !named.Match(e.Record)
	}), checkCodes(kinds)
}
