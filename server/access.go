package server

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"path"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/secret"
	"example.com/ledger/partition"
	"example.com/ledger/wire"
)

// A Role is what a principal may do with a stream; a set of them is their sum.
type Role uint8

// The roles. Admin includes the others.
const (
	RoleRead   Role = 1 << iota // read records, settings, figures; commit own consumers
	RoleAppend                  // append records
	RoleAdmin                   // all of it: holds, resets, verify, changes of a stream
)

// ErrAccess: the principal may not do that with the stream.
var ErrAccess = wire.ErrAccess

// A Principal is somebody who has shown a credential. It stays the same object as
// long as the credential is valid, and follows changes of its rules.
type Principal struct {
	name   string
	rules  atomic.Pointer[[]rule]
	ctx    context.Context // ends when the credential is no longer valid
	revoke context.CancelFunc
	access *Access // that defines the principal; nil without an access file

	outputs sync.Map // has the *framing.Writer of each connection as a key

	mu      sync.Mutex
	permits map[*permit]struct{}
}

type rule struct {
	roles Role
	globs []string // of streams' names
}

func newPrincipal(name string, rules ...rule) *Principal {
	p := &Principal{name: name, permits: make(map[*permit]struct{})}
	p.ctx, p.revoke = context.WithCancel(context.Background())
	p.rules.Store(&rules)
	return p
}

// Anonymous returns the principal of a server without credentials: it may read
// everything.
func Anonymous() *Principal { return newPrincipal("anonymous", rule{RoleRead, []string{"*"}}) }

// Name returns the principal's name, as the access file gives it.
func (p *Principal) Name() string { return p.name }

// may reports whether the principal has the role on the stream of that name.
func (p *Principal) may(role Role, stream string) bool {
	stream, _, _ = partition.SplitName(stream) // the rules for a set apply to its partitions
	for _, r := range *p.rules.Load() {
		if r.roles&(role|RoleAdmin) == 0 {
			continue
		}
		for _, g := range r.globs {
			if ok, _ := path.Match(g, stream); ok {
				return true
			}
		}
	}
	return false
}

// Revoked is closed when the principal's credential is no longer valid: its
// connections end then.
func (p *Principal) Revoked() <-chan struct{} { return p.ctx.Done() }

// afterRevoked calls f in a goroutine of its own once the credential is no longer valid.
// stop is that of context.AfterFunc.
func (p *Principal) afterRevoked(f func()) (stop func() bool) { return context.AfterFunc(p.ctx, f) }

// silence ends the responses on the principal's connections. A refusal would be final for a request in progress.
// Without one, the client reconnects, and continues if it has a new credential.
func (p *Principal) silence() {
	for out := range p.outputs.Range {
		out.(*framing.Writer).End()
	}
}

// Access is who may do what: tokens and certificates, each with a principal. Its
// methods may be called from any number of goroutines.
//
// A file of it has a line for each credential, with as many spaces as one likes:
//
//	PRINCIPAL cert|sha256:HEX ROLES GLOB…
//
// HEX is the SHA-256 of a token's text; cert is a client certificate whose one URI
// name is ledger:PRINCIPAL. ROLES are read, append and admin, with commas between
// them, and hold for the streams whose names match a GLOB. A # at the start of a line
// or after white space starts a comment. A principal may have several lines; its rules add up.
type Access struct {
	path string // "" if there is no file
	open bool   // see NoAuth
	read func(path string) (names map[string]string, rules map[string][]rule, err error)

	mu    sync.Mutex
	known map[string]*Principal // by credential: cert:NAME or sha256:HEX
	rules map[string][]rule     // by principal
}

// OpenAccess reads an access file. On Unix others than its owner must not have
// any rights to it.
func OpenAccess(path string) (*Access, error) {
	return openAccess(&Access{path: path, read: readAccess})
}

// OpenTokenAccess is TokenAccess for the token in a file, which Reload reads again. See ReadToken.
func OpenTokenAccess(path string) (*Access, error) {
	return openAccess(&Access{path: path, read: readTokenAccess})
}

func openAccess(a *Access) (*Access, error) {
	a.known = make(map[string]*Principal)
	if err := a.Reload(); err != nil {
		return nil, err
	}
	return a, nil
}

// TokenAccess returns the access of one token, which may do everything.
func TokenAccess(token string) *Access {
	admin := newPrincipal("admin", rule{RoleAdmin, []string{"*"}})
	return &Access{known: map[string]*Principal{tokenKey(token): admin}}
}

// NoAuth returns the access of a server without credentials: anybody who connects may read every stream.
func NoAuth() *Access { return &Access{open: true} }

// Everybody returns the principal of a client without a credential, or false unless the access is NoAuth.
func (a *Access) Everybody() (*Principal, bool) {
	if !a.open {
		return nil, false
	}
	return Anonymous(), true
}

func tokenKey(token string) string {
	sum := sha256.Sum256([]byte(token))
	return "sha256:" + hex.EncodeToString(sum[:])
}

// Token returns who has the token, or false. It takes as long for a wrong token as
// for a right one.
func (a *Access) Token(token string) (*Principal, bool) { return a.find(tokenKey(token)) }

// Certificate returns the principal of a verified client certificate whose URI
// name is ledger:NAME, or false.
func (a *Access) Certificate(name string) (*Principal, bool) { return a.find("cert:" + name) }

// Len returns the number of credentials. With none, no client can connect.
func (a *Access) Len() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.known)
}

func (a *Access) find(credential string) (*Principal, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p, ok := a.known[credential]
	return p, ok
}

// Reload reads the file again. Principals whose credential is still there get
// their new rules; the others are revoked. After an error all is as before.
func (a *Access) Reload() error {
	if a.path == "" {
		return nil
	}
	names, rules, err := a.read(a.path)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rules = rules
	for credential, p := range a.known {
		if names[credential] != p.name {
			p.silence()
			p.revoke()
			p.setRules(nil)
			delete(a.known, credential)
		}
	}
	for credential, name := range names {
		own := rules[name]
		if p := a.known[credential]; p != nil {
			p.setRules(own)
		} else {
			a.known[credential] = newPrincipal(name, own...)
			a.known[credential].access = a
		}
	}
	return nil
}

// ReadToken reads a token from a file that SaveToken or an operator made: its
// text without white space around it.
func ReadToken(path string) (string, error) { return secret.ReadToken(path) }

// NewToken returns a token of 256 random bits.
func NewToken() string {
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails
	return base64.RawURLEncoding.EncodeToString(secret[:])
}

// SaveToken puts a token into a file that only its owner can read, in place of one
// that is there.
func SaveToken(path, token string) error { return secret.Save(path, token) }
