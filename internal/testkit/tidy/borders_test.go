package tidy

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// contextValues lists the packages that may put a value in a context. A path that makes a new context loses the value
// silently, so whatever decides a result is an argument instead.
var contextValues = map[string]string{
	"internal/base/parallel": "the limit on workers",
	"internal/base/wait":     "whom to tell of a wait, and whether a stalled node fails the request",
	"internal/engine/follow": "patience while a cluster has no leader",
	"server/httpapi":         "net/http shows a request's connection to a handler only through ConnContext",
	"tier/bucket":            "the S3 client drops the headers of a refusal, and hands its transport only the context",
}

func TestContextCarriesOnlyWaitsAndLimits(t *testing.T) {
	needless := maps.Clone(contextValues)
	sources(t, func(name string, content []byte) {
		if strings.HasSuffix(name, "_test.go") || !bytes.Contains(content, []byte("context.WithValue")) {
			return
		}
		if contextValues[path.Dir(name)] == "" {
			t.Errorf("%s puts a value in a context; pass it as an argument or a field", name)
		}
		delete(needless, path.Dir(name))
	})
	for pkg := range needless {
		t.Errorf("contextValues: %s needs no exception", pkg)
	}
}

// internalMethodsMax limits the operations that the packages of this module offer only to each other.
const internalMethodsMax = 30

// uncounted lists the packages whose internal methods are being replaced.
var uncounted = []string{"metrics", "partition", "query", "report", "segment", "stream", "tier", "verify"}

// isInternalMethod reports whether a function is behind an Internal, or takes the key itself.
func isInternalMethod(f *ast.FuncDecl) bool {
	if f.Recv != nil && types.ExprString(f.Recv.List[0].Type) == "internalAPI" {
		return true
	}
	isKey := func(param *ast.Field) bool { return types.ExprString(param.Type) == "access.Key" }
	return f.Name.Name != "Internal" && slices.ContainsFunc(f.Type.Params.List, isKey)
}

// TestInternalMethodsAreFewAndJustified: a layer that needs more from another gets a type or an option, or the code
// moves to where it is used.
func TestInternalMethodsAreFewAndJustified(t *testing.T) {
	var methods []string
	sources(t, func(name string, content []byte) {
		if strings.HasSuffix(name, "_test.go") || slices.Contains(uncounted, path.Dir(name)) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, content, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !isInternalMethod(f) {
				continue
			}
			methods = append(methods, path.Dir(name)+"."+f.Name.Name)
			if !strings.Contains(f.Doc.Text(), "\nNot public: ") {
				t.Errorf(`%s: the comment of %s needs a paragraph "Not public: " with the reason`, name, f.Name.Name)
			}
		}
	})
	if len(methods) == 0 || len(methods) > internalMethodsMax {
		t.Errorf("%d internal methods, want 1 to %d: %s", len(methods), internalMethodsMax, strings.Join(methods, " "))
	}
}
