package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/stream"
)

// isFile reports whether something other than a directory is at a path.
func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// fileAsFirstArgument returns the error of a command whose first argument is a file, or nil if the command can go on.
func fileAsFirstArgument(command string, args []string) error {
	switch verb, _, _ := strings.Cut(command, " "); {
	case slices.Contains([]string{"inspect", "evidence check", "evidence keygen", "completion", "man"}, command):
		return nil
	case (verb == "verify" || verb == "consumers") && len(args) > 1: // they report it, and go on to the other streams
		return nil
	case verb == "import", verb == "append" && len(args) > 1:
		return streamNotFirst(verb, args)
	case slices.Contains([]string{"rm", "serve", "cluster", "restore", "snapshots"}, verb), command == "tier restore":
		return fmt.Errorf("%s is a file, and %s needs a directory or a URL", args[0], command)
	}
	return fileAsStream(args[0])
}

// streamNotFirst returns the error of an import or append that begins with a file.
func streamNotFirst(verb string, args []string) error {
	target, files := args[len(args)-1], args[:len(args)-1]
	if isFile(target) { // no argument is the stream
		verb, target, files = "import", newStreamFor(args[0]), args
	}
	return usagef("%s is a file, and the stream comes first: ledgerctl %s %s %s", args[0], verb, shellWords(target),
		shellWords(files...))
}

// fileAsStream returns the error for a file in place of a stream.
func fileAsStream(path string) error {
	if _, err := stream.ReadInfo(filepath.Dir(path)); err == nil {
		return fmt.Errorf("%s is a file in a stream: give the stream's directory, %s", path, filepath.Dir(path))
	}
	dir := shellWords(newStreamFor(path))
	return fmt.Errorf("%s is a file, not a stream: run ledgerctl import %s %s, and then give %[2]s", path, dir,
		shellWords(path))
}

var (
	notInName = lazyregexp.New(`[^a-z0-9]+`)
	plainWord = lazyregexp.New(`^[\w@+=:,./\\-]+$`)
)

// newStreamFor proposes a directory for the rows of a file. It is not in use, so that the proposed import appends to
// no stream by accident.
func newStreamFor(file string) string {
	stem, _, _ := strings.Cut(strings.ToLower(filepath.Base(file)), ".")
	first := strings.Trim(notInName.ReplaceAllString(stem, "-"), "-")
	if first == "" {
		first = "records"
	}
	if !isFile("data") {
		first = "data/" + first
	}
	dir := first
	for n := 2; ; n++ {
		if _, err := os.Lstat(dir); err != nil {
			return dir
		}
		dir = first + "-" + strconv.Itoa(n)
	}
}

// shellWords writes arguments so that a shell reads them as they are.
func shellWords(words ...string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
