package client

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// tooLong pads an expression beyond the server's limit.
var tooLong = strings.Repeat(" ", 5000)

func TestQueryTransfersLittle(t *testing.T) {
	f := newFixture(t, 3)
	symbols := make([]string, 3000)
	for i := range symbols {
		symbols[i] = fmt.Sprintf("%0200d", i)
	}
	symbols[0] = "A"
	must(f.direct.Intern(f.ctx, "sym", symbols...))
	f.fill(0, 5000)
	table := must(f.Query(f.ctx, "query", report.Args{"select": "vwap(px,qty)", "by": "sym"}))
	if got := fmt.Sprint(table.Rows); got != "[[A 1.000000]]" || f.bytes.Load() >= 4096 || f.client.link.last > 3 {
		t.Errorf("got %s with %d bytes and %d requests", got, f.bytes.Load(), f.client.link.last)
	}
	d := must(f.Dictionary(f.ctx)) // in more than one frame
	f.bytes.Store(0)
	if d.Len("sym") != 3000 || must(f.Dictionary(f.ctx)) != d || f.bytes.Load() > 400 {
		t.Errorf("%d symbols; asking again took %d bytes", d.Len("sym"), f.bytes.Load())
	}
}

func TestDictionaryNeverShrinks(t *testing.T) {
	f := newFixture(t, 0)
	path := filepath.Join(f.host.root, "s", "dictionary.json")
	must(f.Intern(f.ctx, "sym", "A"))
	older := must(os.ReadFile(path))
	must(f.Dictionary(f.ctx))
	must(f.Intern(f.ctx, "sym", "B"))
	for range 2 {
		if got := must(f.Dictionary(f.ctx)).Texts()["sym"]; !slices.Equal(got, []string{"A", "B"}) {
			t.Errorf("symbols %q", got)
		}
		wantError(t, os.WriteFile(path, older, 0o600), nil) // as on a lagging node
	}
}

func TestPanicInAScanEndsItsRequest(t *testing.T) {
	f := newFixture(t, 0)
	f.fill(0, 10)
	func() {
		defer func() { _ = recover() }()
		for _, _ = range f.Scan(f.ctx, store.ScanRequest{Follow: true}) {
			panic("a fault of the caller")
		}
	}()
	poll.Until(t, "the server has ended the scan", func() bool {
		l := must(f.client.live(f.ctx))
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.waiting) == 0
	})
}

func TestScanSurvivesDisconnects(t *testing.T) {
	eachKind(t, func(t *testing.T, f *fixture) {
		f.fill(0, 40_000)
		f.budget.Store(700_000)
		for _, r := range []store.ScanRequest{{Last: new(uint64(39_000)), Limit: 38_000}, {Reverse: true}} {
			dials := f.dials.Load()
			got, _ := f.scan(f.Stream, r)
			if want, _ := f.scan(f.direct, r); !slices.Equal(got, want) || f.dials.Load() == dials {
				t.Errorf("%+v: %d records, want %d; %d reconnects", r, len(got), len(want), f.dials.Load()-dials)
			}
		}
	})
}

func TestFollowSurvivesDisconnects(t *testing.T) {
	f := newFixture(t, 0)
	f.fill(0, 3)
	var got []int64
	for step, err := range f.Scan(f.ctx, store.ScanRequest{Last: new(uint64(1)), Limit: 4, Follow: true}) {
		got = append(got, times(f.Schema(), must(must(step, err).AppendRows(nil)))...)
		f.disconnect()
		f.fill(2+len(got), 3+len(got))
	}
	if !slices.Equal(got, []int64{2, 3, 4, 5}) {
		t.Errorf("got %v", got)
	}
}

// makeGaps leaves the times from 100 to 299, after a dropped prefix and with a hole in the middle.
func (f *fixture) makeGaps() {
	for _, first := range []int{0, 100, 0, 200} {
		f.fill(first, first+100)
		must(f.direct.Seal(f.ctx))
	}
	must(f.direct.Retain(f.ctx, retention.Policy{BeforeTime: new(int64(100))}, false))
}

func TestDownloadEqualsServer(t *testing.T) {
	eachKind(t, func(t *testing.T, f *fixture) {
		f.makeGaps()
		random := rand.New(rand.NewPCG(29, 1))
		for i := 0; i < 32; i += longtest.Short(5, 1) {
			r := store.ScanRequest{Where: "qty > 2", Reverse: i&1 != 0, Limit: uint64(i&2) * random.Uint64N(50)}
			if i&4 != 0 {
				r.Last = new(random.Uint64N(150))
			}
			if i&8 != 0 {
				r.Since, r.Until = new(random.Int64N(250)), new(200+random.Int64N(150))
			}
			if i&16 != 0 && f.Partitions() == 0 {
				r.From, r.To = new(stream.Seq(random.IntN(300))), new(stream.Seq(200+random.IntN(300)))
			}
			f.compareScans(t, r)
		}
		for _, args := range []report.Args{{}, {"since": "250ns"}, {"since": "120ns", "until": "150ns"}} {
			args["select"], args["where"], args["partial"] = "count,sum(qty)", "qty > 2", "true"
			want := must(f.direct.Query(f.ctx, "query", args))
			args["where"] += tooLong
			if got := must(f.Query(f.ctx, "query", args)); !reflect.DeepEqual(got.Rows, want.Rows) {
				t.Errorf("since %q: got %+v, want %+v", args["since"], got, want)
			}
		}
		if _, err := f.Query(f.ctx, "query", report.Args{"where": "qty > 2" + tooLong}); !errors.Is(err, stream.ErrDropped) {
			t.Errorf("a count over the hole: %v", err)
		}
		if len(f.notes) == 0 {
			t.Error("no note about the downloads")
		}
	})
}

