package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

// The tests of libledger compile these files, and open streams with them.
func TestStructFiles(t *testing.T) {
	root, err := filepath.Abs("../../../..")
	w := newWorkspace(t)
	w.check(err)
	w.run("create orders --field id:char24 --field px:i64:2 --field qty:u32 --field sym:u16 --strings sym")
	w.run("create awkward --unit us --field class:u8 --field ref:uuid --field 2nd:i8 --field f_2nd:i16 " +
		"--field type:char8 --field unix:u32 --field self:i32:3 --field _:u64 --field venue_ts:i64 --field class_:u8")
	for file, line := range map[string]string{
		"examples/c/order.h":                      "struct orders --name order",
		"libledger/tests/awkward.h":               "struct awkward --strings unix",
		"libledger/rust/tests/structs/awkward.rs": "struct awkward --strings unix --language rust",
	} {
		_, got, errs := command(t, strings.Fields(line)...)
		if got != string(w.read(filepath.Join(root, file))) {
			t.Errorf("%s is not what ledgerctl %s prints:\n%s%s", file, line, got, errs)
		}
	}
}

func TestStructFlags(t *testing.T) {
	w := newWorkspace(t)
	w.run("create 7-days --field px:i32:2")
	w.run("alter 7-days --add qty:u8")
	w.exits(2, "use c or rust", "struct 7-days --language go")
	w.exits(2, "cannot be the name", "struct 7-days --name class")
	w.exits(2, "can hold strings", "struct 7-days --strings px")
	if got := w.run("struct 7-days"); !strings.Contains(got, "uint8_t qty; } stream_7_days_row;") {
		t.Errorf("got %s", got)
	}
	got := w.run("struct 7-days --schema-version 1 --language rust")
	if !strings.Contains(got, "pub struct Stream7DaysRow") || strings.Contains(got, "qty") {
		t.Errorf("got %s", got)
	}
}
