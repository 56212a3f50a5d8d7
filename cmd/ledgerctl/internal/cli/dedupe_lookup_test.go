package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
)

func dedupeRows(from, to int) string {
	var rows strings.Builder
	rows.WriteString("ts,id,n\n")
	for i := from; i < to; i++ {
		fmt.Fprintf(&rows, "%d,%08x,%d\n", 1_700_000_000+3600*i, uint32(i)*2654435761, i)
	}
	return rows.String()
}

func TestDedupeLooksUpItsKeys(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.run("create s --field id:char16 --field n:u64 --capacity 512 --durability os")
	w.pipe(dedupeRows(0, 5000), "append s")
	const flags = " --preset csv --time-column ts --map id=id --map n=n --dedupe --key "
	importRows := func(from, to int, file, key string) {
		t.Helper()
		w.write("rows.csv", []byte(dedupeRows(from, to)))
		w.pipe(dedupeRows(from, to), "import s "+file+flags+key)
		if got := w.run("query s --select count()"); !strings.HasSuffix(got, fmt.Sprint(" ", to)) {
			t.Fatalf("%s by %s: %s, want %d", file, key, got, to)
		}
	}
	importRows(3000, 5010, "rows.csv", "id") // too many to look up
	importRows(3900, 5020, "-", "id")

	// From here on, a read of the first segment's IDs would fail.
	path := "s/" + segment.Name(0)
	file := w.read(path)
	file[segment.HeaderSize+8*512+100]++
	w.check(os.Remove(path))
	w.write(path, file)
	importRows(4600, 5030, "rows.csv", "id")
	importRows(4600, 5040, "rows.csv", "n")
	importRows(5035, 5050, "-", "n,id")

	w.write("rows.csv", []byte(strings.Replace(dedupeRows(2000, 2001), ",2000\n", ",7\n", 1)))
	w.exits(1, "other values", "import s rows.csv"+flags+"id")
}
