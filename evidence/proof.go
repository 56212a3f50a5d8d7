package evidence

import (
	"encoding/binary"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Versions of a proof. The second is for a record whose schema has or had IDs or long names: a release that
// cannot parse them would report tampering.
const (
	proofVersion         = 1
	proofVersionExtended = 2
)

// A Proof shows that a checkpoint covers a record, or that it extends an older checkpoint. Checking it needs
// only a public key. The paths are those of RFC 9162.
type Proof struct {
	Version     int          `json:"ledger_proof"`
	Checkpoint  Checkpoint   `json:"checkpoint"`
	Record      *Inclusion   `json:"record,omitempty"`
	Entries     []Inclusion  `json:"entries,omitempty"` // of the audit log: the record's start, schema and strings
	Consistency *Consistency `json:"consistency,omitempty"`
}

// An Inclusion is a leaf with its path to a root.
type Inclusion struct {
	Index int64  `json:"index,string"`
	Leaf  []byte `json:"leaf"`
	Path  []Hash `json:"path"`
}

// A Consistency has the paths from the trees of an older checkpoint to those of a newer one.
type Consistency struct {
	Older     Checkpoint `json:"older"`
	Path      []Hash     `json:"path"`
	AuditPath []Hash     `json:"audit_path"`
}

// Encode returns the proof as the JSON that ParseProof reads.
func (p *Proof) Encode() []byte {
	b, _ := json.MarshalIndent(p, "", "  ") // none of its types can fail
	return append(b, '\n')
}

// ParseProof reads a proof without checking it. The error is ErrMalformed, or stream.ErrVersion.
func ParseProof(text []byte) (*Proof, error) {
	lines, err := plainLines("proof", text)
	if err != nil {
		return nil, err
	}
	text = []byte(strings.Join(lines, "\n"))
	var p Proof
	var head struct {
		Version int `json:"ledger_proof"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return nil, malformed("a proof is JSON, as ledgerctl evidence prove writes it: %w", err)
	}
	if head.Version > proofVersionExtended {
		return nil, fmt.Errorf("%w: the proof has version %d", stream.ErrVersion, head.Version)
	}
	// Duplicate and unknown members are refused: people and other programs must read what was checked.
	if err := jsonv2.Unmarshal(text, &p, jsonv2.RejectUnknownMembers(true)); err != nil {
		return nil, malformed("the proof: %w", err)
	}
	if err := p.checkShape(); err != nil {
		return nil, err
	}
	return &p, nil
}

func (p *Proof) checkShape() error {
	known := p.Version == proofVersion || p.Version == proofVersionExtended
	if !known || p.Checkpoint.IsZero() || (p.Record == nil) == (p.Consistency == nil) ||
		p.Consistency != nil && (p.Consistency.Older.IsZero() || len(p.Entries) > 0) {
		return malformed("a proof needs ledger_proof, a checkpoint, and either a record or an older checkpoint")
	}
	return nil
}

// A Result is what a valid proof shows.
type Result struct {
	Checkpoint Checkpoint
	Signers    []string   // the names of the trusted keys that signed it
	Record     *Record    // nil for a consistency proof
	Older      Checkpoint // of a consistency proof
}

// A Record is a proven record, as it was stored.
type Record struct {
	Stream  string // its name when the evidence started
	Seq     stream.Seq
	Schema  *schema.Schema // of Row, with the names of that time and with retired fields
	Row     []byte
	Strings map[string]string // by field: the dictionary string of its value, if the proof has one

	// Codes are the fields that have a dictionary, and whose value is neither 0 nor the code of a string.
	Codes []string
	// Uncertain are the fields whose value may be the code of a string that was removed from the proof. It is
	// empty if the checkpoint states how many strings each field has, as all but those of release d54550d do.
	Uncertain []string
}

// Check verifies the proof and the signatures of its checkpoints. It shows what the signer has stated; to rule
// out that others were shown another history, compare Result.Checkpoint with an anchored one.
// Errors: ErrSignature, ErrTampered, ErrMalformed.
func (p *Proof) Check(keys PublicKeys) (r Result, err error) {
	if err := p.checkShape(); err != nil {
		return Result{}, err
	}
	r.Checkpoint = p.Checkpoint
	if r.Signers, err = p.Checkpoint.Verify(keys); err != nil {
		return Result{}, err
	}
	if p.Record != nil {
		r.Record, err = p.checkRecord()
		if err == nil {
			err = r.Record.checkStrings(p.Checkpoint, keys)
		}
	} else if _, err = p.Consistency.Older.Verify(keys); err == nil {
		r.Older, err = p.Consistency.Older, p.checkConsistency()
	}
	if err != nil {
		return Result{}, err
	}
	return r, nil
}

func (p *Proof) checkConsistency() error {
	older, newer, c := p.Consistency.Older, p.Checkpoint, p.Consistency
	if older.Origin() != newer.Origin() {
		return tampered("the checkpoints are of %s and %s", older.Origin(), newer.Origin())
	}
	extends := older.Size == 0 && older.Root == frontier(nil).root() && len(c.Path) == 0 &&
		(newer.Size > 0 || newer.Root == older.Root) ||
		tlog.CheckTree(c.Path, newer.Size, newer.Root, older.Size, older.Root) == nil
	if !extends {
		return tampered("the checkpoint of %d records does not extend that of %d", newer.Size, older.Size)
	}
	if tlog.CheckTree(c.AuditPath, newer.AuditSize, newer.AuditRoot, older.AuditSize, older.AuditRoot) != nil {
		return tampered("the audit log of %d entries does not extend that of %d", newer.AuditSize, older.AuditSize)
	}
	return nil
}

func (i Inclusion) within(size int64, root Hash) bool {
	return tlog.CheckRecord(i.Path, size, root, i.Index, tlog.RecordHash(i.Leaf)) == nil
}

func (p *Proof) checkRecord() (*Record, error) {
	c := p.Checkpoint
	if !p.Record.within(c.Size, c.Root) {
		return nil, tampered("the record is not the one that the checkpoint covers")
	}
	entries := make([]Entry, len(p.Entries))
	for i, e := range p.Entries {
		if !e.within(c.AuditSize, c.AuditRoot) || json.Unmarshal(e.Leaf, &entries[i]) != nil {
			return nil, tampered("audit entry %d is not the one that the checkpoint covers", e.Index)
		}
	}
	if len(entries) < 2 || p.Entries[0].Index != 0 || entries[0].Kind != KindStart || entries[0].Origin != c.Origin() ||
		entries[1].Kind != KindSchema || entries[1].Schemas == nil {
		return nil, malformed("the proof's entries must begin with the start and the schema")
	}
	h, leaf := entries[1].Schemas, p.Record.Leaf
	r := &Record{Stream: entries[0].Name, Seq: stream.Seq(entries[0].First + uint64(p.Record.Index)),
		Schema: h.Newest().Stored, Strings: map[string]string{}}
	if len(leaf) != leafHeader+r.Schema.Width() || leaf[0] != leafRecord ||
		int(binary.LittleEndian.Uint16(leaf[1:])) != h.Len() || schema.Seq(leaf[leafHeader:]) != uint64(r.Seq) {
		return nil, tampered("the leaf is not record %d in version %d of the schema", r.Seq, h.Len())
	}
	r.Row = leaf[leafHeader:]
	for _, e := range entries[2:] {
		slot, ok := h.Slot(e.Field)
		if e.Kind != KindString || !ok || h.Original(e.Field) != e.Field || r.Schema.Uint(r.Row, slot) != e.Code {
			return nil, tampered("the proof has an audit entry that is not a string of this record")
		}
		name := r.Schema.Field(slot).Name
		if _, twice := r.Strings[name]; twice {
			return nil, tampered("the proof has two strings for the field %s", name)
		}
		if uint64(r.Seq) < e.First {
			if err := checkCode(uint64(r.Seq), e.Code, name, e.Text, addedLate); err != nil {
				return nil, err
			}
		}
		r.Strings[name] = e.Text
	}
	return r, nil
}
