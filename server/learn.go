package server

import (
	"context"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// learn answers a Learn.
func (c *conn) learn(ctx context.Context, m *protocol.Learn) (protocol.Message, error) {
	o, err := c.find(m.Handle, RoleAppend)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(m.JSON) { // decoding would merge different strings into one
		return nil, fmt.Errorf("%w: a dictionary string is not valid UTF-8", stream.ErrOption)
	}
	var x protocol.NewTexts
	if err := json.Unmarshal(m.JSON, &x); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	var answer protocol.TextNumbers
	err = o.with(ctx, func(h *Handle) (err error) {
		c.shareCodes(o.name)
		c.noteTold(o.name, h.Info().Versions(), x.Field)
		answer.Numbers, err = h.learn(ctx, c.who, x.Field, x.Texts...)
		return err
	})
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(answer)
	return &protocol.Learn{Handle: m.Handle, JSON: b}, err
}

// learn returns the numbers of texts in a field of the stream for a principal, and gives the next ones
// to those that have none: all of them or, with an error, none. They are on disk then, in a cluster at
// a majority. Errors: ErrAccess, ErrReadOnly, stream.ErrOption for what can't be a text of the field.
func (h *Handle) learn(ctx context.Context, who *Principal, field string, texts ...string) ([]uint64, error) {
	s, err := h.asStore(ctx, who)
	if err != nil {
		return nil, err
	}
	return s.Intern(ctx, field, texts...)
}
