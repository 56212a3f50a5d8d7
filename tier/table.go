package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A Table is a file next to the segments that other engines read: Parquet, with all records that
// there are of a range. Package tables makes them.
type Table struct {
	First  uint64 `json:"first,string"`
	End    uint64 `json:"end,string"`
	Size   int64  `json:"size,string"`
	SHA256 Sum    `json:"sha256"`
	Schema int    `json:"schema,omitzero"` // the schema version of its columns; 0 for version 1
}

// Key returns the name of the table's object below the stream's id.
func (b Table) Key() string {
	return fmt.Sprintf("%s/%020d-%d-%s.parquet", TableFolder(b.Schema), b.First, b.End, b.SHA256)
}

// checkTables returns an error unless the tables are in order, and of records that are there.
func (r *manifest) checkTables() error {
	at := uint64(0)
	for _, b := range r.Tables {
		if b.First < at || b.End <= b.First || b.End > r.End || b.Size <= 0 {
			return fmt.Errorf("table %d is out of order", b.First)
		}
		if b.Schema != r.TableSchema {
			return fmt.Errorf("table %d has schema version %d, not %d", b.First, max(1, b.Schema), max(1, r.TableSchema))
		}
		at = b.End
	}
	return nil
}

// Tables returns the tables that the newest root lists, and the range of records that the bucket
// has. It is ErrNone if there is no root.
func (t *Tier) Tables(ctx context.Context) (list []Table, first, end stream.Seq, err error) {
	root, err := t.newestRoot(ctx)
	if err != nil {
		return nil, 0, 0, t.failed("tables", err)
	}
	return root.Tables, stream.Seq(root.first()), stream.Seq(root.End), nil
}

// AddTable stores a table of the records [first, end), which the bucket must have, and lists it:
// each table begins where the one before ends, or later, or ends where the first one begins.
// Errors: ErrFenced, stream.ErrRange.
func (t *Tier) AddTable(ctx context.Context, first, end stream.Seq, body bucket.Content) error {
	return t.AddTableIn(ctx, 1, first, end, body)
}

// AddTableIn is AddTable for a table with the columns of a schema version, which must be that of TableState.
func (t *Tier) AddTableIn(ctx context.Context, version int, first, end stream.Seq, body bucket.Content) error {
	b := Table{First: uint64(first), End: uint64(end), Size: body.Size(), Schema: tableSchema(version)}
	return t.failed("add a table", t.addTable(ctx, b, body))
}

func (t *Tier) addTable(ctx context.Context, b Table, body bucket.Content) error {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(body, 0, body.Size())); err != nil {
		return err
	}
	b.SHA256 = Sum(sum.Sum(nil))
	if err := t.CheckOwner(ctx); err != nil {
		return err
	}
	if _, err := t.seen().with(b); err != nil && !slices.Contains(t.seen().Tables, b) {
		return err
	}
	// Segments go up meanwhile: only the root needs the turn.
	if err := t.store.put(ctx, b.Key(), &throttled{body, t, ctx}, b.SHA256); err != nil {
		return err
	}
	return t.listTable(ctx, b)
}

// listTable commits a root that lists a stored table, unless another run has listed it.
func (t *Tier) listTable(ctx context.Context, b Table) error {
	return t.onNewestRoot(ctx, func(base *manifest) error {
		if slices.Contains(base.Tables, b) {
			return nil
		}
		next, err := base.with(b)
		if err != nil {
			return err
		}
		return t.commit(ctx, next)
	})
}

// with returns the next root, with one more table.
func (r *manifest) with(b Table) (*manifest, error) {
	next := r.clone()
	next.Number++
	at := len(r.Tables)
	if at > 0 && b.End == r.Tables[0].First { // its records had expired, and are back
		at = 0
	}
	next.Tables = slices.Insert(next.Tables, at, b)
	if err := next.checkTables(); err != nil || b.First < r.Floor {
		return nil, errors.Join(fmt.Errorf("%w: the bucket has [%d, %d), and %d tables", stream.ErrRange, r.first(),
			r.End, len(r.Tables)), err)
	}
	return next, nil
}

// DictionaryFile returns the dictionary.json of the newest root, or nil if it has none. It has the codes of
// all the bucket's segments, even if this copy of the stream is behind. A damaged one is a warning, and nil.
func (t *Tier) DictionaryFile(ctx context.Context) ([]byte, error) {
	root, err := t.refresh(ctx)
	if err != nil || root == nil {
		return nil, t.failed("dictionary", err)
	}
	i := slices.IndexFunc(root.Files, func(r objectRef) bool { return r.Name == metafile.DictionaryFile })
	if i < 0 {
		return nil, nil
	}
	ref := root.Files[i]
	b, err := streamdir.Read(t.fsys, filepath.Join(t.dir, ref.Name), sidecarMax)
	if err == nil && sha256.Sum256(b) == ref.SHA256 {
		return b, nil
	}
	b, err = t.storedDictionary(ctx, ref)
	if err != nil {
		return nil, t.failed("dictionary", err)
	}
	return b, nil
}
