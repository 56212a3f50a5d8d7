package documented

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

// files returns the text of each regular file that matches a pattern, by its path.
func files(t *testing.T, tree fs.FS, patterns ...string) map[string]string {
	found := map[string]string{}
	for _, pattern := range patterns {
		paths, err := fs.Glob(tree, pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range paths {
			if info, err := fs.Stat(tree, name); err == nil && info.Mode().IsRegular() {
				found[name] = read(t, tree, name)
			}
		}
	}
	return found
}

var (
	markedCode = regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	comment    = regexp.MustCompile(`(?m)(^|\s)//.*$`)
	dottedWord = regexp.MustCompile(`\w+(\.\w+)*`)
)

// codeOf returns a page without its prose, or a program without its comments.
func codeOf(name, text string) string {
	if strings.HasSuffix(name, ".md") {
		text = strings.Join(markedCode.FindAllString(text, -1), "\n")
	}
	return comment.ReplaceAllString(text, "") + "\n"
}

// wordsOf returns each word of some code, and each run of words that dots join.
func wordsOf(code string) names {
	words := names{}
	for _, chain := range dottedWord.FindAllString(code, -1) {
		parts := strings.Split(chain, ".")
		for from := range parts {
			for to := from + 1; to <= len(parts); to++ {
				words[strings.Join(parts[from:to], ".")] = true
			}
		}
	}
	return words
}
