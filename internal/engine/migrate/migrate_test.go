package migrate

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/jsonfile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

var createOn = streamtest.Create

func fields(t testing.TB, unit schema.Unit, list ...string) *schema.Schema {
	t.Helper()
	var fs []schema.Field
	for _, text := range list {
		f, err := schema.ParseField(text)
		if err != nil {
			t.Fatal(err)
		}
		fs = append(fs, f)
	}
	s, err := schema.New(unit, fs...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// row is record seq of the tests' streams: ts, px, qty, sym.
func row(s *schema.Schema, seq int) []byte {
	rec := make([]byte, s.Width())
	schema.PutTime(rec, int64(seq)*1000)
	_ = s.PutInt(rec, 0, int64(seq*10-50)) // a price of one decimal, with a scale of two
	_ = s.PutInt(rec, 1, int64(seq))
	_ = s.PutInt(rec, 2, int64(1+seq%3))
	return rec
}

func appendRows(t testing.TB, s *stream.Stream, n int) {
	t.Helper()
	for range n {
		if _, _, err := s.Append(row(s.Schema(), int(s.Cursors().Appended))); err != nil {
			t.Fatal(err)
		}
	}
}

// texts prints what a stream has, a line for each record.
func texts(t testing.TB, fsys disk.FS, dir string) (lines []string) {
	t.Helper()
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	n, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	s := n.Schema()
	for b, err := range n.Range(n.First(), n.End()) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		for i := range b.Len() {
			rec, err := b.Record(nil, i)
			if err != nil {
				t.Fatal(err)
			}
			line := fmt.Sprint(schema.Seq(rec), " ", schema.Time(rec)*(1e9/s.Unit().PerSecond()))
			for k, f := range s.Fields() {
				line += " " + f.Name + "=" + string(schema.AppendDecimal(nil, s.Int(rec, k), f.Scale))
			}
			lines = append(lines, line)
		}
	}
	return lines
}

// want is what the migrated stream of the tests has from one record to below another.
func want(from, to int) (lines []string) {
	for seq := from; seq < to; seq++ {
		px := schema.AppendDecimal(nil, int64(seq-5), 1)
		lines = append(lines, fmt.Sprintf("%d %d sym=%d px=%s size=%d.000 fee=7", seq, seq*1000, 1+seq%3, px, seq))
	}
	return lines
}

func changes(t testing.TB) Options {
	rows := segment.Rows
	return Options{Schema: fields(t, schema.Microsecond, "sym:u32", "px:i64:1", "size:u64:3", "fee:u8"),
		Renamed: map[string]string{"size": "qty"}, Values: map[string]int64{"fee": 7}, Capacity: 5, Layout: &rows}
}

// TestRun: all that belongs to a stream is in the new one, under the same numbers; a second
// run brings what is new, and one that has been written to is left alone.
func TestRun(t *testing.T) {
	root := t.TempDir()
	old, dest := filepath.Join(root, "old"), filepath.Join(root, "new")
	s, err := stream.Create(old, stream.Options{Schema: fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16"),
		Capacity: 4, FirstSeq: 100, Durability: stream.Sealed, Retention: retention.Policy{KeepRecords: 1000}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	appendRows(t, s, 18)
	gateway := stream.ProducerID{7}
	batch := append(row(s.Schema(), 118), row(s.Schema(), 119)...)
	if _, _, err := s.AppendOnce(gateway, 1, batch); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Retain(retention.Policy{BeforeSeq: 106}, false); err != nil {
		t.Fatal(err)
	}
	risk, err := stream.OpenConsumer(old, "risk")
	if err == nil {
		err = risk.Commit(111)
	}
	if err == nil {
		err = risk.Hold(50)
	}
	if err != nil {
		t.Fatal(err)
	}
	d := dictionary.New(s.Info().ID)
	for _, text := range []string{"AAA", "BBB", "CCC"} {
		if _, err := d.Assign("sym", text); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Save(old); err != nil {
		t.Fatal(err)
	}
	type notes struct {
		Version int    `json:"version"`
		Stream  string `json:"stream"`
		Imports []int  `json:"imports"`
	}
	id := fmt.Sprintf("%x", s.Info().ID)
	if err := jsonfile.Write(old, "imports.json", notes{1, id, []int{1, 2}}); err != nil {
		t.Fatal(err)
	}

	r, err := Run(t.Context(), old, dest, changes(t))
	if err != nil {
		t.Fatal(err)
	}
	if r.FirstSeq != 104 || r.EndSeq != 120 || r.Copied != 16 || r.Compared != 16 {
		t.Errorf("report %+v", r)
	}
	if got := texts(t, disk.OS(), dest); !reflect.DeepEqual(got, want(104, 120)) {
		t.Errorf("the new stream has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want(104, 120), "\n"))
	}
	appendRows(t, s, 3)
	if r, err = Run(t.Context(), old, dest, changes(t)); err != nil || r.Copied != 4 || r.EndSeq != 123 {
		t.Errorf("the second run: %+v, %v; want the last segment and what is new", r, err)
	}
	if _, err := Run(t.Context(), old, dest, Options{}); !errors.Is(err, ErrOther) {
		t.Errorf("with other options: %v, want ErrOther", err)
	}
	if rep, err := verify.Stream(t.Context(), dest); err != nil || !rep.OK {
		t.Errorf("verify: %+v, %v", rep, err)
	}

	n, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	st, err := n.Stats()
	if err != nil || st.StartSeq != 100 || st.Dropped != 4 || st.NextSeq != 123 || len(st.Consumers) != 1 ||
		st.Consumers[0].Name != "risk" || st.Consumers[0].Position.Seq != 111 || st.Consumers[0].Hold != 50 {
		t.Errorf("its figures are %+v, %v", st, err)
	}
	if i := n.Info(); i.Capacity != 5 || i.Layout != segment.Rows || i.Durability != stream.Sealed ||
		i.Retention.KeepRecords != 1000 || i.ID == s.Info().ID {
		t.Errorf("its settings are %+v", i)
	}
	// The gateway didn't hear the answer, and sends the batch in the new form.
	c, err := newConverter(s.Schema(), n.Schema(), changes(t).Renamed, changes(t).Values)
	if err != nil {
		t.Fatal(err)
	}
	again, err := c.append(nil, batch)
	if err != nil {
		t.Fatal(err)
	}
	if first, end, err := n.AppendOnce(gateway, 1, again); first != 118 || end != 120 || err != nil {
		t.Errorf("a batch that was there: [%d, %d), %v", first, end, err)
	}
	if first, end, err := n.AppendOnce(gateway, 2, again); first != 123 || end != 125 || err != nil {
		t.Errorf("the next batch: [%d, %d), %v", first, end, err)
	}
	texts, err := dictionary.Load(dest, n.Info().ID)
	if text, _ := texts.Text("sym", 2); err != nil || text != "BBB" {
		t.Errorf("text 2 is %q, %v", text, err)
	}
	var got notes
	if _, err := jsonfile.Read(dest, "imports.json", &got); err != nil || len(got.Imports) != 2 || got.Stream == id {
		t.Errorf("imports %+v, %v", got, err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), old, dest, changes(t)); !errors.Is(err, ErrOther) {
		t.Errorf("a stream that was written to: %v, want ErrOther", err)
	}
}

// TestRefused: what doesn't fit is refused with its record, and what is in the destination
// is left alone.
func TestRefused(t *testing.T) {
	root := t.TempDir()
	old := filepath.Join(root, "old")
	s, err := stream.Create(old, stream.Options{Schema: fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	appendRows(t, s, 300)
	for i, c := range []struct {
		fields  []string
		unit    schema.Unit
		renamed map[string]string
		want    error
		say     string
	}{
		{[]string{"px:i64"}, schema.Nanosecond, nil, ErrValue, "record 0, field px: a digit would be lost"},
		{[]string{"qty:u8"}, schema.Nanosecond, nil, ErrValue, "record 256, field qty"},
		{[]string{"px:u64:2"}, schema.Nanosecond, nil, ErrValue, "record 0, field px"},
		{[]string{"px:i64:17"}, schema.Nanosecond, nil, nil, ""},
		{[]string{"qty:i32"}, schema.Millisecond, nil, ErrValue, "record 1, field ts: a digit would be lost"},
		{[]string{"size:i32"}, schema.Nanosecond, map[string]string{"size": "quantity"}, schema.ErrSchema, "quantity"},
		{[]string{"qty:i32"}, schema.Nanosecond, map[string]string{"size": "qty"}, schema.ErrSchema, "size"},
	} {
		dest := filepath.Join(root, fmt.Sprint(i))
		_, err := Run(t.Context(), old, dest, Options{Schema: fields(t, c.unit, c.fields...), Renamed: c.renamed})
		if !errors.Is(err, c.want) || err != nil && !strings.Contains(err.Error(), c.say) {
			t.Errorf("%v: %v, want %v: %q", c.fields, err, c.want, c.say)
		}
		if _, err := stream.OpenReader(dest); c.want != nil && !errors.Is(err, stream.ErrNotFound) {
			t.Errorf("%v: what is left is a stream: %v", c.fields, err)
		}
	}
	if _, err := Run(t.Context(), old, old, Options{}); !errors.Is(err, stream.ErrLocked) && !errors.Is(err, ErrOther) {
		t.Errorf("onto itself: %v", err)
	}
	other := filepath.Join(root, "other")
	if err := os.MkdirAll(other, 0o750); err != nil {
		t.Fatal(err)
	}
	mine := filepath.Join(other, segment.Name(0))
	if err := os.WriteFile(mine, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), old, other, Options{}); !errors.Is(err, ErrOther) {
		t.Errorf("onto segments of something else: %v, want ErrOther", err)
	}
	if b, err := os.ReadFile(mine); string(b) != "mine" {
		t.Errorf("it has %q, %v", b, err)
	}
}

// TestInterrupted: wherever the power is cut, the next run brings the migration to its end.
func TestInterrupted(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for cut := 1; ; cut += longtest.Short(9, 1) {
		d := sim.New()
		s, err := createOn(d.FS(), "/old", stream.Options{Capacity: 4,
			Schema: fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")})
		if err != nil {
			t.Fatal(err)
		}
		appendRows(t, s, 11)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if cut%2 == 0 { // the second run that brings more
			if _, err := runOn(t.Context(), d.FS(), "/old", "/new", changes(t)); err != nil {
				t.Fatal(err)
			}
			s, err := openOn(d.FS(), "/old", stream.OpenOptions{})
			if err != nil {
				t.Fatal(err)
			}
			appendRows(t, s, 5)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		var ops atomic.Int64 // background work calls the hook too
		d.SetHook(func(sim.Op) error {
			if ops.Add(1) >= int64(cut) {
				d.Crash()
			}
			return nil
		})
		_, err = runOn(t.Context(), d.FS(), "/old", "/new", changes(t))
		complete := err == nil && ops.Load() < int64(cut)
		d = d.CutRandom(rng, 0.5)
		if s, err = openOn(d.FS(), "/old", stream.OpenOptions{}); err == nil { // its writer starts again
			err = s.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		if r, err := stream.OpenReaderWith("/new", stream.ReadOptions{FS: d.FS()}); err == nil { // then it is complete
			_ = r.Close()
			if got := len(texts(t, d.FS(), "/new")); got != 11 && got != 16 {
				t.Fatalf("after a cut at operation %d there is a stream of %d records", cut, got)
			}
		}
		if _, err := runOn(t.Context(), d.FS(), "/old", "/new", changes(t)); err != nil {
			t.Fatalf("after a cut at operation %d: %v", cut, err)
		}
		end := 11 + 5*((cut+1)%2)
		if got := texts(t, d.FS(), "/new"); !reflect.DeepEqual(got, want(0, end)) {
			t.Fatalf("after a cut at operation %d it has\n%s", cut, strings.Join(got, "\n"))
		}
		if complete {
			if cut < 20 {
				t.Fatalf("the migration took only %d operations", cut)
			}
			return
		}
	}
}

var openOn = streamtest.Open

// TestAppendTime: where the engine sets the times it goes on doing so, and a producer's batch that
// is sent again is known though its times are others.
func TestAppendTime(t *testing.T) {
	root := t.TempDir()
	old, dest := filepath.Join(root, "old"), filepath.Join(root, "new")
	from := fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")
	s, err := stream.Create(old, stream.Options{Schema: from, AppendTime: true})
	if err != nil {
		t.Fatal(err)
	}
	once := func(s *stream.Stream) (stream.Seq, stream.Seq) {
		t.Helper()
		first, end, err := s.AppendOnce(stream.ProducerID{1}, 1, row(s.Schema(), 7))
		if err != nil {
			t.Fatal(err)
		}
		return first, end
	}
	once(s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), old, dest, Options{Capacity: 100}); err != nil {
		t.Fatal(err)
	}
	n, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	if first, end := once(n); first != 0 || end != 1 || n.Cursors().Appended != 1 {
		t.Errorf("the batch is at [%d, %d), and the stream has %d", first, end, n.Cursors().Appended)
	}
	if !n.Info().AppendTime {
		t.Error("the engine doesn't set times any more")
	}
}

// A file that stayed mapped could not be replaced by the next run on Windows.
func TestRunLeavesNoFileMapped(t *testing.T) {
	fsys := sim.New().WindowsFS()
	from := fields(t, schema.Nanosecond, "px:i64:2", "qty:i32", "sym:u16")
	s, err := createOn(fsys, "/old", stream.Options{Schema: from, Capacity: 4})
	noError(t, err)
	_, _, err = s.AppendOnce(stream.ProducerID{1}, 1, row(from, 7))
	noError(t, errors.Join(err, s.Close()))
	_, err = runOn(t.Context(), fsys, "/old", "/new", Options{Capacity: 8})
	noError(t, err)
	noError(t, disk.CheckRemovable(fsys, "/"))
}
