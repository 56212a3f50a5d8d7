package conformance

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

// atEachLocation runs a test that creates its own streams, so that a cluster's log has created them.
func atEachLocation(t *testing.T, test func(*cell)) {
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	for _, s := range longtest.Sample([]site{{directory, false}, {replicated, false}, {served, false}}, 2) {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			c := &cell{t, &fixture{site: s, base: t.TempDir()}}
			defer c.close(t)
			c.root = filepath.Dir(c.dir())
			c.must("create $S --field n:i64")
			switch s.location {
			case served:
				c.serve("")
			case replicated:
				c.startCluster()
			}
			test(c)
		})
	}
}

func (c *cell) hasColumn(line, column string, want ...string) {
	c.Helper()
	if got := c.must(line + " $FRESH").lines([]string{column}); !slices.Equal(got, want) {
		c.Errorf("%s: %s is %q, want %q", line, column, got, want)
	}
}

func TestStoredNumberGetsNoString(t *testing.T) {
	atEachLocation(t, func(c *cell) {
		names := "ts,acct\n" + strings.ReplaceAll("@A @B @C", " ", "\n")
		names = strings.ReplaceAll(names, "@", timestamp(1)+",")
		for name, flags := range map[string]string{"appended": "", "imported": "", "set": " --partitions 2 --key acct"} {
			s := c.root + "/" + name
			c.must("create " + s + " --field acct:u16" + flags)
			c.ok(c.pipe("ts,acct\n"+timestamp(0)+",2", "append "+s).err)
			if name == "imported" {
				c.must("import " + s + " " + c.write("names.csv", names) +
					" --preset csv --time-column ts --map acct=acct:text")
			} else {
				c.ok(c.pipe(names, "append --learn acct "+s).err)
			}
			got := c.must("dump $FRESH --columns acct " + s).lines([]string{"acct"})
			if slices.Sort(got); !slices.Equal(got, []string{"2", "A", "B", "C"}) {
				c.Errorf("%s: the accounts are %q", name, got)
			}
		}
	})
}

func TestBuiltInNameHasItsCode(t *testing.T) {
	longtest.Slow(t)
	atEachLocation(t, func(c *cell) {
		const columns = " --preset csv --time-column time --map exec=id --map account=account:text --map sym=sym:text" +
			" --map side=side:side --map qty=qty --map px=px "
		for name, flags := range map[string]string{"plain": "", "declared": " --strings kind"} {
			s := c.root + "/" + name
			c.must("create " + s + " --shape execution" + flags)
			for i, kind := range []string{"--set kind=execute", "--map kind=kind:text", "--map kind=kind"} {
				id := strings.Repeat("E", i+1)
				file := c.write(id+".csv", "time,id,account,sym,side,qty,px,kind\n"+
					timestamp(i)+","+id+",A,ACME,buy,1,10,"+[]string{"", "EXECUTE", "Execute"}[i]+"\n")
				c.must("import " + s + " " + file + columns + kind)
			}
			c.hasColumn("dump --raw-values "+s, "kind", "12", "12", "12")
			c.hasColumn(`dump --where kind=="execute" `+s, "exec", "E", "EE", "EEE")
		}
		orders := c.root + "/orders"
		c.must("create " + orders + " --field kind:u8 --field side:u8")
		c.ok(c.pipe("ts,kind,side\n"+timestamp(0)+",limit,buy", "append "+orders).err)
		line := "import " + orders + " " + c.write("orders.csv", "ts,kind,side\n"+timestamp(1)+",cancel,buy\n") +
			" --preset csv --time-column ts --map side=side:side "
		c.refused(c.command(line+"--map kind=kind:text"), "is the number 3")
		c.must(line + "--set kind=cancel")
		c.hasColumn("dump --raw-values "+orders, "kind", "1", "3")
	})
}

func TestNoStringIsNullOnRequest(t *testing.T) {
	atEachLocation(t, func(c *cell) {
		s := c.root + "/accounts"
		c.must("create " + s + " --field acct:u16 --strings acct")
		c.ok(c.pipe("ts,acct\n"+timestamp(0)+",A\n"+timestamp(1)+",\n", "append --defaults --learn acct "+s).err)
		c.hasColumn("query --by acct "+s, "acct", "0", "A")
		c.hasColumn("query --by acct --null acct=0 "+s, "acct", "", "A")
	})
}

// An earlier release could learn "execute" beside records that hold 12 for it.
func TestLearnedKindHasAWayBack(t *testing.T) {
	c := &cell{t, &fixture{site: site{directory, false}, base: t.TempDir()}}
	defer c.close(t)
	c.root = filepath.Dir(c.dir())
	c.must("create $S --shape execution")
	fill := func(id string) {
		c.ok(c.pipe("ts,kind,exec,account,sym,side,px,qty\n"+timestamp(0)+",execute,"+id+",A,ACME,buy,10,3\n",
			"append $S --defaults --learn account,sym").err)
	}
	fill("E1")
	d, err := dictionarytest.Open(c.dir())
	c.ok(err)
	_, err = d.Learn(c.dir(), "kind", "execute")
	c.ok(err)
	fill("E2")
	c.hasColumn("dump $S --raw-values", "kind", "12", "1")
	c.hasColumn(`dump $S --where kind=="execute"`, "exec", "E1", "E2")
	c.hasColumn(`dump $S --where kind!="execute"`, "exec")
	c.hasColumn("positions $S", "quantity", "6")
	c.hasColumn("candles $S --every 1d", "count", "2")
	c.hasColumn("dump $S --amendments apply --where kind==execute", "exec", "E1", "E2")
	c.must("create $TMP/copy --like $S")
	dump := c.spawn(os.DevNull, "dump $S")
	c.ok(c.finish(dump).err)
	c.ok(c.pipe(dump.stdout.text(), "append $TMP/copy --learn account,sym").err)
	c.hasColumn("positions $TMP/copy", "quantity", "6")
}
