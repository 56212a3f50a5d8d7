package replay

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A mixer makes as many fills as an order's quantity. Each depends on all orders so far, and on their order.
type mixer struct {
	Hash    uint32
	Orders  int
	applied int // by this instance
	tamper  func(*shapes.Order, []shapes.Fill) []shapes.Fill
}

func (m *mixer) Apply(o *shapes.Order, out []shapes.Fill) []shapes.Fill {
	m.Hash = m.Hash*31 + uint32(o.Px) + uint32(o.Seq)
	m.Orders++
	m.applied++
	for i := range o.Qty {
		out = append(out, shapes.Fill{TS: o.TS, Px: o.Px, Qty: i, Taker: uint32(o.Seq), Maker: m.Hash})
	}
	if m.tamper != nil {
		return m.tamper(o, out)
	}
	return out
}

func (m *mixer) MarshalBinary() ([]byte, error) { return json.Marshal(m) }
func (m *mixer) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, m) }

// A world is two streams, a directory for snapshots, and the model: the orders in a slice.
type world struct {
	t      *testing.T
	root   string
	wrap   func(store.Backend) store.Backend
	db     *store.Store
	in     store.Typed[shapes.Order]
	out    store.Typed[shapes.Fill]
	first  stream.Seq // of the output
	orders []shapes.Order
	random *rand.Rand
	log    bytes.Buffer
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func newWorld(t *testing.T, in, out store.Config) *world {
	w := &world{t: t, root: t.TempDir(), first: out.FirstSeq, random: rand.New(rand.NewPCG(1, 2))}
	db := store.New(host.New(w.root, host.NoBuckets{}, host.Options{}))
	in.Schema, in.Capacity = shapes.OrderSchema(), cmp.Or(in.Capacity, 64)
	out.Schema, out.Capacity = shapes.FillSchema(), cmp.Or(out.Capacity, 64)
	check(db.Create(t.Context(), "orders", in))
	check(db.Create(t.Context(), "fills", out))
	check(db.Close())
	w.open()
	t.Cleanup(func() { check(w.db.Close()) })
	return w
}

func (w *world) open() {
	var backend store.Backend = host.New(w.root, host.NoBuckets{}, host.Options{})
	if w.wrap != nil {
		backend = w.wrap(backend)
	}
	w.db = store.New(backend)
	w.in = must(store.Bind[shapes.Order](must(w.db.Open(w.t.Context(), "orders", store.OpenOptions{Write: true}))))
	w.out = must(store.Bind[shapes.Fill](must(w.db.Open(w.t.Context(), "fills", store.OpenOptions{}))))
}

// backup copies a stream that is at rest.
func (w *world) backup(name string) string {
	check(w.db.Close())
	defer w.open()
	dir := w.t.TempDir()
	check(os.CopyFS(dir, os.DirFS(filepath.Join(w.root, name))))
	return dir
}

func (w *world) restore(name, backup string) {
	check(w.db.Close())
	defer w.open()
	// The old files stay, so that the copy cannot get their inode numbers and pass for the original.
	check(os.Rename(filepath.Join(w.root, name), filepath.Join(w.t.TempDir(), name)))
	check(os.CopyFS(filepath.Join(w.root, name), os.DirFS(backup)))
}

// add appends one order for each quantity.
func (w *world) add(quantities ...int32) {
	for _, qty := range quantities {
		o := shapes.Order{TS: int64(len(w.orders) + 1), Px: w.random.Int32N(1000), Qty: qty}
		o.Seq = uint64(must(w.in.Append(w.t.Context(), []shapes.Order{o}))[0].First)
		w.orders = append(w.orders, o)
	}
}

func (w *world) addRandom(n int) {
	for range n {
		w.add(w.random.Int32N(4))
	}
}

func (w *world) options() Options {
	return Options{Dir: filepath.Join(w.root, "state", "snapshots"), Every: 10,
		Logger: slog.New(slog.NewTextHandler(&w.log, nil))}
}

func (w *world) run(o Options) (*mixer, error) {
	m := new(mixer)
	return m, Run(w.t.Context(), w.in, w.out, m, o)
}

// finish runs to the end of the input, and compares the state and the outputs that remain with the model.
func (w *world) finish(o Options) *mixer {
	w.t.Helper()
	m, err := w.run(o)
	if err != nil {
		w.t.Fatal(err)
	}
	w.verify(m)
	return m
}

func (w *world) model() (m mixer, fills []shapes.Fill) {
	for _, o := range w.orders {
		fills = m.Apply(&o, fills)
	}
	for i := range fills {
		fills[i].Seq = uint64(w.first) + uint64(i)
	}
	return m, fills
}

func (w *world) verify(m *mixer) {
	w.t.Helper()
	model, want := w.model()
	if m.Hash != model.Hash || m.Orders != model.Orders {
		w.t.Fatalf("state %+v, want %+v", m, model)
	}
	want = want[must(w.out.Stream().Locate(w.t.Context(), store.Start{}))-w.first:]
	if got := w.fills(); !slices.Equal(got, want) {
		w.t.Fatalf("%d fills, want %d:\n%v\n%v", len(got), len(want), got, want)
	}
}

func (w *world) fills() (all []shapes.Fill) {
	for fills, err := range w.out.Scan(w.t.Context(), store.ScanRequest{}) {
		all = append(all, must(fills, err)...)
	}
	return all
}

func (w *world) snapshots() []string {
	return must(filepath.Glob(filepath.Join(w.options().Dir, "*.snapshot*")))
}

// dropAll lets retention take all that it may.
func dropAll(ctx context.Context, s *store.Stream) {
	must(s.Seal(ctx))
	must(s.Retain(ctx, retention.Policy{KeepRecords: 1}, false))
}

func (w *world) logged(parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		if !strings.Contains(w.log.String(), part) {
			w.t.Fatalf("the log lacks %q:\n%s", part, &w.log)
		}
	}
	w.log.Reset()
}

