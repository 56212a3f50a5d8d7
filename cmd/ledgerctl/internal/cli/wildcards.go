package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// pathLists gives, for each command that takes any number of paths, the position of the first of them.
var pathLists = map[string]int{"import": 1, "verify": 0, "consumers": 0}

// expandWildcards does for a command's list of paths what a Unix shell would have done, and the shells of Windows do
// not. A pattern without a match stays, so that the command reports it as missing.
func expandWildcards(command string, args []string) ([]string, error) {
	first, ok := pathLists[command]
	if !ok || len(args) <= first {
		return args, nil
	}
	expanded := slices.Clone(args[:first])
	for _, arg := range args[first:] {
		paths, err := matchPaths(arg)
		if err != nil {
			return nil, err
		}
		if len(paths) == 0 {
			paths = []string{arg}
		}
		expanded = append(expanded, paths...)
	}
	return expanded, nil
}

// matchPaths returns the sorted paths that match a pattern, or the pattern itself if it has no wildcard.
// filepath.Glob would silently omit names in another case, and directories that it cannot read.
func matchPaths(pattern string) ([]string, error) {
	afterVolume := pattern[len(filepath.VolumeName(pattern)):] // a long path starts with \\?\
	if !strings.ContainsAny(afterVolume, "*?") || urlPattern.MatchString(pattern) {
		return []string{pattern}, nil
	}
	pattern = filepath.Clean(pattern)
	dirs, err := matchPaths(filepath.Dir(pattern))
	if err != nil {
		return nil, err
	}
	var paths []string
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err == nil && !info.IsDir() {
			continue
		}
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if matchName(filepath.Base(pattern), e.Name()) {
				paths = append(paths, filepath.Join(dir, e.Name()))
			}
		}
	}
	return paths, nil
}

// matchName ignores case and takes brackets literally, as Windows does. As on Unix, no wildcard matches a leading dot.
func matchName(pattern, name string) bool {
	if strings.HasPrefix(name, ".") && !strings.HasPrefix(pattern, ".") {
		return false
	}
	pattern = strings.ReplaceAll(pattern, "[", "[[]")
	matched, _ := filepath.Match(strings.ToLower(pattern), strings.ToLower(name)) // only a bracket could be malformed
	return matched
}
