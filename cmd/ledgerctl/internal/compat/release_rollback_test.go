//go:build compat && unix

package compat

import (
	"path/filepath"
	"strings"
	"testing"
)

// The release verifies the working tree's backups of its own stores.
func TestReleaseRunsOnNewBackups(t *testing.T) {
	t.Parallel()
	for _, archive := range archives(t) {
		store := strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		if !strings.HasPrefix(store, *oldRelease+"-") {
			continue
		}
		t.Run(store, func(t *testing.T) {
			current := unpack(t, store)
			current.path = *newPath
			release := current
			release.path = *oldPath
			current.backUpAll()
			for _, pattern := range []string{"*", "*/*", "*/*/*"} {
				copies, err := filepath.Glob(filepath.Join(current.dir, "backups", pattern, "stream.json"))
				check(t, err)
				for _, settings := range copies {
					copied := filepath.Dir(settings)
					switch {
					case strings.Contains(current.read(strings.TrimPrefix(settings, current.dir)), `"tier"`):
						// A frozen store's bucket is at another path.
					case store == frozenAudited && strings.HasSuffix(copied, "copies/overtaken"):
						// That release cannot check its own copy either: see TestFrozenOvertakenBackup.
						release.pipe("", "verify copies/overtaken", 1)
						release.pipe("", "verify "+copied, 1)
					default:
						release.run("verify " + copied)
					}
				}
			}
		})
	}
}
