package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"example.com/ledger/server"
)

// A caller is who sent a request.
type caller struct {
	*server.Principal
	session *session // nil with the principal's own token; a session can't append
}

// may reports whether the caller has a role on a stream.
func (c caller) may(role server.Role, stream string) bool {
	return c.Principal != nil && c.check(role, stream) == nil
}

// check is may with the reason for a refusal.
func (c caller) check(role server.Role, stream string) error {
	if c.session != nil && c.session.hasEnded() { // during a long answer, such as a tail
		return errNoToken
	}
	if c.session != nil && role == server.RoleAppend {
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
	token := bearerOf(r)
	if token == "" {
		return caller{}, errNoToken
	}
	session := h.sessions.find(token)
	if session != nil {
		token = session.own
	}
	if p, ok := h.o.Access.Token(token); ok {
		return caller{Principal: p, session: session}, nil
	}
	return caller{}, errNoToken
}

// bearerOf returns a request's token, or "".
func bearerOf(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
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
