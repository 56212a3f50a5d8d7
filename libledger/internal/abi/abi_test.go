package abi

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// These tests need what a C program cannot arrange. The others are in libledger/tests.

type trade struct {
	Seq        uint64
	TS         int64
	Trade      uint64
	Sym, Venue uint16
	Px, Qty    int64
	Flags      uint32
}

var tradeLayout = Layout{Unit: "ns", Size: 56, Fields: []Field{
	{"seq", "u64", 0, 8, unsignedType}, {"ts", "i64", 8, 8, signedType}, {"trade", "u64", 16, 8, unsignedType},
	{"sym", "u16:dict", 24, 2, unsignedType}, {"venue", "u16", 26, 2, unsignedType}, {"px", "i64:2", 32, 8, signedType},
	{"qty", "i64", 40, 8, signedType}, {"flags", "u32", 48, 4, unsignedType},
}}

func rowsOf(trades []trade) Rows {
	const width = 56
	return Rows{unsafe.Slice((*byte)(unsafe.Pointer(&trades[0])), len(trades)*width), width}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func wantCode(t *testing.T, err error, name string) {
	t.Helper()
	for _, c := range codes {
		if err != nil && c.name == name && c.code == codeOf(err) {
			return
		}
	}
	t.Fatalf("got %v, want LEDGER_%s", err, name)
}

// openTrades returns a store in a new directory, and its stream.
func openTrades(t *testing.T, storeOption string, streamOptions ...string) (db, s Handle, dir string) {
	if unsafe.Sizeof(trade{}) != 56 {
		t.Skip("tier: the library is for 64 bits")
	}
	dir = t.TempDir()
	db = must(Open(dir, []string{storeOption}))
	t.Cleanup(func() { _ = Close(db) }) // the test may have closed it
	return db, must(Ensure(db, "trades", tradeLayout, append(streamOptions, "durability=os"))), dir
}

func streamOf(h Handle) *store.Stream { return must(lookup[*openStream](h)).stream }

func takeNote(h Handle) string {
	buffer := make([]byte, 1000)
	return string(buffer[:must(Note(h, buffer))])
}

func printed(t *testing.T) func() []string {
	var mu sync.Mutex
	var all []string
	original := printNote
	t.Cleanup(func() { printNote = original })
	printNote = func(text string) {
		mu.Lock()
		defer mu.Unlock()
		all = append(all, text)
	}
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(all)
	}
}

func TestConstantsAreThoseOfTheHeader(t *testing.T) {
	want := map[string]int32{"FAILED": codeFailed, "PROCESS": -4, // which only the loader returns
		"NOT_STORED": notStored, "IN_DOUBT": inDoubt, "PARTLY_STORED": partlyStored, "STORED": stored,
		"OTHER_TYPE": otherType, "SIGNED": signedType, "UNSIGNED": unsignedType, "BYTES": bytesType}
	for _, c := range codes {
		want[c.name] = c.code
	}
	header := string(must(os.ReadFile("../../include/ledger.h")))
	found := regexp.MustCompile(`LEDGER_(\w+) = (-?\d+)`).FindAllStringSubmatch(header, -1)
	for _, m := range found {
		if value, ok := want[m[1]]; !ok || strconv.Itoa(int(value)) != m[2] {
			t.Errorf("the header has %s, and Go has %d", m[0], value)
		}
	}
	if len(found) != len(want) {
		t.Errorf("the header has %d constants, and Go has %d", len(found), len(want))
	}
	crate := string(must(os.ReadFile("../../rust/src/error.rs")))
	for name, value := range want {
		if value < 0 && !strings.Contains(crate, fmt.Sprintf("const %s: Code = Code(%d);", name, value)) {
			t.Errorf("the crate lacks %s = %d", name, value)
		}
	}
}

