package httpapi

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/server"
)

// TestAccess: every resource but those that say otherwise wants a token, and
// requests from other sites or for other hosts are refused.
func TestAccess(t *testing.T) {
	a := newAPI(t, 1)
	a.get("/healthz", "Authorization", "")
	a.get(pathOpenAPI, "Authorization", "")
	for _, credential := range []string{"", "Bearer wrong", "Basic " + token} {
		for _, path := range []string{"/metrics", "/api/v1/streams", recordsPath} {
			a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, path, "",
				"Authorization", credential)
		}
	}
	a.refused(http.StatusMisdirectedRequest, "host", http.MethodGet, "/healthz", "", "Host",
		"ledger.example.com")
	a.refused(http.StatusForbidden, "cross_origin", http.MethodPost, recordsPath, oneTrade, "Content-Type",
		"text/csv", "Sec-Fetch-Site", "cross-site")
	a.refused(http.StatusNotFound, "not_found", http.MethodGet, "/api/v1/streams/none", "")
	a.refused(http.StatusNotFound, "not_found", http.MethodGet, "/api/v1/streams/..%2Ftrades", "")
	a.refused(http.StatusNotFound, "not_found", http.MethodGet, "/api/v2", "")
	a.refused(http.StatusMethodNotAllowed, "method", http.MethodDelete, recordsPath, "")
	a.refused(http.StatusNotAcceptable, "not_acceptable", http.MethodGet, recordsPath, "", "Accept",
		"image/png")
}

// TestSession: a session reads and never appends, and ends.
func TestSession(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{},
		Options{Access: server.TokenAccess(token), Now: func() time.Time { return now }})
	res := a.do(http.MethodPost, "/api/v1/session", "")
	var s struct{ Token string }
	if err := json.NewDecoder(res.Body).Decode(&s); err != nil || s.Token == "" {
		t.Fatalf("%s: %v", res.Status, err)
	}
	a.token = s.Token
	a.get(recordsPath)
	a.refused(http.StatusForbidden, "access", http.MethodPost, recordsPath, oneTrade, "Content-Type",
		"text/csv")
	a.refused(http.StatusForbidden, "access", http.MethodPost, "/api/v1/session", "")
	a.h.sessions.now = func() time.Time { return now.Add(sessionTime) }
	a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, recordsPath, "")
}

// TestEndedSession: a sign-out ends one session, and outlasts a restart.
func TestEndedSession(t *testing.T) {
	const path = "/api/v1/session"
	o := Options{Access: server.TokenAccess(token), SessionSecret: func() string { return "kept" },
		EndedSessionsDir: filepath.Join(t.TempDir(), "ended")}
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, o)
	a.refused(http.StatusBadRequest, "invalid", http.MethodDelete, path, "")
	ended, other := sessionOf(a), sessionOf(a)
	a.token = ended
	if res := a.do(http.MethodDelete, path, ""); res.StatusCode != http.StatusOK {
		t.Fatal(res.Status)
	}
	for _, a := range []*api{a, serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, o)} {
		a.token = ended
		a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, recordsPath, "")
		a.token = other
		a.get(recordsPath)
	}
}

func sessionOf(a *api) string {
	a.t.Helper()
	var s struct{ Token string }
	if err := json.NewDecoder(a.do(http.MethodPost, "/api/v1/session", "").Body).Decode(&s); err != nil {
		a.t.Fatal(err)
	}
	return s.Token
}

func TestExpiryEndsATail(t *testing.T) {
	var late atomic.Int64
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, Options{Access: server.TokenAccess(token),
		Now: func() time.Time { return time.Now().Add(time.Duration(late.Load())) }})
	reader := *a
	reader.token = sessionOf(a)
	next := reader.events(tradesPath + "/tail")
	next() // the start
	late.Store(int64(sessionTime))
	a.do(http.MethodPost, recordsPath, oneTrade, "Content-Type", "text/csv")
	if e := next(); e.name != "error" || !strings.Contains(e.data, "unauthenticated") {
		t.Errorf("an expired session gets %+v", e)
	}
}

