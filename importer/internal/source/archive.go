package source

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// notRows are endings of files that people and programs put next to data.
var notRows = []string{".md", ".pdf", ".html", ".htm", ".rtf", ".doc", ".docx", ".xml", ".png",
	".jpg", ".url", ".checksum", ".sha256", ".md5", ".asc", ".sig", ".ini", ".log"}

// isForeign reports whether a member of an archive is no file with rows, by its name.
func isForeign(name, pattern string) bool {
	base := strings.ToLower(path.Base(name))
	if strings.HasPrefix(base, ".") || strings.HasPrefix(name, "__MACOSX/") ||
		strings.HasPrefix(base, "readme") || strings.HasPrefix(base, "license") ||
		strings.HasPrefix(base, "checksum") || strings.HasSuffix(base, "sums") ||
		slices.Contains(notRows, path.Ext(base)) {
		return true
	}
	return pattern != "" && !regexp.MustCompile(pattern).MatchString(path.Base(name))
}

// WithoutForeign leaves out the members of archives that are no files with rows of the
// preset. Where none is left, all are: reading them shows what is wrong.
func (p Preset) WithoutForeign(inputs []*File, note func(text string, a ...any)) []*File {
	var kept []*File
	var passed []string
	for _, in := range inputs {
		name := in.member
		if p.protocol != nil && p.protocol.logs {
			name = strings.TrimSuffix(strings.TrimSuffix(name, ".log"), ".LOG")
		}
		if name != "" && isForeign(name, p.Member) {
			passed = append(passed, in.Name)
			continue
		}
		kept = append(kept, in)
	}
	if len(kept) == 0 {
		return inputs
	}
	for _, name := range passed {
		note("%s is skipped: its name is not that of a data file", name)
	}
	return kept
}
