package documented

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	private    = regexp.MustCompile(`(^|/)(internal|examples|cmd|libledger|python|bench|java|dropcopy)(/|$)`)
	notGoPages = regexp.MustCompile(`upgrading|advisories|/(java|python|c|kafka|sql|clients|cli)\.md`)
)

// A declaration is a name of package scope. Declarations are known by their qualified names, as in "stream.Reader".
type declaration struct {
	public   bool
	members  []string            // exported fields and methods
	includes []string            // the types that the declaration embeds, or of which it is an alias
	mentions map[string][]string // the types in the signature of each member, and under "" those in its own
}

type declarations map[string]*declaration

func (d declarations) of(name string) *declaration {
	if d[name] == nil {
		d[name] = &declaration{mentions: map[string][]string{}}
	}
	return d[name]
}

// members returns the signatures of a type's members, with those that the type includes.
func (d declarations) members(name string) map[string][]string {
	found := map[string][]string{}
	own, ok := d[name]
	if !ok {
		return found
	}
	for _, included := range own.includes {
		maps.Copy(found, d.members(included))
	}
	for _, member := range own.members {
		found[member] = own.mentions[member]
	}
	return found
}

func surveyGo(t *testing.T, tree fs.FS, declared, shown names) {
	all := parseGo(t, tree)
	for name, d := range all {
		if !d.public {
			continue
		}
		declared["go "+name] = true
		for member := range all.members(name) {
			declared["go "+name+"."+member] = true
		}
	}
	for name, text := range files(t, tree, "README.md", "docs/*.md", "docs/reference/*.md", "examples/*/*.go") {
		if !notGoPages.MatchString(name) && !strings.HasSuffix(name, "_test.go") {
			all.showIn(wordsOf(codeOf(name, text)), shown)
		}
	}
}

// showIn adds the names that one page or program shows: those with their package, the types that their signatures
// lead to, and the members of those types that occur among the words.
func (d declarations) showIn(words, shown names) {
	visited := names{}
	var visit func(name string)
	visit = func(name string) {
		if d[name] == nil || !d[name].public || visited[name] {
			return
		}
		visited[name], shown["go "+name] = true, true
		for _, mentioned := range d[name].mentions[""] {
			visit(mentioned)
		}
		for member, signature := range d.members(name) {
			if !words[member] {
				continue
			}
			shown["go "+name+"."+member] = true
			for _, mentioned := range signature {
				visit(mentioned)
			}
		}
	}
	for word := range words {
		visit(word)
	}
}

func parseGo(t *testing.T, tree fs.FS) declarations {
	all := declarations{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && skipped.MatchString(name) {
			return fs.SkipDir
		}
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, read(t, tree, name), parser.SkipObjectResolution)
		if err == nil {
			goFile{all: all, pkg: file.Name.Name, public: !private.MatchString(name)}.add(file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// skipped matches the directories that declare no public name, and no type that has a public alias.
var skipped = regexp.MustCompile(`^(\..+|bin|data|bench|cmd|examples|internal/testkit)$|/testdata$`)

type goFile struct {
	all    declarations
	pkg    string
	public bool
}

func (f goFile) add(file *ast.File) {
	for _, decl := range file.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			if decl.Recv == nil {
				f.declare(decl.Name).mentions[""] = f.typesIn(decl.Type)
			} else {
				f.addMember(f.all.of(f.typesIn(decl.Recv.List[0].Type)[0]), decl.Name, decl.Type)
			}
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				f.addSpec(spec)
			}
		}
	}
}

func (f goFile) declare(name *ast.Ident) *declaration {
	d := f.all.of(f.pkg + "." + name.Name)
	if f.public && name.IsExported() {
		d.public = true
	}
	return d
}

func (f goFile) addSpec(spec ast.Spec) {
	switch spec := spec.(type) {
	case *ast.ValueSpec:
		for _, name := range spec.Names {
			f.declare(name)
		}
	case *ast.TypeSpec:
		d := f.declare(spec.Name)
		switch body := spec.Type.(type) {
		case *ast.StructType:
			f.addFields(d, body.Fields)
		case *ast.InterfaceType:
			f.addFields(d, body.Methods)
		default:
			if spec.Assign.IsValid() {
				d.includes = f.typesIn(body)
			}
		}
	}
}

func (f goFile) addFields(d *declaration, fields *ast.FieldList) {
	for _, field := range fields.List {
		if field.Names == nil {
			embedded := f.typesIn(field.Type)[0]
			d.includes = append(d.includes, embedded)
			f.addMember(d, ast.NewIdent(path.Ext(embedded)[1:]), field.Type)
		}
		for _, name := range field.Names {
			f.addMember(d, name, field.Type)
		}
	}
}

func (f goFile) addMember(d *declaration, name *ast.Ident, signature ast.Expr) {
	if name.IsExported() {
		d.members = append(d.members, name.Name)
		d.mentions[name.Name] = f.typesIn(signature)
	}
}

// typesIn returns the qualified form of each identifier in a type.
func (f goFile) typesIn(expr ast.Expr) (found []string) {
	ast.Inspect(expr, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if pkg, ok := node.X.(*ast.Ident); ok {
				found = append(found, pkg.Name+"."+node.Sel.Name)
			}
			return false
		case *ast.Ident:
			found = append(found, f.pkg+"."+node.Name)
		}
		return true
	})
	return found
}
