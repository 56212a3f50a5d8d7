package query

import (
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A growingStream stores the rows of a history bit by bit, in one partition or two.
type growingStream struct {
	*testing.T
	history
	dir    string
	parts  []*stream.Stream
	stored int // rows of the history
	copied int // of those, in the backup
}

func newGrowingStream(t *testing.T, h history, partitions int) *growingStream {
	g := &growingStream{T: t, history: h, dir: t.TempDir()}
	for i := range partitions {
		g.parts = append(g.parts, orPanic(stream.Create(g.partDir(i), stream.Options{Schema: h.schema, Capacity: 32,
			Durability: stream.Os, Meanings: h.meanings})))
	}
	t.Cleanup(g.close)
	return g
}

func (g *growingStream) partDir(i int) string {
	return filepath.Join(g.dir, "live", fmt.Sprint("part", i))
}

func (g *growingStream) close() {
	for _, s := range g.parts {
		orPanic(0, s.Close())
	}
}

// offline changes the files while no stream is open.
func (g *growingStream) offline(change func()) {
	g.close()
	change()
	for i := range g.parts {
		g.parts[i] = orPanic(stream.Open(g.partDir(i), stream.OpenOptions{}))
	}
}

// growTo stores the rows up to a share of the history.
func (g *growingStream) growTo(share float64) {
	sym, _ := g.schema.Member("sym")
	for ; float64(g.stored) < share*float64(len(g.rows)); g.stored++ {
		row := g.rows[g.stored]
		_, _, err := g.parts[int(sym.Bytes(row)[0])%len(g.parts)].Append(row)
		orPanic(0, err)
	}
}

func (g *growingStream) backUp() {
	g.copied = g.stored
	g.offline(func() { replaceDir(filepath.Join(g.dir, "backup"), filepath.Join(g.dir, "live")) })
}

// restore goes back to the backup. Some of the lost rows then change places with later ones, but not their times, so
// that only the content tells the two histories apart.
func (g *growingStream) restore(r *rand.Rand) {
	for range min(3, g.stored-g.copied) {
		i, k := g.copied+r.IntN(g.stored-g.copied), g.stored+r.IntN(len(g.rows)-g.stored)
		early, late := schema.Time(g.rows[i]), schema.Time(g.rows[k])
		g.rows[i], g.rows[k] = g.rows[k], g.rows[i]
		schema.PutTime(g.rows[i], early)
		schema.PutTime(g.rows[k], late)
	}
	g.stored = g.copied
	g.offline(func() { replaceDir(filepath.Join(g.dir, "live"), filepath.Join(g.dir, "backup")) })
}

func replaceDir(to, from string) {
	orPanic(0, os.RemoveAll(to))
	orPanic(0, os.CopyFS(to, os.DirFS(from)))
}

func (g *growingStream) dropOldest() {
	for _, s := range g.parts {
		orPanic(s.Retain(retention.Policy{KeepRecords: uint64(g.stored / len(g.parts) / 2)}, false))
	}
}

// changeMeanings makes a null of a value that many records have.
func (g *growingStream) changeMeanings() {
	m := g.meanings.Clone()
	if m == nil {
		m = &schema.Meanings{}
	}
	m.Null = map[string]int64{g.nullable: 1}
	for _, s := range g.parts {
		orPanic(s.Alter(stream.Change{Meanings: m}))
	}
}

func (g *growingStream) snapshots() (all []*stream.Snapshot) {
	for _, s := range g.parts {
		all = append(all, orPanic(s.Snapshot()))
	}
	return all
}

// markedAnswers returns the result of each question that has marks. fills and base may be nil.
func markedAnswers(ctx context.Context, h history, own, fills []*stream.Snapshot, base *OrderCheckpoint,
	use *memo.Use) map[string]string {
	ctx = memo.With(ctx, use)
	from := func(snapshots []*stream.Snapshot) *Query {
		return unguarded(From(snapshots...)).Workers(1)
	}
	answers := map[string]string{}
	for name, where := range map[string]Pred{"": {}, " of a symbol": Eq("sym", 1)} {
		if list, err := openOrders(ctx, h, own, fills, where, OrderOptions{From: base}); err == nil {
			rows := describeOpen(list)
			if len(own) > 1 { // the merge of unsorted partitions depends on the records that are left out
				slices.Sort(rows)
			}
			answers["orders"+name] = fmt.Sprint(rows, list.Notes, list.Unknown, list.Strays)
		}
		levels, err := from(own).Where(where).By("sym").VolumeAtPrice(ctx, LevelOptions{Amendments: h.amendments})
		answers["levels"+name] = fmt.Sprint(levels, err)
		doubts, err := from(own).Where(where).FillDoubts(ctx)
		answers["doubts"+name] = fmt.Sprint(doubts, err)
		for _, method := range []CostMethod{FIFO, AverageCost} {
			answers[fmt.Sprint("positions", method, name)] = positionsWithHead(ctx, h, from(own).Where(where), method)
		}
	}
	return answers
}

// openOrders lists them on snapshots of its own, because an opening changes those.
func openOrders(ctx context.Context, h history, own, fills []*stream.Snapshot, where Pred,
	o OrderOptions) (*OrderList, error) {
	var copies []*stream.Snapshot
	defer func() { closeAll(copies) }()
	from := func(snapshots []*stream.Snapshot) *Query {
		for _, v := range snapshots {
			copies = append(copies, streamAPI.Snapshots().Stored(v))
		}
		return unguarded(From(copies[len(copies)-len(snapshots):]...)).Workers(1)
	}
	o.Open, o.FillFields, o.Amendments = true, h.fillFields, h.amendments
	doubtNamedOrders(&o, own)
	var ofFills *Query
	if fills != nil {
		ofFills = from(fills)
	}
	return Orders(ctx, from(own).Where(where), ofFills, o)
}

// positionsWithHead describes the positions of a query that selects all fills, or those of the symbol 1.
func positionsWithHead(ctx context.Context, h history, q *Query, method CostMethod) string {
	if !hasGaps(q.snapshots()) {
		q.env.Head = &Head{Since: math.MinInt64, IsRefused: func() bool { return false }}
		if q.pred.n != nil && len(q.pred.Fields()) > 0 {
			q.env.Head.Selects = func(_, instrument uint64) bool { return instrument == 1 }
		}
	}
	list, err := q.Positions(ctx, PositionOptions{Method: method, ByTime: true, Amendments: h.amendments})
	return fmt.Sprint(list, err)
}

// doubtNamedOrders selects each FIX order that an amendment in doubt names, as the command orders does.
func doubtNamedOrders(o *OrderOptions, own []*stream.Snapshot) {
	if !From(own...).holdsExecutions() {
		return
	}
	order, _ := own[0].Schema().Member("order")
	named := map[string]bool{}
	o.Amendments = &AmendmentOptions{OnAmendment: func(a Amendment) {
		if a.Doubt(false) != "" {
			named[string(order.AppendID(nil, order.Bytes(orPanic(own[a.Stream].Get(nil, a.Seq)))))] = true
		}
	}}
	o.Doubts = func() func(*Order) bool { return func(o *Order) bool { return named[string(o.IDText)] } }
}

func describeOpen(list *OrderList) (rows []string) {
	for o := range list.All {
		rows = append(rows, fmt.Sprintln(o.ID, string(o.IDText), string(o.ClientText), o.Account, o.Symbol, o.Price,
			o.Quantity, o.Filled, o.Open, o.Average, o.Entry, o.Last, o.Status, o.Notes))
	}
	return rows
}

// cutAFile shortens one of the files of marks.
func cutAFile(r *rand.Rand, dir string) {
	if files, _ := filepath.Glob(filepath.Join(dir, "*")); files != nil {
		file := files[r.IntN(len(files))]
		orPanic(0, os.Truncate(file, r.Int64N(1+orPanic(os.Stat(file)).Size())))
	}
}

func TestMarksChangeNoAnswer(t *testing.T) {
	for seed := range longtest.Pick(3, 4, 40) * len(markedHistories) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			compareWithMarks(t, seed)
		})
	}
}

