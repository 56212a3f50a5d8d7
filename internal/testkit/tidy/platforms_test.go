package tidy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var platforms = flag.String("platforms", "", "type-check the module for these GOOS/GOARCH pairs, separated by spaces")

var modules = flag.String("modules", "", "type-check the modules in these directories for Linux, separated by spaces")

// TestPlatforms type-checks all packages and their tests for other platforms. Unlike go vet, it compiles no
// dependency and reads only their declarations, so it takes seconds instead of minutes.
func TestPlatforms(t *testing.T) {
	for platform := range strings.FieldsSeq(*platforms) {
		t.Run(platform, func(t *testing.T) {
			t.Parallel()
			for _, err := range typeErrors(t, "../../..", platform) {
				t.Error(err)
			}
		})
	}
	for dir := range strings.FieldsSeq(*modules) {
		t.Run(dir, func(t *testing.T) {
			t.Parallel()
			for _, err := range typeErrors(t, filepath.Join("../../..", dir), "linux/amd64") {
				t.Error(err)
			}
		})
	}
	t.Run("finds errors", func(t *testing.T) {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"go.mod":            "module m\n",
			"m.go":              "package m\nfunc f() int { return 1 << 40 }\n",
			"m_windows_test.go": "package m\nfunc g() { absent() }\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for platform, want := range map[string]string{
			"darwin/arm64": "[]", "linux/386": "overflows", "windows/amd64": "undefined: absent",
		} {
			if got := fmt.Sprint(typeErrors(t, dir, platform)); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %s", platform, got, want)
			}
		}
	})
}

// A listedPackage is what go list prints. Variants for tests have their own ImportPath, as in "p [p.test]".
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }
}

type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

func typeErrors(t *testing.T, dir, platform string) (errs []error) {
	t.Helper()
	goos, goarch, _ := strings.Cut(platform, "/")
	cmd := exec.CommandContext(t.Context(), "go", "list", "-buildvcs=false", "-deps", "-test",
		"-json=ImportPath,Dir,GoFiles,ImportMap,Module", "./...")
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(cmd.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	fset := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); { // dependencies come first
		var p listedPackage
		if err := list.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if p.ImportPath == "unsafe" || strings.HasSuffix(p.ImportPath, ".test") {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		config := types.Config{
			Sizes: types.SizesFor("gc", goarch), IgnoreFuncBodies: !p.Module.Main,
			Error: func(err error) { errs = append(errs, err) },
			Importer: importerFunc(func(path string) (*types.Package, error) {
				return checked[cmp.Or(p.ImportMap[path], path)], nil
			}),
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, fset, files, nil) // Error has received the errors
	}
	return errs
}
