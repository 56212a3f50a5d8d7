package conformance

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

const manyIDs = 3000 // too many for a JSON file, or for a brief response

// orderRows returns the records [from, to) as CSV, without a header. Each has an ID of its own.
func orderRows(from, to int) (rows []string) {
	for i := from; i < to; i++ {
		rows = append(rows, fmt.Sprintf("%s,client-order-%07d,%d", timestamp(i), i, i))
	}
	return rows
}

func (c *cell) appendOrders(target string, from, to int) {
	c.Helper()
	c.ok(c.pipe("ts,id,n\n"+strings.Join(orderRows(from, to), "\n"), "append --learn id "+target).err)
}

func (c *cell) holdsOrders(target string, count int) {
	c.Helper()
	var want []string
	for i := range count {
		want = append(want, fmt.Sprintf("client-order-%07d", i))
	}
	got := c.must("dump --columns id " + target).lines([]string{"id"})
	if slices.Sort(got); !slices.Equal(got, want) {
		c.Fatalf("%s has %d IDs that differ from the %d appended", target, len(got), count)
	}
}

// TestLargeDictionary grows an indexed dictionary at every location, and copies it in every way.
func TestLargeDictionary(t *testing.T) {
	longtest.Slow(t)
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	sites := []site{{directory, false}, {directory, true}, {served, true}, {replicated, true}}
	for _, s := range longtest.Sample(sites, 3) {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			c := &cell{t, &fixture{site: s, base: t.TempDir()}}
			defer c.close(t)
			c.root = filepath.Dir(c.dir())
			partitions := map[bool]string{true: " --partitions 2 --key id"}[s.set]
			c.must("create $S --field id:u32 --field n:i64" + partitions)
			c.appendOrders("$S", 0, manyIDs)
			switch s.location {
			case served:
				c.serve("")
			case replicated:
				c.startCluster()
			}
			c.appendOrders("$S", manyIDs, manyIDs+1)
			c.appendOrders("$S", manyIDs+1, manyIDs+20)
			c.holdsOrders("$S $FRESH", manyIDs+20)
			c.refused(c.pipe("ts,id,n\n"+timestamp(0)+",unknown,1", "append $S"), "unknown")
			want := newTable("id")
			want.add("client-order-0003001")
			c.equal(c.must(`dump $S $FRESH --where id=="client-order-0003001"`), want)
			c.equal(c.must("dump $S $FRESH --where n==3001"), want)
			if s.location == directory {
				c.copiesOrders(manyIDs + 20)
			}
			c.appendOrders("$S", 7, 8) // a known string keeps its code
			codes := c.must("dump $S $FRESH --raw-values --where n==7").lines([]string{"id"})
			if !slices.Equal(codes, []string{"8", "8"}) {
				c.Errorf("the eighth string has the codes %q", codes)
			}
		})
	}
}

func (c *cell) copiesOrders(count int) {
	c.must("verify $S")
	c.ok(os.Mkdir(filepath.Join(c.base, "bucket"), 0o700))
	for _, line := range []string{"backup $S $TMP/backup", "migrate $S $TMP/migrated", "seal $S", "tier set $S $BUCKET",
		"tier upload $S", "tier restore $BUCKET $TMP/restored --stream s"} {
		c.must(line)
	}
	for _, name := range []string{"backup", "migrated", "restored"} {
		c.holdsOrders("$TMP/"+name, count)
		b, err := os.ReadFile(filepath.Join(c.base, name, map[bool]string{true: "001"}[c.set], dictionary.File))
		if c.ok(err); !dictfile.Detect(b) {
			c.Errorf("the dictionary of %s is not indexed", name)
		}
	}
}

// TestDamagedDictionaryBlock checks that a lookup that fails is not taken for a string that is absent.
func TestDamagedDictionaryBlock(t *testing.T) {
	c := &cell{t, &fixture{site: site{directory, false}, base: t.TempDir()}}
	defer c.close(t)
	c.root = filepath.Dir(c.dir())
	c.must("create $S --field id:u32 --field n:i64")
	c.appendOrders("$S", 0, manyIDs)
	path := filepath.Join(c.dir(), dictionary.File)
	b, err := os.ReadFile(path)
	c.ok(err)
	c.ok(os.WriteFile(path, bytes.ReplaceAll(b, []byte("order-0001500"), []byte("order-000150x")), 0o600))
	input := "ts,id,n\n" + orderRows(1500, 1501)[0]
	c.ok(os.WriteFile(filepath.Join(c.base, "in.csv"), []byte(input), 0o600))
	for _, line := range []string{
		"get $S 1500", `dump $S --raw-values --where id=="client-order-0001500"`, "append $S", "append $S --learn id",
		"import $S $TMP/in.csv --preset csv --time-column ts --map id=id:text --map n=n",
	} {
		if err := c.pipe(input, line).err; err == nil || !strings.Contains(err.Error(), "checksum mismatch") {
			t.Errorf("%s: %v", line, err)
		}
	}
	if got := c.must("dump $S --raw-values").lines([]string{"id"}); len(got) != manyIDs {
		t.Errorf("%d records, want %d", len(got), manyIDs)
	}
}
