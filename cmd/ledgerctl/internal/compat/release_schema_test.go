//go:build compat && unix

package compat

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/ports"
)

// addFee fits in the padding of a fill, so the width does not show the change.
const addFee = " --add fee:u8=7"

// feed starts an append that stays connected. The returned function appends record i and waits for its
// acknowledgement.
func (p program) feed(location string) func(i int) {
	cmd := p.command("append --raw-values --acks " + location)
	in, err := cmd.StdinPipe()
	check(p.t, err)
	out, err := cmd.StdoutPipe()
	check(p.t, err)
	check(p.t, cmd.Start())
	p.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	_, err = io.WriteString(in, columns+"\n")
	check(p.t, err)
	acks := bufio.NewScanner(out)
	return func(i int) {
		_, err := io.WriteString(in, strings.TrimPrefix(records(i, i+1), columns+"\n"))
		check(p.t, err)
		for acks.Scan() {
			if acks.Text() == fmt.Sprint(i, ",1") {
				return
			}
		}
		p.t.Fatalf("record %d was not acknowledged", i)
	}
}

func TestReleaseClientAcrossSchemaChange(t *testing.T) {
	since(t, "a7945b9")
	old, host := newProgram(t, *oldPath), newProgram(t, *newPath)
	host.createStreams("data", "")
	s := host.serve("data --wire " + ports.Reserve(t))
	url := "ledger://" + s.wire + "/fills"
	appendOne := old.feed(url)
	appendOne(0)
	host.run("alter " + url + addFee)
	appendOne(1)
	s.stop()
	s = host.serve("data --wire " + s.wire)
	appendOne(2) // after a reconnect
	tailOne := old.follow(url, 3)
	host.run("alter " + url + " --change px:i64:2 --rename qty=size")
	s.stop()
	host.serve("data --wire " + s.wire)
	tailOne()
	want := records(0, 4)
	if strings.Contains(old.run("stat --help"), "--versions") { // otherwise it reads version 1
		want = strings.Replace(want, "qty", "size", 1)
	}
	header, _, _ := strings.Cut(want, "\n")
	old.expect("dump --raw-values --columns "+header+" "+url, want)
	host.expect("dump --columns fee "+url, "fee\n7\n7\n7\n7\n")
}

// contents returns every file below a directory.
func contents(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	check(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		files[path] = string(b)
		return err
	}))
	return files
}

// a7945b9 does not know schema versions.
func TestReleaseRefusesAlteredStream(t *testing.T) {
	between(t, "a7945b9", "d54550d")
	for _, flags := range []string{"", " --partitions 2 --key sym"} {
		p := newProgram(t, *newPath)
		p.run("create fills --capacity 256" + fields + flags)
		p.appendRecords("fills", 0, stored)
		p.run("alter fills" + addFee)
		p.appendRecords("fills", stored, stored+1)
		before, old := contents(t, p.dir), p
		old.path = *oldPath
		for _, line := range []string{"dump fills", "append --raw-values fills", "seal fills", "verify fills",
			"alter fills --capacity 512", "retain fills --yes --keep-records 1", "repair fills --apply"} {
			cmd := old.command(line)
			cmd.Stdin = strings.NewReader(records(0, 1))
			if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "version") {
				t.Errorf("%s: %v\n%.500s", line, err, out)
			}
			if !maps.Equal(before, contents(t, p.dir)) {
				t.Fatalf("%s changed the files", line)
			}
		}
	}
}

// An older writer would ignore the member of a change that it does not know.
func TestReleaseWriterRefusesSchemaChange(t *testing.T) {
	between(t, "a7945b9", "d54550d")
	old := newProgram(t, *oldPath)
	old.createStreams("data", "")
	p := old
	p.path = *newPath
	refused := func(location string) {
		out, err := p.command("alter " + location + addFee + " --capacity 512").CombinedOutput()
		if err == nil || !strings.Contains(string(out), "release") {
			t.Errorf("alter %s: %v\n%s", location, err, out)
		}
	}
	old.feed("data/fills")(0)
	refused("data/fills")
	refused("ledger://" + old.serve("data").wire + "/names")
	for _, name := range []string{"fills", "names"} {
		if out := p.run("stat data/" + name); strings.Contains(out, "fee") || strings.Contains(out, ",512,") {
			t.Errorf("a refused change left %s", out)
		}
	}
}
