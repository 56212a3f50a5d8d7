package abi

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/poll"
)

func TestNumberingsAreInvertible(t *testing.T) {
	const shorts, signedShorts = 65280, 32512
	for index := range uint64(shorts) {
		short, wideIndex := halvesOf8.symbolAt(index), index*65537
		if halvesOf8.indexOf(short) != index || (short <= math.MaxInt16) != (index < signedShorts) {
			t.Fatalf("the symbol %d is %#x", index, short)
		}
		if wide := halvesOf16.symbolAt(wideIndex); halvesOf16.indexOf(wide) != wideIndex {
			t.Fatalf("the wide symbol %d is %#x", wideIndex, wide)
		}
	}
	if beyond := halvesOf8.symbolAt(shorts); beyond <= math.MaxUint16 {
		t.Errorf("%#x follows the last symbol", beyond)
	}
}

func TestNarrowedSymbolsAreRefused(t *testing.T) {
	filled := func(n numbering, count int) *symbolField {
		f := &symbolField{last: math.MaxUint32, table: newSymbolTable(n)}
		for i := range count {
			must(f.symbol(fmt.Sprint(i)))
		}
		return f
	}
	byBits := map[int]*symbolField{8: filled(from1, 200), 16: filled(halvesOf8, 5000), 32: filled(halvesOf16, 5000)}
	for _, bits := range [][2]int{{16, 8}, {32, 8}, {32, 16}} {
		for _, symbol := range byBits[bits[0]].table.numbers {
			if text, err := byBits[bits[1]].text(symbol % (1 << bits[1])); err == nil {
				t.Fatalf("%#x in %d bits is %q", symbol, bits[1], text)
			}
		}
	}
}

func TestPrivateSymbolsOutliveHandles(t *testing.T) {
	db, s, dir := openTrades(t, "notes=keep", "symbols=private", "partitions=2", "key=trade")
	acme := must(Symbol(s, "sym", "ACME"))
	must(0, Close(db))
	for _, place := range [][2]string{{dir, "trades"}, {dir, "trades@1"}, {dir + "/.", "trades"}} {
		db = must(Open(place[0], nil))
		s = must(Ensure(db, place[1], tradeLayout, []string{"symbols=private"}))
		must(Symbol(s, "sym", "BOLT"))
		if text, err := Text(s, "sym", acme); text != "ACME" {
			t.Errorf("%v: got %q, %v", place, text, err)
		}
		must(0, Close(db))
	}
}

func TestShortSymbolsAreConsecutiveUntilTheyCanBeNarrowed(t *testing.T) {
	for _, shortsFirst := range []bool{false, true} {
		bytes := &symbolField{last: math.MaxUint8, table: newSymbolTable(from1)}
		shorts := &symbolField{last: math.MaxUint16, table: newSymbolTable(from256)}
		if shortsFirst && must(shorts.symbol("first")) != 256 {
			t.Error("the first symbol is not 256")
		}
		for i := range 255 {
			keepApart(bytes.table, shorts.table)
			want := fmt.Sprint(i)
			if got := must(bytes.text(must(bytes.symbol(want)))); got != want {
				t.Fatalf("%s became %s", want, got)
			}
			if text, err := bytes.text(must(shorts.symbol(want)) % 256); err == nil && i < 60 {
				t.Fatalf("%s was narrowed to %q", want, text)
			}
		}
	}
}

func TestAFirstStringWarnsReadersAndStopsWriters(t *testing.T) {
	directory, _, _ := openTrades(t, "notes=keep")
	served, _, _ := serveTrades(t)
	layout := tradeLayout
	layout.Fields = slices.Clone(layout.Fields)
	layout.Fields[4].Kind = "u16:dict"
	for _, db := range []Handle{directory, served} {
		reading, writing := must(Ensure(db, "trades", tradeLayout, nil)), must(Ensure(db, "trades", tradeLayout, nil))
		must(Append(writing, rowsOf([]trade{{TS: 1}}), nil))
		must(Append(writing, rowsOf([]trade{{TS: 1}}), nil))
		named := must(Ensure(db, "trades", layout, nil))
		trades := []trade{{TS: 1}, {TS: 2, Venue: uint16(must(Symbol(named, "venue", "XNAS")))}}
		must(Append(named, rowsOf(trades), nil))
		if n := must(Next(must(Scan(reading, []string{"from=2"})), rowsOf(trades), nil, -1)); n != 2 || trades[1].Venue != 1 {
			t.Fatalf("got %v", trades[:n])
		}
		poll.Until(t, "a warning", func() bool { return strings.Contains(takeNote(reading), "has strings in venue") })
		for _, h := range []Handle{writing, reading} {
			_, err := Append(h, rowsOf(trades), nil)
			wantCode(t, err, "MISMATCH")
			must(Append(h, rowsOf(trades[:1]), nil))
		}
		producer, _, err := Producer(writing, "gateway", nil)
		_, err = Send(must(producer, err), rowsOf(trades))
		if err == nil {
			err = Flush(producer, -1)
		}
		wantCode(t, err, "MISMATCH")
		_ = Close(producer) // it may repeat the failure
	}
}

