package iceberg

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func newSet(t *testing.T, s tier.Settings) string {
	dir := filepath.Join(t.TempDir(), "fills")
	set, err := partition.Create(dir, partition.Options{Partitions: 2, Key: "side",
		Schema: fills, Capacity: 64, Durability: stream.Os})
	check(t, err)
	check(t, set.Close())
	for i := range 2 {
		setBucket(t, partition.Dir(dir, i), s)
	}
	return dir
}

func setBucket(t *testing.T, dir string, s tier.Settings) {
	_, err := stream.Alter(dir, stream.Change{Tier: new(s.String())}, stream.OpenOptions{})
	check(t, err)
}

func fileBucket(t *testing.T) tier.Settings {
	return tier.Settings{URL: "file:///" + strings.TrimPrefix(filepath.ToSlash(t.TempDir()), "/")}
}

// growSet adds a name for side and 100 records to each partition, and writes their files.
func growSet(t *testing.T, dir, name string) *tables.Archive {
	dirs, err := partition.Dirs(dir)
	check(t, err)
	for _, part := range dirs {
		d, err := dictionarytest.Open(part)
		check(t, err)
		_, err = d.Learn(part, "side", name)
		check(t, err)
		grow(t, part, 100)
		tr, _, err := tier.OpenStream(part, tier.Options{})
		check(t, err)
		_, err = tr.Upload(t.Context())
		check(t, err)
	}
	a, err := tables.Open(dir, tier.Options{})
	check(t, err)
	_, err = a.Update(t.Context(), tables.Options{Remainder: true})
	check(t, err)
	return a
}

func TestSetIsOneTable(t *testing.T) {
	home := fileBucket(t)
	dir := newSet(t, home)
	want := func(a *tables.Archive, o Options, rows, names int64) *mirror {
		t.Helper()
		_, err := UpdateArchive(t.Context(), a, o)
		check(t, err)
		if r, err := UpdateArchive(t.Context(), a, Options{}); err != nil || r.Added+r.Removed+len(r.Names) != 0 {
			t.Errorf("a second run: %+v, %v", r, err)
		}
		m, err := mirrorOf(t.Context(), a, Options{})
		check(t, err)
		for c, want := range map[*catalog]int64{m.c: rows, {o: a.Objects("names"), folder: "names/side"}: names} {
			tbl, err := c.load(t.Context())
			check(t, err)
			all, err := tbl.Scan().ToArrowTable(t.Context())
			check(t, err)
			if all.NumRows() != want {
				t.Errorf("%s has %d rows, want %d", c.folder, all.NumRows(), want)
			}
			all.Release()
		}
		return m
	}
	m := want(growSet(t, dir, "sell"), Options{}, 200, 1)
	(&fixture{T: t, mirror: m}).commit(compact)
	check(t, partition.GrowWith(dir, 3, partition.GrowOptions{}))
	want(growSet(t, dir, "none"), Options{}, 500, 2)

	moved := fileBucket(t)
	check(t, os.CopyFS(strings.TrimPrefix(moved.URL, "file://"), os.DirFS(strings.TrimPrefix(home.URL, "file://"))))
	var a *tables.Archive
	for i, refusal := range []error{bucket.ErrSettings, bucket.ErrSettings, ErrChanged} {
		setBucket(t, partition.Dir(dir, i), moved)
		var err error
		a, err = tables.Open(dir, tier.Options{})
		check(t, err)
		if _, err := UpdateArchive(t.Context(), a, Options{}); !errors.Is(err, refusal) {
			t.Errorf("%d partitions in another bucket: %v, want %v", i+1, err, refusal)
		}
	}
	want(a, Options{Rebuild: true}, 500, 2)
}

// joinPython opens the tables by their hints, and prints the rows and the latest time of each name.
const joinPython = `
import sys
from pyiceberg.table import StaticTable
properties = {"s3.endpoint": sys.argv[1], "s3.region": "us-east-1", "s3.resolve-region": "false"}
fills, names = (StaticTable.from_metadata(url, properties).scan().to_arrow() for url in sys.argv[2:])
groups = fills.join(names, "side").group_by("side_name").aggregate([("seq", "count"), ("ts_ns", "max")])
print(sorted((str(r["side_name"]), r["seq_count"], r["ts_ns_max"]) for r in groups.to_pylist()))
`

func TestPyIcebergReadsSetFromServer(t *testing.T) {
	command, err := exec.LookPath("pyiceberg")
	if err != nil {
		t.Skip("PyIceberg is not on the PATH")
	}
	python := filepath.Join(filepath.Dir(command), "python")
	// Earlier versions may ask Amazon for the bucket's region, whatever the endpoint.
	const usable = "import pyiceberg as p, pyarrow.fs as f; f.S3FileSystem; " +
		"assert tuple(map(int, p.__version__.split('.')[:2])) >= (0, 11)"
	if err := exec.CommandContext(t.Context(), python, "-c", usable).Run(); err != nil {
		t.Skip("PyIceberg is older than 0.11, or has no PyArrow with S3")
	}
	s := tier.Settings{URL: "s3://locked/venue", Options: storetest.Server(t)}
	s.LockMode, s.LockDays = "compliance", 1
	dir := newSet(t, s)
	var a *tables.Archive
	for _, name := range []string{"sell", "none"} {
		a = growSet(t, dir, name)
		_, err := UpdateArchive(t.Context(), a, Options{})
		check(t, err)
	}
	o := a.Objects(folder)
	cmd := exec.CommandContext(t.Context(), python, "-c", joinPython, s.Endpoint, o.URL(folder), o.URL("names/side"))
	var stderr strings.Builder
	cmd.Stderr = &stderr
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL="+s.Endpoint)
	out, err := cmd.Output()
	const start, step = 1_790_000_000_000_000_000, 1_000_000_001
	want := fmt.Sprintf("[('None', 200, %d), ('sell', 200, %d)]", int64(start+198*step), int64(start+199*step))
	if err != nil || strings.TrimSpace(string(out)) != want {
		t.Errorf("PyIceberg reads %s, %v, want %s: %s", out, err, want, &stderr)
	}
}
