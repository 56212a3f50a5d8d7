//go:build unix

package tidy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A checkout has the Makefile and the script with which it removes data.
type checkout struct {
	t   *testing.T
	dir string
}

func newCheckout(t *testing.T) checkout {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("needs make")
	}
	c := checkout{t, t.TempDir()}
	for _, name := range []string{"Makefile", ".ci"} {
		original, err := filepath.Abs(filepath.Join("..", "..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(original, filepath.Join(c.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// run returns the output of a script, whatever its exit code.
func (c checkout) run(script string) string {
	cmd := exec.CommandContext(c.t.Context(), "sh", "-c", script)
	cmd.Dir = c.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GO=false"} // a target stops when it begins to compile
	out, _ := cmd.CombinedOutput()
	return string(out)
}

func TestCleanKeepsJournals(t *testing.T) {
	c := newCheckout(t)
	c.run("make demo; make demo-tier; make demo-cluster")
	c.run("mkdir -p bin/ledgerctl data/demo/orders data/demo-retention/fills data/tier/disk data/cluster/nodes")
	c.run("mkdir -p bin/data data/fills data/demo/mine data/soak/desk")
	out := c.run("make clean")
	const want = "bin bin/data data data/demo data/demo/mine data/fills data/soak data/soak/desk\n"
	if got := c.run("find bin data | sort | xargs"); got != want {
		t.Errorf("make clean leaves %swant %s%s", got, want, out)
	}
}

func TestDemosKeepJournals(t *testing.T) {
	for target, journal := range map[string]string{
		"demo DEMO=data": "data/fills", "demo": "data/demo-retention/fills", "demo-tier": "data/tier/archive",
		"demo-cluster": "data/cluster/nodes", "soak": "data/soak/desk",
	} {
		c := newCheckout(t)
		c.run("mkdir -p " + journal + "/mine")
		if out := c.run("make " + target); !strings.Contains(out, journal+" exists") {
			t.Errorf("make %s does not name %s:\n%s", target, journal, out)
		}
		c.run("make clean")
		if got := c.run("ls " + journal); got != "mine\n" {
			t.Errorf("after make %s, %s has %q", target, journal, got)
		}
	}
}

func TestCleanKeepsJournalsInAnEmptiedDemo(t *testing.T) {
	c := newCheckout(t)
	out := c.run("make demo; mkdir data/demo/fills; rm -r data/demo/*; mkdir data/demo/fills; make clean")
	if got := c.run("ls data/demo"); got != "fills\n" {
		t.Errorf("make clean leaves %q:\n%s", got, out)
	}
}
