package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"example.com/ledger/dictionary"
	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// symbolNames are the values of --names. The name at index i has dictionary code i+1.
type symbolNames []string

// check rejects names that a dictionary cannot hold, and duplicates.
func (n symbolNames) check() error {
	return n.assign(dictionary.New([16]byte{}))
}

// assign adds the names to d, and fails unless each gets the code of its position.
func (n symbolNames) assign(d *dictionary.Dictionary) error {
	for i, name := range n {
		code, err := d.Assign(dictionary.SymbolField, name)
		if err != nil {
			return fmt.Errorf("--names: %w", err)
		}
		if code != uint64(i+1) {
			return fmt.Errorf("--names: %q is name %d, but already has code %d", name, i+1, code)
		}
	}
	return nil
}

// save writes the names to the stream's dictionary. Call it before appending: a code must be on disk before
// any record that uses it. A stream that has records or names must already have exactly these names.
func (n symbolNames) save(ctx context.Context, s *store.Stream) error {
	if len(n) == 0 {
		return nil
	}
	d, err := s.Dictionary(ctx)
	if err != nil {
		return err
	}
	end, err := s.Locate(ctx, store.Start{End: true})
	if err != nil {
		return err
	}
	stored := d.Texts()[dictionary.SymbolField]
	if len(stored) > 0 || end > 0 {
		if !slices.EqualFunc(stored, n, sameName) {
			return fmt.Errorf("--names %q: %s was started with %q; use the same names or another --dir",
				[]string(n), s.Name(), stored)
		}
		return nil
	}
	entries := make([]dictionary.Entry, len(n))
	for i, name := range n {
		entries[i] = dictionary.Entry{Text: name, PxScale: 2} // so that 113.30 is not printed as 113.3
	}
	_, err = s.InternEntries(ctx, dictionary.SymbolField, entries)
	return err
}

func sameName(stored, given string) bool {
	composed, _ := dictionary.Composed(given)
	return stored == composed
}

// label returns a symbol's name, or its number if the day has no names.
func (n symbolNames) label(sym int64) string {
	if sym < 1 || sym > int64(len(n)) {
		return strconv.FormatInt(sym, 10)
	}
	return n[sym-1]
}

// namedSource turns a source's symbol numbers, which start at 0, into dictionary codes, which start at 1.
type namedSource struct{ flow.Source }

func (s namedSource) Next(o *shapes.Order) error {
	if err := s.Source.Next(o); err != nil {
		return err
	}
	o.Sym++
	return nil
}
