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
	"net/http"
	"time"
)

const sessionTime = 12 * time.Hour

// sessions make the tokens that a browser keeps in place of the principal's own. Such a token is the principal's token
// and the session's end, encrypted. So the server stores nothing, and a session outlives a restart but not its
// credential.
type sessions struct {
	now    func() time.Time
	secret func() string // may be nil
	own    string        // the secret, if there is no other
}

func newSessions(secret func() string, now func() time.Time) *sessions {
	return &sessions{now: now, secret: secret, own: rand.Text()}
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
	own     string // the principal's token
	expires time.Time
	now     func() time.Time
}

func (s *session) isExpired() bool { return !s.now().Before(s.expires) }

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
	found := &session{string(plain[timeBytes:]), time.Unix(int64(binary.BigEndian.Uint64(plain)), 0), s.now}
	if found.isExpired() {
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
