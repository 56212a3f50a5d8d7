package restore

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var (
	drillSeeds = flag.Int("seeds", 0, "how many seeds TestDrill runs")
	drillSteps = flag.Int("steps", 70, "operations for each seed of TestDrill")
)

// TestDrill runs random operations, loses all nodes, restores once, and compares the result with all that was saved.
func TestDrill(t *testing.T) {
	seeds := longtest.Pick(1, 1, 20)
	if *drillSeeds > 0 {
		seeds = *drillSeeds
	}
	for seed := range uint64(seeds) {
		for _, nodes := range []int{0, 3} {
			t.Run(fmt.Sprintf("seed=%d/nodes=%d", seed, nodes), func(t *testing.T) {
				t.Parallel()
				d := newDrill(t, seed, nodes)
				for range *drillSteps {
					d.step()
				}
				d.site.stop()
				check(os.RemoveAll(d.site.root))
				d.restoreAndCompare(min(nodes, 1))
			})
		}
	}
}

type order struct {
	TS  int64  `ledger:"ts"`
	ID  uint64 `ledger:"id"`
	Sym string `ledger:"sym,dict"`
}

const batchRecords = 4 // it divides the capacity, so that an upload ends with a batch

// gateway numbers the batches of the streams without partitions.
var gateway = stream.ProducerID{1}

// A modelState is what a stream has besides its records.
type modelState struct {
	ends     []int // of the partitions
	consumer stream.Seq
	null     int64
	versions int
}

// A model is what is known of one stream or set.
type model struct {
	name, id string
	typed    store.Typed[order]
	records  [][]order  // by partition
	now      modelState // without ends
	saved    modelState // at least this much is in the backup or a bucket
	bucket   string
	removed  bool
	recorded bool // the backup or the bucket knows of the removal
}

type drill struct {
	t       *testing.T
	ctx     context.Context
	random  *rand.Rand
	site    *site
	backup  string
	buckets [2]string // the restore is told only of the first
	all     []*model
	live    map[string]*model
	nextID  uint64
}

func newDrill(t *testing.T, seed uint64, nodes int) *drill {
	d := &drill{t: t, ctx: t.Context(), random: rand.New(rand.NewPCG(seed, 0)), site: start(t, t.TempDir(), nodes),
		backup: filepath.Join(t.TempDir(), "backup"), live: map[string]*model{}}
	for i := range d.buckets {
		d.buckets[i] = "file://" + filepath.ToSlash(t.TempDir())
		check(bucket.Probe(d.ctx, must(bucket.Open(d.buckets[i], bucket.Options{}))))
	}
	d.create("load")
	d.backUp()
	return d
}

func (d *drill) step() {
	name := string(rune('a' + d.random.IntN(4)))
	m := d.live[name]
	if m == nil {
		d.create(name)
		return
	}
	s := m.typed.Stream()
	d.append(m)
	switch op := d.random.IntN(16); {
	case op < 2:
		check(d.site.db.Remove(d.ctx, name))
		m.removed, m.recorded = true, m.bucket != ""
		delete(d.live, name)
		d.t.Log("remove", name)
	case op < 4:
		d.backUp()
	case op < 9:
		d.upload(m)
	case op < 11 && len(m.records) > 1:
		check(s.Grow(d.ctx, len(m.records)+1))
		m.records = append(m.records, nil)
		d.open(m)
		d.append(m)
		d.upload(m)
	case op < 12: // afterwards only the backup, and perhaps the bucket, has the first records
		d.backUp()
		must(s.Retain(d.ctx, retention.Policy{KeepRecords: 1}, false))
	case op < 14:
		m.now.consumer = stream.Seq(len(m.records[0]))
		check(must(d.first(s).Consumer(d.ctx, "risk")).Reset(d.ctx, m.now.consumer))
	case op < 15:
		m.now.null++
		must(s.Alter(d.ctx, stream.Change{Meanings: &schema.Meanings{Null: map[string]int64{"id": m.now.null << 32}}}))
	default:
		m.now.versions++
		field := schema.NewField{Field: schema.Field{Name: fmt.Sprint("f", m.now.versions), Kind: schema.U8}}
		must(s.Alter(d.ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{field}}}))
	}
}

