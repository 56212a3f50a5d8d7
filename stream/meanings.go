package stream

import (
	"fmt"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// statedMeanings returns the meanings of the new stream, in their stored form.
func (o Options) statedMeanings() (*schema.Meanings, error) {
	if o.Meanings == nil || o.Schema == nil {
		return nil, nil
	}
	return stateMeanings(Info{Schema: o.Schema, History: o.History}.Versions(), o.Meanings)
}

// stateMeanings is roles.State with the error ErrOption.
func stateMeanings(h *schema.History, m *schema.Meanings) (*schema.Meanings, error) {
	stated, err := roles.State(h, m)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOption, err)
	}
	return stated, nil
}
