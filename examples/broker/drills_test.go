package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// wrapped is the next version of the state, which has another encoding.
type wrapped struct{ Positions }

func (w wrapped) MarshalBinary() ([]byte, error) { return json.Marshal([]Positions{w.Positions}) }
func (w wrapped) UnmarshalBinary(b []byte) error { return w.Positions.UnmarshalBinary(b[1 : len(b)-1]) }

// A drill runs brokers, none of which has any local files.
type drill struct {
	*testing.T
	location string
	lines    [][]byte
}

func (d *drill) open() (*store.Store, store.Typed[Order]) {
	db := must(connect.Open(d.Context(), d.location, connect.Options{}))
	return db, must(store.Ensure[Order](d.Context(), db, "orders", store.Config{Capacity: 64}))
}

// broker runs the program on the first n orders. Retention then drops all that it may.
func (d *drill) broker(n int) {
	d.Helper()
	_, fills, positions := day(n)
	cmd := exec.CommandContext(d.Context(), os.Args[0], d.location)
	cmd.Env = append(os.Environ(), "BE_THE_BROKER=1")
	cmd.Stdin = bytes.NewReader(bytes.Join(d.lines[:n], nil))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), fmt.Sprintln(positions)) {
		d.Fatalf("%d orders: %v: %s", n, err, out)
	}
	expectFills(d.T, d.location, fills)
	d.retain()
}

// retain returns the oldest order that remains.
func (d *drill) retain() stream.Seq {
	db, orders := d.open()
	defer func() { check(db.Close()) }()
	must(orders.Stream().Seal(d.Context()))
	must(orders.Stream().Retain(d.Context(), retention.Policy{KeepRecords: 1}, false))
	return must(orders.Stream().Locate(d.Context(), store.Start{}))
}

// upgraded is broker for the next version, which writes several snapshots.
func (d *drill) upgraded(n int) {
	ctx := d.Context()
	db, orders := d.open()
	gateway := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Takeover: true}))
	_, want, _ := day(n)
	for _, fill := range want[gateway.Newest():] {
		must(gateway.Send(ctx, []Order{fill.Order}))
	}
	check(gateway.Close())
	fills := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))
	o := replay.Options{Snapshots: must(replay.EnsureSnapshots(ctx, db, "positions")), Version: 1, Every: 20,
		Convert: func(_ uint32, state []byte) ([]byte, error) { return fmt.Appendf(nil, "[%s]", state), nil }}
	newState := func() wrapped { return wrapped{Positions{}} }
	check(replay.Verify(ctx, orders, fills, newState, o))
	check(replay.Run(ctx, orders, fills, newState(), o))
	check(db.Close())
	d.retain()
}

func TestBrokerSurvivesAWipeARollbackAndARestore(t *testing.T) {
	token := filepath.Join(t.TempDir(), "token")
	check(server.SaveToken(token, "secret"))
	t.Setenv("LEDGER_TOKEN_FILE", token)
	input, _, _ := day(800)
	for _, kind := range longtest.Short([]string{"directory"}, []string{"directory", "cluster"}) {
		t.Run(kind, func(t *testing.T) {
			root, backup, restored := t.TempDir(), t.TempDir(), t.TempDir()
			d := &drill{T: t, location: root, lines: bytes.SplitAfter(input, []byte("\n"))}
			if kind == "cluster" {
				d.location = startCluster(t, root)
			}
			d.retain()
			d.broker(100)
			d.broker(200)
			poll.Until(t, "retention has dropped orders", func() bool { return d.retain() > 0 })
			d.broker(300)
			d.upgraded(500)
			d.broker(600)
			if kind == "cluster" {
				must(cluster.BackupWith(t.Context(), root, backup, cluster.BackupOptions{}))
				d.broker(700)
				check(local.Restore(t.Context(), backup, restored))
				d.location = startCluster(t, restored)
			} else {
				check(local.Backup(t.Context(), root, backup, local.BackupOptions{}))
				d.broker(700)
				check(local.Restore(t.Context(), backup, restored))
				d.location = restored
			}
			d.broker(800)
		})
	}
}
