package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
)

// A workspace runs commands in a temporary directory.
type workspace struct{ *testing.T }

func newWorkspace(t *testing.T) workspace {
	t.Chdir(t.TempDir())
	return workspace{t}
}

func (w workspace) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w workspace) read(path string) []byte {
	w.Helper()
	b, err := os.ReadFile(path)
	w.check(err)
	return b
}

func (w workspace) write(path string, b []byte) { w.check(os.WriteFile(path, b, 0o600)) }

// run requires success and returns the output with single spaces between its words.
func (w workspace) run(line string, more ...string) string {
	w.Helper()
	code, out, errs := command(w.T, append(strings.Fields(line), more...)...)
	if code != 0 {
		w.Fatalf("%s: exit code %d: %s", line, code, errs)
	}
	return strings.Join(strings.Fields(out), " ")
}

func (w workspace) setTier(dir string) {
	bucket, err := filepath.Abs("bucket")
	w.check(err)
	w.check(os.MkdirAll(bucket, 0o700))
	w.run("tier set "+dir, "file://"+filepath.ToSlash(bucket))
}

const (
	byAppend = "append s --learn sym"
	byImport = "import s in.csv --preset csv --time-column ts --map sym=sym:text --rejects rejects"
)

// tryFeed runs a command on CSV rows, and returns its messages if it fails.
func (w workspace) tryFeed(line string, rows ...string) string {
	const minute = "\n2026-01-01T00:00:0"
	w.write("in.csv", []byte("ts,sym"+minute+strings.Join(rows, minute)+"\n"))
	in, err := os.Open("in.csv")
	w.check(err)
	var out bytes.Buffer
	code := (&app{in: in, out: newOutput(&out), errs: &out}).run(w.Context(), strings.Fields(line))
	w.check(in.Close())
	if code == 0 {
		return ""
	}
	return "failed: " + out.String()
}

func (w workspace) feed(line string, rows ...string) {
	w.Helper()
	if failure := w.tryFeed(line, rows...); failure != "" {
		w.Fatal(failure)
	}
}

func (w workspace) wantSymbols(want string) {
	w.Helper()
	if got := w.run("dump s --columns sym"); got != "sym "+want {
		w.Errorf("got %q, want %q", got, "sym "+want)
	}
}

// forgetStringFields leaves stream.json as a release writes it that does not list them.
func (w workspace) forgetStringFields() {
	m, err := metafile.DecodeStream("", w.read("s/stream.json"))
	w.check(err)
	m.Strings = nil
	b, err := m.Encode()
	w.check(err)
	w.write("s/stream.json", b)
}

// loseDictionary removes the dictionary so that only the records show its codes.
func (w workspace) loseDictionary() {
	w.forgetStringFields()
	w.check(os.Remove("s/dictionary.json"))
}

func TestLostDictionaryIsCorruption(t *testing.T) {
	longtest.Slow(t)
	for name, prepare := range map[string]func(workspace){
		"new":     func(workspace) {},
		"altered": func(w workspace) { w.run("alter s --add fee:u8") },
		"inferred": func(w workspace) {
			w.forgetStringFields()
			w.feed("append s", "3Z,A")
		},
		"restored": func(w workspace) {
			w.check(os.Rename("s", "old"))
			w.run("backup old s")
		},
		"migrated": func(w workspace) {
			w.check(os.Rename("s", "old"))
			w.run("migrate old s")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.run("create s --field sym:u16 --capacity 8")
			w.feed(byAppend, "1Z,A", "2Z,B")
			prepare(w)
			w.check(os.Remove("s/dictionary.json"))
			for _, line := range []string{"verify s", "dump s", "backup s copy", "migrate s new", "repair s"} {
				if code, out, errs := command(t, strings.Fields(line)...); code != 3 {
					t.Errorf("%s exits with %d: %s%s", line, code, out, errs)
				}
			}
			w.run("dump s --raw-values")
		})
	}
}

func TestRepairTakesAnotherPartitionsDictionary(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 8 --partitions 2 --key sym")
	w.feed(byAppend, "1Z,A")
	w.check(os.Remove("s/000/dictionary.json"))
	w.run("repair s --apply")
	w.wantSymbols("A")
}

