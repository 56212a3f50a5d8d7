package fills

import (
	"context"
	"sync"

	"example.com/ledger/dictionary"
)

// LazyNames is a stream's dictionary, which few queries need for its sides and kinds.
type LazyNames func() *dictionary.Dictionary

// LoadLazily returns a dictionary that is loaded when it is first needed. If it cannot be read it is empty, and
// Request.Strings reports the failure to each check that requires it.
func LoadLazily(ctx context.Context, load func(context.Context) (*dictionary.Dictionary, error)) LazyNames {
	return sync.OnceValue(func() *dictionary.Dictionary {
		if d, err := load(ctx); err == nil {
			return d
		}
		return dictionary.New([16]byte{})
	})
}

// Has implements roles.Dictionary.
func (l LazyNames) Has(field string) bool { return l().Has(field) }

// Len implements roles.Dictionary.
func (l LazyNames) Len(field string) int { return l().Len(field) }

// Text implements roles.Dictionary.
func (l LazyNames) Text(field string, code uint64) (string, bool) { return l().Text(field, code) }

// Number implements roles.Dictionary.
func (l LazyNames) Number(field, text string) (uint64, bool) { return l().Number(field, text) }
