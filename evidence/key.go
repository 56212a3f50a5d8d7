package evidence

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/mod/sumdb/note"
)

// A Signer signs checkpoints with Ed25519. Implement it to keep the private key in an HSM.
type Signer = note.Signer

// A Key is a Signer and its public key, in the form that GenerateKey returns.
type Key struct {
	Signer Signer
	Public string
}

// KeyNameMax bounds the name of a key, in bytes.
const KeyNameMax = 128

const privatePrefix = "PRIVATE+KEY+"

// GenerateKey returns a new key pair in the text form of signed notes. The name appears in signatures.
func GenerateKey(name string) (private, public string, err error) {
	bad := func(r rune) bool { return r == '+' || r == unicode.ReplacementChar || r == ' ' || !unicode.IsPrint(r) }
	if name == "" || len(name) > KeyNameMax || strings.ContainsFunc(name, bad) {
		return "", "", malformed("the key name %q must have 1 to %d bytes, and no space or plus sign", name, KeyNameMax)
	}
	return note.GenerateKey(rand.Reader, name)
}

// ParseKey reads a private key. Its errors never contain the text.
func ParseKey(text []byte) (Key, error) {
	lines, err := plainLines("private key", text)
	if err != nil {
		return Key{}, err
	}
	if _, err := note.NewVerifier(lines[0]); err == nil {
		return Key{}, malformed("this is a public key; signing needs the private key")
	}
	signer, err := note.NewSigner(lines[0])
	if err != nil || len(lines) > 1 {
		return Key{}, malformed("a private key is one line that starts with %s, as ledgerctl evidence keygen writes it",
			privatePrefix)
	}
	// NewSigner has checked the form: PRIVATE+KEY+name+hash+base64(algorithm, seed).
	seed, _ := base64.StdEncoding.DecodeString(strings.SplitN(lines[0], "+", 5)[4])
	public, err := note.NewEd25519VerifierKey(signer.Name(), ed25519.NewKeyFromSeed(seed[1:]).Public().(ed25519.PublicKey))
	return Key{Signer: signer, Public: public}, err
}

func (k Key) validate() error {
	v, err := note.NewVerifier(k.Public)
	if err != nil || k.Signer == nil || v.Name() != k.Signer.Name() || v.KeyHash() != k.Signer.KeyHash() {
		return fmt.Errorf("%w: Key.Public is not the public key of Key.Signer", ErrKey)
	}
	return nil
}

// PublicKeys are the keys that a verifier trusts.
type PublicKeys []string

// ParsePublicKeys reads one key per line. It skips blank lines and lines that start with #.
func ParsePublicKeys(text []byte) (PublicKeys, error) {
	lines, err := plainLines("public key", text)
	if err != nil {
		return nil, err
	}
	var keys PublicKeys
	for i, line := range lines {
		if line == "" || line[0] == '#' {
			continue
		}
		if strings.HasPrefix(line, privatePrefix) {
			return nil, malformed("line %d is a private key; verifying needs only the public key", i+1)
		}
		if _, err := note.NewVerifier(line); err != nil {
			return nil, malformed("line %d is not a public key of the form NAME+HASH+KEY", i+1)
		}
		keys = append(keys, line)
	}
	if len(keys) == 0 {
		return nil, malformed("there is no public key")
	}
	return keys, nil
}

// verifiers accepts a key that is listed twice, which note.VerifierList calls ambiguous.
func (keys PublicKeys) verifiers() (note.Verifiers, error) {
	return keys.verifiersWith(func(_ string, v note.Verifier) note.Verifier { return v })
}

func (keys PublicKeys) verifiersWith(wrap func(key string, v note.Verifier) note.Verifier) (note.Verifiers, error) {
	var list []note.Verifier
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		v, err := note.NewVerifier(key)
		if err != nil {
			return nil, malformed("a public key is not of the form NAME+HASH+KEY")
		}
		list = append(list, wrap(key, v))
	}
	return note.VerifierList(list...), nil
}

// changed returns the keys after an audit entry.
func (keys PublicKeys) changed(e Entry) PublicKeys {
	return slices.Concat(keys, e.AddKeys).without(e.RetireKeys)
}

func (keys PublicKeys) without(others PublicKeys) PublicKeys {
	return slices.DeleteFunc(slices.Clone(keys), func(k string) bool { return slices.Contains(others, k) })
}