func compareWithMarks(t *testing.T, seed int) {
	const steps = 24
	r, round := rand.New(rand.NewPCG(uint64(seed), 182)), seed/len(markedHistories)
	h, ofFills := markedHistories[seed%len(markedHistories)](r)
	partitions := 1
	if round%3 == 1 && ofFills.rows == nil {
		partitions = 2
	}
	streams := []*growingStream{newGrowingStream(t, h, partitions)}
	if ofFills.rows != nil {
		streams = append(streams, newGrowingStream(t, ofFills, 1))
	}
	dir, heads := t.TempDir(), new(memo.Memo)
	var base *OrderCheckpoint
	for step := 1; step < steps; step++ {
		var snapshots [2][]*stream.Snapshot
		for i, g := range streams {
			switch {
			case step%6 == 2:
				g.backUp()
			case step%6 == 3 || step%12 == 11:
				g.restore(r)
			case (step == 16 || step == 17) && round%3 == 2:
				g.dropOldest()
			case step == 19 && i == 0:
				g.changeMeanings()
			}
			g.growTo((float64(step) + r.Float64()/2) / steps)
			snapshots[i] = g.snapshots()
		}
		if r.IntN(8) == 0 {
			cutAFile(r, dir)
		}
		command := new(memo.Memo)
		command.UseDirectory(dir)
		answers := func(use *memo.Use) map[string]string {
			return markedAnswers(t.Context(), h, snapshots[0], snapshots[1], base, use)
		}
		wanted := answers(&memo.Use{IsOff: true})
		for _, m := range []*memo.Memo{command, heads} {
			got := answers(&memo.Use{Memo: m, IsEager: true})
			for name, want := range wanted {
				if got[name] != want {
					t.Errorf("step %d, %s:\n got %s\nwant %s", step, name, got[name], want)
				}
			}
		}
		if (step == 15 || step == 16) && round%3 == 2 { // a drop follows
			saving := OrderOptions{From: base, OnEnd: func(c *OrderCheckpoint) { base = c }}
			_, _ = openOrders(t.Context(), h, snapshots[0], snapshots[1], Pred{}, saving) // some histories have no orders
		}
		for _, v := range slices.Concat(snapshots[:]...) {
			orPanic(0, v.Close())
		}
		if t.Failed() {
			return
		}
	}
	if len(orPanic(os.ReadDir(dir))) == 0 {
		t.Error("no search has left marks")
	}
}

