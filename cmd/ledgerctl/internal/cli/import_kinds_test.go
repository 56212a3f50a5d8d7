package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// asking has the functions of package infer that ask a question, with the index of its text among their arguments.
var asking = map[string]int{"ask": 0, "askColumn": 1, "askDecimal": 0, "askToRound": 0, "doubt": 2, "doubtColumn": 3,
	"doubtAccounts": 1, "doubtFee": 1}

// questionTexts returns the expressions that give the questions of a function their texts.
func questionTexts(f *ast.FuncDecl) (texts []ast.Expr) {
	ast.Inspect(f, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.CompositeLit:
			if n.Type != nil && types.ExprString(n.Type) == "importing.Question" && len(n.Elts) > 0 {
				texts = append(texts, n.Elts[0].(*ast.KeyValueExpr).Value)
			}
		case *ast.CallExpr:
			called := types.ExprString(n.Fun)
			name := called[strings.LastIndex(called, ".")+1:]
			hasAnswers := name != "ask" || len(n.Args) > 1
			if i, ok := asking[name]; ok && hasAnswers {
				texts = append(texts, n.Args[i])
			}
		}
		return true
	})
	return texts
}

// wordings returns the longest string in an expression, or that of each value of a variable.
func wordings(f *ast.FuncDecl, text ast.Expr) (found []string) {
	if variable, ok := text.(*ast.Ident); ok {
		for node := range ast.Preorder(f) {
			if set, ok := node.(*ast.AssignStmt); ok && types.ExprString(set.Lhs[0]) == variable.Name {
				found = append(found, wordings(f, set.Rhs[0])...)
			}
		}
		return found
	}
	for node := range ast.Preorder(text) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING && literal.Value != `""` {
			part, _ := strconv.Unquote(literal.Value)
			found = append(found, part)
		}
	}
	slices.SortFunc(found, func(a, b string) int { return len(b) - len(a) })
	return found[:min(len(found), 1)]
}

var quotedVerb = regexp.MustCompile(`%[\\+.\d]*[a-z]`)

func TestEveryQuestionOfAnImportHasASample(t *testing.T) {
	var sampled []string
	for _, s := range readImportSamples(t) {
		sampled = append(sampled, s.text("?"))
	}
	paths, _ := filepath.Glob("../../../../importer/internal/infer/*.go") // the pattern is valid
	files, kinds := token.NewFileSet(), 0
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declared := range file.Decls {
			f, ok := declared.(*ast.FuncDecl)
			if !ok {
				continue
			}
			for _, text := range questionTexts(f) {
				formats := wordings(f, text)
				if _, passesOn := asking[f.Name.Name]; len(formats) == 0 && !passesOn {
					t.Errorf("%s: the text is elsewhere, so add %s to asking", files.Position(text.Pos()), f.Name)
				}
				for _, format := range formats {
					kinds++
					pattern := regexp.MustCompile(quotedVerb.ReplaceAllString(regexp.QuoteMeta(format), ".*"))
					if !slices.ContainsFunc(sampled, pattern.MatchString) {
						t.Errorf("%s: no sample asks %q", files.Position(text.Pos()), format)
					}
				}
			}
		}
	}
	if kinds < len(sampled)/2 {
		t.Errorf("only %d kinds of question were found", kinds)
	}
}
