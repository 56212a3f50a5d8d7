package conformance

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/verify"
)

// An order is a record of the suite's schema.
type order struct {
	Seq          uint64
	TS           int64
	Order        uint32
	_            uint32 // explicit padding, for 32-bit systems
	Px, Qty, Fee int64
	Sym          uint16
	Account      uint32
	Side, Kind   uint8
	_            [6]byte
}

// A program uses the stream through package store. Only the location differs between sites.
type program struct {
	*cell
	ctx context.Context
	db  *store.Store
	s   *store.Stream

	pipelined bool // it appends through a store.Producer
}

func inGo(f func(p program) result) action {
	return func(c *cell) result {
		ctx, cancel := context.WithTimeout(c.Context(), patience)
		defer cancel()
		// Background uploads would change the bucket behind the model's back.
		o := connect.Options{Stream: stream.OpenOptions{Tier: tier.Attend(tier.Options{})}}
		db, err := connect.Open(ctx, c.root, o)
		c.ok(err)
		defer func() { c.ok(db.Close()) }()
		s, err := db.Open(ctx, "s", store.OpenOptions{MaxStaleness: new(time.Duration)})
		c.ok(err)
		return f(program{cell: c, ctx: ctx, db: db, s: s})
	}
}

func outcome[T any](_ T, err error) result { return result{err: err} }

func millis(second int) *int64 {
	return new(time.Date(2020, 1, 6, 10, 0, second, 0, time.UTC).UnixMilli())
}

func secondOf(ms int64) int { return int((ms - *millis(0)) / 1000) }

func (p program) typed() store.Typed[order] {
	typed, err := store.Bind[order](p.s)
	p.ok(err)
	return typed
}

// collect reads steps until they end, or until more returns false for the number of records so far.
func (p program) collect(steps iter.Seq2[store.Records, error], more func(int) bool) (r result) {
	var rs []record
	for step, err := range steps {
		if d, ok := errors.AsType[*stream.DroppedError](err); ok {
			r.gaps = append(r.gaps, gap{int(d.From), int(d.To)})
			continue
		} else if err != nil {
			return result{err: err}
		}
		orders, orderIDs := p.decode(step)
		for i, o := range orders {
			rs = append(rs, record{seq: int(o.Seq), second: secondOf(o.TS), order: int(o.Order), cents: int(o.Px),
				qty: int(o.Qty), sym: int(o.Sym), account: int(o.Account), side: int(o.Side), ids: orderIDs[i]})
			if step.Partitions != nil {
				rs[len(rs)-1].part = step.Partitions[i]
			}
		}
		if more != nil && !more(len(rs)) {
			break
		}
	}
	r.table = recordTable(rs, p.set)
	return r
}

func scan(r store.ScanRequest) action {
	return inGo(func(p program) result { return p.collect(p.s.Scan(p.ctx, r), nil) })
}

func (p program) part() *store.Stream { return p.open(p.expand("s$PART"), nil) }

func (p program) open(name string, version *schema.Schema) *store.Stream {
	s, err := p.db.Open(p.ctx, name, store.OpenOptions{Schema: version, MaxStaleness: new(time.Duration)})
	p.ok(err)
	return s
}

func (p program) scanPartition() result {
	return p.collect(p.part().Scan(p.ctx, store.ScanRequest{}), nil)
}

// scanPages reads 25 records at a time, each page from the cursor of the one before.
func (p program) scanPages() result {
	return p.collect(func(yield func(store.Records, error) bool) {
		r := store.ScanRequest{Limit: 25, Checkpoints: true}
		for range len(p.model.records)/25 + 2 {
			for step, err := range p.s.Scan(p.ctx, r) {
				if r.Resume = slices.Clone(step.Cursor); !yield(step, err) {
					return
				}
			}
		}
	}, nil)
}

func (p program) get() result {
	row, err := p.part().Get(p.ctx, stream.Seq(p.onePartition()[5].seq))
	return p.collect(func(yield func(store.Records, error) bool) {
		yield(store.FromRows(p.s.Schema(), row, nil), err)
	}, nil)
}

func (p program) follow() result {
	publish := sync.OnceFunc(p.publish)
	steps := p.s.Scan(p.ctx, store.ScanRequest{Last: new(uint64), Follow: true, Checkpoints: true})
	return p.collect(steps, func(n int) bool {
		publish()
		return n == 0
	})
}

