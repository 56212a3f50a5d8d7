package tidy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// newFilesHistory moves old files in several ways, and adds new ones. Each name says which it ends up as.
const newFilesHistory = `
write() { for i in $(seq 20); do echo "$2 $i"; done >"$1"; }
commit() { git add -A && git commit -qm change; }
git init -q && git config diff.renameLimit 1
for f in a b c d g new-again; do write $f.go $f; done
commit && git tag base

write a.go rewritten && write e.go e && write f.go f && cp g.go old-in-two-steps.go && commit
git mv a.go old-rewritten.go && git mv e.go new-moved.go && git rm -q f.go g.go && commit

git checkout -qb side
git mv b.go b2.go && git mv c.go old-edited.go && git mv new-again.go old-displaced.go
echo more >>b2.go && echo more >>old-edited.go && commit
write new-again.go other && write b2.go changed && commit
git mv b2.go old-on-a-branch.go && commit

git checkout -q - && write new-beside.go beside && write ignored.txt text && commit
git merge -q --no-commit side && write new-in-a-merge.go merge && commit

git mv d.go old-staged.go && write new-staged.go staged && git add -A && write new-untracked.go untracked
`

// TestNewFiles checks the script that decides which files are linted.
func TestNewFiles(t *testing.T) {
	for _, tool := range []string{"bash", "git", "python3"} {
		if _, err := exec.LookPath(tool); err != nil || runtime.GOOS == "windows" {
			t.Skipf("needs %s on Unix", tool)
		}
	}
	script, err := filepath.Abs(filepath.Join("..", "..", "..", ".ci", "new-files"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", newFilesHistory+`"$0" base '*.go'`, script)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = t.TempDir(), &stderr
	// Variables such as GIT_DIR must not lead git to another repository.
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "GIT_CONFIG_NOSYSTEM=1",
		"GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test", "EMAIL=test@example.com"}
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	const want = "[new-again.go new-beside.go new-in-a-merge.go new-moved.go new-staged.go new-untracked.go]"
	if got := fmt.Sprint(strings.Fields(string(out))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
