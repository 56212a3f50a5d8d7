//go:build unix

package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// A drill follows docs/cluster.md with the page's stream fills, the set legs and the compacted stream last.
type drill struct {
	*site
	first       *machine
	join, serve string // the page's commands
}

// TestClusterGuide runs every shell block of docs/cluster.md, with TLS, an S3 server and tamper evidence.
func TestClusterGuide(t *testing.T) {
	longtest.SlowSequential(t)
	s := newSite(t)
	d := &drill{site: s, first: s.machines[0]}
	d.start()
	d.fill()
	d.restoreFromBucket()
	d.restoreFromBucketWithNewKeys()
	d.restoreFromBackup()
	d.operate()
	d.loseQuorum()
	for block := range d.unused {
		t.Errorf("this block was not run:\n%s", block)
	}
}

// countLast fails unless the compacted stream has as many records as the number that follows.
const countLast = "ledgerctl dump $NODES/last --max-staleness 0 | grep -c 2026- | grep -x "

// both repeats the page's commands about fills for the set.
func both(script string) string {
	return script + "\n" + strings.NewReplacer("/fills", "/legs", "monday.", "legs.").Replace(script)
}

func (d *drill) awaitVoters(n int) {
	d.t.Helper()
	d.first.await(fmt.Sprintf(
		`test $(ledgerctl cluster status $NODES | grep -cE '^[0-9]+,(leader|voter),up,0,') = %d`, n))
}

// startAll starts the first node, and joins and starts two more.
func (d *drill) startAll() {
	d.t.Helper()
	d.first.serve(d.serve)
	for _, m := range d.machines[1:3] {
		m.run(d.join)
		m.serve(d.serve)
	}
}

func (d *drill) newKeys() {
	keygen := d.line(d.block("Tamper evidence", 0), "keygen")
	for _, m := range d.machines {
		m.run("rm -f signer.key signer.pub\n" + keygen + "cat signer.pub >> ../m1/signers.pub")
	}
}

func (d *drill) start() {
	d.first.run(d.block("Node certificates", 0) + d.block("Start three nodes", 0))
	pair, err := tls.LoadX509KeyPair(filepath.Join(d.first.dir, "cert.pem"), filepath.Join(d.first.dir, "key.pem"))
	d.check(err)
	if pair.Leaf.PublicKeyAlgorithm != x509.ECDSA || len(pair.Leaf.IPAddresses) != 3 {
		d.t.Errorf("browsers refuse a certificate with %v for %v", pair.Leaf.PublicKeyAlgorithm, pair.Leaf.IPAddresses)
	}
	for _, m := range d.machines {
		if m != d.first {
			m.run("cd ../m1; cp -p nodes.pem nodes.key ca.pem cert.pem key.pem token " + m.dir)
		}
		m.run(d.block("Node certificates", 1))
	}
	nodes := d.block("Start three nodes", 1)
	d.join, d.serve = d.line(nodes, "cluster join"), d.line(nodes, "ledgerctl serve")
	d.first.run(d.line(nodes, "cluster create"))
	d.machines[1].exits(1, strings.Replace(d.join, "join", "join --wait 1s", 1),
		"waiting up to 1s", "could not join within 1s", "connection refused")
	d.startAll()
	clients := d.block("Start three nodes", 2)
	d.awaitVoters(3)
	d.first.run(clients)

	d.newKeys()
	d.serve = d.line(d.block("Tamper evidence", 0), "ledgerctl serve")
	for _, m := range d.machines[:3] {
		m.kill()
		m.serve(d.serve)
	}
	d.awaitVoters(3)
}

// appendTo appends one record for each symbol to fills and legs.
func (d *drill) appendTo(symbols string) {
	d.t.Helper()
	d.first.run(both(`(echo ts,px,qty,sym; for s in ` + symbols + `; do echo 2026-10-12T09:30:00Z,1.50,3,$s; done) |
		ledgerctl append $NODES/fills --defaults --learn sym`))
}

