package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"example.com/ledger/wire"
)

// Credentials are Options.Token and Options.TLS for one connection.
type Credentials struct {
	// Tokens are tried in order, until the server accepts one.
	Tokens []string
	TLS    *tls.Config
}

// renewalGrace is how long nodes may refuse a new token, because they do not all reload at the same moment.
const renewalGrace = 20 * time.Second

// A keyring has the newest credentials that could be read.
type keyring struct {
	read func() (Credentials, error) // nil if they never change

	mu      sync.Mutex
	newest  Credentials
	renewed time.Time // when the tokens last changed
}

func (k *keyring) init(o Options) (err error) {
	k.read, k.newest = o.Credentials, Credentials{Tokens: []string{o.Token}, TLS: o.TLS}
	if k.read != nil {
		k.newest, err = k.read()
	}
	return err
}

// current reads the credentials again. With an error, it returns the previous ones.
func (k *keyring) current() (Credentials, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.read == nil {
		return k.newest, nil
	}
	next, err := k.read()
	if err != nil {
		return k.newest, err
	}
	if !slices.Equal(next.Tokens, k.newest.Tokens) {
		k.renewed = time.Now()
	}
	k.newest = next
	return next, nil
}

// isRefused reports whether err is a final refusal of the credential.
func (c *Client) isRefused(err error) bool {
	c.keyring.mu.Lock()
	defer c.keyring.mu.Unlock()
	renewing := len(c.endpoints) > 1 && time.Since(c.keyring.renewed) < renewalGrace
	return errors.Is(err, wire.ErrUnauthorized) && !renewing
}

// connectTo connects with the current credentials.
func (c *Client) connectTo(ctx context.Context, at endpoint) (*link, error) {
	shown, unread := c.keyring.current()
	l, err := c.connectWith(ctx, at, shown)
	if errors.Is(err, wire.ErrUnauthorized) { // a server that has just started may have generated a token meanwhile
		next, _ := c.keyring.current()
		if !slices.Equal(next.Tokens, shown.Tokens) {
			return c.connectWith(ctx, at, next)
		}
	}
	if err != nil && unread != nil {
		err = fmt.Errorf("%w; the credentials could not be read again: %v", err, unread)
	}
	return l, err
}

func (c *Client) connectWith(ctx context.Context, at endpoint, with Credentials) (l *link, err error) {
	at.secure(with.TLS)
	tokens := with.Tokens
	if len(tokens) == 0 {
		tokens = []string{""}
	}
	for _, token := range tokens {
		l, err = c.newLink(ctx, at, token)
		if !errors.Is(err, wire.ErrUnauthorized) {
			break
		}
	}
	return l, err
}
