package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"strconv"
	"time"

	"example.com/ledger/tier/bucket"
)

const (
	hintPatience = 2 * time.Second // after a commit, which counts without the hint
	hintsPruned  = 100             // old versions deleted per write; release a7945b9 left one per commit
	pruneAgain   = time.Hour       // after the bucket refused
)

// readHint returns the number in the hint, or 0 if it is missing or unreadable. The hint is written after
// its root, so that root existed.
func (s *store) readHint(ctx context.Context) (uint64, error) {
	b, err := s.get(ctx, hintKey, 0, 32)
	if errors.Is(err, bucket.ErrNotFound) {
		return 0, nil
	}
	if n, parse := strconv.ParseUint(string(b), 10, 64); parse == nil {
		return n, err
	}
	return 0, err
}

// writeHint replaces the hint, and deletes its older versions.
func (s *store) writeHint(ctx context.Context, root uint64) error {
	hint := []byte(strconv.FormatUint(root, 10))
	err := s.retry.do(ctx, func() error {
		return s.write(ctx, s.prefix+hintKey, bytes.NewReader(hint),
			bucket.PutOptions{SHA256: sha256.Sum256(hint), Overwrite: true})
	})
	if err == nil && s.versions != nil && time.Now().Unix() >= s.pruneAt.Load() {
		if err := s.pruneHint(ctx); err != nil && !bucket.Temporary(err) {
			s.pruneAt.Store(time.Now().Add(pruneAgain).Unix()) // old hints only take space
		}
	}
	return err
}

func (s *store) pruneHint(ctx context.Context) error {
	var old []string
	for v, err := range s.versions.Versions(ctx, s.prefix+hintKey) {
		if err != nil {
			return err
		}
		if v.Key == s.prefix+hintKey && !v.Latest && v.Version != "" {
			if old = append(old, v.Version); len(old) == hintsPruned {
				break
			}
		}
	}
	for _, version := range old {
		if err := s.b.Delete(ctx, s.prefix+hintKey, version); err != nil {
			return err
		}
	}
	return nil
}
