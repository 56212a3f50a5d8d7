package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// A tree is what has been read of one generation's log. The hashes below cachedLevel stay in the files.
type tree struct {
	log evidencelog.Log
	id  [16]byte
	end int64 // of the frames that were read

	frames   []frameRef // those that add records
	frontier frontier
	cached   map[node]Hash
	edges    map[node]Hash
	audit    auditLog

	last       Checkpoint
	lastKeys   PublicKeys // that were allowed to sign last
	signedAt   time.Time
	anchored   Checkpoint
	anchoredAt time.Time
	keyChanges []keyChange

	lastOffset, lastEnd     int64 // of the frame that has last
	summaryEnd, summarySize int64 // of the last summary that was read or written

	everyRoot bool // check the roots of all checkpoints, not only of the last one
}

// A frameRef locates the frame that adds the leaves [from, to). One from a summary locates a run of frames.
type frameRef struct{ offset, from, to int64 }

// A keyChange is an entry that changes the keys, and the checkpoint that was signed with it.
type keyChange struct {
	entry      Entry
	checkpoint Checkpoint
}

func newTree(log evidencelog.Log, id [16]byte) *tree {
	return &tree{log: log, id: id, cached: map[node]Hash{}, edges: map[node]Hash{}}
}

func (t *tree) size() int64 { return t.frontier.size() }

// seq returns the sequence number of a leaf.
func (t *tree) seq(index int64) uint64 { return t.audit.start.First + uint64(index) }

// index returns the first leaf at or after a sequence number.
func (t *tree) index(seq uint64) int64 { return int64(min(max(seq, t.seq(0))-t.seq(0), sizeMax)) }

