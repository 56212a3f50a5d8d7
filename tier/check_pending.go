package tier

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// pending reports whether the next root may list a key. The upload of such an object is running, or was
// interrupted and will use the object when it is run again, so it is no orphan.
func (r *Root) pending(key string) bool {
	parts, tables := r.Floor, r.Floor
	if n := len(r.Parts); n > 0 {
		parts = r.Parts[n-1].End
	}
	if n := len(r.Tables); n > 0 {
		tables = r.Tables[n-1].End
	}
	for format, next := range map[string]uint64{
		"segments/%20d-": r.End, "parts/%20d-": parts, "files/%20d-": r.Number + 1,
		TableFolder(r.TableSchema) + "/%20d-": tables,
	} {
		var n uint64
		if _, err := fmt.Sscanf(key, format, &n); err == nil {
			return n >= next
		}
	}
	return false
}

// endNow returns the end of the newest root, which may have been committed since the survey.
func (v *survey) endNow(ctx context.Context) (uint64, error) {
	if v.lost != nil {
		return v.root.End, nil
	}
	newest, err := v.store.newest(ctx, v.root.Number)
	if err != nil {
		return 0, err
	}
	return newest.End, nil
}

// firstUploadRuns reports whether a stream that had no root a moment ago is getting its first one.
func (t *Tier) firstUploadRuns(ctx context.Context) bool {
	turn, err := t.fsys.Lock(filepath.Join(t.dir, metafile.Tier))
	if err == nil {
		_ = turn.Close() // nothing was written through it
	} else if errors.Is(err, stream.ErrLocked) {
		return true
	}
	_, err = t.store.newest(ctx, 0)
	return err == nil
}
