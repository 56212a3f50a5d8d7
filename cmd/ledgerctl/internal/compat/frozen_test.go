//go:build unix

package compat

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/stream"
)

// extended is a stream's length after a test has appended enough to seal another segment.
const extended = 1000

// exercise compares and verifies a stream, appends to it, and does both again.
func (p program) exercise(dir string, first int) {
	p.t.Helper()
	p.expectRecords(dir, first, stored)
	p.run("verify " + dir)
	p.appendRecords(dir, stored, extended)
	p.expectRecords(dir, first, extended)
	p.run("verify " + dir)
}

func (p program) expectSymbols(location string, end int) {
	p.t.Helper()
	p.expect("dump --columns seq,sym "+location,
		lines("seq,sym", 0, end, func(i int) string { return fmt.Sprintf("%d,SYM%d", i, fillAt(i).Sym) }))
}

func encode(t *testing.T, from, to int) (b []byte) {
	for i := from; i < to; i++ {
		var err error
		b, err = binary.Append(b, binary.LittleEndian, fillAt(i))
		check(t, err)
	}
	return b
}

// releases lists the releases, oldest first.
var releases = []string{"4a7f566", "a7945b9", "d54550d", "4aa0460", "c68f28e3", "745f641c", "6968b905", "1c7f03e6",
	"14d280ed", "9d6d0e16", "c4cabfac", "323163ee", "d7064b245"}

// eachRelease runs a test on the streams of every release, or in the short tier on those of the first.
func eachRelease(t *testing.T, test func(t *testing.T, p program, release string)) {
	for _, release := range longtest.Short(releases[:1], releases) {
		t.Run(release, func(t *testing.T) { test(t, unpack(t, release+"-streams"), release) })
	}
}

// alsoOfRelease runs a test on the store of the commit that introduced a format, and on the same store
// as release d54550d wrote it. The short tier takes only the latter.
func alsoOfRelease(t *testing.T, store string, test func(t *testing.T, p program)) {
	_, content, _ := strings.Cut(store, "-")
	names := []string{store, "d54550d-" + content}
	for _, name := range longtest.Short(names[1:], names) {
		t.Run(name, func(t *testing.T) { test(t, unpack(t, name)) })
	}
}

func TestFrozenStreams(t *testing.T) {
	longtest.Sequential(t)
	eachRelease(t, func(t *testing.T, p program, release string) {
		dropped := 256
		if slices.Index(releases, release) >= slices.Index(releases, "323163ee") {
			dropped = 250 // a segment ends with a batch
		}
		for dir, first := range map[string]int{"columns": 0, "rows": 0, "killed": 0, "imported": 0, "retained": dropped} {
			p.exercise(dir, first)
			p.expect("dump --columns seq "+dir, lines("seq", first, extended, strconv.Itoa))
		}
		c, err := stream.OpenConsumer(filepath.Join(p.dir, "retained"), "risk")
		check(t, err)
		if c.Position().Seq != 300 || c.Held() != 1000 {
			t.Errorf("consumer at %v holds %d records, want 300 and 1000", c.Position(), c.Held())
		}
		check(t, c.Commit(extended))
	})
}

// A new symbol gets a new code, and stored ones keep theirs.
func TestFrozenDictionary(t *testing.T) {
	longtest.Sequential(t)
	eachRelease(t, func(_ *testing.T, p program, _ string) {
		p.pipe("ts,sym\n1,NEW\n2,SYM2\n", "append imported --defaults --learn sym", 0)
		p.expectSymbols("imported --to 700", stored)
		p.expect("dump imported --from 700 --columns sym --raw-values", "sym\n5\n2\n")
		p.run("verify imported")
	})
}

// Repeating an old release's import appends nothing.
func TestFrozenImports(t *testing.T) {
	longtest.Sequential(t)
	eachRelease(t, func(_ *testing.T, p program, _ string) {
		p.run(`import imported input.csv --preset csv --time-column ts --time-format ns
			--map px=px:2 --map qty=qty --map taker_acct=taker_acct --map sym=sym:text --map side=side`)
		p.expectRecords("imported", 0, stored)
	})
}

// A killed writer's batches are still idempotent, even where their numbers have gaps.
func TestFrozenProducers(t *testing.T) {
	eachRelease(t, func(t *testing.T, p program, release string) {
		numbers := []uint64{1, 2, 3, 4}
		if release == "4a7f566" {
			numbers = []uint64{10, 20, 30, 31}
		}
		ends := []int{0, 250, 500, stored, extended}
		for _, clean := range []bool{false, true} {
			s, err := stream.Open(filepath.Join(p.dir, "killed"), stream.OpenOptions{})
			check(t, err)
			if s.Report().Clean != clean {
				t.Errorf("recovery reports %+v, want Clean = %v", s.Report(), clean)
			}
			for i, number := range numbers {
				first, end, err := s.AppendOnce(stream.ProducerID{7}, number, encode(t, ends[i], ends[i+1]))
				if err != nil || int(first) != ends[i] || int(end) != ends[i+1] {
					t.Errorf("batch %d: [%d, %d), %v; want %v", number, first, end, err, ends[i:i+2])
				}
			}
			check(t, s.Close())
		}
		p.expectRecords("killed", 0, extended)
		p.run("verify killed")
	})
}

