//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// "data" and "rival" are copies of one directory. Only the origins show that "data" has adopted the backup, and that
// its removal of a stream counts.
func TestFrozenOrigins(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "d7064b245-origins")
	p.expectFailure("backup rival backup", "--adopt")
	p.run("backup data backup")
	p.run("restore backup restored")
	p.expectTable("ls restored", "stream,next_seq\nrestored/fills,700\n")
	p.expectRecords("restored/fills", 0, stored)
}

// The dropped records have the times 2026-10-12 and 2100-01-01. Their max_ts leaves the second one out.
func TestFrozenStrayTime(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "d7064b245-stray")
	p.expectTable("dump fills --since 2026-10-12T00:00:01Z", "n\n2\n3\n")
	p.expectFailure("dump fills --since 2026-10-12", "are gone")
}

// The leader of "issued" has issued the secret. That of "offered" waits for member 2, which has never started.
func TestFrozenIssuedSecrets(t *testing.T) {
	longtest.SlowSequential(t)
	for node, file := range map[string]string{"issued": "secret", "offered": "secret.offered"} {
		t.Run(node, func(t *testing.T) {
			p := unpack(t, "d7064b245-secrets")
			want := p.read(node + "/.cluster/" + file)
			s := p.serve(node + " --node " + ports.Reserve(t))
			p.expectRecords("ledger://"+s.wire+"/fills", 0, stored)
			if node == "offered" {
				p.run("cluster remove ledger://" + s.wire + " 2")
			}
			poll.UntilNil(t, "the secret", func() error {
				_, err := os.Stat(filepath.Join(p.dir, node, ".cluster", "secret"))
				return err
			})
			s.stop()
			if p.read(node+"/.cluster/secret") != want {
				t.Error("the node has another secret")
			}
		})
	}
}