func TestKeyOfMarksHasAllRules(t *testing.T) {
	h, _ := oddTrades(rand.New(rand.NewPCG(1, 182)))
	g, keys := newGrowingStream(t, h, 1), map[memo.Key]string{}
	add := func(name, rules string, g *growingStream, env Environment) {
		v := g.snapshots()[0]
		defer v.Close()
		q := From(v)
		q.env = env
		key := orPanic(markSearch{streams: []linkedStream{{q: q}}, rules: rules}.name()).Key
		if keys[key] != "" {
			t.Errorf("%s has the key of %s", name, keys[key])
		}
		keys[key] = name
	}
	add("the first search", "", g, Environment{})
	add("another search", "other", g, Environment{})
	add("another stream", "", newGrowingStream(t, h, 1), Environment{})
	add("a role", "", g, Environment{Roles: map[string]string{"sym": "account"}})
	add("a declaration", "", g, Environment{Holds: schema.HoldsFills})
	g.changeMeanings()
	add("a null", "", g, Environment{})
}

// A restore or a repair can put other records under the same sequence numbers.
func TestMarksAreBoundToEachRecord(t *testing.T) {
	const sealed, records = 96, 100
	historyWith := func(changed int) history {
		own := newTableOf("sym qty")
		for n := range records {
			own.add(n, 0, int(bit(n == changed)))
		}
		return own.history("")
	}
	g := newGrowingStream(t, historyWith(-1), 1)
	g.backUp()
	describe := func(changed int, old markedPrefix) (markedPrefix, bool) {
		g.history, g.stored = historyWith(changed), 0
		g.offline(func() { replaceDir(filepath.Join(g.dir, "live"), filepath.Join(g.dir, "backup")) })
		g.growTo(1)
		g.offline(func() {}) // Close waits for the seals
		v := g.snapshots()[0]
		defer v.Close()
		now := orPanic(sealedPrefix(v, markedBase{}))
		isOldValid := old.beginsIn(v, now)
		if err := now.complete(v, markedPrefix{}); err != nil || now.Sealed != sealed {
			t.Fatalf("the prefix is %+v, want %d sealed records: %v", now, sealed, err)
		}
		return now, isOldValid
	}
	saved, _ := describe(-1, markedPrefix{})
	for _, changed := range []int{-1, 0, sealed - 1, records - 1} {
		if _, isValid := describe(changed, saved); isValid != (changed < 0) {
			t.Errorf("with another record %d, the marks are valid: %v", changed, isValid)
		}
	}
}

// regularReports returns a stream in which each order has an entry and a fill, and the first fill is repeated.
func regularReports(t *testing.T, orders int) *stream.Snapshot {
	own := newTableOf("order:text sym side:code order_qty cum_qty last_px last_qty")
	for n := 1; n <= orders; n++ {
		own.add(n, n, 1, 0, 5, 0, 0, 0)
		own.add(n, n, 1, 0, 5, 5, 10, 5)
	}
	own.add(orders+1, 1, 1, 0, 5, 5, 10, 5)
	return own.snapshot(t)
}

