package transport

// Without TLS, nodes prove to each other that they have the cluster's secret, and never send it:
//
//	caller:   hello, with a nonce
//	acceptor: an answer with a challenge: its own nonce, and its proof
//	caller:   its proof
//	acceptor: the usual answer
//
// The acceptor proves first, because a stranger may listen at the address of a node that is down. A proof covers the
// whole hello, which names the node that is meant, so that stranger cannot pass the connection on to another node.

import (
	"bufio"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
)

// ErrSecret means that two nodes without TLS do not have the same secret.
var ErrSecret = errors.New("the nodes do not share a secret; copy .cluster/secret from a member's directory to the " +
	"same place in the other node's, with mode 0600")

// refusedSecret is also what a release without secrets shows.
const refusedSecret = "the cluster's secret is required"

// A challenge is the acceptor's part of the proof.
type challenge struct {
	Cluster string `json:"cluster"`
	Node    uint64 `json:"node"`
	Nonce   string `json:"nonce"`
	Proof   []byte `json:"proof"`
}

// The two ends sign different texts, so that one's proof is of no use to the other.
const (
	byAcceptor = "acceptor"
	byCaller   = "caller"
)

func prove(secret, by, nonce string, hello []byte) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	_, _ = fmt.Fprintf(mac, "%s %q %s", by, nonce, hello) // a hash never fails
	return mac.Sum(nil)
}

// secrets are Config.Secret and Config.Offered as they are now.
type secrets struct{ required, offered string }

// secret returns what connections prove. With TLS, the certificates take its place.
func (t *Transport) secret() secrets {
	if t.tls.Load() != nil {
		return secrets{}
	}
	return *t.secrets.Load()
}

// OfferSecret sets Config.Offered of a node that has no secret.
func (t *Transport) OfferSecret(secret string) { t.secrets.Store(&secrets{offered: secret}) }

// RequireSecret makes the offered secret the one that all must prove, and ends the incoming connections that have not.
func (t *Transport) RequireSecret() {
	t.secrets.Store(&secrets{required: t.secrets.Load().offered})
	t.mu.Lock()
	defer t.mu.Unlock()
	for c, isUnproven := range t.conns {
		if isUnproven {
			_ = c.Close()
		}
	}
}

// admit lets a caller prove that it has the secret. raw is the accepted connection below c, and said is the caller's
// hello as it has arrived.
func (t *Transport) admit(raw net.Conn, c io.Writer, r *bufio.Reader, h *hello, said []byte) error {
	known := t.secret()
	secret := known.required
	if secret == "" && h.Demands {
		secret = known.offered
	}
	if secret == "" {
		return nil
	}
	if h.Nonce != "" {
		nonce := rand.Text()
		own := challenge{t.self.Cluster, t.self.Node, nonce, prove(secret, byAcceptor, nonce, said)}
		if err := writeJSON(c, answer{Challenge: &own}); err != nil {
			return err
		}
		proof, err := readFrame(r, sha256.Size)
		if err != nil {
			return err
		}
		if hmac.Equal(proof, prove(secret, byCaller, nonce, said)) {
			t.mu.Lock()
			t.conns[raw] = false
			t.mu.Unlock()
			h.From.HasSecret = h.Kind == kindRequest
			if known.required == "" && h.From.Cluster != "" { // a node that has yet to join may have been given any file
				t.config.OfferInUse()
			}
			return nil
		}
	}
	_ = writeJSON(c, answer{Refused: refusedSecret}) // the connection ends anyway
	return ErrSecret
}

// respond checks the acceptor's first answer to the hello in said. If that is a challenge, respond sends the caller's
// proof, and reads the second answer.
func (t *Transport) respond(c *outgoing, said []byte) error {
	known, asked := t.secret(), c.answer.Challenge
	if asked == nil {
		harmless := c.answer.Refused == refusedOther || c.answer.Refused == refusedTLS
		if known.required != "" && !harmless { // a stranger could say that this node was removed
			return ErrSecret
		}
		return nil
	}
	if t.self.Cluster != "" && asked.Cluster != t.self.Cluster {
		return ErrOther
	}
	secret := cmp.Or(known.required, known.offered)
	if secret == "" && t.config.FindSecret != nil {
		secret = t.config.FindSecret(asked.Cluster, asked.Node)
	}
	if secret == "" || !hmac.Equal(asked.Proof, prove(secret, byAcceptor, asked.Nonce, said)) {
		_ = writeFrame(c.Conn, nil) // so that the other node logs the cause
		return ErrSecret
	}
	if err := writeFrame(c.Conn, prove(secret, byCaller, asked.Nonce, said)); err != nil {
		return err
	}
	if known.required == "" && known.offered != "" {
		t.config.OfferInUse()
	}
	c.answer = answer{}
	return readJSON(c.r, &c.answer)
}