// compareScans checks a scan that is filtered by the client, together with its continuation.
func (f *fixture) compareScans(t *testing.T, r store.ScanRequest) {
	read := func(s *store.Stream, r store.ScanRequest) (records []int64, missing int64) {
		first, cursor := f.scan(s, r)
		r.From, r.To, r.Last, r.Limit, r.Resume = nil, nil, nil, 0, cursor
		rest, _ := f.scan(s, r)
		for _, n := range slices.Concat(first, []int64{0}, rest) {
			if missing -= min(n, 0); n >= 0 {
				records = append(records, n)
			}
		}
		return records, missing
	}
	want, wantMissing := read(f.direct, r)
	padded := r
	padded.Where += tooLong
	if got, missing := read(f.Stream, padded); !slices.Equal(got, want) || missing != wantMissing {
		t.Errorf("%+v: got %v and %d missing, want %v and %d", r, got, missing, want, wantMissing)
	}
}

// A watchedTable calls a function whenever a following query has caught up.
type watchedTable struct {
	report.Table
	caughtUp func() error
}

func (w *watchedTable) Event(e report.Event) error {
	if e.Resume != nil {
		return w.caughtUp()
	}
	return w.Table.Event(e)
}

func TestFollowingQueryResumes(t *testing.T) {
	f := newFixture(t, 0)
	const second = 1_000_000_000
	f.fill(-2*second, 1-2*second)
	w, next := new(watchedTable), -1
	w.caughtUp = func() error {
		if len(w.Rows) >= 3 {
			return errStopped
		}
		if next < 2 {
			f.disconnect()
			f.fill(next*second, next*second+1)
			next++
		}
		return nil
	}
	r := report.Request{Name: "candles", Args: report.Args{"every": "1s", "follow": "true"}}
	wantError(t, f.QueryWith(f.ctx, r, w, store.QueryOptions{}), errStopped)
	want := must(f.direct.Query(f.ctx, "candles", report.Args{"every": "1s"})).Rows[:3]
	if !reflect.DeepEqual(w.Rows, want) {
		t.Errorf("got %v, want %v", w.Rows, want)
	}
}

func TestInterruptedQueryIsNotRepeated(t *testing.T) {
	f := newFixture(t, 0)
	f.fill(0, 20_000)
	f.budget.Store(150_000)
	wantError(t, failure(f.Query(f.ctx, "query", report.Args{"select": "count", "by": "taker"})), errLost)
}

func TestErrorsKeepTheirIdentity(t *testing.T) {
	f := newFixture(t, 0)
	f.makeGaps()
	_, err := f.Query(f.ctx, "query", report.Args{"where": "qty >"})
	if e, ok := errors.AsType[*report.ArgumentError](err); !ok || e.Text != "qty >" || e.Pos != 5 {
		t.Errorf("got %#v", err)
	}
	_, err = f.Query(f.ctx, "positions", report.Args{"taker": "taker"})
	if e, ok := errors.AsType[*stream.DroppedError](err); !ok || e.To != 100 || !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("got %#v", err)
	}
	wantError(t, failure(f.Query(f.ctx, "positions", report.Args{"taker": "taker", "opening": "{}"})), report.ErrState)
	wantError(t, os.WriteFile(filepath.Join(f.host.root, "s", "dictionary.json"), []byte("?"), 0o600), nil)
	_, err = f.Query(f.ctx, "query", report.Args{"partial": "true"})
	wantError(t, err, report.ErrDictionary)
	if !errors.As(err, new(*stream.CorruptError)) || strings.Contains(err.Error(), f.host.root) {
		t.Errorf("got %#v", err)
	}
}

func TestScanContinuesAfterCorruption(t *testing.T) {
	f := newFixture(t, 0)
	f.fill(0, 5000)
	for n := 5000; n < 5010; n++ { // reuse the first journal, or recovery would rebuild its segment
		must(f.Seal(f.ctx))
		f.fill(n, n+1)
	}
	f.host.stop(f.ctx)
	path := filepath.Join(f.host.root, "s", segment.Name(0))
	file := must(os.ReadFile(path))
	file[len(file)/2]++
	wantError(t, errors.Join(os.Remove(path), os.WriteFile(path, file, 0o600)), nil)
	f.host.start()
	records, problems := 0, 0
	for step, err := range f.Scan(f.ctx, store.ScanRequest{}) {
		if records += step.Len(); err != nil {
			wantError(t, err, stream.ErrCorrupt)
			problems++
		}
	}
	if records != 10 || problems != 1 {
		t.Errorf("%d records and %d errors, want 10 and 1", records, problems)
	}
}
