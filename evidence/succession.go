package evidence

import (
	"context"
	"errors"

	"example.com/ledger/stream"
)

// confirmOrigin is confirmGeneration, which a stream that a new cluster adopts may also pass by inherited.
func (l *Log) confirmOrigin(ctx context.Context) error {
	refusal := l.confirmGeneration()
	if refusal == nil || !l.host.Adopting {
		return refusal
	}
	ok, err := l.inherited(ctx)
	if err != nil || ok {
		return err
	}
	return refusal
}

// inherited reports whether an unbroken chain of signatures leads to the current generation, from the first one or
// from a key of this signer. Any node of a lost cluster may have started it, but not someone without a key.
func (l *Log) inherited(ctx context.Context) (bool, error) {
	var keys PublicKeys
	for _, k := range l.o.Keys {
		keys = append(keys, k.Public)
	}
	for generation := 1; generation < l.t.log.Generation; generation++ {
		t, err := l.load(ctx, generation)
		if errors.Is(err, ErrTampered) || errors.Is(err, stream.ErrCorrupt) {
			continue // a lost log is a reason for a new generation
		}
		if err != nil {
			return false, err
		}
		if generation == 1 && len(t.keyChanges) > 0 {
			keys = append(keys, t.keyChanges[0].entry.AddKeys...)
		}
		keys = t.trusted(keys).without(t.audit.retired)
	}
	_, err := l.t.last.Verify(l.t.trusted(keys))
	return err == nil, nil
}
