package evidence

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const dir = "/fills"

var (
	engine = stream.Internal(access.Key{})
	fills  = must(schema.New(0, schema.Field{Name: "px", Kind: schema.I64, Scale: 2},
		schema.Field{Name: "sym", Kind: schema.U16}))
	addFee = schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.U32}, Default: 7}},
		Rename: []schema.Rename{{From: "sym", To: "symbol"}}}
	venue, successor, intruder = newKey("venue"), newKey("successor"), newKey("intruder")
	trusted                    = PublicKeys{venue.Public}
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func newKey(name string) Key {
	private, _, err := GenerateKey(name)
	check(err)
	return must(ParseKey([]byte(private)))
}

// A memoryAnchor keeps every checkpoint.
type memoryAnchor struct {
	mu   sync.Mutex
	all  []Checkpoint
	fail error
}

func (a *memoryAnchor) Put(_ context.Context, c Checkpoint) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fail == nil {
		a.all = append(a.all, c)
	}
	return a.fail
}

func (a *memoryAnchor) Latest(context.Context, [16]byte) (Checkpoint, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.all) == 0 {
		return Checkpoint{}, a.fail
	}
	return a.all[len(a.all)-1], a.fail
}

// foreground is Serve without the background work, so that tests decide when to sign.
type foreground struct{ *Log }

func (f foreground) Begin(_ context.Context, a stream.Action) (func(error), error) {
	return f.Log.Begin(context.Background(), a)
}
func (foreground) Sealed()                     {}
func (foreground) Stats() stream.EvidenceStats { return stream.EvidenceStats{} }
func (foreground) Close() error                { return nil }

// A rig is a stream with evidence on a simulated disk, and a model of its records.
type rig struct {
	testing.TB
	disk    *sim.Disk
	fs      disk.FS
	s       *stream.Stream
	log     *Log
	o       Options
	anchor  *memoryAnchor
	random  *rand.Rand
	rows    map[uint64][]byte
	symbols []string
}

func newRig(t testing.TB, o stream.Options) *rig {
	r := &rig{TB: t, disk: sim.New(), anchor: &memoryAnchor{}, random: rand.New(rand.NewPCG(1, 2)),
		rows: map[uint64][]byte{}}
	r.fs, o.Schema = r.disk.FS(), fills
	r.o = Options{Keys: []Key{venue}, Anchors: []Anchor{r.anchor}, Principal: "test",
		Now: func() time.Time { return time.Unix(1e9, 0) }}
	o.Evidence = r.attach
	r.s = must(streamtest.Create(r.fs, dir, o))
	t.Cleanup(func() { _ = r.s.Close() })
	return r
}

func (r *rig) attach(s *stream.Stream, _ func(), _ func(error)) (stream.Evidence, error) {
	r.log = must(open(s, r.o, Host{Writer: true}))
	return foreground{r.log}, nil
}

func (r *rig) enable() Checkpoint { return must(Enable(context.Background(), r.s, r.o)) }

func (r *rig) checkpoint() Checkpoint { return must(r.log.Checkpoint(context.Background())) }

// reopen closes the stream and opens the one on fsys.
func (r *rig) reopen(fsys disk.FS) {
	_ = r.s.Close()
	r.fs = fsys
	r.s = must(streamtest.Open(fsys, dir, stream.OpenOptions{Evidence: r.attach}))
	r.s = must(r.s.WithSchema(r.s.Schema()))
}

func (r *rig) append(n int) {
	s := r.s.Schema()
	for n > 0 {
		batch := make([]byte, min(n, r.s.Info().Capacity)*s.Width())
		for row := batch; len(row) > 0; row, n = row[s.Width():], n-1 {
			schema.PutTime(row, r.random.Int64N(1e9))
			check(s.PutInt(row, 0, r.random.Int64N(1e9)))
			check(s.PutInt(row, 1, r.random.Int64N(int64(len(r.symbols)+1))))
		}
		_, _, err := r.s.Append(batch)
		check(err)
		for ; len(batch) > 0; batch = batch[s.Width():] {
			r.rows[schema.Seq(batch)] = batch[:s.Width()]
		}
	}
}

// appendPrice appends one record whose other values are 0.
func (r *rig) appendPrice(px int64) {
	row := make([]byte, r.s.Schema().Width())
	check(r.s.Schema().PutInt(row, 0, px))
	_, _, err := r.s.Append(row)
	check(err)
	r.rows[schema.Seq(row)] = row
}

func (r *rig) alter(c schema.Change) {
	r.s = must(r.s.WithSchema(must(r.s.Alter(stream.Change{Schema: &c})).Schema))
}

func (r *rig) learn(n int) {
	for range n {
		r.symbols = append(r.symbols, fmt.Sprint("SYM", len(r.symbols)+1))
	}
	writeDictionary(r.fs, r.s.Info().ID, r.symbols)
}

func writeDictionary(fsys disk.FS, id [16]byte, symbols []string, prices ...string) {
	t := dictfile.New(metafile.FormatID(id))
	for _, text := range prices {
		t.List("px").Add(dictfile.Entry{Text: text})
	}
	for _, text := range symbols {
		t.List("sym").Add(dictfile.Entry{Text: text})
	}
	check(disk.Replace(fsys, dir+"/"+metafile.DictionaryFile, disk.Content(must(metafile.EncodeDictionary(t)))))
}

// reading calls f with the evidence of the stream on fsys, as another process sees it.
func reading(fsys disk.FS, o Options, f func(*Log) error) error {
	reader, err := streamtest.OpenReader(fsys, dir)
	if err != nil {
		return err
	}
	defer reader.Close()
	return f(must(open(reader, o, Host{FS: fsys})))
}

func verifyOn(fsys disk.FS, against ...Checkpoint) (report Report, err error) {
	err = reading(fsys, Options{}, func(l *Log) error {
		report, err = l.Verify(context.Background(), VerifyOptions{Against: against, Keys: trusted})
		return err
	})
	return report, err
}

// proves checks a record's proof, through its text form, against the model.
func (r *rig) proves(seq uint64, at Checkpoint) *Proof {
	r.Helper()
	p, err := r.log.Prove(context.Background(), stream.Seq(seq), at)
	if err != nil {
		r.Fatalf("prove %d at %d: %v", seq, at.Size, err)
	}
	got := must(must(ParseProof(p.Encode())).Check(trusted)).Record
	want, name := "", got.Schema.Field(1).Name
	if code := got.Schema.Uint(got.Row, 1); code > 0 {
		want = r.symbols[code-1]
	}
	if string(got.Row) != string(r.rows[seq]) || uint64(got.Seq) != seq || got.Strings[name] != want {
		r.Fatalf("record %d is proved as %+v, want %v and %q", seq, got, r.rows[seq], want)
	}
	return p
}

func (r *rig) kinds() (kinds string) {
	for _, e := range must(r.log.Entries(context.Background(), 0, 1000)) {
		kinds += " " + string(e.Kind)
	}
	return kinds[1:]
}
