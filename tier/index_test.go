package tier

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// An indexLife takes a stream with IDs through all that can happen to it. The model of a lookup is a scan without
// the index. These tests are here because only this package sees buckets, repairs and queries together.
type indexLife struct {
	*history
	random  *rand.Rand
	tiered  bool
	backup  string
	changes []schema.Change
	saved   int // segments that the index has ruled out
}

func (l *indexLife) field(text string) schema.Field {
	f, err := schema.ParseField(text)
	noError(l.t, err)
	return f
}

func newIndexLife(t *testing.T, seed uint64) *indexLife {
	l := &indexLife{history: &history{t: t, m: namedMemory{new(storetest.Memory)}, partSize: 40},
		random: rand.New(rand.NewPCG(seed, 70))}
	s, err := schema.New(schema.Nanosecond, l.field("short:char8"), l.field("id:char24"), l.field("n:i16"))
	noError(t, err)
	layout := []segment.Layout{segment.Columns, segment.Packed, segment.Rows}[seed%3]
	l.dir = newStreamOf(t, 0, stream.Options{Schema: s, Capacity: 4, Durability: stream.Os, Layout: layout})
	l.changes = []schema.Change{
		{Add: []schema.NewField{{Field: l.field("late:char16")}, {Field: l.field("m:i32"), Default: -1}}},
		{Widen: []schema.Field{l.field("n:i64")}},
		{Retire: []string{"short"}, Rename: []schema.Rename{{From: "id", To: "client"}}},
	}
	return l
}

// value returns a random value of a field. The empty ID and the default are frequent.
func (l *indexLife) value(m schema.Member) any {
	n := max(l.random.IntN(70)-10, -1)
	switch {
	case !m.Kind.IsID():
		return int64(n)
	case n < 0:
		return ""
	}
	return fmt.Sprintf("%d-%0*d", n%7, m.Kind.Size()-4, n)
}

func (l *indexLife) open() *stream.Stream {
	var o stream.OpenOptions
	if l.tiered {
		o = attach(l.t, l.tier())
	}
	s, err := stream.Open(l.dir, o)
	noError(l.t, err)
	s, err = s.WithSchema(s.Schema())
	noError(l.t, err)
	return s
}

func (l *indexLife) appendTo(s *stream.Stream, records int) {
	for range records {
		rec := make([]byte, s.Schema().Width())
		for _, m := range s.Schema().Members() {
			switch v := l.value(m).(type) {
			case string:
				noError(l.t, m.PutID(m.Bytes(rec), []byte(v)))
			case int64:
				noError(l.t, s.Schema().PutInt(rec, m.Index, v))
			}
		}
		_, _, err := stream.Internal(access.Key{}).Append(s, rec)
		noError(l.t, err)
	}
	noError(l.t, s.Seal(), s.Sync())
}

// write also looks up through the writer, which keeps its proofs while segments come and go.
func (l *indexLife) write() {
	s := l.open()
	l.appendTo(s, 10+l.random.IntN(40))
	if l.random.IntN(3) > 0 {
		stream.Internal(access.Key{}).AwaitIdle(s)
	}
	l.compare(s.SnapshotWith)
	if l.tiered {
		noError(l.t, errorOf(l.tier().Upload(l.t.Context())))
		noError(l.t, errorOf(s.Retain(retention.Policy{KeepRecords: 8}, false)))
	} else {
		noError(l.t, errorOf(s.Retain(retention.Policy{KeepRecords: 150}, false)))
	}
	l.compare(s.SnapshotWith)
	noError(l.t, s.Close())
}

// keepIndex puts the present index back after f, as if f knew of none.
func (l *indexLife) keepIndex(f func()) {
	aside := filepath.Join(l.t.TempDir(), index.Folder)
	noError(l.t, os.Rename(filepath.Join(l.dir, index.Folder), aside))
	f()
	noError(l.t, os.RemoveAll(filepath.Join(l.dir, index.Folder)))
	noError(l.t, os.Rename(aside, filepath.Join(l.dir, index.Folder)))
}

