package iceberg

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/tier"
)

// TestGuide runs the command ledger-iceberg of docs/sql.md.
func TestGuide(t *testing.T) {
	page, err := os.ReadFile("../../docs/sql.md")
	check(t, err)
	commands := regexp.MustCompile(`(?m)^ledger-iceberg (.*) demo/fills$`).FindAllSubmatch(page, -1)
	if len(commands) != 1 {
		t.Fatalf("the page has %d such commands", len(commands))
	}
	dir := filepath.Join(t.TempDir(), "fills")
	grow(t, dir, 100)
	setBucket(t, dir, fileBucket(t))
	tr, _, err := tier.OpenStream(dir, tier.Options{})
	check(t, err)
	_, err = tr.Upload(t.Context())
	check(t, err)

	args := strings.Fields("run -buildvcs=false ./ledger-iceberg " + string(commands[0][1]))
	out, err := exec.CommandContext(t.Context(), "go", append(args, dir)...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "the table has the records from 0 to below 100") {
		t.Errorf("%v: %s", err, out)
	}
}
