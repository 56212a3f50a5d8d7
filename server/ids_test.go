package server

import (
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestOnlyClientsThatKnowIDsOpenThem(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		c := store.Config{Schema: schematest.Parse("id:uuid"), Capacity: 8}
		check(t, s.dial("ops").Store().Create(bounded(t), "ids", c))
		r := s.raw("ops")
		wantError(t, "Open", r.want(r.ask(&protocol.Open{Name: "ids"}), &protocol.Opened{}), stream.ErrVersion)
		wantError(t, "the call open", callWithoutArguments(t, s, "open", "ids"), stream.ErrVersion)
		r.open(&protocol.Open{Name: "ids", IDFields: true})
	})
}
