package stream

import (
	"fmt"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// statedMeanings validates o.Meanings, and returns them in the form in which a new stream stores them.
func (o Options) statedMeanings() (*schema.Meanings, error) {
	if o.Meanings == nil || o.Schema == nil {
		return nil, nil
	}
	return stateMeanings(Info{Schema: o.Schema, History: o.History}.Versions(), o.Meanings)
}

// stateMeanings calls roles.State, and wraps its error in ErrOption.
func stateMeanings(h *schema.History, m *schema.Meanings) (*schema.Meanings, error) {
	stated, err := roles.State(h, m)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOption, err)
	}
	return stated, nil
}
