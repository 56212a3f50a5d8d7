package store

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Ensure opens a stream whose records are the struct T, and creates it first if it does not exist.
//
//	type Fill struct {
//		Seq     uint64
//		TS      time.Time
//		Px      int64  `ledger:"px,scale=8"`
//		ClOrdID string `ledger:"client_order_id,char24"`
//		Sym     string `ledger:"sym,dict=u16"`
//	}
//
// Each exported or tagged field of T becomes a field of the record, named by its tag or else by its Go name in snake
// case. One field must be named ts, and seq is optional. The tag "-" leaves a field out, and an embedded or nested
// struct adds its fields. For a type that you cannot tag, see [Register].
//
//	Go type                 option         stored as
//	integer, bool           none, or i32   the type's own kind, or the given one
//	integer                 scale=8        the same; it counts steps of 0.00000001
//	float                   scale=8        an i64, or the given kind; with round, the nearest step
//	text                    scale=8        as a float; the text is a decimal number
//	text                    char24, uuid   an ID; "" is no ID
//	text                    dict=u16       a code in the dictionary, u32 by default; "" is code 0
//	[16]byte, [24]byte      uuid, char24   the bytes, unchecked
//	time.Time               none           ts, or a field whose name ends in _ts, where the zero Time is none
//	time.Time as ts         unit=us        the unit of all times; ns by default
//	number as a time        unit=ms        the same; the number counts s, ms, us or ns
//	pointer, sql.NullInt64  null=min       the value within, or the null if it is absent; only numbers need the option
//	text, time.Time         role=time      as without the option, and it also gives ts
//	*string, time.Time      omitempty      a pointer to "", or the time 0 of Unix, is absent
//
// Text is a string, any type with MarshalText and UnmarshalText, or a struct with the JSON methods. A type that is
// defined as time.Time, or embeds only time.Time, is a time. A value is stored exactly or refused, unless its tag has
// round or omitempty. A value that would round to 0 is refused. An integer without a scale takes the one
// with which its type prints.
//
// Further options state the [schema.Meanings] of a new stream: role=price, null=0, and words as in
// "side,buy=BOT,sell=SLD|SHORT". Without such words, the values of an integer or bool side are named by its type's
// MarshalText or String method. Ensure never alters a stream: it fails if the stream contradicts a tag. If the
// stream does not state a tag that queries need, Ensure warns, and appends fail with stream.ErrSchemaMismatch.
//
// An existing stream must have a schema version with the same names, kinds and scales, in any order. Otherwise the
// error is stream.ErrSchemaMismatch, and names each field and the change that would resolve it. For an invalid struct
// the error is schema.ErrSchema, and lists the problems and the tags that solve them.
//
// c.Schema is optional. If it is set, it is the version to use, and supplies the unit and scales that the tags leave
// out. The rest of c configures a new stream. An existing stream keeps its settings, which operators may have changed,
// and a warning names each setting that differs from c. But Ensure fails with stream.ErrOption if the stream deletes
// records that c.Retention keeps, or lacks c.Key or c.AppendTime. And if c.Durability is Commit, the zero value, appends
// to a weaker stream fail with stream.ErrDurabilityMismatch, unless c.AnyDurability is set.
// Without read access, Ensure compares only c.Key, c.Retention.MaxAge and a durability of Commit. It then cannot
// confirm c.AppendTime, so appends refuse a zero time.Time in TS.
//
// The stream records which fields have the option dict, so a filter on them works before the first record.
//
// Reads through the handle see every acknowledged record, even in a cluster: its OpenOptions.MaxStaleness is 0.
func Ensure[T any](ctx context.Context, db *Store, name string, c Config) (Typed[T], error) {
	fields, err := structs.OfRecord(reflect.TypeFor[T]())
	if err != nil {
		return Typed[T]{}, err
	}
	if c.Schema == nil {
		c.Schema = shapeOf[T]()
	}
	o := OpenOptions{Schema: c.Schema, MaxStaleness: new(time.Duration)}
	if c.Schema == nil {
		c.Schema, err = fields.Schema()
	} else {
		err = fields.Check(db.location(name), c.Schema, true)
	}
	if err != nil {
		return Typed[T]{}, err
	}
	created := c
	if shapeOf[T]() == nil { // T is the program's own type, so derive meanings; built-in shapes have known roles
		if created.Meanings, err = fields.NewMeanings(c.Schema, c.Meanings); err != nil {
			return Typed[T]{}, err
		}
	}
	s, err := db.openOrCreate(ctx, name, o, created, fields.CheckNew)
	if err != nil {
		return Typed[T]{}, err
	}
	stamped, err := s.checkConfig(ctx, c)
	var typed Typed[T]
	if err == nil {
		typed, err = bindByName[T](s, fields, o.Schema != nil, stamped)
	}
	if err != nil {
		return Typed[T]{}, errors.Join(err, s.Close())
	}
	for _, warning := range fields.Warnings(typed.s.Schema()) {
		s.warn(warning)
	}
	typed.s.declareStrings(ctx, typed.codec.StringFields())
	return typed, nil
}