func wantError(t *testing.T, err, want error, parts ...string) {
	t.Helper()
	if err == nil || want != nil && !errors.Is(err, want) {
		t.Fatalf("got error %v, want %v", err, want)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Fatalf("the error lacks %q: %v", part, err)
		}
	}
}

func failure[T any](_ T, err error) error { return err }

// A spy runs each operation that changes a stream.
type spy func(operation string, do func() error) error

func (w *world) spy(s spy) {
	check(w.db.Close())
	w.wrap = func(b store.Backend) store.Backend { return spiedBackend{b, s} }
	w.open()
}

type (
	spiedBackend struct {
		store.Backend
		spy
	}
	spiedDriver struct {
		store.Driver
		spy
	}
	spiedLog struct {
		store.Log
		spy
	}
	spiedConsumer struct {
		store.Consumer
		spy
	}
)

func (b spiedBackend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	d, err := b.Backend.Open(ctx, name, o)
	return spiedDriver{d, b.spy}, err
}

func (d spiedDriver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return spiedDriver{d.Driver.WithSchema(h, s), d.spy}
}

func (d spiedDriver) Log(index int) store.Log { return spiedLog{d.Driver.Log(index), d.spy} }

func (l spiedLog) Append(ctx context.Context, rows codeguard.Rows,
	o stream.AppendOptions) (a store.Appended, err error) {
	err = l.spy("append", func() (err error) {
		a, err = l.Log.Append(ctx, rows, o)
		return err
	})
	return a, err
}

func (l spiedLog) Sync(ctx context.Context) error {
	return l.spy("sync", func() error { return l.Log.Sync(ctx) })
}

func (l spiedLog) Consumer(name string) store.Consumer {
	return spiedConsumer{l.Log.Consumer(name), l.spy}
}

func (c spiedConsumer) Reset(ctx context.Context, next stream.Seq) error {
	return c.spy("reset", func() error { return c.Consumer.Reset(ctx, next) })
}
