package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"example.com/ledger/stream"
)

// A shipper is how far the newest records have got.
type shipper struct {
	mu    sync.Mutex
	epoch uint64 // 0: what is in the bucket hasn't been compared yet
	end   uint64 // records below are in the bucket
	sent  map[string]Sum
	swept uint64 // the root after which old pieces were last deleted
}

// ShipTail stores the newest durable records that aren't sealed yet, with the producers' windows and
// the other small files, so that a lost machine costs no more than what came since. It returns up to
// where the bucket has the records. Where sealed segments wait to be uploaded it stores nothing: see
// Upload, which must have run before. Errors: ErrNone, ErrFenced, ErrForked and those of requests.
func (t *Tier) ShipTail(ctx context.Context) (stream.Seq, error) {
	t.tail.mu.Lock()
	defer t.tail.mu.Unlock()
	end, err := t.shipTail(ctx)
	return stream.Seq(end), t.failed("newest records", err)
}

func (t *Tier) shipTail(ctx context.Context) (end uint64, err error) {
	if t.o.Sync != nil {
		if err := t.o.Sync(); err != nil {
			return 0, err
		}
	}
	if err := t.CheckOwner(ctx); err != nil {
		return 0, err
	}
	root := t.seen()
	files, err := t.readFiles()
	if err != nil {
		return 0, err
	}
	r, err := stream.OpenReader(t.dir)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	snap, err := r.Snapshot()
	if err != nil {
		return 0, err
	}
	defer snap.Close()
	if err := files.readAfter(t); err != nil {
		return 0, err
	}
	s := &t.tail
	if s.epoch != root.Epoch {
		if s.end, err = t.tailOf(ctx, root, snap); err != nil {
			return 0, err
		}
		s.epoch, s.sent = root.Epoch, make(map[string]Sum)
	}
	from, to := max(s.end, root.End), min(uint64(r.Cursors().Durable), uint64(snap.End()))
	if from >= to || (to-from)*uint64(t.info.Schema.Width()) > tailMax {
		return from, nil
	}
	if err := t.shipPiece(ctx, root, files, snap, from, to); err != nil {
		return from, err
	}
	s.end = to
	if s.swept < root.Number {
		s.swept = root.Number
		err = t.sweepTail(ctx, root)
	}
	return to, err
}

// shipPiece stores the records [from, to), and the small files that the root and the pieces before
// don't have.
func (t *Tier) shipPiece(ctx context.Context, root *Root, files *smallFiles, snap *stream.Snapshot,
	from, to uint64) error {
	if err := files.producers(t, to); err != nil {
		return err
	}
	sent := make(map[string]Sum)
	for _, f := range root.Files {
		sent[f.Name] = f.SHA256
	}
	for name, sum := range t.tail.sent {
		sent[name] = sum
	}
	fresh := make(map[string][]byte)
	for name, b := range files.content {
		if sum := Sum(sha256.Sum256(b)); sent[name] != sum {
			fresh[name], sent[name] = b, sum
		}
	}
	rows, err := rowsOf(snap, from, to)
	if err != nil {
		return err
	}
	p, packed, err := encodePiece(tailHead{Stream: t.id(), Owner: root.Owner, Epoch: root.Epoch, First: from, End: to},
		fresh, rows)
	if err == nil {
		err = t.store.putBytes(ctx, p.key, packed)
	}
	if err == nil {
		t.tail.sent = sent
	}
	return err
}

// sweepTail deletes pieces whose records the root has, after a while by the bucket's clock.
func (t *Tier) sweepTail(ctx context.Context, root *Root) error {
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
		if err := t.deleteOne(ctx, key, new(ExpireReport)); err != nil {
			return fmt.Errorf("delete old pieces: %w", err)
		}
	}
	return nil
}

// shipEvery stores the newest records again and again, until the host ends.
func (h *host) shipEvery(every time.Duration) {
	for {
		select {
		case <-h.ctx.Done():
			return
		case <-time.After(every):
		}
		began := time.Now()
		end, err := withTier(h, (*Tier).ShipTail)
		if h.ctx.Err() != nil {
			return
		}
		h.mu.Lock()
		if err == nil {
			h.stats.SafeSeq, h.stats.SafeAt = end, began
		} else if !errors.Is(err, ErrNone) { // the first upload is on its way
			h.stats.Failures++
			h.options.Logger.Error("tier", "stream", h.s.Info().Dir, "err", err)
		}
		h.mu.Unlock()
	}
}
