package httpapi

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"time"
)

const sessionTime = 12 * time.Hour

// sessions make the tokens that a browser keeps in place of the principal's own. Such a token is the principal's token
// and the session's end, encrypted. So the server stores only which sessions have ended early, and a session outlives a
// restart but not its credential.
type sessions struct {
	now    func() time.Time
	secret func() string // may be nil
	own    string        // the secret, if there is no other
	ended  endedSessions
}

func newSessions(o Options) *sessions {
	return &sessions{now: o.Now, secret: o.SessionSecret, own: rand.Text(), ended: endedSessions{dir: o.EndedSessionsDir}}
}

// cipher returns the cipher of the present secret.
func (s *sessions) cipher() cipher.AEAD {
	secret := s.own
	if s.secret != nil {
		secret = cmp.Or(s.secret(), s.own)
	}
	// The prefix keeps the key apart from the hash of a token, which an access file has.
	key := sha256.Sum256([]byte("ledger sessions\n" + secret))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // the key has a valid length
	}
	sealer, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // the block is that of AES
	}
	return sealer
}

// begin returns the token of a session for a principal's own token.
func (s *sessions) begin(own string) (token string, expires time.Time) {
	expires = s.now().Add(sessionTime).Truncate(time.Second)
	plain := append(binary.BigEndian.AppendUint64(nil, uint64(expires.Unix())), own...)
	return base64.RawURLEncoding.EncodeToString(s.cipher().Seal(nil, nil, plain, nil)), expires
}

// A session is what the token of a session holds.
type session struct {
	id      string // the hash of the decoded token, because several texts decode to the same bytes
	own     string // the principal's token
	expires time.Time
	of      *sessions
}

func (s *session) hasEnded() bool { return !s.of.now().Before(s.expires) || s.of.ended.has(s.id) }

// find returns nil if token is not that of a current session.
func (s *sessions) find(token string) *session {
	const timeBytes = 8
	sealed, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil {
		return nil
	}
	plain, err := s.cipher().Open(nil, nil, sealed, nil)
	if err != nil || len(plain) < timeBytes {
		return nil
	}
	found := &session{
		id:      fmt.Sprintf("%x", sha256.Sum256(sealed)),
		own:     string(plain[timeBytes:]),
		expires: time.Unix(int64(binary.BigEndian.Uint64(plain)), 0),
		of:      s,
	}
	if found.hasEnded() {
		return nil
	}
	return found
}

// beginSession exchanges a token for that of a session.
func (c *call) beginSession() error {
	if c.who.session != nil {
		return &statusError{http.StatusForbidden, "access", errors.New("a session can't begin another one")}
	}
	token, expires := c.h.sessions.begin(bearerOf(c.r))
	return c.json(struct {
		Token   string    `json:"token"`
		Expires time.Time `json:"expires"`
	}{token, expires.UTC()})
}

// endSession ends the session whose token the request has.
func (c *call) endSession() error {
	if c.who.session == nil {
		return badRequest("the request has no session token, so there is no session to end")
	}
	if err := c.h.sessions.ended.add(c.who.session, c.who.Name()); err != nil {
		return err
	}
	return c.json(struct{}{})
}
