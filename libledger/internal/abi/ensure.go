package abi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var stores = store.Internal(access.Key{})

type openStream struct {
	node
	stream  *store.Stream
	remote  bool
	width   int
	members []schema.Member // with seq and ts
	texts   []schema.Member // the IDs that are text
	symbols []*symbolField
	numbers []schema.Member // the fields for numbers that could get strings
	gained  atomic.Pointer[gainedStrings]
	// unproven has the fields for numbers that have had only 0 in rows. They may yet get their first string.
	unproven atomic.Pointer[[]schema.Member]

	epochs     codeguard.Source
	memory     *codeguard.Memory
	firstEpoch uint64
	writer     atomic.Pointer[stream.Stream] // of a plain stream in a directory, once it has been appended to
	codes      atomic.Pointer[codeCache]
	scratches  sync.Pool   // of *scratch
	hasWritten atomic.Bool // to a directory
	warned     sync.Map    // by the warning
}

func (*openStream) kind() string   { return "stream" }
func (s *openStream) close() error { return s.stream.Close() }

// Ensure implements ledger_ensure.
func Ensure(h Handle, name string, layout Layout, list []string) (Handle, error) {
	parent, err := lookup[*openStore](h)
	if err != nil {
		return 0, err
	}
	version, symbolic, err := layout.schema()
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	o, c := store.OpenOptions{Schema: version, MaxStaleness: new(time.Duration)}, store.Config{Schema: version}
	create, private := true, false
	var sides string
	c.AnyDurability = true // unless the option is given
	durability := func(text string) (stream.Durability, error) {
		c.AnyDurability = false
		return stream.ParseDurability(text)
	}
	err = options{
		"create":        into(&create, flag),
		"write":         into(&o.Write, flag),
		"max_staleness": into(o.MaxStaleness, duration),
		"symbols":       into(&private, either("shared", "private")),
		"sides":         into(&sides, verbatim),
		"durability":    into(&c.Durability, durability),
		"sync_every":    into(&c.SyncEvery, duration),
		"capacity":      into(&c.Capacity, count[int]),
		"append_time":   into(&c.AppendTime, flag),
		"partitions":    into(&c.Partitions, count[int]),
		"key":           into(&c.Key, verbatim),
	}.parse(list)
	if err != nil {
		return 0, err
	}
	c.Meanings = sideMeanings(version, sides)
	for _, m := range numberFields(version, symbolic) {
		o.Numbers = append(o.Numbers, m.Name)
	}
	ctx, cancel := parent.call()
	defer cancel()
	opened, err := parent.db.EnsureRows(ctx, name, o, c, create, symbolic)
	if err != nil {
		return 0, err
	}
	if err := checkSymbolic(ctx, opened, symbolic); err != nil {
		return 0, errors.Join(err, opened.Close())
	}
	if err := checkSides(opened, sides); err != nil {
		return 0, errors.Join(err, opened.Close())
	}
	s := newStream(parent, opened, symbolic, private)
	if o.Write {
		s.noteWriting()
	}
	return register(s)
}

// noteWriting warns once if this process has become the writer of a stream that a writer with a key would sign.
func (s *openStream) noteWriting() {
	if s.remote || s.hasWritten.Swap(true) {
		return
	}
	if parts, err := s.stream.Describe(s.ctx); err == nil && parts[0].Evidence {
		s.notes.store.add(s.stream.Name() + " has tamper evidence, but this writer has no key: " +
			"sign with ledgerctl evidence checkpoint, or write through a server that has the key")
	}
}

// checkSymbolic refuses a struct that would take dictionary codes for numbers, or the reverse.
func checkSymbolic(ctx context.Context, s *store.Stream, symbolic []string) error {
	d, err := s.DictionaryOnDemand(ctx)
	if codeOf(err) == codeAccess { // a gateway may have only the right to append
		return nil
	}
	if err != nil {
		return err
	}
	for _, m := range s.Schema().Members() {
		isSymbolic := slices.Contains(symbolic, m.Name)
		if d.Has(m.Name) && !isSymbolic {
			return fmt.Errorf("%w: %s: %s holds strings, so its kind must be %v:dict",
				stream.ErrSchemaMismatch, s.Name(), m.Name, m.Kind)
		}
		if !isSymbolic || d.Has(m.Name) {
			continue
		}
		if err := refuseNumbers(ctx, s, m.Name); err != nil {
			return err
		}
	}
	return nil
}

