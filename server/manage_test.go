package server

import (
	"testing"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestRefusedCreateLeavesNoStream(t *testing.T) {
	c, ctx := startSite(t, t.TempDir(), true).dial("ops"), bounded(t)
	_, err := c.Manage(ctx, protocol.Change{Create: &protocol.NewStream{Name: "a", Schema: shapes.FillSchema(),
		Retention: &retention.Policy{MaxWriteAge: time.Hour}}})
	wantError(t, "create", err, stream.ErrOption)
	wantError(t, "open", errorOf(c.Open(ctx, "a")), stream.ErrNotFound)
}
