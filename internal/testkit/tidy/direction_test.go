package tidy

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// tradingFiles are the upper part of package query: the questions that are built on the executor. Their methods are
// on the same public type, so they cannot be a package of their own.
var tradingFiles = []string{
	"bars.go", "book*.go", "both_parties*.go", "candles.go", "checkpoint*.go", "fill_naming.go", "gaps*.go", "guard.go",
	"latest*.go", "lifecycle*.go", "opening.go", "order*.go", "positions*.go", "profile.go", "reconcile*.go",
	"unpriced.go",
}

// TestQueryPointsDown lets a reader of the executor skip the trading queries: no lower file uses one of their names.
func TestQueryPointsDown(t *testing.T) {
	longtest.Slow(t)
	fset, uses := usesIn(t, "../../../query")
	matched := map[string]bool{}
	isUpper := func(pos token.Pos) bool {
		for _, pattern := range tradingFiles {
			if ok, _ := filepath.Match(pattern, filepath.Base(fset.Position(pos).Filename)); ok {
				matched[pattern] = true
				return true
			}
		}
		return false
	}
	upward := map[string]bool{}
	for use, object := range uses {
		if isUpper(object.Pos()) && !isUpper(use.Pos()) {
			from, to := fset.Position(use.Pos()).Filename, fset.Position(object.Pos()).Filename
			upward[filepath.Base(from)+" uses "+use.Name+" of "+filepath.Base(to)] = true
		}
	}
	// Only a replay of the orders finds the repeats and busts among a program's reports.
	delete(upward, "amend_reports.go uses findReportEdits of orders_edits.go")
	delete(upward, "amend_reports.go uses isSubstitute of orders_history.go")
	delete(upward, "environment.go uses OrderHistory of orders_history.go")
	for _, use := range slices.Sorted(maps.Keys(upward)) {
		t.Errorf("%s: move the name down, or its user up", use)
	}
	for _, pattern := range tradingFiles {
		if !matched[pattern] {
			t.Errorf("no name of %s is used", pattern)
		}
	}
}

// usesIn returns each use that a package makes of its own names, without those of its tests.
func usesIn(t *testing.T, dir string) (*token.FileSet, map[*ast.Ident]types.Object) {
	t.Helper()
	listed, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range listed.GoFiles {
		file, err := parser.ParseFile(fset, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", exportsOf(t, listed.Imports))}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	own, err := config.Check(listed.Name, fset, files, info)
	if err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(info.Uses, func(_ *ast.Ident, object types.Object) bool { return object.Pkg() != own })
	return fset, info.Uses
}

// exportsOf returns a function that opens what the compiler has written for one of the packages.
func exportsOf(t *testing.T, packages []string) importer.Lookup {
	t.Helper()
	args := append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, packages...)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	return func(path string) (io.ReadCloser, error) { return os.Open(files[path]) }
}