func (d *drill) fill() {
	m := d.first
	m.run(`ledgerctl create $NODES/legs --shape fill --partitions 2 --key sym
		ledgerctl create $NODES/last --shape fill --compact-by sym
		for s in A B; do
			(echo ts,sym; printf '2026-10-12T09:30:00Z,%s\n' $s $s) | ledgerctl append $NODES/last --defaults --learn sym
			ledgerctl seal $NODES/last
		done`)
	m.await("ledgerctl compact $NODES/last\n" + countLast + "3")
	d.awaitVoters(3)
	// The page's 30 days would drop its record of 2026 at a moment that depends on today's date.
	m.run(both(strings.Replace(d.block("A bucket", 0), "30d", "36500d", 1)))
	m.run(both(d.block("Tamper evidence", 1)))
	d.appendTo("A B C D")
	m.run(both("ledgerctl alter $NODES/fills --add fee:i64:2=0"))
	m.run("for again in 1 2; do ledgerctl alter $NODES/legs --partitions 3; done")
	m.exits(2, "ledgerctl alter $NODES/legs --partitions 2")
	d.appendTo("E F G H")
	m.run(both(d.block("Tamper evidence", 1)))
	m.run(`ledgerctl create $NODES/slow --field qty:u32
		printf 'ts,qty\n1s,1\n' | ledgerctl append $NODES/slow
		ledgerctl seal $NODES/slow`)
	set := d.line(d.block("A bucket", 0), "tier set")
	m.await(strings.Replace(set, "data/fills", "data/slow --tail-every 0", 1) + "ledgerctl tier upload data/slow")
	m.run(`printf 'ts,qty\n2s,2\n' | ledgerctl append $NODES/slow`) // only the backup gets this record
	m.run(d.block("Backup and restore", 0))
	d.appendTo("I J K L")
	m.run("ledgerctl evidence checkpoint $NODES/fills > friday.checkpoint")
}

// backupDir returns the directory of the page's backup.
func (d *drill) backupDir() string {
	words := strings.Fields(d.block("Backup and restore", 0))
	return words[len(words)-1]
}

// withoutBackup takes the backup from the sources of the page's restore.
func (d *drill) withoutBackup(script string) string {
	return strings.Replace(script, "restore "+d.backupDir(), "restore", 1)
}

// awaitBucket waits until a restore gets the newest checkpoints, the records that they cover, and passes a check.
func (d *drill) awaitBucket(check string) {
	d.t.Helper()
	d.first.run("for s in fills legs; do ledgerctl evidence checkpoint $NODES/$s > $s.newest; done")
	restore := d.withoutBackup(d.line(d.block("Restore a cluster", 0), "ledgerctl restore"))
	d.first.await("rm -rf trial\n" + strings.Replace(restore, " data ", " trial ", 1) + `for s in fills legs; do
		ledgerctl verify trial/$s --against $s.newest --pubkey signers.pub; done
		` + check)
}

// goesOn checks that a restored cluster takes appends, signs, uploads and verifies.
func (d *drill) goesOn(records int, generation string) {
	d.t.Helper()
	d.awaitVoters(3)
	d.appendTo("A NEW")
	d.first.run("ledgerctl evidence checkpoint $NODES/fills", fmt.Sprintf("/%s\n%d\n", generation, records))
	d.first.run(both("ledgerctl evidence checkpoint $NODES/fills\nledgerctl seal $NODES/fills"))
	d.first.run("ledgerctl tier upload data/fills", fmt.Sprint("the records below ", records))
	d.first.run("ledgerctl tier upload data/legs")
	d.first.run(both("ledgerctl tier verify data/fills\n" + d.block("Finish the restore", 2)))
}

