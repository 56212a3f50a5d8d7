package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// Records in a segment of each journal: few, so that an hour of trading makes
// several. There are about six orders to a fill.
const (
	ordersCapacity = 16384
	fillsCapacity  = 4096
)

// matcherName is the consumer with which package replay keeps retention from the orders that it needs.
const matcherName = "matcher"

// journals are the two streams of a trading day. What one of them has, the other
// doesn't: the orders are the truth, from which all fills can be made again.
type journals struct {
	dir    string
	db     *store.Store
	orders store.Typed[shapes.Order] // Commit: an order is on disk before it is matched
	fills  store.Typed[shapes.Fill]  // Sealed: what a power loss takes is made again from the orders
	books  *store.Stream             // has the snapshots; nil if they are in a folder
	// over means that the day has been audited and retention has begun: the books can't be made again.
	over bool

	hasDecisions bool // the second journal is outputs, and not fills
	outputs      store.Typed[output]
}

// openJournals opens the day in dir, or begins it. Prices have scale decimal digits.
func openJournals(ctx context.Context, dir string, scale uint8, hasDecisions bool) (*journals, error) {
	if err := refuseOthersFiles(dir); err != nil {
		return nil, err
	}
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		return nil, err
	}
	j := &journals{dir: dir, db: db, hasDecisions: hasDecisions}
	if err := j.open(ctx, scale); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return j, nil
}

// refuseOthersFiles keeps a new day from taking a user's files for its own snapshots, which it would delete.
func refuseOthersFiles(dir string) error {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	if exists("orders") { // opening the day checks their schema
		return nil
	}
	if exists("fills") { // snapshots are deleted only if the fills are missing
		return nil
	}
	for _, name := range []string{"snapshots", "books"} {
		if exists(name) {
			return fmt.Errorf("%s is not from a day of this program; use another --dir", filepath.Join(dir, name))
		}
	}
	return nil
}

func (j *journals) open(ctx context.Context, scale uint8) (err error) {
	j.orders, err = openOrCreate[shapes.Order](ctx, j.db, "order", scale, ordersCapacity, stream.Commit)
	if err != nil {
		return err
	}
	if _, err := os.Stat(j.fillsDir()); errors.Is(err, fs.ErrNotExist) {
		if err := os.RemoveAll(j.snapshotsDir()); err != nil { // they belong to the fills that are gone
			return err
		}
		if err := j.db.Remove(ctx, "books"); err != nil && !errors.Is(err, stream.ErrNotFound) {
			return err
		}
	}
	if j.hasDecisions {
		j.outputs, err = openOutputs(ctx, j.db)
	} else {
		j.fills, err = openOrCreate[shapes.Fill](ctx, j.db, "fill", scale, fillsCapacity, stream.Sealed)
	}
	if err != nil {
		return err
	}
	var hole bool
	for _, s := range j.both() {
		v, err := s.Source().View(ctx)
		if err != nil {
			return err
		}
		for _, gap := range v.Snapshots[0].Dropped() {
			j.over = j.over || strings.HasPrefix(gap.Reason, "retention")
			hole = hole || s == j.fillStream() && strings.HasPrefix(gap.Reason, "loss")
		}
		v.Close()
	}
	if j.over || !hole {
		return nil
	}
	// A power loss has taken fills from the middle, where nothing can be appended. Make them all again.
	if err := errors.Join(j.orders.Stream().Close(), j.fillStream().Close()); err != nil {
		return err
	}
	if err := j.db.Remove(ctx, "fills"); err != nil {
		return err
	}
	return j.open(ctx, scale)
}

func (j *journals) ordersDir() string    { return filepath.Join(j.dir, "orders") }
func (j *journals) fillsDir() string     { return filepath.Join(j.dir, "fills") }
func (j *journals) snapshotsDir() string { return filepath.Join(j.dir, "snapshots") }

func (j *journals) both() []*store.Stream {
	return []*store.Stream{j.orders.Stream(), j.fillStream()}
}

// openOrCreate opens the stream that is named after a shape, in the plural.
func openOrCreate[T any](ctx context.Context, db *store.Store, shape string, scale uint8, capacity int,
	durability stream.Durability) (none store.Typed[T], _ error) {
	fields, err := shapes.Scaled(shape, scale, 0)
	if err != nil {
		return none, err
	}
	name, o := shape+"s", store.OpenOptions{Schema: fields, Write: true}
	s, err := db.Open(ctx, name, o)
	if errors.Is(err, stream.ErrNotFound) {
		config := store.Config{Schema: fields, Capacity: capacity, Durability: durability}
		if shape == "fill" { // taker and maker could also hold the IDs of orders
			config.Meanings = &schema.Meanings{Roles: map[string]string{"taker_seq": "taker", "maker_seq": "maker"}}
		}
		err = db.Create(ctx, name, config)
		if err == nil {
			s, err = db.Open(ctx, name, o)
		}
	}
	if err != nil {
		return none, fmt.Errorf("%s: %w", name, err)
	}
	return store.Bind[T](s)
}

// read calls do with each record of a stream from a sequence number on.
func read[T any](ctx context.Context, s store.Typed[T], from stream.Seq, do func(*T) error) error {
	for records, err := range s.Scan(ctx, store.ScanRequest{From: &from}) {
		if err != nil {
			return err
		}
		for i := range records {
			if err := do(&records[i]); err != nil {
				return err
			}
		}
	}
	return nil
}
