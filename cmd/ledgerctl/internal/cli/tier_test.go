package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// tieredAt creates a stream or set of six records, most of them only in the bucket, and returns its dump.
func (w workspace) tieredAt(dir, flags string) string {
	w.run("create " + dir + " --field sym:u32 --capacity 2 --durability os " + flags)
	w.feed("append "+dir, "1Z,1", "2Z,1", "3Z,1", "4Z,1", "5Z,1", "6Z,1")
	w.run("seal " + dir)
	all := w.run("dump " + dir)
	w.setTier(dir)
	w.run("tier upload " + dir)
	w.run("retain " + dir + " --keep-records 2 --yes")
	return all
}

func (w workspace) bucketURL(dir string) string {
	path, err := filepath.Abs(dir)
	w.check(errors.Join(err, os.MkdirAll(path, 0o700)))
	return "file://" + filepath.ToSlash(path)
}

// tierSays requires an exit code and a text in the output, or no output for "".
func (w workspace) tierSays(wantCode int, want, line string, more ...string) {
	w.Helper()
	code, out, errs := command(w.T, append(strings.Fields(line), more...)...)
	if out += errs; code != wantCode || !strings.Contains(out, want) || want == "" && out != "" {
		w.Errorf("%s: exit code %d, want %d and %q: %s", line, code, wantCode, want, out)
	}
}

func TestTierRestoresSets(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	want := w.tieredAt("a", "--partitions 2 --key sym")
	w.tieredAt("b", "--partitions 1 --key sym")
	w.check(partition.GrowWith("a", 3, partition.GrowOptions{}))
	w.run("tier upload a/000")
	w.check(os.Rename("bucket", "moved"))
	url := w.bucketURL("moved")
	w.tierSays(1, "partition 2 of a is missing", "tier restore", url, "r")
	if isPartitions("r/a") || !isPartitions("r/b") {
		t.Fatal("only the complete set must have partitions.json")
	}
	w.tierSays(0, "", "tier set -q a", url)
	w.run("tier upload a")
	w.run("tier restore --stream a", url, "r/a")
	if got := w.run("dump r/a"); got != want ||
		string(w.read("r/a/partitions.json")) != string(w.read("a/partitions.json")) {
		t.Errorf("restored %q, want %q and the same layout", got, want)
	}
	w.tierSays(0, "r/a/002 owns", "tier adopt r/a --yes")
	w.tierSays(0, "\n1,"+url, "tier status r/a --format csv")
	for _, line := range []string{"verify", "heal", "tables", "expire --keep-days 1 --yes"} {
		w.tierSays(0, "partition 2: ", "tier "+line+" r/a")
	}
}

func TestSelfContainedBackup(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"--layout packed", "--partitions 2 --key sym"} {
		w := newWorkspace(t)
		want := w.tieredAt("s", flags)
		w.tierSays(0, "depends on the bucket for 4 records", "backup -q s copy")
		w.tierSays(0, "4 records were moved to a bucket and were not checked", "verify copy")
		w.tierSays(0, "2 segments copied, 1 kept", "backup s copy --self-contained")
		w.tierSays(0, "0 segments copied, 3 kept", "backup s copy --self-contained")
		w.tierSays(0, "strands 4 records", "tier set -q s", w.bucketURL("other"))
		w.setTier("s")
		w.tierSays(0, "strands 4 records", "tier set -q s --off")
		w.tierSays(1, "not self-contained", "backup s partial --self-contained")
		w.check(os.RemoveAll("bucket"))
		w.run("verify copy")
		w.tierSays(1, "has no bucket", "tier status copy")
		if got := w.run("dump copy"); got != want {
			t.Errorf("copied %q, want %q", got, want)
		}
	}
}

func TestPartitionsReadTheirOwnBucket(t *testing.T) {
	w := newWorkspace(t)
	w.tieredAt("s", "--partitions 2 --key sym")
	remote := tier.NewRemote(t.Context(), "s", tier.Options{})
	defer func() { w.check(remote.Close()) }()
	_, err := partition.OpenReaderWith("s", stream.ReadOptions{Remote: struct{ stream.Remote }{remote}})
	if !errors.Is(err, stream.ErrOption) {
		t.Errorf("one Remote for all partitions: %v", err)
	}
	for bucket, want := range map[stream.Remote][2]int{remote: {6, 0}, nil: {2, 1}} {
		r, err := partition.OpenReaderWith("s", stream.ReadOptions{Remote: bucket})
		w.check(err)
		snap, err := r.Snapshot()
		w.check(err)
		var got [2]int
		for _, err := range snap.Records() {
			if errors.Is(err, stream.ErrTiered) {
				got[1]++
				continue
			}
			w.check(err)
			got[0]++
		}
		w.check(errors.Join(snap.Close(), r.Close()))
		if got != want {
			t.Errorf("records and gaps: %v, want %v", got, want)
		}
	}
}

func TestMigrateWithoutLostBucket(t *testing.T) {
	for _, flags := range []string{"", "--partitions 2 --key sym"} {
		w := newWorkspace(t)
		w.tieredAt("s", flags)
		w.check(os.RemoveAll("bucket"))
		w.tierSays(1, "--off, then migrate with --skip-stranded", "migrate s same --skip-stranded")
		w.run("tier set s --off")
		for dest, more := range map[string]string{"same": "", "spread": " --partitions 1 --key sym"} {
			w.tierSays(1, "--skip-stranded", "migrate s "+dest+more)
			w.run("migrate --skip-stranded s " + dest + more)
			w.run("verify " + dest)
			if got := w.run("dump --format csv --columns sym " + dest); got != "sym 1 1" {
				t.Errorf("%s has %q, want the two local records", dest, got)
			}
		}
	}
}

func TestLagTimeIncludesBucket(t *testing.T) {
	w := newWorkspace(t)
	w.tieredAt("s", "")
	w.run("consumers s --name risk --position 0")
	w.tierSays(0, ",6,5s,", "consumers s --format csv")
	w.tierSays(0, "5s", "stat s --format csv")
}

// The bucket lacks the unsealed records, and its last segment ends inside a batch.
func TestImportAfterPartialRestore(t *testing.T) {
	longtest.Slow(t)
	for _, flags := range []string{"", "--partitions 1 --key id"} {
		w := newWorkspace(t)
		text := []byte("time,id\n")
		for id := range 15 {
			text = fmt.Appendf(text, "%d,%d\n", 1790000000+id, id)
		}
		w.write("f.csv", text)
		const file = " f.csv --preset csv --time-column time --key id"
		w.run("create s --field id:u32 --capacity 4 --durability os " + flags)
		w.run("import s" + file)
		w.run("tier set s --tail-every 0", w.bucketURL("bucket"))
		w.run("tier upload s")
		w.run("tier restore", w.bucketURL("bucket"), "r")
		w.tierSays(1, "--dedupe appends the missing rows", "import r/s"+file)
		w.run("import --dedupe r/s" + file)
		if got, want := w.run("dump r/s"), w.run("dump s"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		w.run("retain s --keep-records 1 --yes")
		w.run("tier set s --off")
		w.tierSays(1, "--accept overlap appends them unchecked", "import --dedupe s"+file)
		w.run("import --dedupe --accept overlap s" + file)
	}
}
