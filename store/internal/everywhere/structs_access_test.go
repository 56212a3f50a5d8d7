package everywhere

import (
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// A gateway cannot see that the stream was created without AppendTime, so a zero time would be stored as 1970.
func TestEnsureWithOnlyTheRightToAppend(t *testing.T) {
	type event struct {
		TS  time.Time
		Sym string `ledger:",dict"`
	}
	ctx, root, rules := t.Context(), t.TempDir(), filepath.Join(t.TempDir(), "access")
	direct := must(connect.Open(ctx, root, connect.Options{}))
	must(store.Ensure[event](ctx, direct, "s", store.Config{}))
	check(t, direct.Close())

	rule := fmt.Appendf(nil, "gateway sha256:%x append *\n", sha256.Sum256([]byte("secret")))
	check(t, os.WriteFile(rules, rule, 0o600))
	registry, l := must(server.OpenRegistry(root, server.RegistryOptions{})), must(net.Listen("tcp", "127.0.0.1:0"))
	s := server.New(registry, server.Options{Access: must(server.OpenAccess(rules))})
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	gateway := connect.Options{Client: client.Options{Token: "secret"}}
	db := must(connect.Open(ctx, "ledger://"+l.Addr().String(), gateway))

	events := must(store.Ensure[event](ctx, db, "s", store.Config{AppendTime: true}))
	wantText(t, failure(events.Append(ctx, []event{{Sym: "A"}})), schema.ErrRange, "the time is not set")
	must(events.Append(ctx, []event{{time.Now(), "A"}}))
	check(t, db.Close())
	check(t, s.Shutdown(ctx))
	check(t, registry.Close())
}
