// Package codeguard keeps a writer's cached dictionary codes from being stored after they have changed their meaning.
//
// A dictionary only grows while its writer is open, but a restore or a rollback takes it back, and the lost codes then
// go to other strings. So a code is known to hold for one epoch: one connection to a server, or one opening of the
// writer. The part that encodes strings notes them in a Guard, and the part that sends rows checks them if the epoch
// has changed in between. Rows carries the Guard from the one to the other.
package codeguard

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// ErrChanged means that a batch was not sent, or not sent again, because its codes may mean other strings now.
var ErrChanged = disk.Sentinel("ledger: the stream went back, as after a restore, and its dictionary codes changed",
	stream.ErrRewound)

// encodeTries limits how often an append encodes its batch.
const encodeTries = 3

// MayEncodeAgain reports whether a batch should be encoded with fresh codes and retried: it was refused because its
// codes changed, and no part of it can have been stored. try is the number of the attempt that failed, from 1.
func MayEncodeAgain(try int, err error) bool {
	mayBeStored := errors.Is(err, producer.ErrFateUnknown) || errors.Is(err, producer.ErrPartial)
	return try < encodeTries && errors.Is(err, ErrChanged) && !mayBeStored
}

// A Source is a report.Source or a host.Holder that counts epochs.
type Source interface {
	// CodesEpoch returns the current epoch, without waiting. With locked, this process holds the writer's lock from
	// the time it gets a code, so its batches need no Guard.
	CodesEpoch() (epoch uint64, locked bool)
}

// SourceOf returns v as a Source. If it is none, its epoch never changes.
func SourceOf(v any) Source {
	if s, ok := v.(Source); ok {
		return s
	}
	return constant{}
}

type constant struct{}

func (constant) CodesEpoch() (uint64, bool) { return 0, true }

// A Guard has the strings for which a writer uses its codes. It is safe for concurrent use, and nil guards nothing.
type Guard struct {
	epoch  uint64
	schema *schema.Schema
	base   *dictionary.Dictionary // nil if all codes come from Add

	provisional *Memory // not nil if the codes are from there, and hold in no epoch

	mu sync.Mutex
	// added is by field and code. A code has several strings if they were added in different epochs.
	added      map[int]map[uint64][]string
	ambiguous  bool // some code has several strings
	verified   map[pair]bool
	verifiedIn uint64 // the epoch of verified
}

type pair struct {
	field int
	code  uint64
	text  string
}

// New returns a guard for rows of a schema, or nil if the source needs none. Call it before getting any code.
func New(source Source, s *schema.Schema) *Guard {
	epoch, locked := source.CodesEpoch()
	if locked {
		return nil
	}
	return newGuard(epoch, s)
}

func newGuard(epoch uint64, s *schema.Schema) *Guard {
	return &Guard{epoch: epoch, schema: s, added: map[int]map[uint64][]string{}}
}

// SetBase notes all codes of a dictionary, which must not change. Call it before the guard is shared.
func (g *Guard) SetBase(d *dictionary.Dictionary) {
	if g != nil {
		g.base = d
	}
}

// Add notes that the stream has given a string a code.
func (g *Guard) Add(field, text string, code uint64) {
	if g == nil {
		return
	}
	i, _ := g.schema.Index(field)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.added[i] == nil {
		g.added[i] = map[uint64][]string{}
	}
	if !slices.Contains(g.added[i][code], text) {
		g.added[i][code] = append(g.added[i][code], text)
		g.ambiguous = g.ambiguous || len(g.added[i][code]) > 1
	}
}

// Rows are records in row format, with the guard of their codes.
type Rows struct {
	Bytes []byte
	Guard *Guard // nil if the records have no codes, the caller chose them, or they cannot change
}

// A Collector gathers the guards of rows that are encoded in several calls, for one append.
type Collector struct{ guards []*Guard }

// Add notes the guard of more rows. It may be nil.
func (c *Collector) Add(g *Guard) {
	if g != nil && !slices.Contains(c.guards, g) {
		c.guards = append(c.guards, g)
	}
}