// first returns partition 0 of a set, or the stream itself.
func (d *drill) first(s *store.Stream) *store.Stream { return must(s.Parts(d.ctx))[0] }

func (d *drill) create(name string) {
	c := store.Config{Capacity: 4 * batchRecords}
	if name != "load" && d.random.IntN(2) == 0 {
		c.Partitions, c.Key = 2, "id"
	}
	m := &model{name: name, records: make([][]order, max(1, c.Partitions)), now: modelState{versions: 1}}
	m.typed = must(store.Ensure[order](d.ctx, d.site.db, name, c))
	m.id = metafile.FormatID(m.typed.Stream().ID())
	d.all, d.live[name] = append(d.all, m), m
	d.t.Log("create", name, m.id, c.Partitions)
}

func (d *drill) open(m *model) {
	m.typed = must(store.Ensure[order](d.ctx, d.site.db, m.name, store.Config{Capacity: 4 * batchRecords,
		Partitions: len(m.records), Key: "id"}))
}

func (d *drill) append(m *model) {
	for range 3 {
		batch := make([]order, batchRecords)
		for i := range batch {
			d.nextID++
			batch[i] = order{TS: 1.7e18 + int64(d.nextID), ID: d.nextID, Sym: strconv.Itoa(int(d.nextID/8)) + "x"}
			p := partition.Of(d.nextID, len(m.records))
			m.records[p] = append(m.records[p], batch[i])
		}
		if len(m.records) == 1 {
			number := uint64(len(m.records[0]) / batchRecords)
			must(m.typed.AppendWith(d.ctx, batch, stream.AppendOptions{Producer: gateway, Number: number}))
		} else {
			must(m.typed.Append(d.ctx, batch))
		}
	}
}

// underLoad calls f while another goroutine appends.
func (d *drill) underLoad(f func()) {
	var appending sync.WaitGroup
	appending.Go(func() {
		for range 5 {
			d.append(d.live["load"])
		}
	})
	defer appending.Wait()
	f()
}

// noteSaved records that the state of m is saved, with all records of the given partitions.
func (m *model) noteSaved(whole func(p int) bool) {
	ends := make([]int, len(m.records))
	copy(ends, m.saved.ends)
	for p := range ends {
		if whole(p) {
			ends[p] = len(m.records[p])
		}
	}
	m.saved = m.now
	m.saved.ends = ends
}

func (d *drill) backUp() {
	d.t.Log("backup")
	for _, m := range d.all {
		m.recorded = m.removed
		if !m.removed {
			m.noteSaved(func(int) bool { return true })
		}
	}
	d.underLoad(func() { d.site.backUp(d.backup, false) })
}

// upload seals at most one partition, so that the bucket has a part of the set.
func (d *drill) upload(m *model) {
	s := m.typed.Stream()
	if m.bucket == "" {
		m.bucket = d.buckets[d.random.IntN(2)]
		d.site.setTier(m.name, tier.Settings{URL: m.bucket}.String())
		if m.bucket == d.buckets[1] { // only a backup can name it
			d.backUp()
			d.append(m)
		}
	}
	sealed := d.random.IntN(len(m.records) + 1)
	if sealed < len(m.records) {
		must(must(s.Parts(d.ctx))[sealed].Seal(d.ctx))
	}
	d.t.Log("upload", m.name, sealed, m.bucket)
	d.underLoad(func() { d.site.upload(m.name) })
	m.noteSaved(func(p int) bool { return p == sealed })
}

