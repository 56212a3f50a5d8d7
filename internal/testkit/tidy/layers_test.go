package tidy

import (
	"go/parser"
	"go/token"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const modulePath = "example.com/ledger"

// layers lists the packages from the bottom to the top. Code other than tests imports only its own layer and
// lower ones. "dir/..." is dir and all packages below it. The longest entry that matches a package decides.
var layers = []struct{ name, packages string }{
	{"base", `internal/base/...`},
	{"formats", `schema shapes segment retention verify internal/format/...`},
	{"trading rules", `internal/trading/...`},
	{"backups", `internal/backup/...`},
	{"engine", `. stream/... partition query dictionary internal/engine/...`},
	{"features", `evidence tier/... report arrow wire control internal/text/... internal/export/...
		internal/fills internal/remote/protocol internal/remote/tierapi`},
	{"store", `store store/audit store/internal/... replay metrics internal/remote/...`},
	{"host", `internal/host/...`},
	{"locations", `cluster/... server client/... store/connect store/local internal/remote/address`},
	{"front ends", `cmd/... server/httpapi server/web importer/... examples/... python libledger/...`},
	{"test helpers", `internal/testkit/... cluster/internal/sim cmd/ledgerctl/internal/compat
		cmd/ledgerctl/internal/conformance store/internal/everywhere store/internal/restart store/internal/views
		stream/internal/schemachange`},
}

// singleUser says why a package stays in internal/ although only one other package uses it.
var singleUser = map[string]string{
	"internal/base/raftfiles": "the tests of packages outside cluster set it",
	"internal/export/tables":  "tier/iceberg, which is another module, uses it too",
	"internal/format/table":   "it is a stored format, like its neighbors",
	"internal/trading/book":   "below query, nothing would keep the rules from importing stream",
	"internal/trading/lots":   "likewise",
	"internal/trading/plain":  "likewise",
}

// within reports whether a package is dir or below it.
func within(pkg, dir string) bool { return pkg == dir || strings.HasPrefix(pkg, dir+"/") }

// matches reports whether a package is the one that a pattern names, or is covered by its "/...".
func matches(pattern, pkg string) bool {
	dir, tree := strings.CutSuffix(pattern, "/...")
	return pkg == dir || tree && within(pkg, dir)
}

// layerOf returns the index of a package's layer and the entry that decides it, or −1.
func layerOf(pkg string) (index int, entry string) {
	index, longest := -1, 0
	for i, layer := range layers {
		for pattern := range strings.FieldsSeq(layer.packages) {
			length := len(strings.TrimSuffix(pattern, "/..."))
			if matches(pattern, pkg) && length > longest {
				index, entry, longest = i, pattern, length
			}
		}
	}
	return index, entry
}

func isTestHelper(pkg string) bool {
	index, _ := layerOf(pkg)
	return index == len(layers)-1
}

// importGraph returns, for every package, those of the module that it imports in any build. Tests do not count.
func importGraph(t *testing.T) map[string][]string {
	t.Helper()
	graph := make(map[string][]string)
	sources(t, func(name string, content []byte) {
		file, err := parser.ParseFile(token.NewFileSet(), name, content, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		imports := graph[path.Dir(name)]
		for _, spec := range file.Imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			if within(imported, modulePath) && !strings.HasSuffix(name, "_test.go") {
				imports = append(imports, path.Clean("."+strings.TrimPrefix(imported, modulePath)))
			}
		}
		slices.Sort(imports)
		graph[path.Dir(name)] = slices.Compact(imports)
	})
	return graph
}

func TestEveryPackageHasOneLayer(t *testing.T) {
	used := make(map[string]bool)
	for pkg := range importGraph(t) {
		index, entry := layerOf(pkg)
		if index < 0 {
			t.Errorf("%s has no layer; add it to layers", pkg)
		}
		used[entry] = true
	}
	listed := make(map[string]bool)
	for _, layer := range layers {
		for entry := range strings.FieldsSeq(layer.packages) {
			dir := strings.TrimSuffix(entry, "/...")
			if listed[dir] {
				t.Errorf("%s is listed twice", dir)
			} else if !used[entry] {
				t.Errorf("layer %s: %s matches no package", layer.name, entry)
			}
			listed[dir] = true
		}
	}
}

func TestLayersImportDownward(t *testing.T) {
	for pkg, imports := range importGraph(t) {
		own, _ := layerOf(pkg)
		for _, imported := range imports {
			other, _ := layerOf(imported)
			switch {
			case own < 0 || other <= own:
			case isTestHelper(imported):
				t.Errorf("%s imports %s, which is only for tests", pkg, imported)
			default:
				t.Errorf("%s (%s) imports %s from a higher layer (%s)",
					pkg, layers[own].name, imported, layers[other].name)
			}
		}
	}
}

// TestInternalIsShared: what only one package uses belongs below that package.
func TestInternalIsShared(t *testing.T) {
	graph := importGraph(t)
	users := make(map[string][]string)
	for pkg, imports := range graph {
		for _, imported := range imports {
			if !isTestHelper(pkg) {
				users[imported] = append(users[imported], pkg)
			}
		}
	}
	needless := maps.Clone(singleUser)
	for pkg := range graph {
		by := users[pkg]
		switch {
		case !within(pkg, "internal") || isTestHelper(pkg) || len(by) > 1:
		case len(by) == 0:
			t.Errorf("only tests use %s; remove it, or list it with the test helpers", pkg)
		case within(pkg, by[0]):
		case singleUser[pkg] == "":
			t.Errorf("only %s uses %s; move it below that package, or give a reason in singleUser", by[0], pkg)
		default:
			delete(needless, pkg)
		}
	}
	for pkg := range needless {
		t.Errorf("singleUser: %s needs no exception", pkg)
	}
}

// TestHostLinksNoS3ArrowOrRaft: the host receives tiering and replication through interfaces.
func TestHostLinksNoS3ArrowOrRaft(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}",
		"./internal/host")
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = "../../..", &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	linked, required := strings.Fields(string(out)), strings.Fields(readRoot(t, "go.mod"))
	for _, module := range []string{
		"github.com/minio/minio-go/v7", "github.com/apache/arrow-go/v18", "go.etcd.io/raft/v3",
	} {
		if !slices.Contains(required, module) {
			t.Errorf("go.mod has no %s; name the module that replaces it", module)
		}
		if slices.Contains(linked, module) {
			t.Errorf("internal/host links %s", module)
		}
	}
}