// catchUp reads the frames that were added since the last call. After an error the tree must be discarded.
func (t *tree) catchUp(ctx context.Context) (err error) {
	before := t.last
	t.end, err = t.log.Scan(t.end, func(offset int64, payload []byte) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := t.apply(offset, payload)
		if err != nil && !errors.Is(err, stream.ErrVersion) {
			err = tampered("%s, offset %d: %w", t.log.Path(offset), offset%evidencelog.ChunkSize, err)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case t.last.IsZero():
		return tampered("%s has no checkpoint", t.log.Path(0))
	case t.last == before:
		return nil
	}
	if err := t.checkLast(true); err != nil {
		return tampered("%s: %w", t.log.Path(t.end-1), err)
	}
	return nil
}

func (t *tree) apply(offset int64, payload []byte) error {
	f, err := decodeFrame(payload)
	if err != nil {
		return err
	}
	c := f.checkpoint
	if c.Stream != t.id || c.Generation != t.log.Generation {
		return fmt.Errorf("it belongs to %s, not to generation %d of the stream %x", c.Origin(), t.log.Generation, t.id)
	}
	if f.kind == frameAnchored {
		if c.Compare(t.anchored) > 0 && c.Compare(t.last) <= 0 {
			t.anchored, t.anchoredAt = c, f.at
		}
		return nil
	}
	t.last, t.signedAt, t.lastKeys = c, f.at, t.audit.keys
	t.lastOffset, t.lastEnd = offset, offset+evidencelog.FrameSize(payload)
	changes := len(t.keyChanges)
	for _, data := range f.entries {
		e, err := t.audit.add(data)
		if err != nil {
			return fmt.Errorf("audit entry %d: %w", t.audit.size(), err)
		}
		if e.Kind == KindStart {
			t.lastKeys = e.AddKeys
		}
		if e.Kind == KindStart || e.Kind == KindKeys {
			t.keyChanges = append(t.keyChanges, keyChange{e, c})
		}
	}
	before := t.size()
	if err := t.addRecords(offset, f); err != nil {
		return err
	}
	full := len(f.entries) >= frameEntries || len(f.pieces) >= framePieces || t.size()-before > frameRecords-tileSize
	if !full && len(t.audit.schemas) > 0 { // the signer had caught up with the stream
		t.audit.authorized.limitStart(t.seq(t.size()))
	}
	if c.Size != t.size() || c.AuditSize != t.audit.size() || t.audit.start.Origin != c.Origin() {
		return errors.New("the checkpoint does not match the log before it")
	}
	if newKeys := len(t.keyChanges) > changes; newKeys || t.everyRoot {
		return t.checkLast(newKeys)
	}
	return nil
}

func (t *tree) addRecords(offset int64, f frame) error {
	from := t.size()
	subtrees, err := f.subtrees(from)
	for _, x := range subtrees {
		t.frontier = t.frontier.push(x, t.cached)
	}
	if len(subtrees) > 0 {
		t.frames = append(t.frames, frameRef{offset, from, t.size()})
	}
	for _, x := range f.edges {
		t.edges[x.node] = x.hash
	}
	return err
}

// checkLast checks the roots of the newest checkpoint, which cover all that was read.
func (t *tree) checkLast(signature bool) error {
	if t.last.Root != t.frontier.root() || t.last.AuditRoot != t.audit.tree.root(t.audit.size()) {
		return fmt.Errorf("the stored hashes do not match the checkpoint of %d records", t.last.Size)
	}
	if !signature {
		return nil
	}
	_, err := t.last.Verify(t.lastKeys)
	return err
}

// framesOver returns the frames that add any of the leaves [from, to).
func (t *tree) framesOver(from, to int64) []frameRef {
	lo := sort.Search(len(t.frames), func(i int) bool { return t.frames[i].to > from })
	hi := sort.Search(len(t.frames), func(i int) bool { return t.frames[i].from >= to })
	return t.frames[lo:max(lo, hi)]
}

// readFrames reads the frames of ref that add records.
func (t *tree) readFrames(ref frameRef) (frames []frame, _ error) {
	for offset, size := ref.offset, ref.from; size < ref.to; {
		payload, err := t.log.Frame(offset)
		if err != nil {
			return nil, err
		}
		f, err := decodeFrame(payload)
		if err != nil || f.kind == frameSigned && (f.checkpoint.Size < size || f.checkpoint.Size > ref.to) {
			return nil, tampered("%s has changed since it was read", t.log.Path(offset))
		}
		if f.kind == frameSigned && f.checkpoint.Size > size {
			frames = append(frames, f)
			size = f.checkpoint.Size
		}
		offset += evidencelog.FrameSize(payload)
	}
	return frames, nil
}

// subtrees reads the nodes that the frames of ref add.
func (t *tree) subtrees(ref frameRef) (all []hashed, _ error) {
	frames, err := t.readFrames(ref)
	if err != nil {
		return nil, err
	}
	size := ref.from
	for _, f := range frames {
		added, err := f.subtrees(size)
		if err != nil {
			return nil, err
		}
		all = append(all, added...)
		size = f.checkpoint.Size
	}
	return all, nil
}

// trusted returns the keys that follow from a verifier's keys: a trusted key vouches for the keys that it
// adds. A key that the log retires is left out, unless that happened with the newest checkpoint.
func (t *tree) trusted(keys PublicKeys) PublicKeys {
	for _, change := range t.keyChanges {
		e := change.entry
		if _, err := change.checkpoint.Verify(keys); err != nil {
			e.AddKeys = nil
		}
		if change.checkpoint == t.last {
			e.RetireKeys = nil
		}
		keys = keys.changed(e)
	}
	return slices.Clip(keys)
}

// A hasher finds the hash of any node, in the log or else from the records.
type hasher struct {
	t       *tree
	records *records // nil: only what the log has
	stored  map[node]Hash
	loaded  map[int64]bool // frames, by offset
	tile    int64          // whose frames were loaded last
}

var errNotStored = errors.New("the hash is not in the log")

func (t *tree) hasher(r *records) *hasher {
	return &hasher{t: t, records: r, stored: map[node]Hash{}, loaded: map[int64]bool{}, tile: -1}
}

func (h *hasher) hash(x node) (Hash, error) {
	if x.level > tileLevel {
		if v, ok := h.t.cached[x]; ok {
			return v, nil
		}
		return x.fromChildren(h.hash)
	}
	if err := h.load(x.from() / tileSize); err != nil {
		return Hash{}, err
	}
	if v, ok := h.stored[x]; ok {
		return v, nil
	}
	// Nothing signs an edge, so it must never stand in for records that exist.
	if v, ok := h.t.edges[x]; ok && (h.records == nil || h.records.allMissing(x)) {
		return v, nil
	}
	switch {
	case h.records != nil && (x.level == 0 || x.from() >= h.t.size()):
		return h.records.hash(x)
	case x.level == 0:
		return Hash{}, errNotStored
	}
	return x.fromChildren(h.hash)
}

func (h *hasher) load(tile int64) error {
	if tile == h.tile {
		return nil
	}
	for _, ref := range h.t.framesOver(tile*tileSize, (tile+1)*tileSize) {
		if h.loaded[ref.offset] {
			continue
		}
		subtrees, err := h.t.subtrees(ref)
		if err != nil {
			return err
		}
		for _, x := range subtrees {
			h.stored[x.node] = x.hash
		}
		h.loaded[ref.offset] = true
	}
	h.tile = tile
	return nil
}
