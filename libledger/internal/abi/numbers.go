package abi

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/schema"
)

// stringsAge grows when a field in a directory may have got its first string from this process.
var stringsAge atomic.Uint64

// gainedStrings has the fields for numbers that had strings at a stringsAge.
type gainedStrings struct {
	age        uint64
	dictionary *dictionary.Dictionary
	fields     []schema.Member
}

// refuseMisread does for a directory what a server does with protocol.Numbers.
func (s *openStream) refuseMisread(ctx context.Context, rows []byte) error {
	g, age := s.gained.Load(), stringsAge.Load()
	if g == nil || g.age != age {
		g = s.findGained(ctx, age)
	}
	for _, m := range g.fields {
		if err := codeguard.CheckNumbers(g.dictionary, m, rows, s.width); err != nil {
			return fmt.Errorf("%s: %w", s.stream.Name(), err)
		}
	}
	return nil
}

func (s *openStream) findGained(ctx context.Context, age uint64) *gainedStrings {
	hasLock := s.hasWritten.Load()
	d, err := s.stream.DictionaryOnDemand(ctx)
	g := &gainedStrings{age: age, dictionary: d}
	for _, m := range s.numbers {
		if err == nil && d.Len(m.Name) > 0 { // a corrupt dictionary stops only the writers that need it
			g.fields = append(g.fields, m)
		}
	}
	if hasLock { // until then, another process can add strings
		s.gained.Store(g)
	}
	return g
}

// checkNumbers warns if a field for numbers has got its first string since it was opened.
func (s *openStream) checkNumbers(rows []byte) {
	isUsed := func(m schema.Member) bool {
		for at, size := m.Offset, m.Kind.Size(); at < len(rows); at += s.width {
			if load(rows[at:], size) != 0 {
				return true
			}
		}
		return false
	}
	unproven := *s.unproven.Load()
	if !slices.ContainsFunc(unproven, isUsed) {
		return
	}
	s.unproven.Store(new(slices.DeleteFunc(slices.Clone(unproven), isUsed)))
	if s.remote {
		go s.noteStrings(unproven) // neither a send nor a poll may wait for the server
	} else {
		s.noteStrings(unproven)
	}
}

func (s *openStream) noteStrings(fields []schema.Member) {
	d, err := s.stream.DictionaryOnDemand(follow.Patient(s.ctx))
	if err != nil { // a gateway may lack the role read
		return
	}
	for _, m := range fields {
		if d.Has(m.Name) {
			s.notes.add(fmt.Sprintf("%s has strings in %s now, and its numbers stand for those: "+
				"open it again with the kind %v:dict", s.stream.Name(), m.Name, m.Kind))
		}
	}
}
