package conformance

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/server"
)

// The stream is long enough for --dedupe to look up its keys, instead of loading all.
func TestDedupeLooksUpThroughServer(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	c := &cell{t, &fixture{site: site{served, true}, base: t.TempDir()}}
	defer c.close(t)
	c.root = filepath.Dir(c.dir())
	rows := func(from, to int) string { return "ts,id,n\n" + strings.Join(orderRows(from, to), "\n") + "\n" }
	c.must("create $S --field id:char24 --field n:i64 --capacity 512 --partitions 2 --key n")
	c.ok(c.pipe(rows(0, 5000), "append $S").err)
	c.serve("")
	const flags = " --preset csv --time-column ts --map id=id --map n=n --dedupe --key id"
	c.must("import $S " + c.write("old.csv", rows(100, 400)) + flags)
	c.must("import $S " + c.write("new.csv", rows(4500, 5010)) + flags)
	c.ok(c.pipe(rows(5005, 5020), "import $S -"+flags).err)
	c.holdsOrders("$S", 5020)
}
