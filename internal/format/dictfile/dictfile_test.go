package dictfile

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
)

// A memoryFile counts the bytes that are read and written.
type memoryFile struct {
	disk.File
	content       []byte
	read, written int
}

func (f *memoryFile) Size() (int64, error) { return int64(len(f.content)), nil }
func (f *memoryFile) DataSync() error      { return nil }

func (f *memoryFile) ReadAt(p []byte, at int64) (int, error) {
	f.read += len(p)
	return Bytes(f.content).ReadAt(p, at)
}

func (f *memoryFile) WriteAt(p []byte, at int64) (int, error) {
	if at == int64(HeaderSize) && len(p) == trailerSize {
		return copy(f.content[at:], p), nil
	}
	if at != int64(len(f.content)) {
		return 0, errors.New("not an append")
	}
	f.content, f.written = append(f.content, p...), f.written+len(p)
	return len(p), nil
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// save returns the file that has the table, which is a new one after a rewrite.
func save(t testing.TB, table *Table, f *memoryFile) *memoryFile {
	t.Helper()
	done, err := table.Append(f)
	if check(t, err); done {
		return f
	}
	c, b, err := table.Whole()
	check(t, err)
	c.Done()
	return &memoryFile{content: b, written: f.written + len(b)}
}

func open(t testing.TB, f *memoryFile, previous *Table) *Table {
	t.Helper()
	table, err := Open("file", f, int64(len(f.content)), previous)
	check(t, err)
	return table
}

func orderID(i int) string { return fmt.Sprintf("order-%09d", i) }

func filled(t testing.TB, n int) *memoryFile {
	table := New("id")
	for i := range n {
		table.List("f").Add(Entry{Text: orderID(i)})
	}
	return save(t, table, &memoryFile{})
}

func compare(t *testing.T, table *Table, model map[string][]Entry) {
	t.Helper()
	for field, want := range model {
		l, weight := table.Fields[field], int64(0)
		if got := l.Entries(0); !slices.Equal(got, want) {
			t.Fatalf("%s has %d entries that differ from the model's %d; %v", field, len(got), len(want), l.Err())
		}
		for i, e := range want {
			if weight += Weight(e); l.Find(e.Text) != uint64(i+1) || l.Find(e.Text+"?") != 0 {
				t.Fatalf("%s: %q has the code %d, want %d", field, e.Text, l.Find(e.Text), i+1)
			}
		}
		if l.Weight() != weight {
			t.Fatalf("%s weighs %d, want %d", field, l.Weight(), weight)
		}
	}
	check(t, table.Err())
}

func TestAgainstModel(t *testing.T) {
	longtest.Sequential(t)
	for seed := range longtest.Short[uint64](1, 4) {
		random, table, f := rand.New(rand.NewPCG(seed, 33)), New("id"), &memoryFile{}
		model := map[string][]Entry{}
		for step := range 120 {
			field := []string{"a", "b"}[random.IntN(2)]
			for range 1 + random.IntN(1<<random.IntN(9)) {
				e := Entry{Text: fmt.Sprint(len(model[field]), "<é", strings.Repeat("x", random.IntN(200)))}
				table.List(field).Add(e)
				model[field] = append(model[field], e)
			}
			for range random.IntN(40) {
				i := random.IntN(len(model[field]))
				e := &model[field][i]
				e.PxScale, e.QtyScale, e.Tick = uint8(random.IntN(19)), uint8(random.IntN(2)), "0.25"[:4*random.IntN(2)]
				table.Fields[field].Set(uint64(i+1), *e)
			}
			if f = save(t, table, f); random.IntN(3) == 0 {
				table = open(t, f, []*Table{nil, table}[random.IntN(2)])
			}
			if step%20 == 19 {
				compare(t, table, model)
				compare(t, open(t, f, nil), model)
			}
		}
	}
}

func TestCostDoesNotGrow(t *testing.T) {
	const adds, rounds = 300, 200
	for _, n := range longtest.Short([]int{20_000}, []int{20_000, 200_000}) {
		f := filled(t, n)
		for i := range rounds { // the seed is random, and a single search may probe many slots
			l, k := open(t, f, nil).Fields["f"], i*(n/rounds)
			if l.Entry(77).Text != orderID(76) || l.Find(orderID(k)) != uint64(k+1) {
				t.Fatalf("%d strings: a lookup fails", n)
			}
		}
		if f.read/rounds > 10*blockSize {
			t.Errorf("%d strings: two lookups read %d bytes", n, f.read/rounds)
		}
		f.written = 0
		for i := range adds {
			table := open(t, f, nil)
			table.Fields["f"].Add(Entry{Text: orderID(n + i)})
			f = save(t, table, f)
		}
		if f.written/adds > 1000 {
			t.Errorf("%d strings: adding one writes %d bytes", n, f.written/adds)
		}
	}
}

func TestReplacedBytesAreReclaimed(t *testing.T) {
	f := filled(t, 10)
	table, largest := open(t, f, nil), 0
	for i := range 8000 {
		table.Fields["f"].Add(Entry{Text: orderID(10 + i)})
		f = save(t, table, f)
		largest = max(largest, len(f.content))
	}
	if f.written < 2*wasteMax || largest > 2*wasteMax {
		t.Errorf("%d bytes written, and a file of up to %d", f.written, largest)
	}
}

// twoCommits returns a file with 40 strings in its first commit and 3 in its second, and the first one's end.
func twoCommits(t testing.TB) (content []byte, first int) {
	f := filled(t, 40)
	first, table := len(f.content), open(t, f, nil)
	for i := 40; i < 43; i++ {
		table.Fields["f"].Add(Entry{Text: orderID(i)})
	}
	return save(t, table, f).content, first
}

func load(b []byte) (*Table, error) {
	table, err := Open("file", Bytes(b), int64(len(b)), nil)
	if err != nil {
		return nil, err
	}
	return table, table.Load()
}

func TestDamageIsRefusedOrHarmless(t *testing.T) {
	content, _ := twoCommits(t)
	want, err := load(content)
	check(t, err)
	for at := range content {
		b := slices.Clone(content)
		b[at] ^= 0x04
		got, err := load(b)
		if err == nil && !slices.Equal(got.Fields["f"].Entries(0), want.Fields["f"].Entries(0)) ||
			err != nil && !errors.Is(err, disk.ErrCorrupt) && !errors.Is(err, disk.ErrVersion) {
			t.Fatalf("byte %d of %d: other entries, or the error %v", at, len(b), err)
		}
	}
}

func TestEveryCutIsCorruption(t *testing.T) {
	content, first := twoCommits(t)
	for size := range content {
		table, err := load(content[:size])
		if err == nil && table.Fields["f"].Len() == 43 {
			continue
		}
		if !errors.Is(err, disk.ErrCorrupt) {
			t.Fatalf("%d of %d bytes: strings are lost, and the error is %v", size, len(content), err)
		}
		if size < first {
			continue
		}
		if table, err := Salvage(content[:size]); err != nil || table.Fields["f"].Len() != 40 {
			t.Fatalf("%d of %d bytes: the first commit is not salvaged: %v", size, len(content), err)
		}
		if table, err := Open("file", Bytes(content), int64(size), nil); err != nil || table.Fields["f"].Len() != 43 {
			t.Fatalf("a file that has grown from %d bytes: %v", size, err)
		}
	}
}

func TestEveryPrefixIsACommit(t *testing.T) {
	content, first := twoCommits(t)
	copy(content[HeaderSize:], content[first-trailerSize:first]) // as before the second commit is synced
	for size := first; size <= len(content); size++ {
		table, err := load(content[:size])
		check(t, err)
		n, complete := table.Fields["f"].Len(), size == first || size == len(content)
		if n != 40 && n != 43 || size >= len(content)-trailerSize && n != 43 || table.Torn() == complete {
			t.Fatalf("%d of %d bytes: %d entries, torn %v", size, len(content), n, table.Torn())
		}
		if done, err := table.Append(&memoryFile{content: slices.Clone(content[:size])}); done != complete || err != nil {
			t.Fatalf("%d of %d bytes: appended %v, %v", size, len(content), done, err)
		}
	}
}

func TestAppendNoticesAnotherFile(t *testing.T) {
	table := open(t, filled(t, 40), nil)
	if done, err := table.Append(filled(t, 40)); done || err != nil {
		t.Errorf("appended %v, %v", done, err)
	}
}

func TestLookupOnDemandReportsDamage(t *testing.T) {
	f := filled(t, 20_000)
	at := strings.Index(string(f.content), orderID(12_345))
	f.content[at] ^= 1
	table := open(t, f, nil)
	if l := table.Fields["f"]; l.Entry(1).Text != orderID(0) || l.Err() != nil || l.Find(orderID(12_345)) != 0 {
		t.Fatalf("an intact entry was not read, or a damaged one was: %v", l.Err())
	}
	if _, _, err := table.Whole(); !errors.Is(table.Err(), disk.ErrCorrupt) || !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("the errors are %v and %v", table.Err(), err)
	}
}

func FuzzOpen(f *testing.F) {
	content, first := twoCommits(f)
	f.Add(content, 0, []byte{})
	f.Add(content[:first+40], 9, []byte{0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte, at int, patch []byte) {
		if table, err := load(b); err == nil {
			for _, l := range table.Fields {
				l.Find(fmt.Sprint(l.Entries(0)))
			}
			check(t, table.Err())
		}
		_, r := appendRun(nil, 0, []Entry{{Text: "a"}, {Text: "b", Tick: "1"}}) // a run with valid checksums
		body := *r.body.Load()
		copy(body[uint(at)%uint(len(body)):], patch)
		r.file = &input{io.NewSectionReader(Bytes(nil), 0, 0), "file"}
		r.Entry(0)
		r.Entry(1)
		if r.Find("c"); r.wellFormed(body) && r.Err() != nil {
			t.Fatal(r.Err())
		}
	})
}
