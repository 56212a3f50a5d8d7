package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// flagOrders returns every order of the flags.
func flagOrders(flags []string) (lines []string) {
	if len(flags) == 1 {
		return flags
	}
	for i, first := range flags {
		for _, rest := range flagOrders(slices.Delete(slices.Clone(flags), i, i+1)) {
			lines = append(lines, first+" "+rest)
		}
	}
	return lines
}

// createKeyed creates the set s, whose key a has strings and is also its compaction key.
func (w workspace) createKeyed() {
	w.run("create s --field a:u16 --field b:i64:4 --field c:i32:2 --capacity 8 --durability os " +
		"--partitions 1 --key a --compact-by a --tombstone c==0")
	if code, out := w.pipeText("ts,a,b,c\n1s,X,1.25,2.5\n", "append s --learn a"); code != 0 {
		w.Fatal(out)
	}
}

func TestMigrateIgnoresFlagOrder(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.createKeyed()
	made := 0
	for _, test := range []struct{ flags, schema, values, key, tombstone string }{
		{"--rename c=d,--rename b=c", "a:u16 c:i64:4 d:i32:2", "X,1.2500,2.50", "a", "d == 0.00"},
		{"--rename a=b,--rename b=a", "b:u16 a:i64:4 c:i32:2", "X,1.2500,2.50", "b", "c == 0.00"},
		{"--rename a=b,--rename b=c,--rename c=a", "b:u16 c:i64:4 a:i32:2", "X,1.2500,2.50", "b", "a == 0.00"},
		{"--drop b,--rename a=b,--add a:i8=7", "b:u16 c:i32:2 a:i8", "X,2.50,7", "b", "c == 0.00"},
		{"--change b:i32:2,--rename b=c,--rename c=b", "a:u16 c:i32:2 b:i32:2", "X,1.25,2.50", "a", "b == 0.00"},
	} {
		for _, flags := range flagOrders(strings.Split(test.flags, ",")) {
			made++
			dest := fmt.Sprint("new", made)
			w.run("migrate s " + dest + " " + flags)
			info, err := stream.ReadInfo(partition.Dir(dest, 0))
			w.check(err)
			layout, err := partition.ReadLayout(dest)
			w.check(err)
			_, values, _ := strings.Cut(w.run("dump --format csv "+dest), "Z,")
			got := fmt.Sprint(info.Schema, values, layout.Key, info.Compaction.Key, info.Compaction.Tombstone)
			want := fmt.Sprint("ns "+test.schema, test.values, test.key, test.key, test.tombstone)
			if got != want {
				t.Errorf("%s: got %s, want %s", flags, got, want)
			}
		}
	}
}

func TestContradictoryFieldFlagsInAnyOrder(t *testing.T) {
	w := newWorkspace(t)
	w.createKeyed()
	for _, flags := range []string{"--change b:i32:2,--change b:i64:6", "--rename b=x,--rename b=y",
		"--rename b=x,--rename x=y", "--rename b=x,--rename c=x", "--rename b=x,--drop b"} {
		for _, line := range flagOrders(strings.Split(flags, ",")) {
			w.exits(2, "", "migrate s new "+line)
		}
	}
	// alter never reuses a name.
	for _, flags := range []string{"--rename c=d,--rename b=c", "--rename b=c,--rename c=b", "--rename b=x,--rename x=y"} {
		for _, line := range flagOrders(strings.Split(flags, ",")) {
			w.refuses("alter s "+line, "bad schema")
		}
	}
}

func TestMigrateReplacesAFieldByItsLike(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field a:i64 --capacity 8")
	if code, out := w.pipeText("ts,a\n1s,5\n", "append s"); code != 0 {
		t.Fatal(out)
	}
	w.run("migrate s new --drop a --add a:i64=7")
	if got := w.run("dump --format csv --columns a new"); got != "a 7" {
		t.Errorf("got %q, want the value 7", got)
	}
}
