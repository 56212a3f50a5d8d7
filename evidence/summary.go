package evidence

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A signer saves its tree from time to time, so that the next process reads only the frames that follow. The tree
// decides what is signed and which deletions are allowed, so a signer accepts only a summary that its own key has
// signed. A Log without a key accepts one by a key that the log still authorizes. Any other is ignored, and costs
// one reading of the log. Verify never uses a summary.

const (
	// summaryFile, in the evidence folder, is a signature of summaryMessage followed by the summary's JSON.
	summaryFile = "summary"
	// summaryEvery is the least growth of the log between two summaries, in bytes.
	summaryEvery = 128 << 10
	// runBytes is about how much of the log one frameRef of a summary spans.
	runBytes = 64 << 10
	// A summary has all cached nodes from summaryLevel up, and the last recentNodes of each lower level. A hasher
	// computes the others from the log.
	summaryLevel = 20
	recentNodes  = 2 * recheckRecords >> cachedLevel
)

// A summary is a tree as it was when its log ended with a signed frame.
type summary struct {
	Offset      int64  // of that frame
	Fingerprint []byte // of the log up to its end

	Runs                    [][3]int64 // the offset, from and to of each frameRef
	Frontier, Cached, Edges []savedNode

	Entries    [][]byte
	StartLimit uint64       // see grants.limitStart
	KeyChanges []Checkpoint // one for each entry that changes the keys

	LastKeys   PublicKeys
	Anchored   Checkpoint
	AnchoredAt time.Time
}

type savedNode struct {
	Level int
	N     int64
	Hash  Hash
}

// summaryMessage returns what is signed. It has the format's version, and cannot be taken for a checkpoint.
func summaryMessage(body []byte) []byte {
	return fmt.Appendf(nil, "ledger-summary 1 %x\n", sha256.Sum256(body))
}

func (l *Log) summaryPath() string { return filepath.Join(evidencelog.Folder(l.dir), summaryFile) }

// saveSummary writes a summary if the log has grown enough to pay for it. The caller holds the lock.
// A cluster writes none, because only its replicated log changes the evidence folder.
func (l *Log) saveSummary() error {
	t := l.t
	if l.host.Commit != nil || t.end != t.lastEnd || t.end-t.summaryEnd < max(summaryEvery, t.summarySize/4) {
		return nil
	}
	t.summaryEnd = t.end // a failure is not repeated with each checkpoint
	var entryBytes int64
	for _, e := range t.audit.entries {
		entryBytes += int64(len(e))
	}
	if entryBytes > t.end/2 { // the summary would take as long to read as the log
		return nil
	}
	return l.writeSummary()
}

func (l *Log) writeSummary() error {
	t := l.t
	s, err := t.summarize()
	if err != nil {
		return err
	}
	body, err := json.Marshal(s)
	if err != nil {
		return err
	}
	t.summarySize = int64(len(body))
	signature, err := l.o.Keys[0].Signer.Sign(summaryMessage(body))
	if err != nil {
		return err
	}
	return disk.Replace(l.host.FS, l.summaryPath(), disk.Content(append(signature, body...)))
}

func (t *tree) summarize() (summary, error) {
	fingerprint, err := t.log.Fingerprint(t.end)
	if err != nil {
		return summary{}, err
	}
	s := summary{Offset: t.lastOffset, Fingerprint: fingerprint, Entries: t.audit.entries, StartLimit: math.MaxUint64,
		LastKeys: t.lastKeys, Anchored: t.anchored, AnchoredAt: t.anchoredAt}
	if g := t.audit.authorized; len(g) > 0 && g[0].index == 0 {
		s.StartLimit = g[0].Ranges[0].To
	}
	for _, change := range t.keyChanges {
		s.KeyChanges = append(s.KeyChanges, change.checkpoint)
	}
	for _, ref := range t.frames {
		if last := len(s.Runs) - 1; last >= 0 && ref.offset-s.Runs[last][0] < runBytes {
			s.Runs[last][2] = ref.to
		} else {
			s.Runs = append(s.Runs, [3]int64{ref.offset, ref.from, ref.to})
		}
	}
	for _, x := range t.frontier {
		s.Frontier = append(s.Frontier, savedNode{x.level, x.n, x.hash})
	}
	for x, hash := range t.cached {
		if x.level >= summaryLevel || x.n+recentNodes >= t.size()>>x.level {
			s.Cached = append(s.Cached, savedNode{x.level, x.n, hash})
		}
	}
	for x, hash := range t.edges {
		s.Edges = append(s.Edges, savedNode{x.level, x.n, hash})
	}
	return s, nil
}

