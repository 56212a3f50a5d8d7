package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"unicode/utf8"

	"example.com/ledger/dictionary"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// learn answers a Learn.
func (c *conn) learn(ctx context.Context, m *wire.Learn) (wire.Message, error) {
	o, err := c.find(m.Handle, RoleAppend)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(m.JSON) { // decoding would merge different strings into one
		return nil, fmt.Errorf("%w: a dictionary string is not valid UTF-8", stream.ErrOption)
	}
	var x wire.NewTexts
	if err := json.Unmarshal(m.JSON, &x); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	var answer wire.TextNumbers
	err = o.with(ctx, func(h *Handle) (err error) {
		answer.Numbers, err = h.Learn(ctx, c.who, x.Field, x.Texts...)
		return err
	})
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(answer)
	return &wire.Learn{Handle: m.Handle, JSON: b}, err
}

// Learn returns the numbers of texts in a field of the stream for a principal, and gives the next ones
// to those that have none: all of them or, with an error, none. They are on disk then, in a cluster at
// a majority. Errors: ErrAccess, ErrReadOnly, stream.ErrOption for what can't be a text of the field.
func (h *Handle) Learn(ctx context.Context, who *Principal, field string, texts ...string) ([]uint64, error) {
	if err := who.Check(RoleAppend, h.Name()); err != nil {
		return nil, err
	}
	if h.registry.ReadOnly() {
		return nil, ErrReadOnly
	}
	if h.registry.o.Node != nil {
		ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
		defer cancel()
		numbers, err := h.pinned().Learn(ctx, field, texts...)
		return numbers, fromCluster(err)
	}
	if _, err := h.Writer(); err != nil { // whoever owns the stream changes its dictionary
		return nil, err
	}
	lock, _ := h.registry.texts.LoadOrStore(h.Name(), new(sync.Mutex))
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	if err := h.registry.checkIdentity(h.entry); err != nil {
		return nil, err
	}
	d, err := dictionary.Load(h.Dir(), h.Info().ID)
	if err != nil {
		return nil, err
	}
	i, ok := h.Schema().Index(field)
	if !ok || h.Schema().Field(i).Scale > 0 {
		return nil, fmt.Errorf("%w: %q is no field of whole numbers", stream.ErrOption, field)
	}
	numbers, rec := make([]uint64, 0, len(texts)), make([]byte, h.Schema().Width())
	for _, text := range texts {
		n, err := d.Assign(field, text)
		if errors.Is(err, dictionary.ErrUnverified) { // not the caller's mistake
			return nil, err
		}
		if err == nil {
			err = h.Schema().PutUint(rec, i, n)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", stream.ErrOption, err)
		}
		numbers = append(numbers, n)
	}
	return numbers, d.Save(h.Dir())
}
