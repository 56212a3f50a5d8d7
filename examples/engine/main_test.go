package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// The fills 500 to 699 have a volume of 500, and a value of 5,300,000 cents.
func TestRun(t *testing.T) {
	var out strings.Builder
	if err := run(filepath.Join(t.TempDir(), "fills"), &out); err != nil {
		t.Fatal(err)
	}
	want := `VWAP of times [500, 700): 106.00
dropped records [0, 300)
verified 700 records and 2 sealed segments: ok is true
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