func TestAMemberSelectsItsRowOrWarns(t *testing.T) {
	directory, _, _ := openTrades(t, "notes=keep")
	served, _, _ := serveTrades(t)
	for _, db := range []Handle{directory, served} {
		s := must(Ensure(db, "trades", tradeLayout, nil))
		acme, digits := must(Symbol(s, "sym", "ACME")), must(Symbol(s, "sym", "70000"))
		must(Append(s, rowsOf([]trade{
			{TS: 1, Trade: 1, Sym: uint16(acme), Px: 100, Qty: -5},
			{TS: 1_791_815_400, Trade: 2, Sym: uint16(digits), Px: 10000},
			{TS: 3, Trade: 3},
		}), nil))
		for _, c := range []struct {
			field   string
			member  any
			trade   uint64
			warning string
		}{
			{"sym", acme, 1, ""}, {"sym", 0, 3, ""}, {"sym", 70000, 2, ""}, {"sym", digits, 0, "strings of digits"},
			{"qty", -5, 1, ""}, {"px", 0, 3, ""},
			{"ts", 3, 3, ""},
		} {
			rows := make([]trade, 2)
			reader := must(Scan(s, []string{"where=" + c.field + " == ?", fmt.Sprint("int_param=", c.member)}))
			n := must(Next(reader, rowsOf(rows), nil, -1))
			note := takeNote(db)
			isTold := strings.Contains(note, c.warning) && (note == "") == (c.warning == "")
			if n > 1 || rows[0].Trade != c.trade || !isTold {
				t.Errorf("%v: got %v and the warning %q", c, rows[:n], note)
			}
		}
		for field, member := range map[string]string{"px": "100", "ts": "1791815400"} {
			_, err := Scan(s, []string{"where=" + field + " == ?", "int_param=" + member})
			if !errors.Is(err, ErrArgument) {
				t.Errorf("%s == %s has two readings, and gives %v", field, member, err)
			}
		}
	}
}

// Among tickers of digits, a row's symbol must never select another instrument, and a literal still names its own.
func TestASymbolIsNotTakenForATicker(t *testing.T) {
	db, _, _ := openTrades(t, "notes=keep")
	s := must(Ensure(db, "trades", tradeLayout, nil))
	numeric, named := must(Symbol(s, "sym", "70001")), must(Symbol(s, "sym", "BOLT"))
	twin := must(Symbol(s, "sym", fmt.Sprint(named)))
	must(Append(s, rowsOf([]trade{{TS: 1, Trade: 1, Sym: uint16(numeric)}, {TS: 2, Trade: 2, Sym: uint16(twin)}}), nil))
	scan := func(param string) (Handle, error) { return Scan(s, []string{"where=sym == ?", "int_param=" + param}) }
	for _, param := range []string{fmt.Sprint(numeric, ":2"), fmt.Sprint(named, ":2"), "1:", "1:two"} {
		if _, err := scan(param); !errors.Is(err, ErrArgument) {
			t.Errorf("%s: %v, want ErrArgument", param, err)
		}
	}
	for param, want := range map[string]uint64{"70001:4": 1, fmt.Sprint(named, ":4"): 2, fmt.Sprint(named): 2} {
		rows := make([]trade, 2)
		if n := must(Next(must(scan(param)), rowsOf(rows), nil, -1)); n != 1 || rows[0].Trade != want {
			t.Errorf("%s selects %v, want trade %d", param, rows[:n], want)
		}
	}
}
