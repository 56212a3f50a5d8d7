package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
)

// A Hash is a SHA-256 hash in a Merkle tree.
type Hash = tlog.Hash

// sizeMax bounds the trees, well below where package tlog overflows.
const sizeMax = 1 << 60

// A Checkpoint commits to a prefix of a stream's records and of its audit log. Parsing one does not check
// its signatures: Verify does.
type Checkpoint struct {
	Stream     [16]byte
	Generation int   // starts at 1; see Log.NewGeneration
	Size       int64 // records, counted from the first one of the generation
	Root       Hash
	AuditSize  int64
	AuditRoot  Hash

	note string
}

// Origin is the first line of the checkpoint: ledger/ID/GENERATION.
func (c Checkpoint) Origin() string { return fmt.Sprintf("ledger/%x/%d", c.Stream, c.Generation) }

// String returns the signed note, which is what to keep in a file.
func (c Checkpoint) String() string { return c.note }

// IsZero reports whether c is the zero Checkpoint.
func (c Checkpoint) IsZero() bool { return c == Checkpoint{} }

// MarshalText returns the signed note.
func (c Checkpoint) MarshalText() ([]byte, error) { return []byte(c.note), nil }

// UnmarshalText is ParseCheckpoint, but an empty text gives the zero Checkpoint.
func (c *Checkpoint) UnmarshalText(text []byte) (err error) {
	if *c = (Checkpoint{}); len(text) > 0 {
		*c, err = ParseCheckpoint(text)
	}
	return err
}

// Compare orders the checkpoints of one stream from older to newer.
func (c Checkpoint) Compare(d Checkpoint) int {
	return cmp.Or(cmp.Compare(c.Generation, d.Generation), cmp.Compare(c.Size, d.Size),
		cmp.Compare(c.AuditSize, d.AuditSize))
}

// body returns the text that is signed.
func (c Checkpoint) body() string {
	return fmt.Sprintf("%s\n%d\n%v\naudit %d %v\n", c.Origin(), c.Size, c.Root, c.AuditSize, c.AuditRoot)
}

// signed signs c with each key. If there are counts, each key also signs them: see counts.go.
func (c Checkpoint) signed(keys []Key, counts ...uint64) (Checkpoint, error) {
	var signers []note.Signer
	for _, k := range keys {
		signers = append(signers, k.Signer)
	}
	if len(counts) > 0 {
		for _, k := range keys {
			signers = append(signers, countSigner{k, counts})
		}
	}
	b, err := note.Sign(&note.Note{Text: c.body()}, signers...)
	if err != nil {
		return Checkpoint{}, fmt.Errorf("sign: %w", err)
	}
	c.note = string(b)
	for _, k := range keys { // a faulty signer must not put an invalid checkpoint in the log
		if _, err := c.Verify(PublicKeys{k.Public}); err != nil {
			return Checkpoint{}, err
		}
	}
	return c, nil
}

// Verify checks that at least one of the keys has signed the checkpoint, and returns the names of those
// that have. The error is ErrSignature, or ErrMalformed for a bad key.
func (c Checkpoint) Verify(keys PublicKeys) (signers []string, err error) {
	known, err := keys.verifiers()
	if err != nil {
		return nil, err
	}
	n, err := note.Open([]byte(c.note), known)
	if unknown, ok := errors.AsType[*note.UnverifiedNoteError](err); ok {
		sig := unknown.Note.UnverifiedSigs[0]
		return nil, fmt.Errorf("%w: the checkpoint is signed by %q (key ID %08x), which is not among the trusted keys",
			ErrSignature, sig.Name, sig.Hash)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the checkpoint was changed after it was signed: %w", ErrSignature, err)
	}
	if n.Text != c.body() {
		return nil, fmt.Errorf("%w: the fields of the checkpoint differ from its note", ErrSignature)
	}
	if _, err := c.stringCounts(keys); err != nil {
		return nil, err
	}
	for _, sig := range n.Sigs {
		signers = append(signers, sig.Name)
	}
	return signers, nil
}

// ParseCheckpoint reads one checkpoint. The error is ErrMalformed.
func ParseCheckpoint(text []byte) (Checkpoint, error) {
	all, err := ParseCheckpoints(text)
	if err != nil {
		return Checkpoint{}, err
	}
	if len(all) != 1 {
		return Checkpoint{}, malformed("expected one checkpoint, found %d", len(all))
	}
	return all[0], nil
}

const signaturePrefix = "— "

// ParseCheckpoints reads checkpoints that follow each other, such as one for each partition.
func ParseCheckpoints(text []byte) ([]Checkpoint, error) {
	lines, err := plainLines("checkpoint", text)
	if err != nil {
		return nil, err
	}
	var all []Checkpoint
	for at := 0; at < len(lines); {
		if lines[at] == "" {
			at++
			continue
		}
		end := min(at+5, len(lines)) // four lines and a blank one
		for end < len(lines) && strings.HasPrefix(lines[end], signaturePrefix) {
			end++
		}
		c, err := parseNote(strings.Join(lines[at:end], "\n") + "\n")
		if err != nil {
			return nil, malformed("the checkpoint at line %d: %w", at+1, err)
		}
		all, at = append(all, c), end
	}
	return all, nil
}

// parseNote reads exactly what signed writes, with any signatures.
func parseNote(text string) (Checkpoint, error) {
	c := Checkpoint{note: text}
	var id, root, auditRoot string
	_, err := fmt.Sscanf(text, "ledger/%32s/%d\n", &id, &c.Generation)
	if err == nil {
		c.Stream, err = metafile.ParseID(id)
	}
	if err != nil || c.Generation < 1 || c.Generation > evidencelog.GenerationMax {
		return Checkpoint{}, errors.New("it does not start with ledger/ID/GENERATION")
	}
	_, rest, _ := strings.Cut(text, "\n")
	_, err = fmt.Sscanf(rest, "%d\n%s\naudit %d %s\n", &c.Size, &root, &c.AuditSize, &auditRoot)
	if err == nil {
		c.Root, err = tlog.ParseHash(root)
	}
	if err == nil {
		c.AuditRoot, err = tlog.ParseHash(auditRoot)
	}
	inRange := c.Size >= 0 && c.AuditSize >= 1 && max(c.Size, c.AuditSize) <= sizeMax
	if err != nil || !inRange || !strings.HasPrefix(text, c.body()) {
		return Checkpoint{}, errors.New("the next three lines must be a size, a root hash and \"audit SIZE HASH\"")
	}
	_, err = note.Open([]byte(text), nil)
	if unknown, ok := errors.AsType[*note.UnverifiedNoteError](err); !ok || unknown.Note.Text != c.body() {
		return Checkpoint{}, errors.New("a blank line and signatures that start with an em dash (UTF-8) must follow")
	}
	return c, nil
}