// Each pair of neighbouring bytes takes all values, behind text and before zeros or text.
func TestAllPlain(t *testing.T) {
	longtest.Sequential(t)
	isPlain := func(id []byte) bool {
		return !slices.ContainsFunc(bytes.TrimRight(id, "\x00"), func(b byte) bool { return b < ' ' || b > '~' })
	}
	for _, at := range []int{0, 3, 6, 7, 8, 14} {
		for _, rest := range []string{"\x00", "z"} {
			id := []byte(strings.Repeat("a", at+2) + strings.Repeat(rest, 14-at))
			for pair := range 1 << 16 {
				id[at], id[at+1] = byte(pair), byte(pair>>8)
				if got := allPlain(id, 16, 0, 2); got != isPlain(id) {
					t.Fatalf("%q: got %v", id, got)
				}
			}
		}
	}
}

func TestNoWarningIsDropped(t *testing.T) {
	output := printed(t)
	db, s, _ := openTrades(t, "notes=keep")
	must(Append(s, rowsOf([]trade{{TS: 1, Trade: 1}, {TS: 2, Trade: 1, Flags: uint32(shapes.FlagBust)}}), nil))
	reader := must(Scan(s, nil))
	_, err := Note(reader, make([]byte, 5))
	wantCode(t, err, "SHORT_BUFFER")
	warning := takeNote(reader)
	if !strings.Contains(warning, "busts") || takeNote(reader) != "" || takeNote(db) != "" {
		t.Fatalf("the reader's only warning is %q", warning)
	}
	if err := Close(must(Scan(s, nil))); err != nil || takeNote(db) != warning {
		t.Errorf("a closed reader has not left its warning to the store: %v", err)
	}
	must(Scan(s, nil))
	if err := Close(db); err != nil || !slices.Equal(output(), []string{warning}) {
		t.Errorf("closing has printed %q: %v", output(), err)
	}

	printing := (&notes{}).newChild()
	keeping := (&notes{keep: true}).newChild()
	printing.add("twice")
	printing.add("twice")
	for i := range 2*notesMax + 1 {
		keeping.add(strconv.Itoa(i))
	}
	if got := output()[1:]; !slices.Equal(got, []string{"twice", strconv.Itoa(2 * notesMax)}) {
		t.Errorf("got %q", got)
	}
}

func TestQueryOverGap(t *testing.T) {
	_, s, _ := openTrades(t, "notes=keep")
	for range 2 {
		must(Append(s, rowsOf(make([]trade, 5)), nil))
		must(streamOf(s).Seal(t.Context()))
	}
	must(streamOf(s).Retain(t.Context(), retention.Policy{BeforeSeq: 5}, false))
	_, _, _, err := Query(s, "query", []string{"select=count()", "from=2"})
	wantCode(t, err, "GAP")
	for _, arguments := range [][]string{{"select=count()"}, {"select=count()", "from=2", "partial=true"}} {
		result, _, _, err := Query(s, "query", arguments)
		if err != nil {
			t.Fatal(err)
		}
		if count, note := must(Cell(result, 0, 0)), takeNote(result); count != "5" || note == "" {
			t.Errorf("%s: the count is %s, with the warning %q", arguments, count, note)
		}
	}
}

// Removing the stream closes the writer that the handle has kept.
func TestAppendAfterTheWriterHasClosed(t *testing.T) {
	db, s, _ := openTrades(t, "notes=keep")
	ranges := make([]Range, 1)
	for n := range uint64(3) {
		if must(Append(s, rowsOf(make([]trade, 2)), ranges)); ranges[0] != (Range{First: 2 * n, End: 2*n + 2}) {
			t.Fatalf("batch %d got %v", n, ranges)
		}
	}
	if err := must(lookup[*openStore](db)).db.Remove(t.Context(), "trades"); err != nil {
		t.Fatal(err)
	}
	_, err := Append(s, rowsOf(make([]trade, 1)), nil)
	if err == nil || Describe(err).Fate != notStored {
		t.Errorf("got %v", err)
	}
}

