package state

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// Why a command about tamper evidence did nothing.
var (
	ErrEvidenceMoved = disk.Sentinel("state: the evidence log does not end where the frame starts", stream.ErrBusy)
	ErrNotAudited    = disk.Sentinel("state: tamper evidence was enabled meanwhile; retry", stream.ErrBusy)
)

// Evidence is what the log says about a stream's tamper evidence. The frames themselves are in files.
type Evidence struct {
	// Enabled is set for all members of a set at once. The leader then starts the Logs that are missing.
	Enabled bool          `json:"enabled,omitempty"`
	Logs    []EvidenceLog `json:"logs,omitempty"` // oldest first; the slice is never changed in place
}

// Newest returns the current generation's log, or the zero value.
func (e Evidence) Newest() EvidenceLog {
	if len(e.Logs) == 0 {
		return EvidenceLog{}
	}
	return e.Logs[len(e.Logs)-1]
}

// An EvidenceLog identifies the content of one generation.
type EvidenceLog struct {
	Generation int    `json:"generation"`
	Length     int64  `json:"length"`
	Digest     string `json:"digest"` // a chain of SHA-256 over the payloads, in hex
}

// Add extends the log by a frame.
func (l *EvidenceLog) Add(payload []byte) {
	h := sha256.New()
	h.Write([]byte(l.Digest))
	h.Write(payload)
	l.Length, l.Digest = l.Length+evidencelog.FrameSize(payload), hex.EncodeToString(h.Sum(nil))
}

// A Frame is the body of command.Evidence: the generation (4 bytes), the offset (8) and the payload.
type Frame struct {
	Generation int
	Offset     int64
	Payload    []byte
}

const frameHead = 12

// Encode returns the body.
func (f Frame) Encode() []byte {
	b := binary.LittleEndian.AppendUint32(make([]byte, 0, frameHead+len(f.Payload)), uint32(f.Generation))
	return append(binary.LittleEndian.AppendUint64(b, uint64(f.Offset)), f.Payload...)
}

// DecodeFrame is the inverse of Encode. The payload is a part of body.
func DecodeFrame(body []byte) (Frame, error) {
	if len(body) <= frameHead || len(body) > frameHead+evidencelog.PayloadMax {
		return Frame{}, fmt.Errorf("%w: an evidence frame of %d bytes", command.ErrMalformed, len(body))
	}
	generation := binary.LittleEndian.Uint32(body)
	if generation < 1 || generation > evidencelog.GenerationMax {
		return Frame{}, fmt.Errorf("%w: evidence generation %d", command.ErrMalformed, generation)
	}
	return Frame{int(generation), int64(binary.LittleEndian.Uint64(body[4:])), body[frameHead:]}, nil
}

// addFrame appends to the current generation, or starts a later one. The first frame enables the evidence.
func (s *Stream) addFrame(body []byte) error {
	f, err := DecodeFrame(body)
	if err != nil {
		return err
	}
	if err := (stream.Info{Compaction: s.Compaction, Durability: stream.Replicated}).CheckEvidence(); err != nil {
		return err
	}
	logs := slices.Clone(s.Evidence.Logs)
	switch newest := s.Evidence.Newest(); {
	case f.Generation > newest.Generation && f.Offset == 0:
		logs = append(logs, EvidenceLog{Generation: f.Generation})
	case f.Generation != newest.Generation || f.Offset != newest.Length:
		return ErrEvidenceMoved
	}
	logs[len(logs)-1].Add(f.Payload)
	s.Evidence.Logs = logs
	for _, st := range s.Group() {
		st.Evidence.Enabled = true
	}
	return nil
}

// requireAudit refuses a command that alters a stream with evidence, or removes its records, unless the leader
// has recorded that in the audit log.
func (s *Stream) requireAudit(c command.Command) error {
	if !s.Evidence.Enabled || c.Audited {
		return nil
	}
	switch c.Kind {
	case command.Alter, command.AlterSchema, command.Policy, command.SetTier, command.Drop, command.Expire:
		return ErrNotAudited
	}
	return nil
}

// Keys are the public keys of a node's tamper evidence.
type Keys struct {
	Signing  string `json:"signing,omitempty"`
	Previous string `json:"previous,omitempty"` // one per line
}

// NodeKeys is the body of command.Keys.
type NodeKeys struct {
	Node uint64 `json:"node"`
	Keys Keys   `json:"keys"`
}

func (m *Members) setKeys(body []byte) error {
	var x NodeKeys
	if err := json.Unmarshal(body, &x); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	i, ok := m.search(x.Node)
	if !ok {
		return fmt.Errorf("%w: member %d", ErrNotFound, x.Node)
	}
	m.All = slices.Clone(m.All) // others may hold the old ones
	m.All[i].Keys = x.Keys
	return nil
}
