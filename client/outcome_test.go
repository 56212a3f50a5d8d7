package client

import (
	"context"
	"errors"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// TestUnknownOutcome: an error lacks ErrFateUnknown only if no attempt can have appended the batch.
func TestUnknownOutcome(t *testing.T) {
	t.Parallel()
	type steps = []wiretest.Step
	for name, c := range map[string]struct {
		steps   steps
		err     error
		unknown []bool // of each batch
	}{
		"refused":            {steps{{Err: wire.ErrAccess}}, wire.ErrAccess, []bool{false}},
		"retry acknowledged": {steps{{Disconnect: true}, {Err: stream.ErrBusy}}, nil, []bool{false}},
		"retry refused":      {steps{{Disconnect: true}, {Err: wire.ErrAccess}}, wire.ErrAccess, []bool{true}},
		"unknown at shutdown": {steps{{Err: errors.Join(wire.ErrShutdown, ErrFateUnknown)}, {Err: wire.ErrAccess}},
			wire.ErrAccess, []bool{true}},
		"stream replaced":  {steps{{Disconnect: true, NewStream: true}}, stream.ErrStreamChanged, []bool{true}},
		"cluster replaced": {steps{{Disconnect: true, NewCluster: true}}, ErrOtherCluster, []bool{true}},
		"no batch takes an unknown one's number": {steps{{Defer: true}, {Disconnect: true},
			{Err: wire.ErrAccess}, {Err: wire.ErrAborted}, {Err: stream.ErrProducer}}, wire.ErrAccess, []bool{true, true}},
		"refused under another number": {steps{{Err: stream.ErrProducer, Defer: true}, {Err: ErrFateUnknown},
			{Err: stream.ErrProducer}}, stream.ErrProducer, []bool{false, true}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			h := host{t: t, address: wiretest.Serve(t, c.steps...)}
			s := openWriter(t, h.dial(Options{}), "a")
			pending := make([]*promise, len(c.unknown))
			for i := range pending {
				var err error
				batch := codeguard.Rows{Bytes: rows(s.schema, i, 1)}
				if pending[i], err = s.submit(ctx, protocol.AnySeq, batch); err != nil {
					t.Fatal(err)
				}
			}
			for i, p := range pending {
				if _, _, err := p.Wait(ctx); !errors.Is(err, c.err) || errors.Is(err, ErrFateUnknown) != c.unknown[i] {
					t.Errorf("batch %d: got %v, want %v with unknown outcome %v", i, err, c.err, c.unknown[i])
				}
			}
		})
	}
}
