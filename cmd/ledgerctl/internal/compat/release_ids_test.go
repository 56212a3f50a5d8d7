//go:build compat && unix

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/ports"
)

// extensions are the changes after which release d54550d cannot parse a schema.
var extensions = []string{" --add id:uuid", " --rename qty=executed_quantity"}

func (p program) expectUpgrade(line string) {
	p.t.Helper()
	cmd := p.command(line)
	cmd.Stdin = strings.NewReader(records(0, 1))
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "upgrade") {
		p.t.Errorf("%s: %v\n%.500s", line, err, out)
	}
}

func TestReleaseRefusesFilesWithIDs(t *testing.T) {
	between(t, "d54550d", "4aa0460")
	for i, flags := range []string{"", " --partitions 2 --key sym"} {
		old := newProgram(t, *oldPath)
		p := old
		p.path = *newPath
		check(t, os.Mkdir(filepath.Join(p.dir, "bucket"), 0o700))
		p.run("create fills --capacity 256" + fields + flags)
		p.appendRecords("fills", 0, stored)
		p.run("alter fills" + extensions[i])
		p.run("tier set fills file://$PWD/bucket")
		p.run("tier upload fills")
		for _, line := range []string{"dump fills", "append --raw-values fills", "seal fills",
			"alter fills --capacity 512", "retain fills --yes --keep-records 1", "repair fills --apply",
			"tier upload fills", "tier restore file://$PWD/bucket restored --stream fills"} {
			before := contents(t, p.dir)
			old.expectUpgrade(line)
			if !maps.Equal(before, contents(t, p.dir)) {
				t.Fatalf("%s changed the files", line)
			}
		}
	}
}

func TestReleaseClientRefusesIDs(t *testing.T) {
	between(t, "d54550d", "4aa0460")
	old, host := newProgram(t, *oldPath), newProgram(t, *newPath)
	host.createStreams("data", "")
	url := "ledger://" + host.serve("data").wire
	host.run("create " + url + "/ids --capacity 8 --field id:uuid")
	old.expectUpgrade("dump " + url + "/ids")
	old.expectUpgrade("append " + url + "/ids")
	old.appendRecords(url+"/fills", 0, stored)
	old.expectRecords(url+"/fills", 0, stored)
}

func TestReleaseNodesRefuseIDs(t *testing.T) {
	between(t, "d54550d", "4aa0460")
	old, p := newProgram(t, *oldPath), newProgram(t, *newPath)
	old.run("create data/other --capacity 8" + fields)
	_, mixed := startCluster(t, []string{*oldPath, *newPath}, "")
	p.awaitVoters(mixed, 2)
	refused := func(url string) {
		p.expectUpgrade("create " + url + "/ids --field id:uuid")
		for _, change := range extensions {
			p.expectUpgrade("alter " + url + "/fills" + change)
		}
	}
	for _, url := range []string{"ledger://" + old.serve("data").wire, mixed} {
		p.createStreams(url, "")
		refused(url)
	}
	p.run("cluster lead " + mixed + " 2")
	refused(mixed)
	p.appendRecords(mixed+"/fills", 0, stored)
}

func TestReleaseWriterRefusesIDs(t *testing.T) {
	between(t, "d54550d", "4aa0460")
	old := newProgram(t, *oldPath)
	old.createStreams("data", "")
	old.appendRecords("ledger://"+old.serve("data").wire+"/fills", 0, 1)
	p := old
	p.path = *newPath
	for _, change := range extensions {
		p.expectUpgrade("alter data/fills" + change)
	}
}

func TestReleaseRefusesNodeWithIDs(t *testing.T) {
	between(t, "d54550d", "4aa0460")
	old := newProgram(t, *oldPath)
	p := old
	p.path = *newPath
	p.run("create data/ids --capacity 8 --field id:uuid")
	p.run("cluster create data --node " + ports.Reserve(t))
	old.expectUpgrade("serve data --token-file token --wire 127.0.0.1:0")
}