// restore interrupts the first run at a random stream, and finishes with a second one.
func (d *drill) restore(o Options) {
	o.Backups, o.Buckets = []string{d.backup}, []tier.Settings{{URL: d.buckets[0]}}
	o.Warn = func(text string) { d.t.Log("warning:", text) }
	o.Thin = d.random.IntN(2) == 0
	ctx, interrupt := context.WithCancel(d.ctx)
	defer interrupt()
	_, err := must(NewPlan(ctx, o)).Run(ctx, func(_ string, n, of int, _ int64) (func(int64), func()) {
		if n == of || d.random.IntN(of) == 0 {
			return func(int64) { interrupt() }, interrupt
		}
		return func(int64) {}, func() {}
	})
	if !errors.Is(err, context.Canceled) {
		d.t.Fatalf("the interrupted restore: %v", err)
	}
	result := must(must(NewPlan(d.ctx, o)).Run(d.ctx, noProgress))
	if len(result.Problems) > 0 {
		d.t.Fatal(errors.Join(result.Problems...))
	}
}

func (d *drill) restoreAndCompare(nodes int) {
	want := map[string]*model{}
	var older *model
	for _, m := range d.all {
		if m.saved.ends != nil && !m.recorded {
			want[m.name] = m
		} else if m.saved.ends != nil {
			older = m
			delete(want, m.name) // this stream had taken the name
		}
	}
	dest := filepath.Join(d.t.TempDir(), "data")
	d.restore(Options{Dest: dest})
	restored := start(d.t, dest, nodes)
	names := must(restored.db.List(d.ctx))
	if !slices.Equal(names, slices.Sorted(maps.Keys(want))) {
		d.t.Fatalf("restored %v, want %v", names, slices.Sorted(maps.Keys(want)))
	}
	for _, m := range want {
		d.compare(restored, m)
		if m.bucket != "" {
			restored.adopt(m.name)
			restored.upload(m.name)
		}
	}
	restored.backUp(d.backup, true)
	if older != nil {
		dest = filepath.Join(d.t.TempDir(), "older")
		d.restore(Options{Dest: dest, Streams: []string{older.id}})
		d.compare(start(d.t, dest, 0), older)
	}
}

// compare checks that a restored stream has at least what was saved, and nothing that the stream never had.
func (d *drill) compare(restored *site, m *model) {
	s := must(restored.db.Open(d.ctx, m.name, store.OpenOptions{Write: true}))
	defer func() { check(s.Close()) }()
	parts := must(s.Parts(d.ctx))
	if id := metafile.FormatID(s.ID()); id != m.id || len(parts) != len(m.saved.ends) {
		d.t.Fatalf("%s is %s with %d partitions, want %s with %d", m.name, id, len(parts), m.id, len(m.saved.ends))
	}
	var got []order
	for p, part := range parts {
		got = nil
		for batch, err := range must(store.BindPartial[order](part)).Scan(d.ctx, store.ScanRequest{}) {
			got = append(got, must(batch, err)...)
		}
		if len(got) < m.saved.ends[p] || len(got) > len(m.records[p]) || !slices.Equal(got, m.records[p][:len(got)]) {
			d.t.Errorf("partition %d of %s has %v, want at least %d of %v", p, m.name, got, m.saved.ends[p], m.records[p])
		}
		null := int64(0)
		if meanings := part.Versions().Meanings(); meanings != nil {
			null = meanings.Null["id"] >> 32
		}
		if null < m.saved.null || part.Versions().Len() < m.saved.versions {
			d.t.Errorf("partition %d of %s has meanings %d and %d versions, want at least %+v", p, m.name, null,
				part.Versions().Len(), m.saved)
		}
	}
	position, _, err := must(parts[0].Consumer(d.ctx, "risk")).Position(d.ctx)
	if err != nil || position.Seq < min(m.saved.consumer, stream.Seq(m.saved.ends[0])) || position.Seq > m.now.consumer {
		d.t.Errorf("the consumer of %s is at %d, %v; want at least %+v", m.name, position.Seq, err, m.saved)
	}
	if len(parts) == 1 {
		if newest := must(s.Producer(d.ctx, gateway)); newest != uint64(len(got)/batchRecords) {
			d.t.Errorf("the producer of %s is at batch %d, with %d records", m.name, newest, len(got))
		}
	}
}
