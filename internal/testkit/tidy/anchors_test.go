package tidy

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation = regexp.MustCompile(`[^\w -]`)
	anchorLink  = regexp.MustCompile(`\]\(([^):#]*)#([^)]+)\)`)
)

// prosePages returns the text outside code blocks of each page, by its path.
func prosePages(t *testing.T) map[string]string {
	root := os.DirFS("../../..")
	pages := map[string]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "bench/*.md", "examples/*/*.md"} {
		names, err := fs.Glob(root, pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: %v", pattern, err)
		}
		for _, name := range names {
			page, err := fs.ReadFile(root, name)
			if err != nil {
				t.Fatal(err)
			}
			pages[name] = codeBlock.ReplaceAllString(string(page), "")
		}
	}
	return pages
}

// anchorsOf names the headings as GitHub does.
func anchorsOf(page string) []string {
	var anchors []string
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		words := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		anchors = append(anchors, strings.ReplaceAll(words, " ", "-"))
	}
	return anchors
}

// TestAnchors: a link to a section finds its heading. TestLinks checks the files.
func TestAnchors(t *testing.T) {
	pages := prosePages(t)
	for name, page := range pages {
		for _, m := range anchorLink.FindAllStringSubmatch(page, -1) {
			target := name
			if m[1] != "" {
				target = path.Join(path.Dir(name), m[1])
			}
			if !slices.Contains(anchorsOf(pages[target]), m[2]) {
				t.Errorf("%s links to #%s, which %s does not have", name, m[2], target)
			}
		}
	}
}

// TestContents: the manual's first page leads to every guide and reference page.
func TestContents(t *testing.T) {
	pages := prosePages(t)
	for name := range pages {
		inManual := slices.Contains([]string{"docs", "docs/reference", "docs/spec"}, path.Dir(name))
		listed := strings.Contains(pages["docs/README.md"], "]("+strings.TrimPrefix(name, "docs/")+")")
		if inManual && !listed && name != "docs/README.md" {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}
