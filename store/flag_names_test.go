package store

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/base/wording"
)

func TestFlagsAreReplaced(t *testing.T) {
	for _, c := range []struct {
		names         goNames
		message, want string
	}{
		{scanNames, "--amendments apply cannot be combined with --follow", "AmendmentsApply cannot be combined with Follow"},
		{scanNames, `--where: no field " --to \" --to"; see --to`, `Where: no field " --to \" --to"; see To`},
		{scanNames, "run ledgerctl repair --from B; then --from", "run ledgerctl repair --from B; then From"},
		{scanNames, "--where: the stream's sym has no string 'a --to b'", "Where: the stream's sym has no string 'a --to b'"},
		{scanNames, `' " (--to) --`, `' " (To) --`},
		{scanNames, "data/a--to --other", "data/a--to --other"},
		{configNames, "--max-write-age: use --max-age", "Retention.MaxWriteAge: use Retention.MaxAge"},
		{queryNames, "--raw-values or --amendments ignore", `Args["raw"] or Args["amendments"] ignore`},
	} {
		if got := wording.Rename(c.message, c.names); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.message, got, c.want)
		}
	}
}

// Each flag in a message that can reach a caller of this package needs a name in Go, unless it is part of a command.
func TestEveryFlagHasAGoName(t *testing.T) {
	flag, seen := regexp.MustCompile(`(^|\W)--[a-z]+`), 0
	ofCreate := []string{"compaction", "roles"} // their messages name the flags of ledgerctl create and alter
	for pattern, names := range map[string]goNames{
		"store/[a-pr-z]*.go": scanNames, "store/query*.go": queryNames, "store/*/*.go": nil,
		"store/internal/structs/*.go": nil, "client/*.go": scanNames, "server/*.go": configNames,
		"report/*.go": queryNames, "query/*.go": queryNames, "internal/host/*.go": nil, "internal/engine/unique/*.go": nil,
		"stream/*.go": nil, "partition/*.go": nil, "dictionary/*.go": nil, "schema/*.go": nil, "retention/*.go": nil,
		"internal/format/*/*.go": nil, "cluster/evidence*.go": nil, "replay/*.go": nil,
		"internal/engine/dictstore/*.go": nil, "internal/remote/scanargs/*.go": scanNames,
	} {
		if names == nil {
			names = func(wording.Part) string { return "" }
		}
		files, err := filepath.Glob(filepath.Join("..", pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: no files: %v", pattern, err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") || filepath.Base(file) == "flag_names.go" ||
				slices.Contains(ofCreate, filepath.Base(filepath.Dir(file))) {
				continue
			}
			for _, message := range messagesIn(t, file) {
				if !flag.MatchString(message) {
					continue
				}
				seen++
				left := regexp.MustCompile(`ledgerctl [^;,]*`).ReplaceAllString(wording.Rename(message, names), "")
				if flag.MatchString(left) {
					t.Errorf("%s: a Go program would read %q", file, wording.Rename(message, names))
				}
			}
		}
	}
	if seen < 50 {
		t.Errorf("only %d messages name flags, so the test misses some", seen)
	}
}

// messagesIn returns the strings of a file, apart from the help of commands. A sum of strings is one.
func messagesIn(t *testing.T, path string) (messages []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	help := regexp.MustCompile(`(Help|Example|Usage|Summary)$`)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, ok := n.Key.(*ast.Ident)
			return !ok || !help.MatchString(key.Name)
		case *ast.ValueSpec:
			return !help.MatchString(n.Names[0].Name)
		case *ast.BasicLit, *ast.BinaryExpr:
			messages = append(messages, stringsIn(n))
			return false
		}
		return true
	})
	return messages
}

func stringsIn(expression ast.Node) string {
	var all strings.Builder
	ast.Inspect(expression, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has checked it
			all.WriteString(text)
		}
		return true
	})
	return all.String()
}
