package evidence

import (
	"context"
	"errors"
	"testing"

	"example.com/ledger/stream"
)

// TestAdoptionInheritsAGeneration: another node's generation is continued, but not one that merely lists the key.
func TestAdoptionInheritsAGeneration(t *testing.T) {
	peer := successor
	for _, c := range []struct {
		starter  Key
		adopting bool
		want     error
	}{{venue, true, nil}, {venue, false, ErrTampered}, {intruder, true, ErrTampered}} {
		r := newRig(t, stream.Options{})
		r.append(10)
		r.enable()
		logOf := func(key Key, host Host) *Log {
			host.Keys = func(context.Context) (add, retire PublicKeys) { return PublicKeys{peer.Public}, nil }
			return must(open(r.s, Options{Keys: []Key{key}}, host))
		}
		must(logOf(venue, Host{}).Checkpoint(t.Context()))
		must(logOf(c.starter, Host{}).NewGeneration(t.Context(), Start{Reason: "restored"}))
		r.append(10)
		signed, err := logOf(peer, Host{Adopting: c.adopting}).Checkpoint(t.Context())
		if !errors.Is(err, c.want) || err == nil && (signed.Generation != 2 || signed.Size != 20) {
			t.Errorf("started by %s, adopting %v: %v, %v; want %v", c.starter.Signer.Name(), c.adopting, signed, err, c.want)
		}
	}
}
