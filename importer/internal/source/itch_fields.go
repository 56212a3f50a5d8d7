package source

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"example.com/ledger/importer/internal/itch"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// itchNames are the fields that an event fills besides its times, in the order of the values in fill.
var itchNames = [...]string{"px", "qty", "order", "prior", "trade", "flags", "sym", "kind", "side"}

// itchFields puts events into the records of a stream. Numbers that may lose digits in the stream's unit or
// scales pass as text through the conversions of the other presets, which refuse them, or round with --round.
type itchFields struct {
	schema    *schema.Schema
	blank     []byte
	fields    [len(itchNames)]itchField
	venueTime int // the field's index; −1 for none

	clock       convert // of nanoseconds since midnight
	nanoseconds bool    // the stream's unit
	second      int64   // the last one since midnight that clock has read; −1 for none
	midnight    int64   // what to add to a time within that second

	symbolOf func(locate uint16) string
	intern   convert
	codes    []uint64 // by locate code; 0 until the symbol's first record
}

type itchField struct {
	index, offset int
	size          int     // in bytes
	factor        uint64  // from the protocol's scale to the field's; 0 if the field's is coarser
	max           uint64  // the largest value that fits after the factor
	rescale       convert // nil unless the field is a decimal
}

func bindITCH(r *Reader, symbolOf func(uint16) string) (_ *itchFields, err error) {
	f := &itchFields{schema: r.schema, blank: r.blank, venueTime: -1, second: -1,
		nanoseconds: r.schema.Unit() == schema.Nanosecond, symbolOf: symbolOf, codes: make([]uint64, 1<<16)}
	f.clock, err = Time(walltime.Must("midnight-ns")).bind(&r.env, schema.Field{Name: "ts", Kind: schema.I64})
	if err != nil {
		return nil, err
	}
	for i, name := range itchNames {
		if f.fields[i], err = f.bindField(r, name); err != nil {
			return nil, err
		}
	}
	filled := r.versions.CurrentNames(itchNames[:])
	if m, ok := r.schema.Member(r.versions.Current("venue_ts")); ok && m.Kind == schema.I64 && m.Scale == 0 {
		f.venueTime, filled = m.Index, append(filled, m.Name)
	}
	r.findUnfilled(func(field string) bool { return slices.Contains(filled, field) })
	return f, nil
}

// bindField requires every field of itchNames: without any one, books or volumes would be wrong.
func (f *itchFields) bindField(r *Reader, name string) (_ itchField, err error) {
	m, ok := r.schema.Member(r.versions.Current(name))
	if !ok {
		return itchField{}, fmt.Errorf("the stream has no field %q, which ITCH needs: use the shape mbo", name)
	}
	decimal := name == "px" || name == "qty"
	if m.Kind.IsID() || !decimal && m.Scale != 0 || name != "sym" && r.env.dict.Has(m.Name) {
		return itchField{}, fmt.Errorf("ITCH needs numbers in the field %v, as in the shape mbo", m.Field)
	}
	field := itchField{index: m.Index, offset: m.Offset, size: m.Kind.Size(), factor: 1}
	field.max = ^uint64(0) >> (64 - 8*field.size)
	if m.Kind.Signed() {
		field.max >>= 1
	}
	switch name {
	case "sym":
		f.intern, err = Text().bind(&r.env, r.spelled(m.Field))
	case "px":
		err = field.bindScale(&r.env, r.spelled(m.Field), itch.PriceScale)
	case "qty":
		err = field.bindScale(&r.env, r.spelled(m.Field), 0)
	}
	return field, err
}

func (field *itchField) bindScale(e *env, to schema.Field, scale uint8) (err error) {
	if to.Scale < scale {
		field.factor = 0
	}
	for digits := scale; digits < to.Scale; digits++ {
		field.factor *= 10
		field.max /= 10
	}
	field.rescale, err = Scaled(scale).bind(e, to)
	return err
}

// fill makes a record of an event. Its error is a *RowError.
func (f *itchFields) fill(rec []byte, e *itch.Event) error {
	ts, err := f.time(e.Time)
	if err != nil {
		return &RowError{Err: fmt.Errorf("ts: %w", err)}
	}
	if f.codes[e.Locate] == 0 {
		code, err := f.intern(f.symbolOf(e.Locate), "")
		if err != nil {
			return &RowError{Err: fmt.Errorf("sym: %w", err)}
		}
		f.codes[e.Locate] = uint64(code)
	}
	copy(rec, f.blank)
	schema.PutTime(rec, ts)
	if f.venueTime >= 0 {
		binary.LittleEndian.PutUint64(rec[f.schema.Offset(f.venueTime):], uint64(ts))
	}
	values := [len(itchNames)]uint64{uint64(e.Price), e.Shares, e.Order, e.Prior, e.Match, uint64(e.Flags),
		f.codes[e.Locate], uint64(e.Kind), uint64(e.Side)}
	for i := range values {
		field, v := &f.fields[i], values[i]
		switch {
		case field.factor == 0 || v > field.max || field.size == 2:
			if err := f.convert(rec, field, v); err != nil {
				return &RowError{Err: fmt.Errorf("%s: %w", itchNames[i], err)}
			}
		case field.size == 8:
			binary.LittleEndian.PutUint64(rec[field.offset:], v*field.factor)
		case field.size == 4:
			binary.LittleEndian.PutUint32(rec[field.offset:], uint32(v*field.factor))
		default:
			rec[field.offset] = byte(v * field.factor)
		}
	}
	return nil
}

// convert stores any value in any field. fill has shortcuts for the fields of the shape mbo.
func (f *itchFields) convert(rec []byte, field *itchField, v uint64) error {
	if field.rescale == nil {
		return f.schema.PutUint(rec, field.index, v)
	}
	scaled, err := field.rescale(strconv.FormatUint(v, 10), "")
	if err != nil {
		return err
	}
	return f.schema.PutBits(rec, field.index, scaled)
}

// time converts nanoseconds since midnight. Zones change at whole seconds, so one reading serves a second.
func (f *itchFields) time(ns int64) (int64, error) {
	if ns/1e9 == f.second {
		return f.midnight + ns, nil
	}
	ts, err := f.clock(strconv.FormatInt(ns, 10), "")
	if err == nil && f.nanoseconds {
		f.second, f.midnight = ns/1e9, ts-ns
	}
	return ts, err
}