// copyStream returns a copy of the directory. It tries again if a file vanishes meanwhile.
func (l *indexLife) copyStream() (dir string) {
	poll.UntilNil(l.t, "a copy", func() error {
		dir = filepath.Join(l.t.TempDir(), "fills")
		return os.CopyFS(dir, os.DirFS(l.dir))
	})
	return dir
}

func (l *indexLife) kill() {
	s := l.open()
	l.appendTo(s, 9)
	l.dir = l.copyStream()
	noError(l.t, s.Close())
}

func (l *indexLife) restore() {
	if l.backup == "" {
		l.backup = l.copyStream()
		l.write()
	}
	l.keepIndex(func() {
		l.dir, l.backup = l.backup, ""
		l.write()
	})
}

func (l *indexLife) damage(pattern string) {
	files, err := filepath.Glob(filepath.Join(l.dir, pattern))
	noError(l.t, err)
	if len(files) == 0 {
		return
	}
	path := files[l.random.IntN(len(files))]
	b, err := os.ReadFile(path)
	noError(l.t, err)
	b[l.random.IntN(len(b))]++
	noError(l.t, os.WriteFile(path, b, 0o600))
}

func (l *indexLife) repair() {
	l.damage("*.seg")
	noError(l.t, errorOf(verify.Repair(l.t.Context(), l.dir, verify.RepairOptions{Apply: true})))
}

func (l *indexLife) alter() {
	if len(l.changes) > 0 {
		noError(l.t, errorOf(stream.Alter(l.dir, stream.Change{Schema: &l.changes[0]}, stream.OpenOptions{})))
		l.changes = l.changes[1:]
	}
}

func (l *indexLife) reader() *stream.Reader {
	if l.tiered {
		r, _ := newReader(l.t, l.tier(), 0)
		return r
	}
	r, err := stream.OpenReader(l.dir)
	noError(l.t, err)
	l.t.Cleanup(func() { noError(l.t, r.Close()) })
	return r
}

// build indexes all fields, and is interrupted after some segments.
func (l *indexLife) build(segments int) stream.IndexStatus {
	ctx, cancel := context.WithCancel(l.t.Context())
	defer cancel()
	r := l.reader()
	o := stream.IndexOptions{Progress: func(_, _ int64) {
		segments--
		if segments == 0 {
			cancel()
		}
	}}
	for _, m := range r.Info().Schema.Members() {
		o.Integers = append(o.Integers, m.Name)
	}
	status, err := r.BuildIndex(ctx, o)
	if !errors.Is(err, context.Canceled) {
		noError(l.t, err)
	}
	return status
}

func (l *indexLife) condition(s *schema.Schema, depth int) string {
	if depth > 0 {
		form := []string{"(%s || %s)", "(%s && %s)", "(%s && !(%s))"}[l.random.IntN(3)]
		return fmt.Sprintf(form, l.condition(s, depth-1), l.condition(s, l.random.IntN(depth)))
	}
	m := s.Members()[l.random.IntN(len(s.Members()))]
	values := []any{l.value(m), l.value(m), l.value(m)}
	text, err := query.Fill(m.Name+" in ?", values[l.random.IntN(3):])
	noError(l.t, err)
	return text
}

// scan returns the matching records and the gaps from a record on, and the number of segments that it has read.
func (l *indexLife) scan(snap *stream.Snapshot, from stream.Seq, condition string) (found []string, read int) {
	where, err := query.ParseWhere(snap.Schema(), condition)
	noError(l.t, err)
	f, err := query.NewFilter(snap.Schema(), where)
	noError(l.t, err)
	before := snap.Stats().SegmentsRead
	o := query.Scan{From: from, Missing: func(d *stream.DroppedError) error {
		found = append(found, d.Error())
		return nil
	}}
	for selected, err := range f.Scan(l.t.Context(), snap, o) {
		noError(l.t, err)
		for _, i := range selected.Positions(nil) {
			found = append(found, fmt.Sprint(selected.Segment.SeqAt(int(i))))
		}
	}
	return found, snap.Stats().SegmentsRead - before
}

