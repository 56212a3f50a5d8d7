package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// learn returns the codes of strings in a field, and assigns the next codes to new strings. It may be repeated.
func (s *wireStream) learn(ctx context.Context, field string, texts ...string) ([]uint64, error) {
	for _, text := range texts {
		if err := checkUTF8(field, text); err != nil {
			return nil, err
		}
	}
	b, err := json.Marshal(protocol.NewTexts{Field: field, Texts: texts})
	if err != nil {
		return nil, err
	}
	var m protocol.Learn
	ask := func(handle uint32) protocol.Message { return &protocol.Learn{Handle: handle, JSON: b} }
	if err = s.call(ctx, &m, ask); errors.Is(err, ErrFateUnknown) && ctx.Err() == nil { // a leader that died
		err = s.call(ctx, &m, ask)
	}
	if err != nil {
		return nil, err
	}
	var x protocol.TextNumbers
	err = json.Unmarshal(m.JSON, &x)
	if err != nil || len(x.Numbers) != len(texts) {
		return nil, fmt.Errorf("%w: %d codes for %d strings: %w", wire.ErrProtocol, len(x.Numbers), len(texts), err)
	}
	return x.Numbers, nil
}

func checkUTF8(field, text string) error {
	if !utf8.ValidString(text) { // JSON would merge different strings into one
		return fmt.Errorf("%w: %s: %.80q %w", stream.ErrOption, field, text, wording.ErrNotUTF8)
	}
	return nil
}