func TestFates(t *testing.T) {
	partial := errors.Join(stream.ErrNoSpace, store.ErrPartial)
	for want, err := range map[int32]error{
		notStored: stream.ErrNoSpace, partlyStored: partial, inDoubt: errors.Join(partial, stream.ErrPoisoned),
		stored: stream.ErrProducerWindow,
	} {
		if got := Describe(err).Fate; got != want {
			t.Errorf("%v has the fate %d, want %d", err, got, want)
		}
	}
}

func TestFinishReportsALostCommit(t *testing.T) {
	_, s, dir := openTrades(t, "notes=keep")
	must(Append(s, rowsOf(make([]trade, 3)), nil))
	reader := must(Consume(s, "risk", nil))
	must(Next(reader, rowsOf(make([]trade, 3)), nil, -1))

	operator := must(connect.Open(t.Context(), "", connect.Options{}))
	defer operator.Close()
	other := must(operator.Open(t.Context(), filepath.Join(dir, "trades"), store.OpenOptions{}))
	if err := must(other.Consumer(t.Context(), "risk")).Reset(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if _, err := Finish(reader); !strings.Contains(fmt.Sprint(err), "at 1 and not at 3") {
		t.Errorf("got %v", err)
	}
}

func TestPanicInAReader(t *testing.T) {
	_, s, _ := openTrades(t, "notes=keep")
	r := newReader(must(lookup[*openStream](s)))
	r.steps = func(func(store.Records, error) bool) { panic("planted") }
	reader := must(register(r))
	for range 2 {
		_, err := Next(reader, rowsOf(make([]trade, 1)), nil, -1)
		wantCode(t, err, "BUG")
	}
}

func TestHandlesAreLimited(t *testing.T) {
	db, s, _ := openTrades(t, "notes=keep")
	parent := must(lookup[*openStream](s))
	var err error
	opened := 2
	for ; err == nil; opened++ {
		_, err = register(&openResult{node: parent.newNode()})
	}
	if opened != handlesMax+1 || !strings.Contains(err.Error(), "65536 handles") {
		t.Fatalf("handle %d: %v", opened, err)
	}
	if err := Close(s); err != nil {
		t.Fatal(err)
	}
	must(Ensure(db, "trades", tradeLayout, nil)) // its slot was used before
	wantCode(t, Sync(s), "HANDLE")
}

func TestConcurrentCallsAndClose(t *testing.T) {
	db, s, _ := openTrades(t, "notes=keep")
	follower := must(Scan(s, []string{"follow=true"}))
	var all sync.WaitGroup
	for writer := range uint64(3) {
		all.Go(func() {
			for n := range uint64(300) {
				number := 1000*writer + n
				symbol := must(Symbol(s, "sym", fmt.Sprint("S", number%7)))
				must(Append(s, rowsOf([]trade{{Trade: number, Sym: uint16(symbol)}}), nil))
			}
		})
	}
	rows := make([]trade, 16)
	for read := 0; read < 900; {
		for _, row := range rows[:must(Next(follower, rowsOf(rows), nil, -1))] {
			if got := must(Text(s, "sym", uint64(row.Sym))); got != fmt.Sprint("S", row.Trade%7) {
				t.Fatalf("trade %d has %s", row.Trade, got)
			}
			read++
		}
	}
	all.Wait()
	all.Go(func() { _ = Close(db) })
	if _, err := Next(follower, rowsOf(rows), nil, -1); !errors.Is(err, errHandle) {
		wantCode(t, err, "CLOSED")
	}
	all.Wait()
}

func TestConditionRefusesSymbols(t *testing.T) {
	_, s, _ := openTrades(t, "notes=keep", "symbols=private")
	second, first := must(Symbol(s, "sym", "700")), must(Symbol(s, "sym", "ACME")) // the codes are the reverse
	must(Append(s, rowsOf([]trade{{Sym: uint16(first)}, {Sym: uint16(second)}, {Venue: 2}}), nil))
	for _, where := range []string{"sym == 2", "sym != 2", "sym in [0, 2]", "sym not in [2]",
		`ts >= 10m && (sym == "ACME" || sym == sym || sym == 2)`, "venue == 2 || !(sym == 2)"} {
		_, scanErr := Scan(s, []string{"where=" + where})
		_, consumeErr := Consume(s, "risk", []string{"where=" + where})
		_, _, _, queryErr := Query(s, "query", []string{"where=" + where})
		for _, err := range []error{scanErr, consumeErr, queryErr} {
			if !errors.Is(err, ErrArgument) || !strings.Contains(err.Error(), "give its string") {
				t.Errorf("%s: got %v", where, err)
			}
		}
	}
	for _, argument := range []string{"select=sum(if(sym == 2, qty, 0))", "having=count() > 0 && sym == 2"} {
		_, _, _, err := Query(s, "query", []string{"by=sym", argument})
		wantCode(t, err, "ARGUMENT")
	}
	accepted := map[string]uint64{`sym == "700"`: 1, `sym == "(code 2)"`: 1, "sym == 0": 2, "venue == 2": 2}
	for where, want := range accepted {
		reader, rows := must(Scan(s, []string{"where=" + where})), make([]trade, 3)
		if n := must(Next(reader, rowsOf(rows), nil, -1)); n != 1 || rows[0].Seq != want {
			t.Errorf("%s: got %v", where, rows[:n])
		}
	}
}

func TestCodeWithoutStringNamesItsRecord(t *testing.T) {
	const records = 7
	for bad := range records - 1 {
		_, s, _ := openTrades(t, "notes=keep")
		rows := make([]trade, records)
		rows[bad].Sym = 9
		must(streamOf(s).Append(t.Context(), rowsOf(rows).Bytes))
		reader := must(Scan(s, nil))
		before := 0
		n, err := Next(reader, rowsOf(rows), nil, -1)
		for n > 0 {
			before += n
			n, err = Next(reader, rowsOf(rows), nil, -1)
		}
		if before != bad || !strings.Contains(fmt.Sprint(err), fmt.Sprintf("record %d: ", bad)) {
			t.Errorf("record %d has no string: got %d records, and %v", bad, before, err)
		}
		reader = must(Scan(s, []string{fmt.Sprint("from=", bad+1)}))
		if after := must(Next(reader, rowsOf(rows), nil, -1)); before+after != records-1 {
			t.Errorf("%d records follow record %d", after, bad)
		}
	}
}

func TestUnsignedWritingIsNoted(t *testing.T) {
	db, s, dir := openTrades(t, "notes=keep", "sync_every=1s")
	if must(Append(s, rowsOf(make([]trade, 1)), nil)); takeNote(db) != "" {
		t.Error("a stream without evidence has a warning")
	}
	private, _, _ := evidence.GenerateKey("venue") // ParseKey would fail too
	keys := evidence.Options{Keys: []evidence.Key{must(evidence.ParseKey([]byte(private)))}}
	operator := must(connect.Open(t.Context(), dir, connect.Options{Evidence: keys}))
	defer operator.Close()
	must(audit.Enable(t.Context(), must(operator.Open(t.Context(), "trades", store.OpenOptions{}))))

	for name, write := range map[string]func(s Handle){
		"append":   func(s Handle) { must(Append(s, rowsOf(make([]trade, 1)), nil)) },
		"producer": func(s Handle) { _, _, _ = Producer(s, "", nil) },
		"write":    func(Handle) { must(Ensure(db, "trades", tradeLayout, []string{"write=true"})) },
	} {
		s := must(Ensure(db, "trades", tradeLayout, nil))
		if must(Scan(s, nil)); takeNote(db) != "" {
			t.Error("a reader has a warning")
		}
		write(s)
		if note := takeNote(db); !strings.Contains(note, "has no key") {
			t.Errorf("%s: the warning is %q", name, note)
		}
	}
}
