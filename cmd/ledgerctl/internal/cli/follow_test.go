package cli

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A sharedBuffer may be written and read by several goroutines.
type sharedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *sharedBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *sharedBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// TestFollowCandles: a candle is printed when a record of a later interval has come,
// once; a record that comes after that for an earlier one changes nothing.
func TestFollowCandles(t *testing.T) {
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "px", Kind: schema.I32})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	st, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 4, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	add := func(second, px int64) {
		t.Helper()
		rec := make([]byte, s.Width())
		schema.PutTime(rec, second*1000)
		if err := s.PutInt(rec, 0, px); err != nil {
			t.Fatal(err)
		}
		if _, _, err := st.Append(rec); err != nil {
			t.Fatal(err)
		}
	}
	add(0, 5)
	add(70, 6)
	var out, errs sharedBuffer
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	code := make(chan int, 1)
	go func() {
		a := &app{out: newOutput(&out), errs: &errs}
		code <- a.run(ctx, []string{"candles", dir, "--every", "1m", "--follow", "--raw-values"})
	}()
	want := "ts,open,high,low,close,count\n"
	expect := func(line string) {
		t.Helper()
		want += line
		poll.Until(t, "the output is "+want, func() bool {
			if !strings.HasPrefix(want, out.String()) {
				t.Fatalf("printed %q, want %q; errors %q", out.String(), want, errs.String())
			}
			return out.String() == want
		})
	}
	expect("0,5,5,5,5,1\n")
	add(80, 9)
	add(1, 1) // late: its candle has been printed
	expect("0,5,5,1,1,2\n")
	add(130, 7)
	expect("60000,6,9,6,9,2\n")
	add(60, 1)
	expect("60000,1,9,1,9,3\n")
	add(400, 8)
	expect("120000,7,7,7,7,1\n")
	cancel()
	if got := <-code; got != exitOK || out.String() != want {
		t.Errorf("exit code %d; printed %q, want %q; errors %q", got, out.String(), want, errs.String())
	}
}

// TestFollowPartitionCandles: candles of partitions are those of all records by time, each
// printed when any partition has a record of a later interval.
func TestFollowPartitionCandles(t *testing.T) {
	longtest.Slow(t)
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "px", Kind: schema.I32})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	st, err := partition.Create(dir, partition.Options{Partitions: 3, Key: "px",
		Options: stream.Options{Schema: s, Capacity: 4, Durability: stream.Os}})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	add := func(second, px int64) {
		t.Helper()
		rec := make([]byte, s.Width())
		schema.PutTime(rec, second*1000)
		if err := s.PutInt(rec, 0, px); err != nil {
			t.Fatal(err)
		}
		if _, err := st.Append(rec); err != nil {
			t.Fatal(err)
		}
	}
	for px := range int64(5) {
		add(px, px+1)
		add(70+px, px+1)
	}
	var out, errs sharedBuffer
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	code := make(chan int, 1)
	go func() {
		a := &app{out: newOutput(&out), errs: &errs}
		code <- a.run(ctx, []string{"candles", dir, "--every", "1m", "--follow", "--raw-values"})
	}()
	want := "ts,open,high,low,close,count\n"
	expect := func(line string) {
		t.Helper()
		want += line
		poll.Until(t, "the output is "+want, func() bool {
			if !strings.HasPrefix(want, out.String()) {
				t.Fatalf("printed %q, want %q; errors %q", out.String(), want, errs.String())
			}
			return out.String() == want
		})
	}
	expect("0,1,5,1,5,5\n")
	add(110, 9)
	add(130, 7)
	expect("60000,1,9,1,9,6\n")
	add(400, 8)
	expect("120000,7,7,7,7,1\n")
	cancel()
	if got := <-code; got != exitOK || out.String() != want {
		t.Errorf("exit code %d; printed %q, want %q; errors %q", got, out.String(), want, errs.String())
	}
}

// TestTailLearns: a tail that began before the stream had texts prints those that it gets.
func TestTailLearns(t *testing.T) {
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "sym", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	st, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 4, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	add := func(sym uint64) {
		t.Helper()
		rec := make([]byte, s.Width())
		if err := s.PutUint(rec, 0, sym); err != nil {
			t.Fatal(err)
		}
		if _, _, err := st.Append(rec); err != nil {
			t.Fatal(err)
		}
	}
	add(0)
	var out, errs sharedBuffer
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	a := &app{out: newOutput(&out), errs: &errs}
	code := make(chan int, 1)
	go func() { code <- a.run(ctx, []string{"tail", dir, "-f", "--format", "jsonl", "--columns", "sym"}) }()
	wait := func(want string) {
		t.Helper()
		poll.Until(t, "the output has "+want, func() bool {
			select {
			case c := <-code:
				t.Fatalf("it ended with %d: %s%s", c, out.String(), errs.String())
			default:
			}
			return strings.Contains(out.String(), want)
		})
	}
	wait(`{"sym":0}`)
	d := dictionary.New(st.Info().ID)
	n, err := d.Learn(dir, "sym", "AAA")
	if err != nil {
		t.Fatal(err)
	}
	add(n)
	wait(`{"sym":"AAA"}`)
	cancel()
	<-code
}
