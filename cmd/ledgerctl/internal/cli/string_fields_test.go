package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestVerifyFailsForOlderDictionary(t *testing.T) {
	for _, capacity := range []string{"1", "8"} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --durability os --capacity " + capacity)
		w.feed(byAppend, "1Z,A")
		older := w.read("s/dictionary.json")
		w.feed(byAppend, "2Z,B", "3Z,C")
		w.run("backup s newer")
		w.write("s/dictionary.json", older)
		w.exits(3, "corrupt", "verify s")
		w.exits(3, "older than its records", "repair s")
		w.run("repair s --apply")
		if got := w.run("verify s --format json"); !strings.Contains(got, "2 of the codes in sym, from 2 on") {
			t.Errorf("after the strings are given up: %s", got)
		}
		w.write("s/dictionary.json", older)
		w.run("repair s --from newer --apply")
		w.wantSymbols("A B C")
		if got := w.run("verify s --format json"); strings.Contains(got, "of the codes") {
			t.Errorf("after the repair: %s", got)
		}
	}
}

// A new string or a repair reserves the lost codes, which gives them an entry but no string.
func TestVerifyNotesReservedCodes(t *testing.T) {
	symbols := []string{"A", "B", "C"}
	for kept := range len(symbols) {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --durability os --capacity 2")
		older := []byte("corrupt")
		for i, symbol := range symbols {
			w.feed(byAppend, "1Z,"+symbol)
			if i < kept {
				older = w.read("s/dictionary.json")
			}
		}
		w.run("backup s newer")
		w.write("s/dictionary.json", older)
		w.run("repair s --apply")
		want := fmt.Sprintf("%d of the codes in sym, from %d on", len(symbols)-kept, kept+1)
		for _, symbol := range []string{"D", "E"} {
			if got := w.run("verify s --format json"); !strings.Contains(got, want) {
				t.Errorf("before %s, want %q: %s", symbol, want, got)
			}
			w.feed(byAppend, "2Z,"+symbol)
		}
		w.run("repair s --from newer --apply")
		w.wantSymbols("A B C D E")
		if got := w.run("verify s --format json"); strings.Contains(got, "of the codes") {
			t.Errorf("after the repair: %s", got)
		}
	}
}

func TestCreateDeclaresStrings(t *testing.T) {
	for _, flags := range []string{"", " --partitions 2 --key sym"} {
		w := newWorkspace(t)
		w.exits(2, "cannot hold strings", "create s --field sym:u16:2 --strings sym"+flags)
		w.exits(2, "no field", "create s --field sym:u16 --strings other"+flags)
		w.run("create s --field sym:u16 --capacity 8 --strings sym" + flags)
		w.run(`dump s --where sym=="A"`)
		if failure := w.tryFeed("append s", "1Z,700"); !strings.Contains(failure, "--learn") {
			t.Errorf("digits without --learn: %q", failure)
		}
		w.feed(byAppend, "1Z,0700")
		w.wantSymbols("0700")
	}
}
