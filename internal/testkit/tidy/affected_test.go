//go:build unix

package tidy

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// affectedTree has a package for each way to depend on a file.
const affectedTree = `
write() { mkdir -p "$(dirname "$1")" && printf '%s\n' "$2" >"$1"; }
uses() { write "$1" "import \"example.com/ledger/$2\""; }
git init -q
write go.mod '' && write root.go '' && write docs/a.md '' && write README.md ''
write low/low.go '//go:embed assets' && write low/assets/a.js '' && write low/testdata/a.go ''
uses middle/middle.go low && uses cmd/top/main.go middle && uses orphan/orphan.go deleted
uses tester/tester_test.go middle && uses above/above.go tester
write builder/builder_test.go 'build("../cmd/top")'
write reader/reader_test.go 'read("../docs/a.md"); read(filepath.Join("..", "low", "testdata", name))'
write rooted/rooted_test.go 'root := filepath.Abs(".."); read(root, "README.md")'
write other/go.mod '' && uses other/sub/sub.go middle && write other/alone/alone.go ''
`

// TestAffectedPackages checks the script that chooses the packages of make check.
func TestAffectedPackages(t *testing.T) {
	for _, tool := range []string{"git", "python3"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s", tool)
		}
	}
	script, err := filepath.Abs(filepath.Join("..", "..", "..", ".ci", "affected"))
	if err != nil {
		t.Fatal(err)
	}
	tree := checkout{t, t.TempDir()}
	tree.run(affectedTree)
	const aboveLow = ". ./builder . ./cmd/top . ./low . ./middle other ./sub . ./tester"
	for changed, want := range map[string]string{
		"low/low.go":        aboveLow,
		"low/assets/a.js":   aboveLow,
		"low/low_test.go":   ". ./low",
		"low/testdata/a.go": ". ./low . ./reader",
		"cmd/top/main.go":   ". ./builder . ./cmd/top",
		"deleted/a.go":      ". ./orphan",
		"docs/a.md":         ". ./reader",
		"docs/b.md":         "",
		"README.md":         ". ./rooted",
		"other/go.mod":      "other ./alone other ./sub",
	} {
		out := tree.run("echo " + changed + " | '" + script + "'")
		if got := strings.Join(strings.Fields(out), " "); got != want {
			t.Errorf("%s affects %q, want %q", changed, got, want)
		}
	}
}