// declareStrings marks the given fields as dictionary fields. It skips a field that already has records, so that a
// wrong tag cannot turn stored numbers into dictionary codes. Errors are ignored, because a read-only program may be
// unable to mark fields, and appending a field's first string marks that field anyway.
func (s *Stream) declareStrings(ctx context.Context, fields []string) {
	if len(fields) == 0 {
		return
	}
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return
	}
	for _, field := range fields {
		if !d.Has(field) && s.endsBy(ctx, addedAt(s.Versions(), field)) {
			if _, err := s.Intern(ctx, field); errors.Is(err, errors.ErrUnsupported) {
				s.warn(fmt.Sprintf("%s takes numbers until its first string: %v", field, err))
			}
		}
	}
}

// addedAt returns the sequence number at which the field was added to the schema.
func addedAt(h *schema.History, field string) stream.Seq {
	for n := 1; n <= h.Len(); n++ {
		if _, ok := h.Index(h.Version(n).Stored, field); ok {
			return stream.Seq(h.Version(n).From)
		}
	}
	return 0
}

// endsBy reports whether the stream is known to have no record with a sequence number of seq or higher.
func (s *Stream) endsBy(ctx context.Context, seq stream.Seq) bool {
	for step, err := range s.Scan(ctx, ScanRequest{Limit: 1, Checkpoints: true, OnNote: noNotes}) {
		if err == nil {
			return !slices.ContainsFunc(step.Cursor, func(span Span) bool { return span.End > max(span.Next.Seq, seq) })
		}
	}
	return false
}

// BindByName is like Ensure, but takes a stream that is already open. Use it to avoid creating the stream, or to pass
// OpenOptions. It uses s's schema version if that version matches T. Otherwise it uses the newest version that matches,
// unless the caller has chosen a version for s. Every appended value must have its ts field set.
func BindByName[T any](s *Stream) (Typed[T], error) {
	fields, err := structs.OfRecord(reflect.TypeFor[T]())
	if err != nil {
		return Typed[T]{}, err
	}
	return bindByName[T](s, fields, shapeOf[T]() != nil, false)
}

// BindPartial is like BindByName, but T may have only some of the fields, and need not have TS. The handle is
// read-only: an append fails with stream.ErrSchemaMismatch, because it would leave the other fields 0.
func BindPartial[T any](s *Stream) (Typed[T], error) {
	fields, err := structs.Of(reflect.TypeFor[T]())
	if err != nil {
		return Typed[T]{}, err
	}
	return bindByName[T](s, fields.Partial(), shapeOf[T]() != nil, false)
}

// bindByName returns a Typed for the schema version that BindByName describes. If the argument trusted is true, tags
// may omit scales, which then come from the schema. If the argument stamped is true, the stream assigns ts itself.
func bindByName[T any](s *Stream, fields *structs.Struct, trusted, stamped bool) (Typed[T], error) {
	versions := []*schema.Schema{s.Schema()}
	for n := s.Versions().Len(); !s.chosen && n > 0; n-- {
		versions = append(versions, s.Versions().Version(n).Schema)
	}
	location := s.store.location(s.name)
	for _, version := range versions {
		if fields.Check(location, version, trusted) != nil {
			continue
		}
		differences, err := fields.CheckMeanings(location, s.Versions(), version)
		if err != nil {
			return Typed[T]{}, err
		}
		for _, warning := range slices.Concat(differences.Warnings, differences.Unstated) {
			s.warn(warning)
		}
		view, err := s.WithSchema(version)
		if err != nil {
			return Typed[T]{}, err
		}
		for _, text := range differences.Unstated {
			view.refuseAppends(text)
		}
		if differences.DeclaresSides {
			view.declareSidesFirst()
		}
		view.fields, view.times = fields, newNumberTimes(version.Unit(), fields.NumberTimes(version, stamped))
		newCodec := func(s structs.Stream) *structs.Codec { return fields.Codec(version, s, stamped) }
		typed := Typed[T]{s: view, codec: newCodec(view), direct: new(atomic.Pointer[direct])}
		typed.integers = newIntegerFields(view, typed.codec.StringFields())
		if typed.codec.StringFields() != nil {
			typed.codes = newCodeCaches(view, newCodec)
		}
		return typed, nil
	}
	return Typed[T]{}, fields.Check(location, s.Schema(), trusted)
}

// location returns the path or URL of the named stream, for use in the ledgerctl commands that messages suggest.
func (s *Store) location(name string) string {
	if b, ok := s.backend.(interface{ Location(name string) string }); ok {
		return b.Location(name)
	}
	return name
}