func TestNewSecretEndsSessions(t *testing.T) {
	var secret atomic.Value
	secret.Store("first")
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, Options{Access: server.TokenAccess(token),
		SessionSecret: func() string { return secret.Load().(string) }})
	a.token = sessionOf(a)
	a.get(recordsPath)
	secret.Store("second")
	a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, recordsPath, "")
}

// An idle page must not fill the log. Its reads of records, its failures and all requests of programs have their line.
func TestPollsAreNotLogged(t *testing.T) {
	var log strings.Builder
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	h := New(a.h.registry, Options{Access: server.TokenAccess(token), Logger: slog.New(slog.NewTextHandler(&log, nil))})
	defer h.Close()
	session, _ := h.sessions.begin(token)
	for _, c := range []struct {
		token, path string
		isLogged    bool
	}{
		{session, tradesPath, false}, {session, "/api/v1/streams", false},
		{session, recordsPath, true}, {session, "/api/v1/streams/none", true}, {token, tradesPath, true},
	} {
		log.Reset()
		r := httptest.NewRequest(http.MethodGet, a.url+c.path, nil)
		r.Header.Set("Authorization", "Bearer "+c.token)
		h.ServeHTTP(httptest.NewRecorder(), r)
		if (log.Len() > 0) != c.isLogged {
			t.Errorf("%+v: the log has %q", c, &log)
		}
	}
}

// TestSessionAfterRestart: a session needs the same secret and its credential, and nothing else of its server.
func TestSessionAfterRestart(t *testing.T) {
	start := func(secret, token string) *api {
		o := Options{Access: server.TokenAccess(token), SessionSecret: func() string { return secret }}
		return serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, o)
	}
	lasting, passing := sessionOf(start("kept", token)), sessionOf(start("", token))
	for _, c := range []struct {
		secret, token, session string
		want                   int
	}{
		{"kept", token, lasting, http.StatusOK},
		{"kept", token, lasting[:len(lasting)-4], http.StatusUnauthorized},
		{"kept", "replaced", lasting, http.StatusUnauthorized},
		{"other", token, lasting, http.StatusUnauthorized},
		{"", token, passing, http.StatusUnauthorized},
	} {
		a := start(c.secret, c.token)
		a.token = c.session
		if got := a.do(http.MethodGet, recordsPath, "").StatusCode; got != c.want {
			t.Errorf("%+v: status %d", c, got)
		}
	}
}

// TestCheckHost: names of this machine pass, and those that were listed.
func TestCheckHost(t *testing.T) {
	for host, want := range map[string]bool{
		"localhost": true, "LOCALHOST:80": true, "127.0.0.1:7480": true, "[::1]:7480": true,
		"::1": true, "127.9.9.9": true,
		"ledger.test:7480": true, "Ledger.Test.": true,
		"evil.test": false, "10.0.0.1": false, "localhost.evil.test": false, "": false,
	} {
		if err := CheckHost(&http.Request{Host: host}, []string{"ledger.test"}); (err == nil) != want {
			t.Errorf("CheckHost(%q) = %v", host, err)
		}
	}
	if err := CheckHost(&http.Request{Host: "any.test"}, []string{"*"}); err != nil {
		t.Error(err)
	}
}

// A deadlines remembers the last deadlines that a handler has set.
type deadlines struct {
	*httptest.ResponseRecorder
	read, write time.Time
	set         int
}

func (d *deadlines) SetReadDeadline(t time.Time) error  { d.read = t; d.set++; return nil }
func (d *deadlines) SetWriteDeadline(t time.Time) error { d.write = t; d.set++; return nil }

// TestDeadlinesEnd: the next request on a connection doesn't inherit a deadline.
func TestDeadlinesEnd(t *testing.T) {
	a := newAPI(t, 10)
	for method, body := range map[string]string{http.MethodGet: "", http.MethodPost: oneTrade} {
		r := httptest.NewRequest(method, recordsPath, strings.NewReader(body))
		r.Host = "localhost"
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set("Content-Type", typeCSV)
		w := &deadlines{ResponseRecorder: httptest.NewRecorder()}
		a.h.ServeHTTP(w, r)
		if w.Code != http.StatusOK || w.set == 0 || !w.read.IsZero() || !w.write.IsZero() {
			t.Errorf("%s: %d, %d deadlines set, left are %v and %v", method, w.Code, w.set, w.read, w.write)
		}
	}
}