func (l *indexLife) compare(snapshot func(stream.ReadOptions) (*stream.Snapshot, error)) {
	with, err := snapshot(stream.ReadOptions{})
	noError(l.t, err)
	defer with.Close()
	without, err := snapshot(stream.ReadOptions{Recheck: true})
	noError(l.t, err)
	defer without.Close()
	for i := range 12 {
		condition, from := l.condition(with.Schema(), i%3), stream.Seq(l.random.IntN(20))
		got, read := l.scan(with, from, condition)
		want, all := l.scan(without, from, condition)
		if !slices.Equal(got, want) {
			l.t.Fatalf("%s from %d: %v, want %v", condition, from, got, want)
		}
		l.saved += all - read
	}
}

func (l *indexLife) live(steps ...func()) {
	steps = append(steps, l.write, l.write, l.alter, l.alter,
		func() { l.keepIndex(l.write) },
		func() { l.damage("index/*.run") },
		func() { l.build(l.random.IntN(30)) })
	l.saved = 0
	for _, i := range l.random.Perm(len(steps)) {
		steps[i]()
		s := l.open()
		l.compare(s.SnapshotWith)
		noError(l.t, s.Close())
	}
	if l.saved == 0 {
		l.t.Error("the index has ruled out nothing")
	}
}

func TestIndexAgainstScans(t *testing.T) {
	longtest.Slow(t)
	for seed := range uint64(longtest.Pick(1, 6, 100)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newIndexLife(t, seed)
			l.write()
			l.live(l.kill, l.repair, l.restore)
			l.setCompress(seed%2 == 1)
			l.tiered = true
			noError(t, errorOf(l.tier().Upload(t.Context())))
			l.write()
			l.live(func() { l.damage("tier/*.group") })
		})
	}
}

func TestIndexOfABucketResumes(t *testing.T) {
	l := newIndexLife(t, 0)
	l.setCompress(false)
	l.tiered = true
	l.write()
	l.write()
	for _, path := range append(l.catalogueFiles(), filepath.Join(l.dir, index.Folder)) {
		noError(t, os.RemoveAll(path))
	}
	if some := l.build(2); some.Records != 8 {
		t.Fatalf("an interrupted build has left %+v", some)
	}
	status, snap := l.build(-1), l.snapshot()
	defer snap.Close()
	requests := l.m.Requests()
	found, read := l.scan(snap, 0, `id == "3-00000000000000000032" || short == "3-0032"`)
	if status.Records != uint64(snap.End()) || found != nil || read != 0 || l.m.Requests() != requests {
		t.Errorf("%+v; found %v in %d segments, with %d requests", status, found, read, l.m.Requests()-requests)
	}
}

func TestIndexIsBuiltInTheBackground(t *testing.T) {
	l := newIndexLife(t, 0)
	s := l.open()
	defer s.Close()
	l.appendTo(s, 10)
	snap, err := s.Snapshot()
	noError(t, err)
	defer snap.Close()
	poll.Until(t, "the index", func() bool { return snap.IndexStatus().Records == 10 })
}

func TestForgedIndexIsFound(t *testing.T) {
	l := newIndexLife(t, 0)
	l.write()
	r := l.reader()
	snap, err := r.Snapshot()
	noError(t, err)
	defer snap.Close()
	b := index.Builder{FS: disk.OS(), Dir: l.dir, Stream: r.Info().ID, Cache: new(index.Cache),
		Fields: 3, Capacity: 4, Pause: t.Context().Err}
	noError(t, b.Begin(func(_, _ uint64) bool { return true }, false))
	for p, err := range snap.Parts(0, 4) {
		h, _ := p.Header()
		g, unreadable := p.Acquire()
		noError(t, err, unreadable)
		noError(t, b.Add(index.SegmentOf(h), g.Slice(0, 1)), b.Finish())
		p.Release()
		if err := p.Check(t.Context()); !errors.Is(err, stream.ErrCorrupt) {
			t.Errorf("the check of signed records: %v", err)
		}
	}
	for _, forged := range []bool{true, false} {
		report, err := verify.Stream(t.Context(), l.dir)
		if err != nil || !report.OK || strings.Contains(fmt.Sprint(report.Notes), "may miss records") != forged {
			t.Errorf("forged %v: %+v, %v", forged, report, err)
		}
		noError(t, errorOf(r.BuildIndex(t.Context(), stream.IndexOptions{Rebuild: true})))
	}
}