// shapeOf returns the schema of T if T is one of the built-in, untagged structs of package shapes, and otherwise nil.
func shapeOf[T any]() *schema.Schema {
	switch any((*T)(nil)).(type) {
	case *shapes.Fill:
		return shapes.FillSchema()
	case *shapes.Order:
		return shapes.OrderSchema()
	case *shapes.Trade:
		return shapes.TradeSchema()
	case *shapes.OrderEvent:
		return shapes.OrderEventSchema()
	case *shapes.Quote:
		return shapes.QuoteSchema()
	case *shapes.Execution:
		return shapes.ExecutionSchema()
	}
	return nil
}

// EnsureRows is like the function Ensure, but for raw records in the schema version o.Schema. It creates a missing
// stream only if the argument create is true. The argument strings names the fields with dictionary codes.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Store) EnsureRows(ctx context.Context, name string, o OpenOptions, c Config, create bool,
	strings []string) (opened *Stream, err error) {
	if create {
		opened, err = s.openOrCreate(ctx, name, o, c, func() error { return nil })
	} else {
		opened, err = s.Open(ctx, name, o)
	}
	if err != nil {
		return nil, err
	}
	c.Meanings = nil // they follow from the program's types, and only a new stream takes them
	if _, err := opened.checkConfig(ctx, c); err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	opened.declareStrings(ctx, strings)
	return opened, nil
}

// openOrCreate opens a stream, or creates it if mayCreate returns nil. It retries for about two seconds if another
// program is creating the stream.
func (s *Store) openOrCreate(ctx context.Context, name string, o OpenOptions, c Config,
	mayCreate func() error) (*Stream, error) {
	const tries, pause = 100, 20 * time.Millisecond
	for try := 1; ; try++ {
		opened, err := s.Open(ctx, name, o)
		if _, _, member := s.backend.Split(name); member || !errors.Is(err, stream.ErrNotFound) {
			return opened, err
		}
		missing := err
		if err := mayCreate(); err != nil {
			return nil, err
		}
		err = s.Create(ctx, name, c)
		if c.Meanings != nil && errors.Is(err, errors.ErrUnsupported) {
			// Retry without Meanings, which a cluster at a low level refuses. Appends fail if queries need them.
			c.Meanings = nil
			err = s.Create(ctx, name, c)
		}
		raced := errors.Is(err, stream.ErrExists) || errors.Is(err, stream.ErrLocked)
		switch {
		case err == nil:
			return s.Open(ctx, name, o)
		case try == tries && errors.Is(err, stream.ErrExists):
			return nil, fmt.Errorf("%w, and cannot be opened (%s); run ledgerctl verify, "+
				"or remove it again if you know that its removal was interrupted", err, missing.Error())
		case !raced || try == tries:
			return nil, err
		}
		if wait.Sleep(ctx, pause) != nil {
			return nil, ctx.Err()
		}
	}
}

// checkConfig compares c with the stream's settings. A different Key or AppendTime is an error, because programs rely
// on them and Alter cannot change them. So is a shorter retention. Other differences are warnings. The first result
// reports whether the stream is known to set ts itself.
func (s *Stream) checkConfig(ctx context.Context, c Config) (stamped bool, _ error) {
	h := s.Versions()
	if key := s.driver.Layout().Key; c.Key != "" && h.Original(key) != h.Original(c.Key) {
		return false, fmt.Errorf("%w: %s exists, and is not partitioned by %s", stream.ErrOption, s.name, c.Key)
	}
	s.expectCommit(c, s.durability())
	if flags := structs.Unstated(h, c.Meanings); flags != "" {
		s.refuseAppends(fmt.Sprintf("the stream does not state what Config.Meanings does, so queries may misread it; "+
			"if that is right for all its records, run ledgerctl alter %s %s", s.store.location(s.name), flags))
	}
	if c == (Config{Schema: c.Schema, AnyDurability: c.AnyDurability}) {
		return false, nil
	}
	d, err := s.log().Describe(ctx)
	switch {
	case errors.Is(err, wire.ErrAccess): // the caller may have only append access, so check just the age limit
		return false, s.checkRetention(c.Retention, Config{Retention: retention.Policy{MaxAge: s.MaxAge()}})
	case err != nil && !c.AppendTime && c.Retention.IsZero():
		s.warn(fmt.Sprintf("Config was not compared with the stream's settings: %v", err))
		return false, nil
	case err != nil:
		return false, err
	case c.AppendTime && !d.Config.AppendTime:
		return false, fmt.Errorf("%w: %s exists, and was created without AppendTime", stream.ErrOption, s.name)
	}
	if err := s.checkRetention(c.Retention, d.Config); err != nil {
		return false, err
	}
	s.expectCommit(c, d.Config.Durability)
	d.Config.Partitions = s.driver.Layout().Partitions
	for _, warning := range c.differences(d.Config) {
		s.warn(warning)
	}
	return c.AppendTime, nil
}
