package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestImportAsksOnATerminal(t *testing.T) {
	const export = "Date,Symbol,Side,Qty,Price A,Price B,Currency\n" +
		"02/03/2026 10:00,ACME,XQ,3,10.5,10.4,USD\n04/03/2026 10:00,ACME,YQ,2,11.5,11.4,EUR\n"
	for _, c := range []struct {
		keys       string
		isTerminal bool
		code       int
		want       []string
	}{
		{"9\n2\n1\n2\n1\nNowhere\nAsia/Tokyo\n", true, 0, []string{`2) Price B: "10.4", "11.4"`, "is 2 March 2026",
			"--time-format dmy --tz Asia/Tokyo", "{XQ=buy,YQ=sell}", "px=Price B", "warning: \"ACME\" is traded in several"}},
		{"2\n\n", true, 1, []string{"Nothing was stored", "px=Price B"}},
		{"2\n", false, 1, []string{"(1) the price", "Nothing was stored"}},
	} {
		dir := t.TempDir()
		file, keys, stream := filepath.Join(dir, "a.csv"), filepath.Join(dir, "keys"), filepath.Join(dir, "s")
		for path, content := range map[string]string{file: export, keys: c.keys} {
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		in, err := os.Open(keys)
		if err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		a := &app{in: in, out: newOutput(io.Discard), errs: &said, inTerminal: c.isTerminal, errTerminal: true}
		code := a.run(t.Context(), []string{"import", stream, file, "-q"})
		_ = in.Close()
		if _, err := os.Stat(stream); code != c.code || (err == nil) != (code == 0) {
			t.Errorf("%q: exit code %d, the stream: %v\n%s", c.keys, code, err, &said)
		}
		for _, want := range c.want {
			if !strings.Contains(said.String(), want) {
				t.Errorf("%q: no %s in\n%s", c.keys, want, &said)
			}
		}
	}
}
