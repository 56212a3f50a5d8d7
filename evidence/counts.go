package evidence

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// A proof can show that the audit log has a string, but not that it has none. So a checkpoint also states how many
// strings each field has, and a proof from which one was removed fails.
//
// The counts are in a signature line of their own, with another key ID, and not in the text of the note. Readers of
// signed notes ignore such a line, so checkpoints and proofs stay valid for programs that do not know it.

const countsLabel = "ledger-strings "

// countsKeyID returns the key ID of the line in which a key signs the counts.
func countsKeyID(public string) uint32 {
	sum := sha256.Sum256([]byte(countsLabel + public))
	return binary.BigEndian.Uint32(sum[:])
}

// countsMessage returns what that line signs. It cannot be taken for a checkpoint, which starts with "ledger/".
func countsMessage(counts, body []byte) []byte {
	return fmt.Appendf(nil, "%s%s\n%s", countsLabel, counts, body)
}

// A countSigner is a note.Signer whose signature is an Ed25519 signature followed by the counts as text.
type countSigner struct {
	key    Key
	counts []uint64
}

func (s countSigner) Name() string    { return s.key.Signer.Name() }
func (s countSigner) KeyHash() uint32 { return countsKeyID(s.key.Public) }

func (s countSigner) Sign(body []byte) ([]byte, error) {
	words := make([]string, len(s.counts))
	for i, n := range s.counts {
		words[i] = strconv.FormatUint(n, 10)
	}
	text := []byte(strings.Join(words, " "))
	signature, err := s.key.Signer.Sign(countsMessage(text, body))
	return fmt.Appendf(nil, "%s%s", signature, text), err
}

// A countVerifier is the note.Verifier for a countSigner. It stores the text of valid counts in found.
type countVerifier struct {
	note.Verifier
	id    uint32
	found *string
}

func (v countVerifier) KeyHash() uint32 { return v.id }

func (v countVerifier) Verify(body, signature []byte) bool {
	if len(signature) < ed25519.SignatureSize {
		return false
	}
	text := signature[ed25519.SignatureSize:]
	if !v.Verifier.Verify(countsMessage(text, body), signature[:ed25519.SignatureSize]) {
		return false
	}
	*v.found = string(text)
	return true
}

// stringCounts returns how many strings each field has in the checkpoint's audit log, by the field's index in
// the stored records. It returns nil if none of the keys has signed that.
func (c Checkpoint) stringCounts(keys PublicKeys) ([]uint64, error) {
	var text string
	known, err := keys.verifiersWith(func(public string, v note.Verifier) note.Verifier {
		return countVerifier{v, countsKeyID(public), &text}
	})
	if err != nil {
		return nil, err
	}
	_, err = note.Open([]byte(c.note), known)
	if errors.As(err, new(*note.UnverifiedNoteError)) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the checkpoint's counts of strings were changed after they were signed: %w",
			ErrSignature, err)
	}
	var counts []uint64
	for word := range strings.FieldsSeq(text) {
		n, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return nil, malformed("the checkpoint's counts of strings: %w", err)
		}
		counts = append(counts, n)
	}
	return counts, nil
}

// stringCounts returns the counts for the draft's checkpoint, or nil before the first schema is logged.
func (d *draft) stringCounts() []uint64 {
	if d.history == nil {
		return nil
	}
	var counts []uint64
	for _, f := range d.history.Newest().Stored.Fields() {
		field := d.history.Original(f.Name)
		counts = append(counts, uint64(len(d.t.audit.strings[field])+d.strings[field]))
	}
	return counts
}

// checkStrings checks that the record has every string that the checkpoint has for its values, and sets Codes
// and Uncertain.
func (r *Record) checkStrings(c Checkpoint, keys PublicKeys) error {
	counts, err := c.stringCounts(keys)
	if err != nil {
		return err
	}
	for i, f := range r.Schema.Fields() {
		code := r.Schema.Uint(r.Row, i)
		if _, has := r.Strings[f.Name]; has || code == 0 || r.Schema.MemberOf(i).Kind.IsID() {
			continue
		}
		switch {
		case i >= len(counts):
			// Each code up to this one would have an audit entry, after those of the start and the schema.
			if f.Scale == 0 && code <= uint64(c.AuditSize-2) {
				r.Uncertain = append(r.Uncertain, f.Name)
			}
		case code <= counts[i]:
			return tampered("the proof lacks the string for code %d of the field %s", code, f.Name)
		case counts[i] > 0:
			r.Codes = append(r.Codes, f.Name)
		}
	}
	return nil
}
