//go:build unix

package compat

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// gatewayOrder is order i of the frozen gateway. The orders are a second apart, but a day passes before order 100.
func gatewayOrder(i int) order {
	at := time.Unix(int64(1700000000+i), 0)
	if i >= 100 {
		at = at.Add(24 * time.Hour)
	}
	return order{at.UnixNano(), fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)}
}

// The gateway was killed after 250 batches of one order. Retention has dropped the first 100, and has noted their
// latest time. Without that, they could be as late as order 100, within the hour.
func TestFrozenTimesOfDroppedRecords(t *testing.T) {
	const frozenGateway = "745f641c-gateway"
	p := unpack(t, frozenGateway)
	if notes, err := p.sendOrder(time.Hour, 250); err != nil || notes != "" {
		t.Errorf("a new order: %v, with the notes %q", err, notes)
	}
	// The keys of this window are unknown, which must not pass in silence.
	if notes, err := p.sendOrder(25*time.Hour, 251); !errors.Is(err, store.ErrKeysGone) && notes == "" {
		t.Errorf("a window that has dropped records: %v, and no note", err)
	}
	p.expect("dump data/orders --from 100 --to 251 --columns seq,id,account", lines("seq,id,account", 100, 251,
		func(i int) string { return fmt.Sprintf("%d,ORDER-%[1]d,A%d", i, i%3) }))
	p.run("verify data/orders")

	p = unpack(t, frozenGateway)
	p.editDrop("data/orders", func(d *metafile.Drop) { d.MaxTime = 0 })
	if notes, err := p.sendOrder(time.Hour, 250); !errors.Is(err, store.ErrKeysGone) && notes == "" {
		t.Errorf("a new order without the noted time: %v, and no note", err)
	}
}

// editDrop changes the first range that a stream has dropped.
func (p program) editDrop(dir string, edit func(*metafile.Drop)) {
	name := filepath.Join(dir, metafile.DropsFile)
	drops, err := metafile.DecodeDrops(name, []byte(p.read(name)))
	check(p.t, err)
	edit(&drops.Ranges[0])
	content, err := drops.Encode()
	check(p.t, err)
	p.write(name, string(content))
}

// sendOrder continues the gateway, which must have stored the orders before i, and must refuse the last of them again.
// It returns the warnings, and the outcome of order i.
func (p program) sendOrder(window time.Duration, i int) (string, error) {
	t, ctx := p.t, p.t.Context()
	var notes strings.Builder
	db, err := local.Open(filepath.Join(p.dir, "data"), local.Options{
		OnNote: func(text string) { notes.WriteString(text) }})
	check(t, err)
	defer func() { check(t, db.Close()) }()
	orders, err := store.Ensure[order](ctx, db, "orders", store.Config{})
	check(t, err)
	gateway, err := orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Unique: "account,id", Window: window})
	check(t, err)
	defer func() { check(t, gateway.Close()) }()
	if got := gateway.Newest(); got != uint64(i) {
		t.Errorf("the newest batch is %d, want %d", got, i)
	}
	if _, err := gateway.Append(ctx, []order{gatewayOrder(i - 1)}); !errors.Is(err, store.ErrDuplicate) {
		t.Errorf("order %d again: %v, want ErrDuplicate", i-1, err)
	}
	_, err = gateway.Append(ctx, []order{gatewayOrder(i)})
	return notes.String(), err
}