func (d *drill) restoreFromBucket() {
	d.awaitBucket("true")
	d.first.run("ledgerctl consumers $NODES/fills --name risk --position 7") // no record follows it
	d.awaitBucket("ledgerctl consumers trial/fills | grep ,risk,7,")
	d.lose()
	d.first.run("cp ../m3/signer.key three.key; cp signer.key ../m3; mv three.key signer.key") // any old key will do
	d.first.run(d.block("Restore a cluster", 0))
	d.startAll()
	last := d.machines[2]
	last.await("ledgerctl cluster status ledger://$WIRE || ledgerctl ls ledger://$WIRE")
	last.run(both(d.block("Finish the restore", 0)), "owns its bucket")
	last.exits(1, "ledgerctl tier status data/absent", "still catching up")
	last.exits(1, "ledgerctl tier adopt data/absent --yes", "the cluster has no such stream")
	d.goesOn(15, "1")
	d.first.run(countLast + "3")
	d.first.run("ledgerctl tier adopt data/slow --yes; ledgerctl dump $NODES/slow --columns qty", "qty\n1\n2\n")
	d.first.exits(1, "ledgerctl migrate data/slow data/wide --change qty:u64", "lack the producers", "cluster backup")
	d.first.run("ledgerctl consumers $NODES/fills", "risk,7,")
	d.first.run("ledgerctl verify data/fills --against friday.checkpoint --pubkey signers.pub")
}

// create runs a block that starts a new generation for fills, after doing that for the set.
func (d *drill) create(block string) {
	d.t.Helper()
	generation := d.line(block, "new-generation")
	d.first.run(strings.Replace(block, generation, both(generation), 1))
	d.startAll()
	d.awaitVoters(3)
}

func (d *drill) restoreFromBucketWithNewKeys() {
	d.awaitBucket("true")
	d.lose()
	d.newKeys()
	d.first.exits(1, d.withoutBackup(d.block("Restore a cluster", 0)), "data/fills", "data/legs/002", "new-generation")
	d.create(d.block("Restore a cluster", 1))
	d.first.run(both(d.block("Finish the restore", 0)))
	d.goesOn(17, "2")
}

func (d *drill) restoreFromBackup() {
	d.lose()
	d.first.exits(1, d.serve, "--replace")
	d.first.run("ledgerctl restore " + d.backupDir() + " data --only-listed")
	d.first.run("ledgerctl migrate data/slow data/wide --change qty:u64")
	d.newKeys()
	d.create(d.block("Restore a cluster", 1))
	d.first.run(`printf 'ts,qty\n3s,5000000000\n' | ledgerctl append $NODES/wide`, "\n2,1\n")
	d.first.exits(1, d.block("Finish the restore", 0), "the bucket has different records")
	d.first.run(both(d.block("Finish the restore", 1)))
	d.goesOn(11, "3")
	d.first.exits(1, d.block("Backup and restore", 0), "--adopt")
	d.first.run(d.block("Finish the restore", 3))
	d.first.run(d.block("Backup and restore", 0))
	d.first.exits(3, "ledgerctl verify data/fills --against friday.checkpoint --pubkey signers.pub")
	d.first.run(`printf 'ts,qty,sym\n2026-10-12T09:30:02Z,3,B\n' | ledgerctl append $NODES/last --defaults --learn sym
		ledgerctl verify $NODES/last
		` + countLast + "4")
}

func (d *drill) operate() {
	d.first.run(d.block("Rolling restart and upgrade", 0), "node 2 can be stopped")
	for _, m := range d.machines[3:] {
		m.run(strings.Replace(d.join, "join", "join --learner", 1))
		m.serve(d.serve)
	}
	d.first.await("test $(ledgerctl cluster status $NODES | grep -c ,learner,up,) = 2")
	d.first.run(d.block("Change the voters", 0), "5 of 5", "3 of 3")
	spare := d.machines[3]
	spare.kill()
	spare.run("rm -r data\n" + d.block("Replace a node", 0))
	spare.serve(d.serve)
	d.first.await("ledgerctl cluster status $NODES > status; grep ^6,voter,up status; test $(grep -c ^2, status) = 0")
}

func (d *drill) loseQuorum() {
	for _, m := range d.machines[1:] {
		m.kill()
	}
	d.first.await("ledgerctl cluster status $NODES 2>&1 | grep 'has no leader'")
	d.first.exits(1, "ledgerctl evidence checkpoint ledger://$WIRE/fills", "no quorum")
	d.first.exits(1, "ledgerctl evidence checkpoint $NODES/fills", "no quorum: node 1 reaches 1 of 3 voters")
}
