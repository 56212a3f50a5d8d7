package store

import (
	"context"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codeguard"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI has the parts of a typed Producer for libledger, whose structs are defined in other languages.
type internalAPI struct{}

// Send is like Producer.Send, but for rows with a guard. It also returns the limit on unacknowledged batches, which is
// a power of two.
//
// Not public: a method would exist on every Producer[T], and let raw rows pass the checks of its struct.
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

// Last is like Producer.Last, for a caller that decodes the record itself.
//
// Not public: the Records are valid only during visit, and only a decoder of its own needs their cursor.
func (internalAPI) Last(ctx context.Context, p *Producer[byte], visit func(Records) error) error {
	return p.sender.last(ctx, visit)
}
