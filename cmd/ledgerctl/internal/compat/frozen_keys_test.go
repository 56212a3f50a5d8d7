//go:build unix

package compat

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// Each queue of these stores took 350 orders within a window of an hour, and has dropped the first 200.
const queued = 350

// eachWithKeys runs a test on a store of each release that has its own form of saved keys.
func eachWithKeys(t *testing.T, content string, test func(t *testing.T, archive string)) {
	for _, release := range []string{"6968b905", "1c7f03e6"} {
		t.Run(release, func(t *testing.T) { test(t, release+"-"+content) })
	}
}

func queuedOrder(i int) []order {
	return []order{{int64(1700000000+i) * 1e9, fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)}}
}

// continueQueue checks that a queue refuses each order before next, and takes that one, without a warning.
func (p program) continueQueue(root, name string, next int) {
	t, ctx := p.t, p.t.Context()
	o := connect.Options{OnNote: func(text string) { t.Errorf("%s warns: %s", name, text) }}
	if strings.HasPrefix(root, "ledger://") {
		o.Client.Token = token
	} else {
		root = filepath.Join(p.dir, root)
	}
	db, err := connect.Open(ctx, root, o)
	check(t, err)
	defer func() { check(t, db.Close()) }()
	orders, err := store.Ensure[order](ctx, db, name, store.Config{})
	check(t, err)
	unique := store.ProducerOptions{Unique: "account,id", Window: time.Hour, Takeover: true}
	gateway, err := orders.OpenProducer(ctx, "gateway", unique)
	check(t, err)
	defer func() { check(t, gateway.Close()) }()
	for i := range next {
		if _, err := gateway.Append(ctx, queuedOrder(i)); !errors.Is(err, store.ErrDuplicate) {
			t.Fatalf("%s: order %d again: %v, want ErrDuplicate", name, i, err)
		}
	}
	_, err = gateway.Append(ctx, queuedOrder(next))
	check(t, err)
}

func TestFrozenSavedKeys(t *testing.T) {
	longtest.Sequential(t)
	eachWithKeys(t, "keys", checkSavedKeys)
}

func checkSavedKeys(t *testing.T, archive string) {
	for _, root := range longtest.Short([]string{"data"}, []string{"data", "backup", "tiered", "restored"}) {
		t.Run(root, func(t *testing.T) {
			p := unpack(t, archive)
			dir := root + "/orders"
			if root == "restored" {
				p.run("tier restore file://$PWD/bucket restored")
			}
			if root == "restored" || root == "tiered" {
				p.run("tier set " + dir + " file://$PWD/bucket") // the stored URL is an absolute path
				p.run("tier adopt --yes " + dir)
			}
			p.run("verify " + dir)
			p.continueQueue(root, "orders", queued)
			p.run("retain " + dir + " --before-seq 300 --yes")
			p.continueQueue(root, "orders", queued+1)
			p.run("verify " + dir)
		})
	}
}

func TestFrozenLevels13And14(t *testing.T) {
	longtest.SlowSequential(t)
	eachWithKeys(t, "queues", checkQueuesOfANode)
}

func checkQueuesOfANode(t *testing.T, archive string) {
	p := unpack(t, archive)
	p.remove("node/late") // the Raft log alone must restore it, with its keys
	s := p.serve("node --node " + ports.Reserve(t))
	url := "ledger://" + s.wire
	names := []string{"orders", "late"}
	for _, name := range names {
		p.continueQueue(url, name, queued)
		p.expect("query --select min(seq) "+url+"/"+name, "min(seq)\n200\n")
	}
	// A node announces its level after it starts.
	poll.UntilNil(t, "cluster upgrade", func() error { return p.command("cluster upgrade " + url).Run() })
	for _, name := range names {
		p.run("retain " + url + "/" + name + " --before-seq 300 --yes")
		p.continueQueue(url, name, queued+1)
	}
	s.stop()
	p.run("verify node/orders node/late")
}
