package store

import (
	"context"
	"errors"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/schema"
	"example.com/ledger/store/internal/structs"
)

// libledger, the C library, does the job of Typed for structs that are defined in other languages. This file gives it
// the parts of Typed that it reuses.

// Ensure is like the function Ensure, but for raw records in the schema version o.Schema. It creates a missing stream
// only if the argument create is true. The argument strings names the fields that hold dictionary codes.
func (internalAPI) Ensure(ctx context.Context, db *Store, name string, o OpenOptions, c Config, create bool,
	strings []string) (s *Stream, err error) {
	if create {
		s, err = db.openOrCreate(ctx, name, o, c, func() error { return nil })
	} else {
		s, err = db.Open(ctx, name, o)
	}
	if err != nil {
		return nil, err
	}
	c.Meanings = nil // they follow from the program's types, and only a new stream takes them
	if _, err := s.checkConfig(ctx, c); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.declareStrings(ctx, strings)
	return s, nil
}

// MayEncodeAgain reports whether a batch that failed with err should be encoded with fresh dictionary codes and
// retried. The first argument is the number of the attempt that failed, starting at 1.
func (internalAPI) MayEncodeAgain(try int, err error) bool {
	return try < encodeTries && mayEncodeAgain(err)
}

// StoreOf returns the store in which a stream was opened.
func (internalAPI) StoreOf(s *Stream) *Store { return s.store }

// Rewound reports whether records that a scan read before reaching the cursor have since been lost, as in a restore.
func (internalAPI) Rewound(ctx context.Context, s *Stream, cursor Cursor) bool {
	return s.rewound(ctx, cursor)
}

// FindRequest returns the scan request that Typed.Find uses.
func (internalAPI) FindRequest(s *Stream, field string, ids []string) (ScanRequest, error) {
	return s.findRequest(field, ids)
}

// ParseNumber reads a decimal number as Typed does.
func (internalAPI) ParseNumber(text string, f schema.Field) (int64, error) {
	return structs.ParseField(text, f)
}

// Send is like Producer.Send, but also takes g, which detects stale dictionary codes in rows. It also returns the limit
// on unacknowledged batches, which is a power of two.
func (internalAPI) Send(ctx context.Context, p *Producer[byte],
	rows codeguard.Rows) (_ *Pending, window int, _ error) {
	if err := p.sender.takeTurn(ctx); err != nil {
		return nil, 0, err
	}
	defer p.sender.endTurn()
	if err := p.sender.s.unsafeAppends; err != nil {
		return nil, 0, err
	}
	pending, err := p.sender.send(ctx, rows)
	return pending, len(p.sender.window), err
}
