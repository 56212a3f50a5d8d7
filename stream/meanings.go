package stream

import (
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// statedMeanings validates o.Meanings (how queries interpret fields), and returns the form that a new stream stores.
func (o Options) statedMeanings() (*schema.Meanings, error) {
	if o.Meanings == nil || o.Schema == nil {
		return nil, nil
	}
	return stateMeanings(Info{Schema: o.Schema, History: o.History}.Versions(), o.Meanings)
}

// stateMeanings validates and normalizes m, which tells queries how to interpret fields. Its error matches ErrOption.
func stateMeanings(h *schema.History, m *schema.Meanings) (*schema.Meanings, error) {
	stated, err := roles.State(h, m)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOption, err)
	}
	return stated, nil
}
