package httpapi

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

const (
	token    = "secret"
	capacity = 4096 // of the streams in these tests
	begin    = int64(1_791_797_400) * int64(time.Second)
)

// tradeSchema has a field that JSON's numbers can't hold.
func tradeSchema(t testing.TB) *schema.Schema {
	t.Helper()
	s, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "px", Kind: schema.I64, Scale: 2}, schema.Field{Name: "qty", Kind: schema.I32},
		schema.Field{Name: "id", Kind: schema.U64}, schema.Field{Name: "sym", Kind: schema.U16})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// trades are n records from number first on, a second apart.
func trades(t testing.TB, s *schema.Schema, first, n int) []byte {
	t.Helper()
	b := make([]byte, n*s.Width())
	for i := range n {
		rec, k := b[i*s.Width():(i+1)*s.Width()], int64(first+i)
		schema.PutTime(rec, begin+k*int64(time.Second))
		for field, v := range []int64{6_400_000 + k%100, 1 + k%7, -1 - k, k % 3} {
			if err := s.PutBits(rec, field, v); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b
}

// newRoot makes a directory with the stream "trades" of n records.
func newRoot(t testing.TB, n int) string {
	t.Helper()
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "trades"),
		stream.Options{Schema: tradeSchema(t), Capacity: capacity, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; at < n; at += capacity {
		if _, _, err := s.Append(trades(t, s.Schema(), at, min(capacity, n-at))); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return root
}

// An api is a server under test and a client of it.
type api struct {
	t     testing.TB
	h     *Handler
	url   string
	token string
}

func serveRoot(t testing.TB, root string, ro server.RegistryOptions, o Options) *api {
	t.Helper()
	ro.Stream.WriteStallTimeout = poll.Patience // a busy machine is no stalled disk
	r, err := server.OpenRegistry(root, ro)
	if err != nil {
		t.Fatal(err)
	}
	h := New(r, o)
	srv := httptest.NewServer(h)
	t.Cleanup(func() {
		h.Close()
		srv.Close()
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	return &api{t, h, srv.URL, token}
}

// newAPI serves a stream of n records, with a token that may do everything.
func newAPI(t testing.TB, n int) *api {
	t.Helper()
	return serveRoot(t, newRoot(t, n), server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
}

// do sends a request; header has names and values in turn.
func (a *api) do(method, path, body string, header ...string) *http.Response {
	a.t.Helper()
	r, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, strings.NewReader(body))
	if err != nil {
		a.t.Fatal(err)
	}
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	for i := 0; i < len(header); i += 2 {
		if header[i] == "Host" {
			r.Host = header[i+1]
		}
		r.Header.Set(header[i], header[i+1])
	}
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = res.Body.Close() })
	return res
}

// get returns the body of an answer that is 200.
func (a *api) get(path string, header ...string) string {
	a.t.Helper()
	res := a.do(http.MethodGet, path, "", header...)
	b, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		a.t.Fatalf("GET %s: %s, %v: %s", path, res.Status, err, b)
	}
	return string(b)
}

// refused sends a request that must fail with that status and code.
func (a *api) refused(status int, code, method, path, body string, header ...string) problem {
	a.t.Helper()
	res := a.do(method, path, body, header...)
	var p problem
	if err := json.NewDecoder(res.Body).Decode(&p); err != nil || res.StatusCode != status || p.Code != code ||
		p.Detail == "" {
		a.t.Fatalf("%s %s: %s %+v, %v; want %d %s", method, path, res.Status, p, err, status, code)
	}
	if got := res.Header.Get("Content-Type"); got != "application/problem+json" {
		a.t.Fatalf("%s %s: an error of type %s", method, path, got)
	}
	return p
}

// rows is an answer of rows.
type rows struct {
	Stream   string
	ID       string
	Rows     []map[string]any
	Gaps     []struct{ From, To, Reason string }
	Next     *string
	Complete bool
}

func (a *api) rows(path string) rows {
	a.t.Helper()
	var r rows
	if err := json.Unmarshal([]byte(a.get(path)), &r); err != nil {
		a.t.Fatalf("GET %s: %v", path, err)
	}
	return r
}

// damaged is the segment that damage changes. Journals may still hold the last four of
// a stream, whose records are then read from there.
const damaged = 8

// damage changes bytes in the middle of a sealed segment.
func damage(t testing.TB, dir string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(files) <= damaged {
		t.Fatalf("too few segments in %s: %v", dir, err)
	}
	name := files[damaged]
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for i := len(b) / 4; i < len(b)*3/4; i++ {
		b[i] ^= 0x55
	}
	if err := os.WriteFile(name, b, 0o640); err != nil {
		t.Fatal(err)
	}
}