var errSummary = errors.New("the summary is not that of this key and this log")

// resume returns the tree of the log by way of its summary, or an empty tree if there is no usable one.
func (l *Log) resume(ctx context.Context, log evidencelog.Log) *tree {
	t, err := l.readSummary(ctx, log)
	if err != nil {
		return newTree(log, l.id)
	}
	return t
}

func (l *Log) readSummary(ctx context.Context, log evidencelog.Log) (*tree, error) {
	b, err := streamdir.Read(l.host.FS, l.summaryPath(), metafile.SidecarMax)
	if err != nil {
		return nil, err
	}
	if len(b) < ed25519.SignatureSize {
		return nil, errSummary
	}
	signature, body := b[:ed25519.SignatureSize], b[ed25519.SignatureSize:]
	var s summary
	if err := json.Unmarshal(body, &s); err != nil {
		return nil, err
	}
	t := newTree(log, l.id)
	if err := t.restoreEnd(s); err != nil {
		return nil, err
	}
	if err := t.restoreAudit(s); err != nil {
		return nil, err
	}
	key := signerOf(summaryMessage(body), signature, t.audit.keys)
	if key == "" || len(l.o.Keys) > 0 && key != l.o.Keys[0].Public {
		return nil, errSummary
	}
	if err := t.restoreRecords(s); err != nil {
		return nil, err
	}
	t.summaryEnd, t.summarySize = t.end, int64(len(body))
	if err := t.catchUp(ctx); err != nil {
		return nil, err
	}
	if !slices.Contains(t.audit.keys, key) {
		return nil, errSummary
	}
	return t, nil
}

// signerOf returns the key that made a signature, or "".
func signerOf(message, signature []byte, keys PublicKeys) string {
	for _, key := range keys {
		v, err := note.NewVerifier(key)
		if err == nil && v.Verify(message, signature) {
			return key
		}
	}
	return ""
}

// restoreEnd takes the checkpoint from the log itself, so that the summary cannot bring its own roots or keys.
func (t *tree) restoreEnd(s summary) error {
	if s.Offset < 0 {
		return errSummary
	}
	payload, err := t.log.Frame(s.Offset)
	if err != nil {
		return err
	}
	f, err := decodeFrame(payload)
	if err != nil || f.kind != frameSigned || f.checkpoint.Stream != t.id || f.checkpoint.Generation != t.log.Generation {
		return errSummary
	}
	t.end = s.Offset + evidencelog.FrameSize(payload)
	t.last, t.lastKeys, t.signedAt = f.checkpoint, s.LastKeys, f.at
	t.lastOffset, t.lastEnd = s.Offset, t.end
	t.anchored, t.anchoredAt = s.Anchored, s.AnchoredAt
	fingerprint, err := t.log.Fingerprint(t.end)
	if err != nil || !bytes.Equal(fingerprint, s.Fingerprint) {
		return errSummary
	}
	return nil
}

// restoreAudit derives the keys and grants again, from entries that must have the signed root.
func (t *tree) restoreAudit(s summary) error {
	for _, data := range s.Entries {
		e, err := t.audit.add(data)
		if err != nil {
			return err
		}
		if e.Kind != KindStart && e.Kind != KindKeys {
			continue
		}
		if len(t.keyChanges) == len(s.KeyChanges) {
			return errSummary
		}
		t.keyChanges = append(t.keyChanges, keyChange{e, s.KeyChanges[len(t.keyChanges)]})
	}
	t.audit.authorized.limitStart(s.StartLimit)
	if t.audit.tree.root(t.audit.size()) != t.last.AuditRoot {
		return errSummary
	}
	return nil
}

// restoreRecords restores the hashes of the records, and checks the frontier against the signed root.
func (t *tree) restoreRecords(s summary) error {
	for _, run := range s.Runs {
		t.frames = append(t.frames, frameRef{offset: run[0], from: run[1], to: run[2]})
	}
	for _, x := range s.Frontier {
		t.frontier = append(t.frontier, hashed{node{x.Level, x.N}, x.Hash})
	}
	for _, x := range s.Cached {
		t.cached[node{x.Level, x.N}] = x.Hash
	}
	for _, x := range s.Edges {
		t.edges[node{x.Level, x.N}] = x.Hash
	}
	return t.checkLast(true)
}
