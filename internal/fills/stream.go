// Package fills decides which records of a stream are its net fills, and which of them are in doubt. Every command,
// following query and scan that adds up trades asks here, so that they agree.
//
// The form of a stream comes from roles.Read. This package only selects, edits and checks:
//
//	form        its fills                    edits                  checked against
//	executions  have the kind execute        busts by ref           the orders' totals, and what imports have doubted
//	reports     have a last quantity         repeats and busts      the orders' totals
//	states      must pass checkStates        busts by trade
//	requests    are in another stream        busts by trade
//	events      have a kind of trade         busts by trade         the words of the kinds
//	fills       are all records              busts by trade
//
// A check of values may refuse a query or doubt a result. A check that cannot read its records fails, and passes over
// only those that were dropped. Each refusal matches query.ErrInvalid.
package fills

import (
	"fmt"
	"math"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var queries = query.Internal(access.Key{})

// A Request has what one request sets for every search of a stream.
type Request struct {
	// Begin starts a query of all snapshots, within the request's limits.
	Begin  func() *query.Query
	Memory *query.Budget
	Mode   query.AmendmentMode
	// Follows means that the request continues with new records.
	Follows bool

	// Strings returns the dictionary, for a check that cannot do without it.
	Strings func() (roles.Dictionary, error)
	// IsImported reports whether an import has written to the stream, and so has converted its sides.
	IsImported func() bool
	// OnNote gets information that qualifies no number.
	OnNote func(text string)
	// OnApplied gets the number of busts and corrections of the selected trades, unless that is 0. It may be nil.
	OnApplied func(count int)
}

// A Stream is one view of a stream or a set, with its reading. It is for one goroutine.
type Stream struct {
	roles.Reading
	Request
	// From and To limit the sequence numbers that the request reads.
	From, To stream.Seq
	// Orders, if not nil, has the dropped records of the orders of saved positions.
	Orders *query.OrderHistory

	snapshots []*stream.Snapshot
	edits     func(*query.Query) // nil until the repeats and busts of reports are found
}

// Open reads the meanings of some snapshots. It reads no record.
func Open(snapshots []*stream.Snapshot, r roles.Resolver, request Request) *Stream {
	return &Stream{Reading: roles.Read(r), Request: request, To: math.MaxUint64, snapshots: snapshots}
}

// Query starts a query of all records, which reads the stream as s does.
func (s *Stream) Query() *query.Query {
	q := s.Prepare(s.Begin())
	if s.edits != nil {
		s.edits(q)
	}
	return q
}

// Prepare gives the reading of s to a query of some of its snapshots.
func (s *Stream) Prepare(q *query.Query) *query.Query {
	env := q.Environment()
	env.Names, env.Roles, env.Holds, env.ChecksFills = s.Dictionary, s.Stated, s.HoldsFlag, true
	env.History = s.Orders
	return q
}

// inRange starts a query of the request's sequence numbers for which p holds.
func (s *Stream) inRange(p query.Pred) *query.Query { return s.Query().Seqs(s.From, s.To).Where(p) }

// Filter binds a condition to the stream.
func (s *Stream) Filter(p query.Pred) (*query.Filter, error) { return queries.NewFilter(s.Resolver, p) }

func (s *Stream) hasField(name string) bool {
	_, ok := s.Schema.Member(name)
	return ok
}

// member returns the field with a role. Its Name is empty if there is none.
func (s *Stream) member(role string) schema.Member {
	m, _ := s.Schema.Member(s.Field(role))
	return m
}

// present returns the name that a field of the shape execution has now, or "".
func (s *Stream) present(name string) string {
	m, _ := s.History.Member(s.Schema, name)
	return m.Name
}

// Known returns p for the records that have a value in a field. Its negation, unlike that of p, holds for a null.
func (s *Stream) Known(field string, p query.Pred) query.Pred {
	null, ok := s.DeclaredNulls()[field]
	if !ok {
		return p
	}
	if m, _ := s.Schema.Member(field); m.Kind == schema.U64 {
		return query.And(p, query.Ne(field, uint64(null)))
	}
	return query.And(p, query.Ne(field, null))
}

// Sized holds for the records with a quantity. The others say nothing about sides: a halt has no side, and a program
// may leave that of a cancel unset.
func (s *Stream) Sized() query.Pred {
	if qty := s.member(roles.Quantity); qty.Name != "" && !qty.Kind.IsID() {
		return query.Ne(qty.Name, 0)
	}
	return query.And()
}

// HasCode returns the condition that the side or the kind has one of some standard codes.
func HasCode[Code ~uint8](r roles.Resolver, role string, codes ...Code) query.Pred {
	var standard []uint8
	for _, code := range codes {
		standard = append(standard, uint8(code))
	}
	return withCode(r.Codes(role), standard...)
}

// withCode holds for no record if the stream lacks the field.
func withCode(c roles.Codes, codes ...uint8) query.Pred {
	if c.Field.Name == "" {
		return query.Or()
	}
	return query.In(c.Field.Name, c.Literals(codes...)...)
}

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %w", query.ErrInvalid, fmt.Errorf(format, args...))
}

func (s *Stream) note(format string, args ...any) { s.OnNote(fmt.Sprintf(format, args...)) }
