package cli

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/tier"
)

// uploadWarns uploads s, and checks whether that warns of a lost dictionary.
func (w workspace) uploadWarns(want bool) {
	w.Helper()
	var log strings.Builder
	tier.SetDefaultLogger(slog.New(slog.NewTextHandler(&log, nil)))
	defer tier.SetDefaultLogger(nil)
	w.run("tier upload s")
	if strings.Contains(log.String(), "dictionary.json is missing") != want {
		w.Errorf("want a warning: %v; the log has %q", want, log.String())
	}
}

func TestUploadKeepsALostDictionary(t *testing.T) {
	longtest.Slow(t)
	for name, flags := range map[string]string{"stream": "", "set": "--partitions 2 --key sym"} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			glob := func(pattern string) []string {
				paths, err := filepath.Glob(pattern)
				w.check(err)
				return paths
			}
			w.run("create s --field sym:u32 --durability os " + flags)
			w.feed(byAppend, "1Z,A", "2Z,B")
			w.run("seal s")
			w.setTier("s")
			w.uploadWarns(false)
			w.feed(byAppend, "3Z,B", "4Z,A")
			w.run("seal s")
			for _, path := range append(glob("s/dictionary.json"), glob("s/*/dictionary.json")...) {
				w.check(os.Remove(path))
			}

			w.uploadWarns(true)
			roots := len(glob("bucket/*/root/*"))
			w.uploadWarns(true)
			if got := len(glob("bucket/*/root/*")); got != roots {
				t.Errorf("an upload without news made %d manifests out of %d", got, roots)
			}
			w.run("tier verify --deep s")

			w.run("tier restore", w.bucketURL("bucket"), "restored")
			w.run("repair s --from restored/s --apply")
			w.wantSymbols("A B B A")
			w.uploadWarns(false)
		})
	}
}

func TestRestoredStreamReportsADictionaryThatWasAlwaysCorrupt(t *testing.T) {
	longtest.Slow(t)
	for name, size := range map[string]int{"empty": 0, "truncated": 30} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.run("create s --field sym:u32 --durability os")
			w.feed(byAppend, "1Z,A", "2Z,B")
			w.run("seal s")
			w.setTier("s")
			intact := w.read("s/dictionary.json")
			w.write("s/dictionary.json", intact[:size])
			w.run("tier upload s")
			w.run("tier restore", w.bucketURL("bucket"), "before")
			w.exits(3, "cannot read the dictionary", "tail before/s")

			w.write("s/dictionary.json", intact)
			w.run("tier upload s")
			w.run("tier restore", w.bucketURL("bucket"), "after")
			if got, want := w.run("tail after/s"), w.run("tail s"); got != want {
				t.Errorf("the restored stream has %q, want %q", got, want)
			}
		})
	}
}
