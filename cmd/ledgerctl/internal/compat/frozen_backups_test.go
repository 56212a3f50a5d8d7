//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

// The last backup refused "other", whose copy has one more record. Only the copy of "fills" has the first segment.
func TestFrozenRefusals(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "c4cabfac-refusals")
	p.run("restore backup restored")
	p.expectRecords("restored/fills", 0, stored)
	p.expectTable("ls restored", "stream,next_seq\nrestored/fills,700\nrestored/other,701\n")

	p.appendRecords("data/fills", stored, extended)
	p.run("backup data/fills backup/fills")
	p.expectRecords("backup/fills", 0, extended)
}

// "data" owns the backup. "drill" was restored from it, has not been opened since, and has removed the stream
// "removed".
func TestFrozenOwnerOfABackup(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "323163ee-owners")
	p.exercise("drill/fills", 0) // its first writer takes the reserve as a write-ahead log
	p.expectFailure("backup drill backup", "--adopt")
	p.run("backup data backup")
	p.run("restore backup restored")
	p.expectTable("ls restored", "stream,next_seq\nrestored/fills,700\nrestored/removed,700\n")
	p.expectRecords("restored/fills", 0, stored)
}

func TestFrozenSecret(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "323163ee-owners")
	secret, address := p.read("node/.cluster/secret"), ports.Reserve(t)
	s := p.serve("node --node " + address)
	p.expectRecords("ledger://"+s.wire+"/fills", 0, stored)

	stranger := newProgram(t, "ledgerctl")
	check(t, os.MkdirAll(filepath.Join(stranger.dir, "node", ".cluster"), 0o700))
	stranger.write("node/.cluster/secret", "another-secret-of-27-bytes\n")
	stranger.expectFailure("cluster join node --node "+ports.Reserve(t)+" --member "+address, "secret")
	s.stop()
	if p.read("node/.cluster/secret") != secret {
		t.Error("the node has replaced its secret")
	}
}
