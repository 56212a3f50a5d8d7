package cli

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// removeObjects removes the files of the bucket that match pattern.
func (w workspace) removeObjects(pattern string) {
	w.Helper()
	paths, err := filepath.Glob(filepath.Join("bucket", pattern))
	if w.check(err); len(paths) == 0 {
		w.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		w.check(os.Remove(path))
	}
}

func TestTierLostRoot(t *testing.T) {
	longtest.Slow(t)
	for name, flags := range map[string]string{"stream": "", "set": "--partitions 2 --key sym"} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.tieredAt("a", flags)
			w.feed("append a", "7Z,1", "8Z,1", "9Z,1", "9Z,1")
			w.run("seal a")
			w.run("tier upload a")
			w.run("retain a --keep-records 2 --yes")
			want, url := w.run("dump a"), w.bucketURL("bucket")
			w.removeObjects("*/root/*2.json")
			for _, verb := range []string{"verify --orphans", "status", "upload", "heal", "heal --bucket -n"} {
				w.tierSays(3, "the newest manifest is missing", "tier "+verb+" a")
			}
			w.tierSays(3, "records [6, 8)", "dump a")
			w.tierSays(3, "--salvage restores", "tier restore --stream a", url, "failed")
			w.tierSays(3, "from unlisted segments", "tier restore --salvage --stream a", url, "salvaged")
			w.tierSays(0, "relisted records [6, 10)", "tier heal --bucket a")
			w.tierSays(0, "older manifests 2 to 2 are missing", "tier verify --deep a")
			w.removeObjects("catalog/*")
			w.tierSays(0, "catalog/", "tier restore -q --stream a", url, "repaired")
			for _, dir := range []string{"a", "salvaged", "repaired"} {
				if got := w.run("dump " + dir); got != want {
					t.Errorf("%s has %q, want %q", dir, got, want)
				}
			}
			w.removeObjects("*/root/*")
			w.tierSays(3, "so are all others", "tier restore --stream a", url, "nameless")
		})
	}
}
