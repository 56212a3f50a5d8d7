package server

import (
	"testing"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestRefusedCreateLeavesNoStream(t *testing.T) {
	c, ctx := startSite(t, t.TempDir(), true).dial("ops"), bounded(t)
	err := c.Store().Create(ctx, "a", store.Config{Schema: shapes.FillSchema(),
		Retention: retention.Policy{MaxWriteAge: time.Hour}})
	wantError(t, "create", err, stream.ErrOption)
	wantError(t, "open", errorOf(c.Store().Open(ctx, "a", store.OpenOptions{})), stream.ErrNotFound)
}
