package tidy

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// contextValues lists the packages that may put a value in a context. A path that makes a new context loses the value
// silently, so whatever decides a result is an argument instead.
var contextValues = map[string]string{
	"internal/base/memo":     "the upkeep and verify choose the cache of all queries that a drop or a kept query runs",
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
const internalMethodsMax = 33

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
		if strings.HasSuffix(name, "_test.go") {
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

// textReaders lists the packages and files that may search or edit the message of an error, or the reason of a gap.
var textReaders = map[string]string{
	"internal/base/wording":    "it adapts messages to their readers",
	"internal/format/metafile": "drops.json and the wire have a gap's kind and place only in its reason",

	"evidence/action.go": "the audit log tells an expiry from other deletions only by its reason",
	"evidence/grants.go": "the audit log tells an expiry from other deletions only by its reason",

	"client/link.go":                     "crypto/tls exports no type for the alerts of the other end",
	"cmd/ledgerctl/internal/cli/exit.go": "cobra has its suggestions only in the message",
	"internal/text/jsonio/json.go":       "jsontext exports no error for its limit on nesting",
	"tier/bucket/classify.go":            "S3 servers have no common code for an object lock",
	"tier/bucket/s3.go":                  "some S3 servers say only in their message that access is denied",
}

// isErrorText reports whether an expression is the message of an error, or the reason of a gap.
func isErrorText(e ast.Expr) bool {
	text := types.ExprString(e)
	isMessage := strings.HasSuffix(text, ".Message") && text != "r.Message" // r is a record of a log
	return isMessage || strings.HasSuffix(text, ".Error()") || strings.HasSuffix(text, ".Reason")
}

// readsErrorText returns the calls in a declaration that search or edit such a text, also through a variable.
func readsErrorText(decl ast.Decl) (calls []*ast.CallExpr) {
	variables := map[string]bool{}
	isText := func(e ast.Expr) bool { return isErrorText(e) || variables[types.ExprString(e)] }
	for node := range ast.Preorder(decl) {
		switch n := node.(type) {
		case *ast.AssignStmt:
			if len(n.Rhs) == 1 && isErrorText(n.Rhs[0]) {
				variables[types.ExprString(n.Lhs[0])] = true
			}
		case *ast.CallExpr:
			if textFunction.MatchString(types.ExprString(n.Fun)) && slices.ContainsFunc(n.Args, isText) {
				calls = append(calls, n)
			}
		}
	}
	return calls
}

// textFunction matches what searches or edits a text, in package strings, replacers and regular expressions.
var textFunction = regexp.MustCompile(
	`^strings\.(Contains|Cut|EqualFold|Fields|Has|Index|LastIndex|Replace|Split|ToLower|ToUpper|Trim)|` +
		`\.(Match|Find|ReplaceAll)\w*String\w*$|\)\.Replace$`)

// TestNoCodeReadsTheTextOfErrors: a message may be reworded at any time, so code decides by types and fields.
func TestNoCodeReadsTheTextOfErrors(t *testing.T) {
	needless := maps.Clone(textReaders)
	sources(t, func(name string, content []byte) {
		if strings.HasSuffix(name, "_test.go") || isTestHelper(path.Dir(name)) || within(name, "examples") {
			return
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, content, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			for _, call := range readsErrorText(decl) {
				entry := name
				if textReaders[entry] == "" {
					entry = path.Dir(name)
				}
				if textReaders[entry] == "" {
					t.Errorf("%s: %s reads the text of an error; use errors.Is or a field, or package wording for a "+
						"message", files.Position(call.Pos()), types.ExprString(call.Fun))
				}
				delete(needless, entry)
			}
		}
	})
	for entry := range needless {
		t.Errorf("textReaders: %s needs no exception", entry)
	}
}

// restricted lists, for a package that bypasses checks or serves one kind of caller, the packages that may import it.
var restricted = map[string]string{
	"internal/engine/dictstore": `dictionary evidence internal/host server cluster/... client store/internal/structs
		libledger/internal/abi`,
	"internal/remote/scanargs": `client cmd/ledgerctl/internal/cli server/httpapi libledger/internal/abi`,
}

func TestRestrictedPackagesHaveOnlyTheirUsers(t *testing.T) {
	graph := importGraph(t)
	for target, users := range restricted {
		for pkg, imports := range graph {
			isUser := slices.ContainsFunc(strings.Fields(users), func(user string) bool { return matches(user, pkg) })
			if slices.Contains(imports, target) && !isUser && !isTestHelper(pkg) {
				t.Errorf("%s imports %s, which is only for %s", pkg, target, strings.Join(strings.Fields(users), ", "))
			}
		}
	}
	if imports := graph["internal/base/wording"]; len(imports) > 0 {
		t.Errorf("wording imports %v; it must know no error of Ledger, so that it decides nothing", imports)
	}
}
