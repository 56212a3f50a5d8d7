package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A shipper is how far the newest records have got.
type shipper struct {
	mu    sync.Mutex
	epoch uint64 // 0: what is in the bucket hasn't been compared yet
	end   uint64 // records below are in the bucket
	sent  map[string]Sum
	last  string // the key of the newest piece that was stored
	swept uint64 // the root after which old pieces were last deleted

	shared uint64 // the last root that has passed checkShared

	evidence shippedEvidence
	pieces   atomic.Uint64 // how many it has stored

	hadDictionary atomic.Bool // some piece did: see shippedDictionary
	merged        atomic.Pointer[mergedDictionary]
}

// ShipTail stores the newest durable records that aren't sealed yet, with the producers' windows and
// the other small files, so that a lost machine costs no more than what came since. It returns up to
// where the bucket has the records. Where sealed segments wait to be uploaded it stores nothing: see
// Upload, which must have run before. Errors: ErrNone, ErrFenced, ErrForked and those of requests.
func (t *Tier) ShipTail(ctx context.Context) (stream.Seq, error) {
	if err := t.declareUnadopted(ctx); err != nil {
		return 0, err
	}
	t.tail.mu.Lock()
	defer t.tail.mu.Unlock()
	var end stream.Seq
	err := t.refreshOwned(ctx)
	if err == nil {
		root := t.seen() // a root that an upload commits from now on may have newer evidence than the source
		err = t.withSource(func(s *source) (err error) {
			end, err = t.shipTail(ctx, root, s)
			return err
		})
	}
	return end, t.failed("newest records", err)
}

func (t *Tier) shipTail(ctx context.Context, root *manifest, src *source) (_ stream.Seq, err error) {
	snap := src.snap
	if err := t.checkOrder(root, src); err != nil {
		return 0, err
	}
	if err := t.checkAge(ctx, root, src); err != nil {
		return 0, err
	}
	s := &t.tail
	if s.last != "" && s.end > root.End {
		there, err := t.store.exists(ctx, t.store.prefix+s.last)
		if err != nil {
			return 0, err
		}
		if !there { // the bucket is back at an older state, and a later piece would follow a gap
			s.epoch, s.last, s.evidence = 0, "", shippedEvidence{}
		}
	}
	shared := root.Unadopted && !t.mayBeCopy() // a copy may have stored pieces in this epoch
	if shared && s.shared != root.Number {
		if err := t.checkShared(ctx, root, snap); err != nil {
			return 0, err
		}
		s.shared = root.Number
	}
	if s.epoch != root.Epoch || shared {
		if s.end, err = t.tailOf(ctx, root, snap); err != nil {
			return 0, err
		}
		s.epoch, s.sent = root.Epoch, make(map[string]Sum)
	}
	from, to := max(s.end, root.End), src.durable
	if from >= to || (to-from)*newestWidth(snap) > tailMax {
		return stream.Seq(from), nil
	}
	if err := t.keepDictionaryInTail(ctx, root, src.files); err != nil {
		return stream.Seq(from), err
	}
	if err := t.keepRecordedDays(ctx, root, src.files); err != nil {
		return stream.Seq(from), err
	}
	if err := t.shipPieces(ctx, root, src, from, to); err != nil {
		return stream.Seq(from), err
	}
	s.end = to
	if s.swept < root.Number {
		s.swept = root.Number
		err = t.sweepTail(ctx, root)
	}
	return stream.Seq(to), err
}

// newestWidth returns the width of the newest stored schema, which has the most fields.
func newestWidth(snap *stream.Snapshot) uint64 {
	return uint64(snap.Versions().Newest().Stored.Width())
}

// shipPieces stores the records [from, to), with one piece for each schema version.
func (t *Tier) shipPieces(ctx context.Context, root *manifest, src *source, from, to uint64) error {
	for from < to {
		end := versionEnd(src.snap.Versions(), from, to)
		if err := t.shipPiece(ctx, root, src, from, end); err != nil {
			return err
		}
		from = end
	}
	return nil
}

// shipPiece stores the records [from, to). It omits only the small files that both the root and the
// piece before have, since a restore may take them from either.
func (t *Tier) shipPiece(ctx context.Context, root *manifest, src *source, from, to uint64) error {
	if err := src.files.producers(to); err != nil {
		return err
	}
	inRoot := make(map[string]Sum)
	for _, f := range root.Files {
		inRoot[f.Name] = f.SHA256
	}
	fresh, sent := make(map[string][]byte), make(map[string]Sum)
	for name, b := range src.files.content {
		if name == metafile.StateFile { // see kept.go
			continue
		}
		sum := Sum(sha256.Sum256(b))
		if sent[name] = sum; inRoot[name] != sum || t.tail.sent[name] != sum || name == metafile.ProducersFile {
			fresh[name] = b
		}
	}
	rows, err := rowsOf(src.snap, from, to)
	if err != nil {
		return err
	}
	head := tailHead{Stream: t.id(), Owner: root.Owner, Epoch: root.Epoch, First: from, End: to, Index: src.index()}
	head.Consumers, head.Sources = src.files.consumers(), t.sourcesOf(ctx, src)
	if src.files.altered() {
		head.Version, head.Tag = tailVersionAltered, storedAt(src.snap.Versions(), from).Tag(t.info.ID)
	}
	evidence, err := t.addExtents(root, src.files, fresh)
	if err != nil {
		return err
	}
	if len(src.files.evidence) > 0 {
		head.Version = tailVersionEvidence
	}
	if src.files.extended() {
		head.Version = tailVersionExtended
	}
	t.tail.noteDictionary(fresh)
	p, packed, err := encodePiece(head, fresh, rows)
	if err == nil {
		err = t.store.putBytes(ctx, p.key, packed)
	}
	if err == nil {
		t.tail.sent, t.tail.evidence, t.tail.last = sent, evidence, p.key
		t.tail.pieces.Add(1)
	}
	return err
}

// sweepTail deletes pieces whose records the root has, after a while by the bucket's clock.
func (t *Tier) sweepTail(ctx context.Context, root *manifest) error {
	o, err := t.store.head(ctx, rootKey(root.Number))
	if err != nil {
		return err
	}
	for old, err := range t.store.b.List(ctx, t.store.prefix+tailPrefix) {
		if err != nil {
			return err
		}
		key := strings.TrimPrefix(old.Key, t.store.prefix)
		p, ok := parsePiece(key)
		if !ok || p.epoch == root.Epoch && p.end > root.End || p.epoch > root.Epoch ||
			o.Modified.Sub(old.Modified) < tailKept {
			continue
		}
		if err := t.deleteOne(ctx, key, new(ExpireReport)); errors.Is(err, bucket.ErrLocked) {
			return nil // the later ones are locked for longer
		} else if err != nil {
			return fmt.Errorf("delete old pieces: %w", err)
		}
	}
	return nil
}