func TestFrozenLayouts(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "a7945b9-layouts")
	p.exercise("journals", 0)
	p.exercise("packed", 0)
}

func TestFrozenPartitions(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "a7945b9-layouts")
	p.exercise("partitions", 0)
	// Keys repeat every four records. New records must follow the stored ones of their key.
	rows := strings.Fields(p.run("dump partitions"))[1:]
	for i, row := range rows {
		if row[0] != rows[i%4][0] {
			t.Fatalf("%s is not in the partition of %s", row, rows[i%4])
		}
	}
}

func TestFrozenMigration(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "a7945b9-progress")
	p.run("migrate source target --capacity 128")
	p.exercise("target", 0)
}

func TestFrozenPositions(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "a7945b9-progress")
	p.run("alter source --no-state")
	p.run("retain source --before-seq 256 --yes") // only the saved positions account for these
	p.exercise("source", 256)
	p.run("alter source" + statedSides)
	got := p.run("positions source --opening positions.json --raw-values")
	// Account and symbol repeat every 12 records, always on the same side.
	for pair := range 12 {
		var quantity, cost int32
		for i := pair; i < extended; i += 12 {
			f := fillAt(i)
			signed := f.Qty * (1 - 2*int32(f.Side))
			quantity, cost = quantity+signed, cost+signed*f.Px
		}
		want := fmt.Sprintf("\n%d,%d,%d,%d,0,", fillAt(pair).Account, fillAt(pair).Sym, quantity, cost)
		if !strings.Contains(got, want) {
			t.Errorf("no position %q in\n%s", want, got)
		}
	}
}

func TestFrozenBook(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "d54550d-book")
	p.run("alter events --no-state")
	p.run("retain events --before-seq 4 --yes") // only the saved book has these orders
	p.pipe("ts,kind,order,side,px,qty,sym,venue\n5,1,4,0,99,2,7,2\n", "append events --defaults", 0)
	p.expect("book events --opening book.json", "sym,level,bid_orders,bid_qty,bid_px,ask_px,ask_qty,ask_orders\n"+
		"7,1,2,15.00000000,100.00000000,103.00000000,4.00000000,1\n"+
		"7,2,1,2.00000000,99.00000000,104.00000000,1.00000000,1\n")
}

func TestFrozenBucket(t *testing.T) {
	longtest.SlowSequential(t)
	for _, dir := range []string{"tiered", "restored"} {
		t.Run(dir, func(t *testing.T) {
			p := unpack(t, "a7945b9-bucket")
			if dir == "restored" {
				p.run("tier restore file://$PWD/bucket restored --stream tiered")
			}
			p.run("tier set " + dir + " file://$PWD/bucket") // the stored URL is an absolute path
			if dir == "restored" {
				p.run("tier adopt --yes restored")
			}
			p.exercise(dir, 0)
			p.run("seal " + dir)
			p.run("tier upload " + dir)
			p.run("tier verify --deep " + dir)
			p.run("tier restore file://$PWD/bucket again --stream " + dir)
			p.expectRecords("again", 0, extended)
		})
	}
}

func TestFrozenNodes(t *testing.T) {
	longtest.Slow(t)
	levels := map[string]uint32{"e76a145": 1, "55d127a": 2, "a7945b9": 3, "4aa0460": 9}
	for commit, level := range longtest.Short(map[string]uint32{"4aa0460": 9}, levels) {
		t.Run(commit, func(t *testing.T) {
			p := unpack(t, commit+"-node")
			p.run("verify node/fills node/late")
			// This stream is newer than the checkpoint, so the Raft log alone must restore it.
			check(t, os.RemoveAll(filepath.Join(p.dir, "node", "late")))
			retryOnNode(t, filepath.Join(p.dir, "node"), level)

			s := p.serve("node --node " + ports.Reserve(t))
			url := "ledger://" + s.wire
			for _, name := range []string{"/fills", "/late"} {
				p.appendRecords(url+name, stored, extended)
				p.expectRecords(url+name, 0, extended)
				// The second append is at the newest level. A node announces that level after it starts.
				poll.UntilNil(t, "cluster upgrade", func() error { return p.command("cluster upgrade " + url).Run() })
			}
			if level >= 2 {
				p.expectSymbols(url+"/late", extended)
			}
			s.stop()
			p.run("verify node/fills node/late")
		})
	}
}

// retryOnNode checks that a node keeps its level and the batches in its checkpoint and log.
func retryOnNode(t *testing.T, root string, level uint32) {
	n, err := cluster.Open(root, cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	defer func() { check(t, n.Close()) }()
	_, err = n.Lead(t.Context())
	check(t, err)
	for _, name := range []string{"fills", "late"} {
		first, end, err := n.AppendWith(t.Context(), name, encode(t, 0, 250),
			cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: 1})
		if err != nil || first != 0 || end != 250 {
			t.Errorf("%s: retry of batch 1: [%d, %d), %v; want [0, 250)", name, first, end, err)
		}
	}
	if got := n.Status().Level; got != level {
		t.Errorf("level %d, want %d", got, level)
	}
}
