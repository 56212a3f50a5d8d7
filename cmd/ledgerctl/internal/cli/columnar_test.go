package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// TestImportColumnar: what export writes as Parquet and Arrow, import reads back, also
// from files that DuckDB and Polars have made of ours.
func TestImportColumnar(t *testing.T) {
	longtest.Slow(t)
	again, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	const flags = "-p binance-trades --symbol AAA --px-scale 2 --qty-scale 3"
	want, errs, code := importFiles(t, flags,
		file{"a.csv", "1,100.25,1,100,1722988800000,true\n2,101,0.125,101,1722988801000,false\n"})
	if code != 0 {
		t.Fatal(errs)
	}
	paths := []string{filepath.Join(again, "duckdb.parquet"),
		filepath.Join(again, "polars.parquet"), filepath.Join(again, "polars.arrow")}
	for _, name := range []string{"a.parquet", "a.arrow", "a.arrows"} {
		if code, _, errs := command(t, "export", "s", "-o", name); code != 0 {
			t.Fatalf("%s: %s", name, errs)
		}
		paths = append(paths, name)
	}
	for i, path := range paths {
		preset := strings.TrimSuffix(filepath.Ext(path)[1:], "s")
		dir := fmt.Sprint("again", i)
		if code, _, errs := command(t, "import", dir, path, "-p", preset, "--durability", "os"); code != 0 {
			t.Fatalf("%s: %s", path, errs)
		}
		if _, got, errs := command(t, "dump", dir, "--format", "csv"); got != want {
			t.Errorf("%s: %s\n%s\nwant\n%s", path, errs, got, want)
		}
	}
}

// TestAppendRawSegment: a segment's file has records, and isn't record bytes.
func TestAppendRawSegment(t *testing.T) {
	_, errs, code := importFiles(t, "-p kraken", file{"XBTUSD.csv", "1700000000,1,2\n"})
	if code != 0 {
		t.Fatal(errs)
	}
	if code, _, errs := command(t, "export", "s", "-o", "a.seg"); code != 0 {
		t.Fatal(errs)
	}
	// Its symbol 1 is not the one of another stream.
	if code, _, errs := command(t, "import", "s", "a.seg", "-p", "segment"); code != 1 ||
		!strings.Contains(errs, "stand for strings") {
		t.Errorf("numbers of texts: exit code %d, %s", code, errs)
	}
	in, err := os.Open("a.seg")
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	var stderr bytes.Buffer
	a := &app{in: in, out: newOutput(io.Discard), errs: &stderr}
	if code := a.run(t.Context(), []string{"append", "s", "--raw"}); code != 1 ||
		!strings.Contains(stderr.String(), "a segment's file") {
		t.Errorf("exit code %d, %s", code, stderr.String())
	}
}
