package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"strconv"
	"strings"

	"github.com/apache/iceberg-go"
	icebergio "github.com/apache/iceberg-go/io"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// errNone: the stream has no table yet.
var errNone = errors.New("iceberg: no table")

// A catalog keeps the versions of one table as file system tables do: vN.metadata.json, without a
// gap, and a hint. A version is put on the condition that there is none of its number, so that of
// two writers one succeeds.
type catalog struct {
	o      *tier.Objects
	folder string                      // of the table, in o
	others []*tier.Objects             // where else its data files are
	owner  func(context.Context) error // fails unless this copy of the stream may write
}

func (c *catalog) hintKey() string { return c.folder + "/metadata/version-hint.text" }

func (c *catalog) versionKey(n int) string {
	return fmt.Sprintf("%s/metadata/v%d.metadata.json", c.folder, n)
}

// versionOf returns the number in a version's name, or 0. Other engines may compress a version.
func versionOf(name string) int {
	digits, kind, _ := strings.Cut(strings.TrimPrefix(path.Base(name), "v"), ".")
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 || kind != "metadata.json" && kind != "gz.metadata.json" && kind != "metadata.json.gz" {
		return 0
	}
	return n
}

// newest returns the number and key of the newest version, or errNone. It does not trust the hint.
func (c *catalog) newest(ctx context.Context) (n int, key string, err error) {
	keys, err := c.o.List(ctx, c.folder+"/metadata/v")
	for _, k := range keys {
		if v := versionOf(k); v > n || v == n && k == c.versionKey(n) { // readers prefer the plain name
			n, key = v, k
		}
	}
	if err == nil && n == 0 {
		err = errNone
	}
	return n, key, err
}

func (c *catalog) files(ctx context.Context) *files { return &files{ctx, c.o, c.folder, c.others} }

func (c *catalog) fs(ctx context.Context) (icebergio.IO, error) { return c.files(ctx), nil }

// identifier names a table for the library. It is not stored.
var identifier = table.Identifier{"ledger", "records"}

// load returns the newest version, or errNone. Its transactions cannot commit by themselves: see draft.
func (c *catalog) load(ctx context.Context) (*table.Table, error) {
	_, key, err := c.newest(ctx)
	if err != nil {
		return nil, err
	}
	return table.NewFromLocation(ctx, identifier, c.o.URL(key), c.fs, nil)
}

// put stores a version. It is table.ErrCommitFailed if another writer has stored that version.
func (c *catalog) put(ctx context.Context, n int, m table.Metadata) error {
	if err := c.owner(ctx); err != nil {
		return err
	}
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	newest, _, err := c.newest(ctx) // the condition alone misses a compressed version and a deleted one
	if err != nil && !errors.Is(err, errNone) {
		return err
	}
	if err = bucket.ErrExists; newest < n {
		err = c.o.Put(ctx, c.versionKey(n), b)
	}
	if errors.Is(err, bucket.ErrExists) {
		return fmt.Errorf("%w: another writer has stored version %d", table.ErrCommitFailed, n)
	}
	return err
}

// mendHint makes the hint name the newest version. DuckDB and PyIceberg read the version that it names.
func (c *catalog) mendHint(ctx context.Context) error {
	for range attempts { // another writer may commit while the hint is replaced
		hint, err := c.o.Get(ctx, c.hintKey(), 0, 32)
		if err != nil && !errors.Is(err, bucket.ErrNotFound) {
			return err
		}
		n, _, err := c.newest(ctx)
		if errors.Is(err, errNone) || err == nil && string(hint) == strconv.Itoa(n) {
			return nil
		}
		if err == nil {
			err = c.owner(ctx)
		}
		if err == nil {
			err = c.o.Replace(ctx, c.hintKey(), []byte(strconv.Itoa(n)))
		}
		if err != nil {
			return fmt.Errorf("%s may name an old version: %w", c.o.URL(c.hintKey()), err)
		}
	}
	return nil
}

// open returns the table, and makes it if there is none.
func (c *catalog) open(ctx context.Context, s *iceberg.Schema) (*table.Table, error) {
	t, err := c.load(ctx)
	if !errors.Is(err, errNone) {
		return t, err
	}
	properties := iceberg.Properties{
		table.PropertyFormatVersion:               "2",
		table.CommitNumRetriesKey:                 "0", // a retry after a conflict could add a file twice
		table.ManifestMergeEnabledKey:             "true",
		table.MetadataDeleteAfterCommitEnabledKey: "true",
	}
	maps.Copy(properties, safeguards)
	m, err := table.NewMetadata(s, iceberg.UnpartitionedSpec, table.UnsortedSortOrder, c.o.URL(c.folder), properties)
	if err == nil {
		err = c.put(ctx, 1, m)
	}
	if err != nil && !errors.Is(err, table.ErrCommitFailed) {
		return nil, err
	}
	return c.load(ctx)
}

// safeguards are the properties that every table gets, unless a user has set them.
var safeguards = iceberg.Properties{
	// Before Iceberg 1.10, Spark's vectorized reader cannot decode the delta encodings of the files.
	"read.parquet.vectorization.enabled": "false",
	// The data files belong to the bucket's manifest, so another engine's cleanup must not delete them.
	table.GCEnabledKey: "false",
}
