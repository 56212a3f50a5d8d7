package tidy

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// archiveFiles returns the files that .goreleaser.yaml puts in a release archive, and their directories.
func archiveFiles(t *testing.T, root fs.FS) map[string]bool {
	t.Helper()
	config, err := fs.ReadFile(root, ".goreleaser.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(config), "    files:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	files := make(map[string]bool)
	for _, m := range regexp.MustCompile(`(?m)^ +- (\S+)`).FindAllStringSubmatch(list, -1) {
		// DIR/**/* is everything in the subdirectories of DIR.
		pattern, deep := strings.CutSuffix(m[1], "*/*")
		matches, err := fs.Glob(root, pattern)
		if err != nil || len(matches) == 0 {
			t.Fatalf("%s matches no file: %v", m[1], err)
		}
		for _, match := range matches {
			if err := fs.WalkDir(root, match, func(name string, d fs.DirEntry, err error) error {
				if err != nil || d.IsDir() || deep && name == match {
					return err
				}
				for ; name != "."; name = path.Dir(name) {
					files[name] = true
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return files
}

// TestArchiveLinks checks that the pages in a release archive link only to files in the archive.
func TestArchiveLinks(t *testing.T) {
	root := os.DirFS("../../..")
	files := archiveFiles(t, root)
	if !files["README.md"] || !files["docs/internals/performance.md"] {
		t.Fatalf("the archive lacks the manual: %v", files)
	}
	for name := range files {
		if path.Ext(name) != ".md" {
			continue
		}
		page, err := fs.ReadFile(root, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(page), ""), -1) {
			if !strings.Contains(m[1], ":") && !files[path.Join(path.Dir(name), m[1])] {
				t.Errorf("%s links to %s, which is not among the files in .goreleaser.yaml", name, m[1])
			}
		}
	}
}