func TestBucketKeepsLostStrings(t *testing.T) {
	longtest.Slow(t)
	for learned, want := range map[string]string{"C": "A B C", "A": "1 B A"} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --capacity 1")
		w.setTier("s")
		w.feed(byAppend, "1Z,A", "2Z,B")
		w.run("tier upload s")
		original := w.read("s/dictionary.json")
		w.check(os.Remove("s/dictionary.json"))
		w.run("repair s --apply")
		w.feed(byAppend, "3Z,"+learned)
		w.run("tier upload s")
		if learned == "A" && !metafile.DictionaryCovers(w.read("s/quarantine/dictionary.json"), original) {
			t.Error("the first code of A is lost")
		}
		bucket, err := filepath.Abs("bucket")
		w.check(err)
		w.run("tier restore", "file://"+filepath.ToSlash(bucket), "restored")
		t.Chdir("restored")
		w.wantSymbols(want)
	}
}

func TestEmptyCellIsNoString(t *testing.T) {
	for _, learn := range []string{byAppend, byImport} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --capacity 8")
		w.feed(learn, "1Z,", "2Z,A", `3Z,""`)
		w.wantSymbols("0 A 0")
	}
}

func TestLostCodesAreNotReused(t *testing.T) {
	longtest.Sequential(t)
	for _, flags := range []string{"--capacity 8", "--capacity 1", "--capacity 1 --layout rows",
		"--capacity 1024 --partitions 3 --key sym"} {
		for loss, want := range map[string]string{"deleted": "1 2 3 D", "quarantined": "1 2 3 D", "older": "A 2 3 D"} {
			for _, learn := range []string{byAppend, byImport} {
				t.Run(flags+" "+loss+" "+learn[:6], func(t *testing.T) {
					longtest.OneIn(t, 12)
					w := newWorkspace(t)
					w.run("create s --field sym:u16 --durability os " + flags)
					w.feed(learn, "1Z,A")
					older := map[string][]byte{}
					for _, pattern := range []string{"s/dictionary.json", "s/*/dictionary.json"} {
						paths, err := filepath.Glob(pattern)
						w.check(err)
						for _, path := range paths {
							older[path] = w.read(path)
						}
					}
					w.feed(learn, "2Z,B", "3Z,C")
					for path, b := range older {
						switch loss {
						case "deleted":
							w.check(os.Remove(path))
						case "quarantined":
							w.write(path, b[1:])
						default:
							w.write(path, b)
						}
					}
					if loss != "older" {
						if failure := w.tryFeed(learn, "4Z,D"); !strings.Contains(failure, "dictionary.json") {
							t.Errorf("an append before the repair: %q", failure)
						}
						w.run("repair s --apply")
					}
					w.feed(learn, "4Z,D")
					w.wantSymbols(want)
					w.run("verify s")
				})
			}
		}
	}
}

func TestCodesInBucketAreNotReused(t *testing.T) {
	longtest.Slow(t)
	for _, summary := range []bool{true, false} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --capacity 2")
		w.setTier("s")
		w.feed(byAppend, "1Z,A", "2Z,B", "3Z,(code 0)", "4Z,(code 0)")
		w.run("tier upload s")
		w.run("retain s --keep-records 1 --yes")
		w.check(os.Rename("bucket", "offline"))
		if summary { // an intact dictionary does not need the bucket
			w.feed(byImport+" --dry-run", "5Z,C")
		} else {
			w.check(os.Remove("s/tier/codes.json"))
		}
		w.loseDictionary()
		for _, learn := range []string{byAppend, byImport} {
			if failure := w.tryFeed(learn, "5Z,C"); !strings.Contains(failure, "cannot verify") {
				t.Errorf("%s without the bucket: %q", learn, failure)
			}
		}
		w.check(os.Rename("offline", "bucket"))
		w.feed(byAppend, "5Z,C")
		w.wantSymbols("1 2 0 0 C")
	}
}

