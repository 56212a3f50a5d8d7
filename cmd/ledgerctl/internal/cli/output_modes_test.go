//go:build unix

package cli

import (
	"fmt"
	"io/fs"
	"os"
	"testing"
)

// A umask can only take rights away, so the test asks for none that a umask may take.
func TestOutputIsNoMoreReadableThanItsStream(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u32")
	w.feed("append s", "1Z,1")
	modeOf := func(path string) fs.FileMode {
		info, err := os.Stat(path)
		w.check(err)
		return info.Mode().Perm()
	}
	for _, streamMode := range []fs.FileMode{0o750, 0o700} {
		w.check(os.Chmod("s", streamMode))
		rows := fmt.Sprintf("ts,sym\n2026-01-01T00:00:02Z,bad\n2026-01-01T00:00:03Z,%d\n", streamMode)
		w.check(os.WriteFile("in.csv", []byte(rows), 0o600))
		for _, line := range []string{"export s -o out.csv", "query s --output out.csv",
			"import s in.csv --preset csv --time-column ts --map sym=sym --rejects out.csv"} {
			w.run(line)
			if got := modeOf("out.csv"); got&^(streamMode&0o640) != 0 {
				t.Errorf("%s: a stream of mode %o gives %o", line, streamMode, got)
			}
			w.check(os.Remove("out.csv"))
		}
	}
	for _, mode := range []fs.FileMode{0o600, 0o664} {
		w.run("export s -o out.csv")
		w.check(os.Chmod("out.csv", mode))
		w.run("export s -o out.csv")
		if got := modeOf("out.csv"); got != mode {
			t.Errorf("a file of mode %o is replaced by one of %o", mode, got)
		}
	}
}
