package months

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A desk has reports of orders that are filled at once, and of a few old ones that stay open.
type desk struct {
	*site
	orders int
}

const deskCapacity = 1024

var deskQuestions = []question{
	{"reports", "positions", nil},
	{"reports", "positions", report.Args{"method": "average"}},
	{"reports", "orders", report.Args{"open": "true"}},
}

func newDesk(t *testing.T, orders int) *desk {
	d := &desk{site: newSite(t, true)}
	must(store.Ensure[execReport](t.Context(), d.db, "reports", store.Config{Capacity: deskCapacity, Durability: stream.Os}))
	d.trade(orders)
	return d
}

func (d *desk) trade(orders int) {
	const restingOrders = 5
	var reports []execReport
	for range orders {
		d.orders++
		n := d.orders
		r := execReport{Time: time.Date(2026, 9, 1, 9, 0, 0, n*1000, time.UTC), OrderID: fmt.Sprint("O", n),
			Account: accounts[n%len(accounts)], Sym: symbols[n%len(symbols)], Buys: n%5 < 3, Status: "NEW",
			OrderPx: int64(1000 + n%7), OrderQty: 10}
		reports = append(reports, r)
		if n > restingOrders {
			r.Status, r.CumQty, r.LastPx, r.LastQty = "FILLED", 10, r.OrderPx, 10
			reports = append(reports, r)
		}
	}
	typed := must(store.BindByName[execReport](d.stream("reports")))
	for batch := range slices.Chunk(reports, deskCapacity) {
		must(typed.Append(d.t.Context(), batch))
	}
}

// restart closes the writer, which completes the index.
func (d *desk) restart() { d.open(d.dir) }

// drop drops the first segments as a new process does.
func (d *desk) drop(segments int) *memo.Use {
	use := &memo.Use{Memo: new(memo.Memo), IsEager: true}
	p := retention.Policy{BeforeSeq: uint64(segments * deskCapacity)}
	if dropped := must(d.stream("reports").Retain(memo.With(d.t.Context(), use), p, false)); len(dropped[0]) == 0 {
		d.t.Fatal("nothing was dropped")
	}
	return use
}

// cost returns that of a question in a new process, which has only the stream's folder.
func (d *desk) cost(q question) *memo.Use {
	use := &memo.Use{Memo: new(memo.Memo), IsEager: true}
	want := d.answer(memo.With(d.t.Context(), &memo.Use{IsOff: true}), q)
	if got := d.answer(memo.With(d.t.Context(), use), q); got != want {
		d.t.Errorf("%v: got\n%s\nwant\n%s", q, got, want)
	}
	return use
}

func TestCostsDoNotGrowWithTheRetainedRecords(t *testing.T) {
	t.Parallel()
	costs := func(orders int) (scanned map[string]int64) {
		d := newDesk(t, orders)
		d.restart()
		d.drop(1)
		d.trade(100)
		uses := map[string]*memo.Use{"a drop": d.drop(2)}
		d.trade(100)
		for _, q := range deskQuestions {
			uses[fmt.Sprint(q)] = d.cost(q)
		}
		scanned = map[string]int64{}
		for name, use := range uses {
			if scanned[name] = use.Scanned.Load(); use.Searches.Load() > 0 || scanned[name] == 0 {
				t.Errorf("%s has searched all records %d times, and scanned %d", name, use.Searches.Load(), scanned[name])
			}
		}
		return scanned
	}
	const orders = 4 * deskCapacity
	small, large := costs(orders), costs(8*orders)
	for name := range small {
		if large[name] > small[name]*5/4 {
			t.Errorf("%s scans %d records, and %d of a stream that is eight times as long", name, small[name], large[name])
		}
	}
}

func TestWriterKeepsTheCacheUpToDate(t *testing.T) {
	t.Parallel()
	d := newDesk(t, deskCapacity)
	home := filepath.Join(d.dir, "reports")
	d.trade(memo.RecordsLeast / 2)
	if d.restart(); d.cacheFiles() != nil {
		t.Fatalf("a stream without a kept state or a live view has %v", d.cacheFiles())
	}
	d.drop(1)
	begun := memo.Progress(home)
	d.trade(memo.RecordsLeast/2 + deskCapacity)
	for memo.Progress(home) == begun && t.Context().Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	if use := d.cost(deskQuestions[0]); use.Searches.Load() > 0 {
		t.Error("a new process cannot continue from the cache")
	}
}

func TestCacheEndsWithTheState(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*desk){
		"erasing the state": func(d *desk) { must(d.stream("reports").Alter(t.Context(), stream.Change{NoState: true})) },
		"removing the stream": func(d *desk) {
			d.restart()
			d.check(d.db.Remove(t.Context(), "reports"))
		},
	} {
		d := newDesk(t, 2*deskCapacity)
		if d.drop(1); d.cacheFiles() == nil {
			t.Fatal("the drop has left no cache")
		}
		if end(d); d.cacheFiles() != nil {
			t.Errorf("%s leaves %v", name, d.cacheFiles())
		}
	}
}

// A forger can compute checksums, so the test does too.
func TestVerifyComparesTheCacheWithTheRecords(t *testing.T) {
	t.Parallel()
	d := newDesk(t, 2*deskCapacity)
	d.trade(10)
	d.drop(1)
	verify := func() (problems []string) {
		for _, p := range must(d.stream("reports").Verify(eagerly(t.Context(), nil), nil))[0].Problems {
			problems = append(problems, p.File+" "+p.Detail)
		}
		return problems
	}
	if problems := verify(); problems != nil {
		t.Fatal(problems)
	}
	for _, path := range d.cacheFiles() {
		forge(d.site, path)
	}
	problems := verify()
	if len(problems) == 0 || !strings.HasPrefix(problems[0], metafile.Cache+" gives other ") {
		t.Fatalf("verify reports %q", problems)
	}
	d.check(os.RemoveAll(filepath.Join(d.dir, "reports", metafile.Cache)))
	if problems := verify(); problems != nil {
		t.Errorf("the remedy leaves %q", problems)
	}
}

// forge makes marks say that a stored fill is a repeat, and gives the file a valid checksum.
func forge(s *site, path string) {
	const lastFill, markOfRepeat = 4*deskCapacity - 1 - 5, 0
	content := must(os.ReadFile(path))
	content = binary.AppendVarint(append(content, markOfRepeat, 0), lastFill)
	key := must(hex.DecodeString(filepath.Base(path)[:64]))
	binary.LittleEndian.PutUint32(content[4:], crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, content[8:]))
	s.check(os.WriteFile(path, content, 0o600))
}
