package tidy

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestDependencies keeps the network and unlisted libraries, such as go-pretty, out of embedded programs.
func TestDependencies(t *testing.T) {
	const module = "example.com/ledger"
	core := []string{module, "github.com/edsrzf/mmap-go", "github.com/klauspost/crc32", "golang.org/x/sys"}
	for packages, allowed := range map[string][]string{
		". ./schema ./segment ./stream ./retention ./query ./verify ./partition ./internal/engine/migrate ./shapes": core,
		"./dictionary ./store ./report": append(slices.Clone(core), "golang.org/x/text"),
	} {
		args := []string{"list", "-deps", "-f", "{{.ImportPath}} {{with .Module}}{{.Path}}{{end}}"}
		cmd := exec.CommandContext(t.Context(), "go", append(args, strings.Fields(packages)...)...)
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = "../../..", &stderr
		out, err := cmd.Output()
		if err != nil || !strings.Contains(string(out), module+"/stream "+module) {
			t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
		}
		for line := range strings.Lines(string(out)) {
			path, owner, _ := strings.Cut(strings.TrimSpace(line), " ")
			if path == "net" || owner != "" && !slices.Contains(allowed, owner) {
				t.Errorf("one of %q depends on %s", packages, path)
			}
		}
	}
}
