package iceberg

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/iceberg-go"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/tier/bucket"
)

// updateNames keeps a table of each name file, and returns the URLs of the versions that it committed.
// It checks again after a commit, which may have replaced the newer names of a concurrent run.
func updateNames(ctx context.Context, a *tables.Archive) (urls []string, err error) {
	for range attempts {
		committed, err := updateNamesOnce(ctx, a)
		if urls = append(urls, committed...); err != nil || len(committed) == 0 {
			return urls, err
		}
	}
	return urls, nil
}

func updateNamesOnce(ctx context.Context, a *tables.Archive) (urls []string, err error) {
	list, err := a.NameFiles(ctx)
	if err != nil {
		return nil, err
	}
	for _, f := range list {
		c := &catalog{o: a.Objects(tables.NamesFolder), folder: strings.TrimSuffix(f.Key, ".parquet"),
			owner: a.CheckOwner}
		err := c.change(ctx, func() error {
			url, err := c.replaceNames(ctx, f)
			if url != "" {
				urls = append(urls, url)
			}
			return err
		})
		if err != nil {
			return urls, err
		}
	}
	return urls, nil
}

// replaceNames makes a copy of f the table's only file, whatever other engines did to the table. It returns
// the URL of the new version, or "" if the table was current.
func (c *catalog) replaceNames(ctx context.Context, f tables.NameFile) (string, error) {
	s := iceberg.NewSchema(0,
		iceberg.NestedField{ID: 1, Name: f.Field.Name, Type: typeOf(f.Field), Required: true},
		iceberg.NestedField{ID: 2, Name: f.Column, Type: iceberg.PrimitiveTypes.String, Required: true})
	base, err := c.open(ctx, s)
	if err != nil {
		return "", err
	}
	d, key := &draft{c: c, base: base}, fmt.Sprintf("%s/data/%x.parquet", c.folder, sha256.Sum256(f.Content))
	current := false
	if d.checkShape(s) == nil {
		live, err := c.liveFiles(ctx, base)
		if err != nil && !errors.Is(err, ErrChanged) {
			return "", err
		}
		current = len(live) == 1 && live[c.o.URL(key)] != nil
	}
	if err := c.ensure(ctx, key, f.Content); err != nil || current { // a copy: the name file is replaced in place
		return "", err
	}
	d.reset(s)
	if err := (plan{add: []string{c.o.URL(key)}}).apply(ctx, d, nil); err != nil {
		return "", err
	}
	if err := d.expire(snapshotsKept); err != nil {
		return "", err
	}
	return d.commit(ctx)
}

// ensure stores an object unless it exists.
func (c *catalog) ensure(ctx context.Context, key string, content []byte) error {
	if _, err := c.o.Head(ctx, key); !errors.Is(err, bucket.ErrNotFound) {
		return err
	}
	if err := c.owner(ctx); err != nil {
		return err
	}
	return c.o.Put(ctx, key, content)
}