func TestRepeatedAndNarrowSearchesReadFewSegments(t *testing.T) {
	const orders = 9000
	v, marks := regularReports(t, orders), new(memo.Memo)
	reads := func(where Pred, use *memo.Use) int {
		q, before := From(v).Where(where), v.Stats().SegmentsRead
		if edits := orPanic(q.oneBudget().findReportEdits(memo.With(t.Context(), use))); len(edits.omitted) != 1 {
			t.Errorf("the reports to omit are %v", edits.omitted)
		}
		return v.Stats().SegmentsRead - before
	}
	whole := reads(Pred{}, &memo.Use{Memo: marks, IsEager: true})
	again := reads(Pred{}, &memo.Use{Memo: marks, IsEager: true})
	narrow := reads(Ge("ts", orders+1), &memo.Use{IsOff: true})
	if whole < 2*orders/256 || again > whole/8 || narrow > whole/3 {
		t.Errorf("the first search reads %d segments, the second %d, and a narrow one %d", whole, again, narrow)
	}
}

func FuzzDecodeMarks(f *testing.F) {
	saved := savedMarks{prefixes: []markedPrefix{{End: 9}, {}}, marks: []mark{{at: recordPlace{0, 7}},
		{at: recordPlace{1, 2}, kind: markBust, other: recordPlace{1, 1}, amount: -3}}}
	if got := decodeMarks(saved.encode(), 2); got == nil || !slices.Equal(got.marks, saved.marks) {
		f.Fatalf("got %v", got)
	}
	f.Add(saved.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		m := decodeMarks(b, 2)
		if m != nil && !m.isCrowded && !slices.Equal(decodeMarks(m.encode(), 2).marks, m.marks) {
			t.Errorf("%v changes", m)
		}
	})
}

// The files of marks outlive a build. If this test fails, the rules or an encoding have changed: raise
// memo.RulesVersion, and then take the new sum.
func TestKnownMarks(t *testing.T) {
	const version, want = 1, 0x13923461
	var sum uint32
	for _, generate := range markedHistories {
		h, ofFills := generate(rand.New(rand.NewPCG(1, 196)))
		var snapshots [2][]*stream.Snapshot
		for i, h := range []history{h, ofFills} {
			if h.rows != nil {
				g := newGrowingStream(t, h, 1)
				g.growTo(1)
				snapshots[i] = g.snapshots()
				defer closeAll(snapshots[i])
			}
		}
		use, home := &memo.Use{Memo: new(memo.Memo), IsEager: true}, streamAPI.Snapshots().Dir(snapshots[0][0])
		markedAnswers(t.Context(), h, snapshots[0], snapshots[1], nil, use)
		orPanic(0, use.Store(home))
		for _, file := range orPanic(filepath.Glob(filepath.Join(home, memo.Folder, "*"))) {
			const fileHead = 16
			sum += checksumOfFindings(orPanic(os.ReadFile(file))[fileHead:], len(slices.Concat(snapshots[:]...)))
		}
	}
	if memo.RulesVersion != version || sum != want {
		t.Errorf("version %d of the rules has the sum %#x", memo.RulesVersion, sum)
	}
}

// checksumOfFindings leaves the prefixes out, because they depend on the random ID of a stream.
func checksumOfFindings(saved []byte, snapshots int) uint32 {
	for _, n := range []int{snapshots, 1} {
		if m := decodeMarks(saved, n); m != nil && m.prefixes[n-1].End > 0 && slices.Equal(m.encode(), saved) {
			clear(m.prefixes)
			return crc32.ChecksumIEEE(m.encode())
		}
	}
	head := decodeHead(saved, 1)
	clear(head.prefixes)
	return crc32.ChecksumIEEE(head.encode())
}

func FuzzDecodeHead(f *testing.F) {
	saved := savedHead{prefixes: []markedPrefix{{End: 9}}, edits: []headEdit{{Seq: 3}}}
	saved.totals, saved.lots = keptAPI{}.PackPositions(slices.Values([]Position{{Account: 1, Lots: []Lot{{}}}}))
	f.Add(saved.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if head := decodeHead(b, 1); head != nil && !slices.Equal(head.encode(), b) {
			t.Errorf("%x changes", b)
		}
	})
}