// Take returns one guard for all rows since the last call.
func (c *Collector) Take() *Guard {
	guards := c.guards
	c.guards = nil
	switch len(guards) {
	case 0:
		return nil
	case 1:
		return guards[0]
	}
	all := newGuard(guards[0].epoch, guards[0].schema)
	for _, g := range guards {
		g.mu.Lock()
		for field, codes := range g.added {
			for code, texts := range codes {
				for _, text := range texts {
					all.Add(g.schema.Field(field).Name, text, code)
				}
			}
		}
		g.mu.Unlock()
	}
	return all
}

// Holds reports whether rows may be sent in an epoch without Verify.
func (g *Guard) Holds(epoch uint64) bool { return g == nil || g.epoch == epoch }

// An InternFunc is store.Stream.Intern. Unlike a lookup, it cannot be answered wrongly by a node that lags, and it
// gives a lost string its code again if that is still the next one.
type InternFunc func(ctx context.Context, field string, texts ...string) ([]uint64, error)

// requestMax strings fit in one request, however they are escaped.
const requestMax = 4096

// Verify returns ErrChanged unless the strings of rows have the same codes in an epoch. The result holds only if that
// is still the current epoch afterwards.
func (g *Guard) Verify(ctx context.Context, epoch uint64, rows []byte, intern InternFunc) error {
	if g.Holds(epoch) {
		return nil
	}
	for field := range g.schema.NumFields() {
		pairs := g.unverified(epoch, g.pairs(field, rows))
		if g.base != nil && g.base.Err() != nil {
			return g.base.Err()
		}
		for some := range slices.Chunk(pairs, requestMax) {
			if err := compare(ctx, g.schema.Field(field).Name, some, intern); err != nil {
				return err
			}
		}
		g.noteVerified(epoch, pairs)
	}
	return nil
}

// pairs returns every string that a field's codes in rows may stand for, in the order of the codes.
func (g *Guard) pairs(field int, rows []byte) (pairs []pair) {
	name := g.schema.Field(field).Name
	inBase := g.base != nil && g.base.Len(name) > 0
	g.mu.Lock()
	added := g.added[field]
	g.mu.Unlock()
	if added == nil && !inBase {
		return nil
	}
	var codes []uint64
	for record := range slices.Chunk(rows, g.schema.Width()) {
		codes = append(codes, g.schema.Uint(record, field))
	}
	slices.Sort(codes)
	for _, code := range slices.Compact(codes) {
		if inBase { // a lookup can be a request, so it is made without the lock
			if text, ok := g.base.Text(name, code); ok {
				pairs = append(pairs, pair{field, code, text})
			}
		}
		g.mu.Lock()
		for _, text := range added[code] {
			pairs = append(pairs, pair{field, code, text})
		}
		g.mu.Unlock()
	}
	return pairs
}

func (g *Guard) unverified(epoch uint64, pairs []pair) []pair {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(pairs, func(p pair) bool { return g.verifiedIn == epoch && g.verified[p] })
}

func (g *Guard) noteVerified(epoch uint64, pairs []pair) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.verified == nil || g.verifiedIn != epoch {
		g.verified, g.verifiedIn = map[pair]bool{}, epoch
	}
	for _, p := range pairs {
		g.verified[p] = true
	}
}

func compare(ctx context.Context, field string, pairs []pair, intern InternFunc) error {
	texts := make([]string, len(pairs))
	for i, p := range pairs {
		texts[i] = p.text
	}
	codes, err := intern(ctx, field, texts...)
	if err != nil {
		return err
	}
	for i, p := range pairs {
		if i >= len(codes) || codes[i] != p.code {
			return fmt.Errorf("%w: %.80q in %s no longer has the code %d", ErrChanged, p.text, field, p.code)
		}
	}
	return nil
}

// Unknown says what an encoder does with a string that has no code. Except with Add, it changes no dictionary, and its
// rows are for comparing and must not be appended.
type Unknown uint8

// The ways to treat an unknown string.
const (
	Add         Unknown = iota // give it a code
	Refuse                     // fail with ErrUnknown
	Placeholder                // encode it as NoCode
)

// ErrUnknown means that a string has no code, and Refuse forbids giving it one.
var ErrUnknown = errors.New("no stored record has the string")

// NoCode stands for a string that has none. Every field stores it as all ones.
const NoCode = math.MaxUint64
