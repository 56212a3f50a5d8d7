//go:build unix

package compat

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// backUpAll copies each stream, set and stopped node of a store to its place below the folder backups. It returns the
// names of those. A node's copy has its streams.
func (p program) backUpAll() (names []string) {
	check(p.t, fs.WalkDir(os.DirFS(p.dir), ".", func(name string, e fs.DirEntry, err error) error {
		has := func(file string) bool {
			_, missing := os.Stat(filepath.Join(p.dir, name, file))
			return missing == nil
		}
		switch {
		case err != nil || !e.IsDir():
			return err
		case name == "backups":
		case has(".cluster/node.json"):
			p.run("cluster backup " + name + " backups/" + name)
			names = append(names, name)
		case has("stream.json"), has("partitions.json"):
			p.run("backup " + name + " backups/" + name)
			names = append(names, name)
		default:
			return nil
		}
		return fs.SkipDir
	}))
	return names
}

// formatsBelow returns the formats of each file below a directory.
func formatsBelow(t *testing.T, dir string) map[string][]string {
	all := map[string][]string{}
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		all[name] = formats(t, name, content)
		return err
	}))
	return all
}

// anyRelease matches the formats that a copy may have although its source has not: it seals the newest records in the
// stream's layout, and it writes files that have only ever had one version. Saved keys are always written as runs,
// which the last release reads.
var anyRelease = regexp.MustCompile(
	`^(segment [123]|(producers|drops.json|consumers|\.contents.json) 1|drops.json with (max_ts|source)|` +
		`keys.json (2|with max_ts)|key run 1)$`)

// A rollback runs the last release on a backup that the new one has made.
func TestBackupRaisesNoFormat(t *testing.T) {
	longtest.Sequential(t)
	for _, archive := range longtest.Short([]string{"6968b905-keys"}, archives(t)) {
		store := strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		t.Run(store, func(t *testing.T) {
			p := unpack(t, store)
			before := formatsBelow(t, p.dir)
			var known []string
			for _, found := range before {
				known = append(known, found...)
			}
			copied := p.backUpAll()
			for name, found := range formatsBelow(t, p.dir) {
				allowed, existed := before[strings.TrimPrefix(name, "backups/")]
				if !existed {
					allowed = known
				}
				for _, format := range found {
					if !slices.Contains(allowed, format) && !anyRelease.MatchString(format) {
						t.Errorf("%s has %s, and the source %v", name, format, allowed)
					}
				}
			}
			for _, name := range copied {
				if _, err := os.Stat(filepath.Join(p.dir, "backups", name, ".contents.json")); err == nil {
					p.run("restore backups/" + name + " restored/" + name + " --only-listed")
				}
			}
		})
	}
}
