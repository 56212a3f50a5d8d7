package server

import (
	"maps"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func TestRefusalsCountByReason(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		ctx := bounded(t)
		s.grant("reader read *", "writer read,append *")
		wantError(t, "a stranger", dialRaw(t, s.address).hello("stranger"), wire.ErrUnauthorized)
		wantError(t, "a call", s.dial("reader").Store().Remove(ctx, "a"), ErrAccess)
		_, err := s.dial("reader").Store().Open(ctx, "missing", store.OpenOptions{})
		wantError(t, "an open", err, stream.ErrNotFound)
		a := s.open("writer", "a")
		check(t, appendRecord(ctx, a))
		_, err = a.AppendWith(ctx, rows(a.Schema(), 0, 1), stream.AppendOptions{At: new(stream.Seq)})
		wantError(t, "an append", err, stream.ErrSeqMismatch)
		b, err := s.dial("reader").Store().Open(ctx, "b", store.OpenOptions{})
		check(t, err)
		for _, _ = range b.Scan(ctx, store.ScanRequest{Follow: true}) {
			break // a client that has had enough is not refused
		}

		before := s.server.registry.Activity()
		check(t, appendRecord(ctx, a))
		got := s.server.registry.Activity()
		want := map[string]uint64{"unauthenticated": 1, "access": 1, "not_found": 1, "seq_mismatch": 1}
		if !maps.Equal(got.Refusals, want) || got.Requests <= before.Requests {
			t.Errorf("got %+v after %d requests, want the refusals %v", got, before.Requests, want)
		}
	})
}
