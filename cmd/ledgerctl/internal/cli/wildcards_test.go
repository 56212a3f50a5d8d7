package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestExpandWildcards(t *testing.T) {
	dir := t.TempDir()
	files := fstest.MapFS{"a.csv": {}, "b.CSV": {}, ".c.csv": {}, "d[1].log": {}, "x/e.csv": {}, "y/f.csv": {}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for line, want := range map[string]string{
		"import":                   "",
		"import * *.csv -":         "* a.csv b.CSV -",
		"import s */*.csv */e.csv": "s x/e.csv y/f.csv x/e.csv",
		"import s d[1].* *.zip":    "s d[1].log *.zip",
		"verify ?/ ledger://h:1/*": "x y ledger://h:1/*",
		"consumers ?":              "x y",
		"rm *":                     "*",
	} {
		words := strings.Fields(line)
		args, err := expandWildcards(words[0], words[1:])
		if got := filepath.ToSlash(strings.Join(args, " ")); got != want || err != nil {
			t.Errorf("%s: got %q and %v, want %q", line, got, err, want)
		}
	}
	if _, err := expandWildcards("verify", []string{"absent/*"}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("in a missing directory: %v", err)
	}
}