// sideMeanings returns what a new stream states if its side is among the fields with Ledger's codes, or nil.
func sideMeanings(version *schema.Schema, fields string) *schema.Meanings {
	_, hasSide := version.Member(roles.Side)
	if !hasSide || !slices.Contains(strings.Split(fields, ","), roles.Side) {
		return nil
	}
	return &schema.Meanings{Values: map[string]map[string]string{roles.Side: {"0": "buy", "1": "sell", "2": "none"}}}
}

// checkSides refuses a program that has Ledger's codes for sides in fields whose stated values contradict them.
func checkSides(s *store.Stream, fields string) error {
	for field := range strings.FieldsFuncSeq(fields, func(r rune) bool { return r == ',' }) {
		if _, exists := s.Schema().Member(field); !exists {
			return fmt.Errorf("%w: sides: %s has no field %.80q", ErrArgument, s.Name(), field)
		}
		codes := roles.Resolve(s.Versions(), s.Schema(), nil, nil).CodesIn(field, roles.Side)
		for _, side := range []shapes.Side{shapes.Buy, shapes.Sell, shapes.NoSide} {
			if codes.IsStated && codes.Of(int64(side)) != int64(side) {
				return fmt.Errorf("%w: %s: the program's %s has %d for %s, and the stream states other values; "+
					"use an integer with the stream's values", stream.ErrSchemaMismatch, s.Name(), field, side,
					codes.Word(uint8(side)))
			}
		}
	}
	return nil
}

// refuseNumbers fails if a field without strings has a value other than 0, which would later be taken for a code.
func refuseNumbers(ctx context.Context, s *store.Stream, field string) error {
	r := store.ScanRequest{Where: field + " != 0", Limit: 1, OnNote: func(string) {}}
	for step, _ := range s.Scan(ctx, r) { // an error proves nothing
		if step.Len() == 0 {
			continue
		}
		if d, err := s.DictionaryOnDemand(ctx); err != nil || d.Has(field) { // a writer may have just begun
			return err
		}
		return fmt.Errorf("%w: %s: %s holds numbers, so its kind cannot have dict",
			stream.ErrSchemaMismatch, s.Name(), field)
	}
	return nil
}

func newStream(parent *openStore, opened *store.Stream, symbolic []string, private bool) *openStream {
	s := &openStream{node: parent.newNode(), stream: opened, remote: parent.remote, width: opened.Schema().Width(),
		members: members(opened.Schema()), epochs: codeguard.SourceOf(opened.Source())}
	s.memory = codeguard.NewMemory(s.epochs)
	s.firstEpoch, _ = s.epochs.CodesEpoch()
	s.scratches.New = func() any { return new(scratch) }
	for _, m := range s.members {
		if m.Kind.IsID() && m.Kind != schema.UUID {
			s.texts = append(s.texts, m)
		}
		if slices.Contains(symbolic, m.Name) {
			f := newSymbolField(m)
			if private {
				f.table = privateTable(parent.location, opened, m.Name)
			}
			s.symbols = append(s.symbols, f)
		}
	}
	s.numbers = numberFields(opened.Schema(), symbolic)
	s.unproven.Store(&s.numbers)
	return s
}

// numberFields returns the fields for plain numbers that could get strings.
func numberFields(version *schema.Schema, symbolic []string) []schema.Member {
	return slices.DeleteFunc(slices.Clone(version.Members()), func(m schema.Member) bool {
		return m.Kind.IsID() || m.Scale != 0 || slices.Contains(symbolic, m.Name)
	})
}

// Rows are the memory of the caller's structs.
type Rows struct {
	Bytes []byte
	Width uint64 // of one struct
}

// lookupRows returns a stream, if rows can be its records.
func lookupRows(h Handle, rows Rows) (*openStream, error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return nil, err
	}
	return s, s.checkWidth(rows)
}

func (s *openStream) checkWidth(rows Rows) error {
	if rows.Width != uint64(s.width) {
		return fmt.Errorf("%w: a record of %s has %d bytes, and row_size is %d",
			stream.ErrSchemaMismatch, s.stream.Name(), s.width, rows.Width)
	}
	return nil
}