func TestRepairRestoresDictionary(t *testing.T) {
	longtest.Slow(t)
	for _, repair := range []string{"repair s --apply", "repair s --apply --from copy"} {
		for learned, want := range map[string]string{"": "A B", "C": "A B C", "A": "1 B A"} {
			w := newWorkspace(t)
			w.run("create s --field sym:u16 --capacity 8")
			w.feed(byImport, "1Z,A", "2Z,B")
			w.run("backup s copy")
			w.check(os.Mkdir("s/quarantine", 0o700))
			w.check(os.Rename("s/imports.json", "s/quarantine/imports.json"))
			w.check(os.Rename("s/dictionary.json", "s/quarantine/dictionary.json.1"))
			if strings.HasSuffix(repair, "copy") {
				w.write("s/quarantine/dictionary.json.1", []byte("{"))
			}
			if learned != "" {
				w.forgetStringFields()
				w.feed(byImport, "3Z,"+learned)
			}
			w.run(repair)
			w.feed(byImport, "1Z,A", "2Z,B") // already imported
			w.wantSymbols(want)
			w.run("repair s") // nothing is left to do
		}
	}
}

func TestBackupKeepsLostValues(t *testing.T) {
	longtest.Slow(t)
	for learned, want := range map[string]string{"C": "A B C", "A": "1 B A"} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --capacity 8")
		w.feed(byAppend, "1Z,A", "2Z,B")
		w.run("backup s copy")
		original := w.read("s/dictionary.json")
		w.loseDictionary()
		w.feed(byAppend, "3Z,"+learned)
		w.run("backup s copy")
		w.run("backup s copy")
		w.run("verify copy")
		w.run("repair s --apply --from copy")
		w.wantSymbols(want)
		if learned == "A" && !bytes.Equal(w.read("copy/quarantine/dictionary.json"), original) {
			t.Error("the backup lost the first code of A")
		}
	}
}

func TestCodesInFormerBucketAreNotReused(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 2")
	w.setTier("s")
	w.feed(byAppend, "1Z,A", "2Z,B", "3Z,(code 0)", "4Z,(code 0)")
	w.run("tier upload s")
	w.run("retain s --keep-records 1 --yes")
	w.run("tier set s --off")
	w.feed(byAppend, "5Z,C")
	w.loseDictionary()
	if failure := w.tryFeed(byAppend, "6Z,D"); !strings.Contains(failure, "former bucket") {
		t.Errorf("learning without the tier: %q", failure)
	}
	w.setTier("s")
	w.feed(byAppend, "6Z,D")
	w.wantSymbols("1 2 0 0 3 D")
}

func TestRetentionSummarizesOlderSegments(t *testing.T) {
	longtest.Slow(t)
	for _, layout := range []string{"columns", "packed", "rows"} {
		w := newWorkspace(t)
		w.run("create s --field sym:u16 --capacity 1024 --layout " + layout)
		w.setTier("s")
		for _, row := range []string{"1Z,A", "2Z,(code 0)", "3Z,(code 0)"} {
			w.check(os.RemoveAll("s/tier/codes.json")) // release a7945b9 writes none
			w.feed(byAppend, slices.Repeat([]string{row}, 1024)...)
			w.run("tier upload s")
			w.run("retain s --keep-records 1 --yes")
		}
		w.check(os.Rename("bucket", "offline"))
		if failure := w.tryFeed(byAppend, "4Z,B"); (failure != "") != (layout == "rows") {
			t.Errorf("%s, intact dictionary: %q", layout, failure)
		}
		w.loseDictionary()
		if failure := w.tryFeed(byAppend, "5Z,C"); !strings.Contains(failure, "cannot verify") {
			t.Errorf("%s, lost dictionary: %q", layout, failure)
		}
	}
}

func TestRepairReportsConflictWithBackup(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 8")
	w.run("restore s copy")
	w.feed(byAppend, "1Z,A")
	w.feed("append copy/s --learn sym", "1Z,B")
	if _, _, errs := command(t, "repair", "s", "--from", "copy/s"); !strings.Contains(errs, "mislabeled") {
		t.Errorf("no warning: %q", errs)
	}
}
