package importer

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// serveRoles starts a server with the tokens "admin" and "append", and returns a function that connects.
func serveRoles(t *testing.T) func(token string) *store.Store {
	file := filepath.Join(t.TempDir(), "access")
	var text []byte
	for _, role := range []string{"admin", "append"} {
		text = fmt.Appendf(text, "%s sha256:%x %[1]s *\n", role, sha256.Sum256([]byte(role)))
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	registry := must(server.OpenRegistry(t.TempDir(), server.RegistryOptions{}))
	s := server.New(registry, server.Options{Access: must(server.OpenAccess(file))})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = errors.Join(s.Shutdown(context.Background()), registry.Close()) })
	return func(token string) *store.Store {
		db := must(client.Dial(t.Context(), l.Addr().String(), client.Options{Token: token})).Store()
		t.Cleanup(func() { _ = db.Close() })
		return db
	}
}

func TestResumeWithAppendRole(t *testing.T) {
	const rows = numberedRecords + 100
	ctx, connect, content := t.Context(), serveRoles(t), manyRows(rows)
	o := Options{Paths: []string{filepath.Join(t.TempDir(), "XBTUSD.csv")}, Preset: preset(t, "kraken")}
	if err := os.WriteFile(o.Paths[0], []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	admin := connect("admin")
	must(Into(ctx, admin, "full", o))
	full := must(admin.Open(ctx, "full", store.OpenOptions{}))
	var all []byte
	for found, err := range full.Scan(ctx, store.ScanRequest{}) {
		all = must(must(found, err).AppendRows(all))
	}
	id := sha256.Sum256(fmt.Appendf(nil, "%s%x", wholeFile, sha256.Sum256([]byte(content))))
	width := full.Schema().Width()

	for _, cut := range []int{0, 10} { // how many records of the second batch a restore has left
		name := fmt.Sprint("cut", cut)
		if err := admin.Create(ctx, name, store.Config{Schema: full.Schema()}); err != nil {
			t.Fatal(err)
		}
		s := must(admin.Open(ctx, name, store.OpenOptions{}))
		must(s.Intern(ctx, "sym", "XBTUSD"))
		must(s.AppendWith(ctx, all[:numberedRecords*width],
			stream.AppendOptions{Producer: stream.ProducerID(id[:16]), Number: 1}))
		must(s.Append(ctx, all[numberedRecords*width:][:cut*width]))
		if cut > 0 {
			if _, err := Into(ctx, admin, name, o); !errors.Is(err, errCut) {
				t.Errorf("with the read role: got %v, want errCut", err)
			}
		}
		if cut > 0 {
			r, err := Into(ctx, connect("append"), name, o)
			if r.Appended > 0 || !strings.Contains(fmt.Sprint(err), "the next 100 rows, and --accept overlap") {
				t.Errorf("with the append role: %d appended, %v", r.Appended, err)
			}
			o.acceptsOverlap = true
		}
		if r := must(Into(ctx, connect("append"), name, o)); r.There != numberedRecords || r.Appended != 100 {
			t.Errorf("%s: %d there, %d appended", name, r.There, r.Appended)
		}
	}
}