// consume reads everything and leaves at a new record. A second loop must start with that record.
func (p program) consume() result {
	old := len(p.model.live())
	r := p.collect(p.s.Consume(p.ctx, "all", store.ConsumeOptions{}), func(n int) bool {
		if n == old {
			p.publish()
		}
		return n <= old
	})
	if r.err == nil {
		newest(1)(p.cell, p.collect(p.s.Consume(p.ctx, "all", store.ConsumeOptions{}), func(int) bool { return false }))
	}
	return r
}

// arguments splits arguments that are written as in a URL.
func arguments(encoded string) report.Args {
	args := report.Args{}
	for pair := range strings.SplitSeq(encoded, "&") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			args[name] = value
		}
	}
	return args
}

// ask runs a query whose arguments are written as in a URL.
func ask(name, encoded string) action { return askWith(name, arguments(encoded)) }

func askWith(name string, args report.Args) action {
	return inGo(func(p program) result { return p.ask(name, args) })
}

func (p program) ask(name string, args report.Args) (r result) {
	if p.skipsGaps(name) && args["partial"] == "" {
		args = maps.Clone(args)
		args["partial"] = "true"
	}
	t, err := p.s.Query(p.ctx, name, args)
	if r.allGaps, r.err = true, err; err != nil {
		return r
	}
	for _, cells := range t.Rows {
		r.rows = append(r.rows, row{})
		for i, cell := range cells {
			r.rows[len(r.rows)-1][t.Columns[i].Name] = cell
		}
	}
	for _, g := range t.Gaps {
		r.gaps = append(r.gaps, gap{int(g.From), int(g.To)})
	}
	return r
}

func (p program) append(rs []record) result {
	var orders []order
	for _, r := range rs {
		codes, err := p.s.Intern(p.ctx, "sym", symbol(r.sym))
		if err != nil {
			return result{err: err}
		}
		orders = append(orders, order{TS: *millis(r.second), Order: uint32(r.order), Px: int64(r.cents), Fee: 11150,
			Qty: int64(r.qty), Sym: uint16(codes[0]), Account: uint32(r.account), Side: uint8(r.side), Kind: 1})
	}
	if p.hasIDs {
		return p.appendWithIDs(orders, rs)
	}
	return appendValues(p, p.typed(), orders)
}

func appendValues[T any](p program, typed store.Typed[T], values []T) result {
	if !p.pipelined {
		return outcome(typed.Append(p.ctx, values))
	}
	name := "gateway"
	if p.s.Partitions() > 0 {
		name = ""
	}
	producer, err := typed.OpenProducer(p.ctx, name, store.ProducerOptions{})
	if err != nil {
		return result{err: err}
	}
	for i := range values {
		_, err := producer.Send(p.ctx, values[i:i+1])
		p.ok(err)
	}
	return result{err: producer.Close()}
}

func (p program) stat() result {
	all, err := p.s.Describe(p.ctx)
	t := newTable("partition records segments first_seq next_seq min_ts max_ts dropped tiered_records " +
		"tiered_bytes tier directory_bytes")
	for i, d := range all {
		s := d.Stats
		t.add(i, s.Records, s.Segments, s.FirstSeq, s.NextSeq, timestamp(secondOf(s.MinTime)),
			timestamp(secondOf(s.MaxTime)), s.Dropped, d.TieredRecords, d.TieredBytes, d.Config.TierURL(),
			*cmp.Or(d.DirectoryBytes, new(int64)))
	}
	return result{table: t, err: err}
}

func (p program) segments() result {
	all, err := p.s.Segments(p.ctx)
	t := newTable("partition first_seq count min_ts max_ts state")
	for i, list := range all {
		for _, s := range list {
			t.add(i, s.First, s.Count, timestamp(secondOf(s.MinTime)), timestamp(secondOf(s.MaxTime)), s.State)
		}
	}
	return result{table: t, err: err}
}

func (p program) verify() result {
	reports, err := p.s.Verify(p.ctx, nil)
	if len(filter(reports, func(r *verify.Report) bool { return r.OK && r.Records > 0 })) != len(p.model.next) {
		p.Errorf("want a clean report of each partition, got %v", reports)
	}
	return result{err: err}
}

func (p program) create() result {
	c := store.Config{Schema: p.s.Schema(), Capacity: capacity, Partitions: p.s.Partitions(), Key: p.s.Layout().Key}
	return result{err: p.db.Create(p.ctx, "new", c)}
}

func (p program) alter() result {
	return outcome(p.s.Alter(p.ctx, stream.Change{Capacity: new(64), Retention: &retention.Policy{KeepRecords: 900}}))
}

func (p program) retain() result {
	return outcome(p.s.Retain(p.ctx, retention.Policy{BeforeTime: millis(2 * phase)}, false))
}
