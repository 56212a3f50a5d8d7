package tier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

const tableFolder = "parquet"

// ParseTableKey is the inverse of Table.Key. The result has no Size.
func ParseTableKey(key string) (b Table, ok bool) {
	var name string
	b.Schema, name, ok = cutTableFolder(key)
	parts := strings.Split(strings.TrimSuffix(name, ".parquet"), "-")
	if !ok || len(parts) != 3 {
		return b, false
	}
	b.First, _ = strconv.ParseUint(parts[0], 10, 64) // the comparison below catches errors
	b.End, _ = strconv.ParseUint(parts[1], 10, 64)
	err := b.SHA256.UnmarshalText([]byte(parts[2]))
	return b, err == nil && b.Key() == key
}

// SettleTables resolves the tables that an interrupted or outrun AddTable stored but did not list. Engines
// that read the folder would otherwise see their records twice. A table that continues the list is
// listed, and one that can never be listed is deleted. It may run alongside AddTable.
//
// It returns the tables that are listed but that the folder lacks; AddTable with the same content
// restores one. Errors: ErrNone, ErrFenced, those of requests.
func (t *Tier) SettleTables(ctx context.Context) (lost []Table, err error) {
	before, _, _, err := t.Tables(ctx)
	if err != nil {
		return nil, err
	}
	folder := TableFolder(t.seen().TableSchema)
	keys, err := t.Objects(folder).List(ctx, folder+"/")
	if err == nil {
		err = t.settleTables(ctx, keys)
	}
	if err != nil {
		return nil, t.failed("unlisted tables", err)
	}
	for _, b := range before {
		if _, found := slices.BinarySearch(keys, b.Key()); !found && b.End > t.seen().Floor &&
			b.Schema == t.seen().TableSchema {
			lost = append(lost, b)
		}
	}
	return lost, nil
}

func (t *Tier) settleTables(ctx context.Context, keys []string) error {
	root, err := t.newestRoot(ctx) // after the listing, so it is at least as new
	if err != nil {
		return err
	}
	known := make(map[string]bool)
	for _, b := range root.Tables {
		known[b.Key()] = true
	}
	for _, d := range root.Dying {
		known[d.Key] = true
	}
	for _, key := range keys {
		if b, ok := ParseTableKey(key); ok && !known[key] {
			if err := t.settleTable(ctx, b); err != nil && !errors.Is(err, bucket.ErrNotFound) {
				return err
			}
		}
	}
	return nil
}

// tablesEnd returns the sequence number at which the next table starts.
func (r *manifest) tablesEnd() uint64 {
	if len(r.Tables) == 0 {
		return r.first()
	}
	return max(r.first(), r.Tables[len(r.Tables)-1].End)
}

func (t *Tier) settleTable(ctx context.Context, b Table) error {
	if err := t.CheckOwner(ctx); err != nil {
		return err
	}
	o, err := t.store.head(ctx, b.Key())
	if err != nil {
		return err
	}
	b.Size = o.Size
	sum, err := t.store.sumOf(ctx, b.Key(), o)
	if err != nil {
		return err
	}
	if b.First == t.seen().tablesEnd() && sum == b.SHA256 {
		if err := t.listTable(ctx, b); !errors.Is(err, stream.ErrRange) {
			return err
		}
	}
	if root := t.seen(); b.First >= root.tablesEnd() || slices.Contains(root.Tables, b) {
		return nil
	}
	if err = t.store.deleteVersion(ctx, b.Key(), o.Version); errors.Is(err, bucket.ErrDenied) && o.Version != "" {
		err = t.store.deleteVersion(ctx, b.Key(), "") // a delete marker hides a locked version from engines
	}
	if err != nil {
		return fmt.Errorf("%s duplicates records in its folder and cannot be deleted: %w", t.store.name(b.Key()), err)
	}
	return nil
}
