package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// DictionaryFile returns the dictionary.json of the newest root, or nil if it has none. It has the codes of
// all the bucket's segments, even if this copy of the stream is behind. A damaged one is a warning, and nil.
func (t *Tier) DictionaryFile(ctx context.Context) ([]byte, error) {
	root, err := t.refresh(ctx)
	if err != nil || root == nil {
		return nil, t.failed("dictionary", err)
	}
	i := slices.IndexFunc(root.Files, func(r Ref) bool { return r.Name == metafile.DictionaryFile })
	if i < 0 {
		return nil, nil
	}
	ref := root.Files[i]
	b, err := streamdir.Read(t.fsys, filepath.Join(t.dir, ref.Name), sidecarMax)
	if err == nil && sha256.Sum256(b) == ref.SHA256 {
		return b, nil
	}
	if b, err = t.store.whole(ctx, ref.key(), sidecarMax); err == nil && sha256.Sum256(b) != ref.SHA256 {
		err = t.store.corrupt(ref.key(), errors.New("checksum mismatch"))
	}
	if err = t.store.needed(ref.key(), 0, 0, err); damage(err) {
		t.store.warn.damaged(fmt.Errorf("%s: %w", ref.Name, err))
		return nil, nil
	}
	if err != nil {
		return nil, t.failed("dictionary", err)
	}
	return b, nil
}
