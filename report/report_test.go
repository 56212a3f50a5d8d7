package report

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"strconv"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A journal is a Source of orders that counts its open views.
type journal struct {
	*stream.Stream
	held int
}

func newJournal(t *testing.T, records int) *journal {
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: shapes.OrderSchema(), Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	orders := make([]shapes.Order, records)
	for n := range orders {
		orders[n] = shapes.Order{TS: int64(n), Px: int32(100 + n%50 + n%2*100), Qty: int32(1 + n%7), Account: 1,
			Order: uint32(n + 1), Sym: uint16(n / 2 % 2), Kind: shapes.Limit, Side: shapes.Side(n % 2)}
	}
	typed, err := stream.Bind[shapes.Order](s)
	if err == nil {
		_, _, err = typed.Append(orders)
	}
	if err = errors.Join(err, s.Seal()); err != nil {
		t.Fatal(err)
	}
	return &journal{Stream: s}
}

func (j *journal) View(context.Context) (*View, error) {
	snap, err := j.Snapshot()
	j.held++
	return &View{Snapshots: partition.Snapshot{snap}, ID: j.Info().ID, OnClose: func() { j.held-- }}, err
}

func (j *journal) Dictionary(context.Context) (*dictionary.Dictionary, error) {
	return dictionary.Of(j.Stream)
}
func (j *journal) Wait(context.Context, int, stream.Seq) error { return nil }

func (j *journal) run(t *testing.T, name string, args Args, o Options) *Table {
	t.Helper()
	var table Table
	if err := Run(t.Context(), j, Request{name, args}, &table, o); err != nil {
		t.Fatal(err)
	}
	return &table
}

func TestBookFromCheckpoints(t *testing.T) {
	j, cached := newJournal(t, 80_000), Options{Books: new(BookCache)}
	for _, args := range []Args{{}, {"to": "10"}, {"to": "70000"}, {"where": "sym == 1"}, {"records": "events"}} {
		got, want := j.run(t, "book", args, cached), j.run(t, "book", args, Options{})
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%v: got %v, want %v", args, got, want)
		}
	}
	if cached.Books.size == 0 {
		t.Fatal("no checkpoints were kept")
	}
	small := &BookCache{most: 1000}
	if j.run(t, "book", nil, Options{Books: small}); small.size > small.most {
		t.Errorf("the cache takes %d bytes", small.size)
	}
	_, err := j.Retain(retention.Policy{KeepRecords: 1}, false)
	err = errors.Join(err, Run(t.Context(), j, Request{Name: "book"}, new(Table), cached))
	if !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("a cached book hides dropped records: %v", err)
	}
}

func TestCheckpointsAreBounded(t *testing.T) {
	var c BookCache
	for n := range 3 * checkpointTracks {
		c.add(trackKey{where: strconv.Itoa(n)}, savedBook{BookCheckpoint: new(query.BookCheckpoint)})
	}
	if len(c.tracks) != checkpointTracks || c.tracks[0].key.where != strconv.Itoa(2*checkpointTracks) {
		t.Errorf("%d conditions, the oldest %v", len(c.tracks), c.tracks[0].key)
	}
}

// A watchedTable fails if it is written to while resources are held.
type watchedTable struct {
	Table
	j *journal
}

func (w *watchedTable) Write(row *Row) error {
	if w.j.held > 0 {
		return errors.New("a view or a scan slot is held")
	}
	return w.Table.Write(row)
}

func TestWriterHoldsNothing(t *testing.T) {
	j := newJournal(t, 100)
	o := Options{Admit: func(ctx context.Context) (context.Context, int, func(), error) {
		j.held++
		return ctx, 1, func() { j.held-- }, nil
	}}
	required := map[string]Args{"candles": {"every": "1s", "role": "kind="}, "levels": {"role": "kind="},
		"positions": {"taker": "account", "role": "kind="}, "bars": {"ticks": "5", "role": "kind="},
		"orders":    {"partial": "true"},
		"lifecycle": {"order": "3"}, "latest": {"by": "sym"}, "gaps": {"field": "qty"},
		"reconcile": {"right": "same", "key": "order", "compare": "px=qty"}}
	o.Open = func(context.Context, string) (Source, error) { return j, nil }
	for _, d := range Definitions() {
		w := &watchedTable{j: j}
		if err := Run(t.Context(), j, Request{d.Name, required[d.Name]}, w, o); err != nil || len(w.Rows) == 0 {
			t.Errorf("%s: %d rows, %v", d.Name, len(w.Rows), err)
		}
		for _, p := range d.Params {
			for _, value := range []string{",", "-1", "0", "px", "px,px", " sym", "ts", "\xff(",
				"99999999999999999999"} {
				args := Args{}
				maps.Copy(args, required[d.Name])
				args[p.Name] = value
				err := Run(t.Context(), j, Request{d.Name, args}, w, o)
				isExpected := errors.As(err, new(*ArgumentError)) || errors.Is(err, ErrState) || errors.Is(err, ErrUndecided)
				if (err != nil && !isExpected) || j.held != 0 {
					t.Errorf("%s %v: %v, with %d resources held", d.Name, args, err, j.held)
				}
			}
		}
	}
}

func TestOpeningAheadOfQueryIsRefused(t *testing.T) {
	j := newJournal(t, 100)
	state := j.run(t, "positions", Args{"taker": "account", "save": "1", "role": "kind="}, Options{}).State
	r := Request{"positions", Args{"taker": "account", "opening": string(state), "to": "50", "role": "kind="}}
	if err := Run(t.Context(), j, r, new(Table), Options{}); !errors.Is(err, ErrState) {
		t.Errorf("got %v", err)
	}
}

func TestResolveKeepsTimes(t *testing.T) {
	for _, unit := range []schema.Unit{schema.Nanosecond, schema.Microsecond, schema.Millisecond} {
		for _, text := range []string{"1960-01-01", "5", "2026-10-12T09:30:00.000000001Z", "2250-01-01"} {
			r, err := Request{"query", Args{"since": text}}.Resolve(unit)
			got, gotErr := query.ParseBound(unit, r.Args["since"])
			if want, _ := query.ParseBound(unit, text); err != nil || gotErr != nil || got != want {
				t.Errorf("%s in %v became %v: %v, %v", text, unit, r.Args, err, gotErr)
			}
		}
	}
}

func TestProgress(t *testing.T) {
	seen := make(chan [2]int64, 1)
	x := &execution{memory: newBudget(nil, Options{}), source: newJournal(t, 70_000), request: t.Context()}
	x.o.Progress = func(done, total int64) {
		select {
		case seen <- [2]int64{done, total}:
		default:
		}
	}
	if _, err := x.acquire(); err != nil {
		t.Fatal(err)
	}
	defer x.release()
	for part, _ := range x.view.Snapshots[0].Parts(0, 1) {
		part.Skip()
	}
	if x.watchProgress(); <-seen != [2]int64{35_000, 70_000} {
		t.Error("one of two segments is not half of the records")
	}
}
