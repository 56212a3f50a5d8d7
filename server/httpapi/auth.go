package httpapi

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"example.com/ledger/server"
)

// A caller is who sent a request.
type caller struct {
	*server.Principal
	session bool // with the token of a session, which can't append
}

// may reports whether the caller has a role on a stream.
func (c caller) may(role server.Role, stream string) bool {
	return c.Principal != nil && c.check(role, stream) == nil
}

// check is may with the reason for a refusal.
func (c caller) check(role server.Role, stream string) error {
	if c.session && role == server.RoleAppend {
		return fmt.Errorf("%w: a session token may not append to %s", server.ErrAccess, shorten(stream))
	}
	return c.Check(role, stream)
}

var errNoToken = &statusError{
	http.StatusUnauthorized,
	"unauthenticated",
	errors.New("a valid token is missing: send Authorization: Bearer TOKEN"),
}

// authenticate returns who sent a request.
func (h *Handler) authenticate(r *http.Request) (caller, error) {
	if h.o.Authenticate != nil {
		if p := h.o.Authenticate(r); p != nil {
			return caller{Principal: p}, nil
		}
		return caller{}, errNoToken
	}
	if h.o.Access == nil {
		return caller{}, fmt.Errorf("%w; the server admits nobody, because its Options.Access is nil; server.NoAuth "+
			"admits all", errNoToken)
	}
	if p, ok := h.o.Access.Everybody(); ok {
		return caller{Principal: p}, nil
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return caller{}, errNoToken
	}
	token = strings.TrimSpace(token)
	if p, ok := h.o.Access.Token(token); ok {
		return caller{Principal: p}, nil
	}
	if p, ok := h.sessions.find(token); ok {
		return caller{Principal: p, session: true}, nil
	}
	return caller{}, errNoToken
}

// A session's token is what a browser keeps in place of the principal's own.
const (
	sessionTime = 12 * time.Hour
	sessionsMax = 4096
)

// sessions are the tokens of sessions, by their SHA-256.
type sessions struct {
	now func() time.Time

	mu sync.Mutex
	by map[[sha256.Size]byte]session
}

type session struct {
	who     *server.Principal
	expires time.Time
}

func newSessions(now func() time.Time) *sessions {
	return &sessions{now: now, by: make(map[[sha256.Size]byte]session)}
}

// begin makes a token for a principal. The oldest session ends if there are too
// many.
func (s *sessions) begin(who *server.Principal) (token string, expires time.Time) {
	token = rand.Text() + rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	expires = s.now().Add(sessionTime)
	if len(s.by) >= sessionsMax {
		var oldest [sha256.Size]byte
		first := expires
		for key, old := range s.by {
			if old.expires.Before(first) {
				oldest, first = key, old.expires
			}
		}
		delete(s.by, oldest)
	}
	s.by[sha256.Sum256([]byte(token))] = session{who, expires}
	return token, expires
}

func (s *sessions) find(token string) (*server.Principal, bool) {
	key := sha256.Sum256([]byte(token))
	s.mu.Lock()
	defer s.mu.Unlock()
	found, ok := s.by[key]
	if !ok {
		return nil, false
	}
	select {
	case <-found.who.Revoked():
		ok = false
	default:
		ok = s.now().Before(found.expires)
	}
	if !ok {
		delete(s.by, key)
	}
	return found.who, ok
}

// beginSession exchanges a token for that of a session.
func (c *call) beginSession() error {
	if c.who.session {
		return &statusError{http.StatusForbidden, "access", errors.New("a session can't begin another one")}
	}
	token, expires := c.h.sessions.begin(c.who.Principal)
	return c.json(struct {
		Token   string    `json:"token"`
		Expires time.Time `json:"expires"`
	}{token, expires.UTC().Truncate(time.Second)})
}

// json answers with v.
func (c *call) json(v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	c.begin(typeJSON)
	c.buf.Write(append(b, '\n'))
	return c.complete()
}
