package server

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/faults"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

func TestFirstReadSucceedsWhileTheClusterCannotWrite(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var stalled atomic.Bool
	gate := make(chan struct{})
	fsys := faults.Hooked(disk.OS(), func(op, path string) {
		if stalled.Load() && (op == "write" || op == "datasync") && strings.Contains(path, ".cluster") {
			<-gate
		}
	})
	dir, clients := t.TempDir(), listenLocal(t)
	m := &member{address: clients.Addr().String()}
	var err error
	m.node, err = createNode(fsys, dir, cluster.Options{Listener: listenLocal(t), Service: m.address})
	check(t, err)
	m.registry, err = OpenRegistry(dir, RegistryOptions{Node: m.node})
	check(t, err)
	m.registry.settlePatience = 50 * time.Millisecond
	m.server = New(m.registry, Options{Access: TokenAccess(testToken)})
	go func() { _ = m.server.Serve(clients) }()
	defer m.stop(t)
	defer close(gate)

	sch, err := schema.New(schema.Nanosecond)
	check(t, err)
	byLeader(t, ctx, []*member{m}, func(n *cluster.Node) error {
		return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch})
	})
	_, _, err = m.node.Append(ctx, "orders", make([]byte, sch.Width()))
	check(t, err)
	c, err := client.Dial(ctx, m.address, client.Options{Token: testToken})
	check(t, err)
	db := c.Store()
	defer db.Close()
	open := func() *store.Stream {
		s, err := db.Open(ctx, "orders", store.OpenOptions{MaxStaleness: new(time.Duration)})
		check(t, err)
		return s
	}

	stalled.Store(true)
	var notes []string
	read := 0
	for records, err := range open().Scan(ctx, store.ScanRequest{OnNote: func(s string) { notes = append(notes, s) }}) {
		check(t, err)
		read += records.Len()
	}
	if read != 1 || !slices.Contains(notes, unsettledWarning) {
		t.Errorf("the scan has %d records and the notes %q, want 1 and a warning", read, notes)
	}
	table, err := open().Query(ctx, "query", report.Args{"select": "count()"})
	check(t, err)
	if !slices.Contains(table.Notes, unsettledWarning) {
		t.Errorf("the query has the notes %q, want a warning", table.Notes)
	}
}
