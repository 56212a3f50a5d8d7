package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/stream"
)

const loadDeals = " -p csv --time-column Time --map id=Deal --map qty=Volume"

func TestSecondTableIsNotStoredUnderTheFirstHeader(t *testing.T) {
	t.Chdir(t.TempDir())
	const header, deal = "Time,Deal,Type,Fee,Volume\n", "2024-03-04 14:30:00,1,buy,0,2\n"
	for i, second := range []string{"Time,Position,Type,Volume,Price", "\nOpened,Position,Way,Lots,Price"} {
		name := fmt.Sprint("s", i)
		writeInput(t, "in.csv", header+deal+second+"\n2024-03-04 14:30:00,9,buy,2,150\n"+
			header+"2024-03-04 14:31:00,2,buy,0,3\n")
		isRefused(t, "import "+name+" in.csv --only Type=buy"+loadDeals, "begins another table")
		succeeds(t, "import "+name+" in.csv --rejects "+name+".jsonl"+loadDeals)
		prints(t, "dump --columns qty "+name, "2 3")
	}
}

func TestOverlapCheckDoesNotEndWithTheBucket(t *testing.T) {
	t.Chdir(t.TempDir())
	deals := func(from, to int) {
		text := "Time,Deal,Volume\n"
		for i := from; i < to; i++ {
			text += fmt.Sprintf("%d,%d,1\n", 1700000000+3600*i, i)
		}
		writeInput(t, "in.csv", text)
	}
	bucket := t.TempDir()
	deals(0, 100)
	succeeds(t, "create s --field id:u64 --field qty:i64 --capacity 16")
	succeeds(t, "import s in.csv"+loadDeals)
	succeeds(t, "tier set s file://"+filepath.ToSlash(bucket))
	succeeds(t, "tier upload s")
	succeeds(t, "retain s --keep-records 30 --yes")
	if err := os.RemoveAll(bucket); err != nil {
		t.Fatal(err)
	}
	for _, from := range []int{5, 90} { // in the bucket, and on the disk
		deals(from, from+20)
		if code, _, notes := command(t, strings.Fields("import s in.csv"+loadDeals)...); code == 0 {
			t.Errorf("deals from %d were imported again: %s", from, notes)
		}
	}
	prints(t, "dump s --from 99 --columns id", "99")
}

func TestLookalikeNamesAreReported(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create set --field sym:u32 --partitions 2 --key sym --capacity 64")
	for i, name := range []string{"new", "new", "set"} {
		writeInput(t, "in.csv", fmt.Sprintf("ts,sym\n170000000%d,BRK\u00a0%[1]d\n", i))
		_, notes := succeeds(t, "import "+name+" in.csv -p csv --time-column ts --map sym=sym:text")
		if strings.Count(notes, "U+00A0") != 1 {
			t.Errorf("import %d: %s", i, notes)
		}
	}
}

func TestPartitionsAreNotServedAsStreams(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create set --field sym:u32 --partitions 2 --key sym --capacity 64")
	if _, err := server.OpenRegistry("set", server.RegistryOptions{}); !errors.Is(err, stream.ErrOption) {
		t.Errorf("error %v", err)
	}
}
