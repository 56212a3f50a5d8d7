package tier

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/arrow"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// mostlyTiered returns a stream with records [0, 32) in a bucket and [32, 40) on disk.
func mostlyTiered(t *testing.T) *stream.Stream {
	dir := newStream(t, 40)
	s, err := stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
	noError(t, err)
	t.Cleanup(func() { noError(t, s.Close()) })
	_, err = s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}.String())})
	noError(t, err)
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err)
	_, err = tr.Upload(t.Context())
	noError(t, err)
	_, err = s.Retain(retention.Policy{KeepRecords: 8}, false)
	noError(t, err)
	return s
}

func TestQueriesWithoutBucket(t *testing.T) {
	r, err := stream.OpenReader(mostlyTiered(t).Info().Dir)
	noError(t, err)
	snap, err := r.Snapshot()
	noError(t, err)
	defer func() { noError(t, snap.Close(), r.Close()) }()
	var gaps []stream.DroppedError
	note := func(d *stream.DroppedError) { gaps = append(gaps, *d) }
	all := func() *query.Query { return query.From(snap).OnMissing(note) }
	expect := func(what string, n int) {
		t.Helper()
		if len(gaps) != n || n == 1 && (gaps[0].From != 0 || gaps[0].To != 32 || !gaps[0].Is(stream.ErrTiered)) {
			t.Errorf("%s reported %v, want the tiered range [0, 32) %d times", what, gaps, n)
		}
		gaps = nil
	}
	result, err := all().Run(t.Context(), query.Count())
	noError(t, err)
	expect("Run", 1)
	gaps = result.Stats.Missing
	expect("Stats.Missing", 1)
	// POS
	for name, c := range map[string]struct {
		q          *query.Query
		rows, gaps int
	}{
		"all": {all(), 8, 1}, "reverse": {all().Reverse(), 8, 1}, "first 2": {all().Limit(2), 2, 1},
		"last 8": {all().Last(8), 8, 0}, "last 9": {all().Last(9), 8, 1},
	} {
		n := 0
		for rows, err := range c.q.Rows(t.Context()) {
			noError(t, err)
			n += rows.Len()
		}
		if n != c.rows {
			t.Errorf("%s: %d rows, want %d", name, n, c.rows)
		}
		expect(name, c.gaps)
	}
	if _, err := all().Complete().Run(t.Context(), query.Count()); !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("Complete: %v, want ErrIncomplete", err)
	}

	for want, o := range map[error]arrow.Options{nil: {Dropped: note}, stream.ErrTiered: {}} {
		batches, err := arrow.NewReader(snap, o)
		noError(t, err)
		if more := batches.Next(); more != (want == nil) || !errors.Is(batches.Err(), want) {
			t.Errorf("Arrow: Next is %v with error %v, want %v", more, batches.Err(), want)
		}
		batches.Release()
	}
	expect("Arrow", 1)
}

func TestMigrationRefusesStrandedRecords(t *testing.T) {
	s := mostlyTiered(t)
	dir, bucket, copied, spread := s.Info().Dir, s.Info().Tier, t.TempDir(), t.TempDir()
	remote := NewRemote(t.Context(), dir, Options{})
	defer func() { noError(t, remote.Close()) }()
	rule := migrate.Rule{ID: "one", Of: func([]byte) int { return 0 }}
	for _, c := range []struct {
		tier   string
		remote stream.Remote
		want   error
	}{{"", remote, stream.ErrTiered}, {bucket, nil, stream.ErrTiered}, {bucket, remote, nil}} {
		_, err := s.Alter(stream.Change{Tier: &c.tier})
		noError(t, err)
		o := migrate.Options{Remote: func(string) stream.Remote { return c.remote }}
		one, err := migrate.Run(t.Context(), dir, copied, o)
		if !errors.Is(err, c.want) || err == nil && one.Copied != 40 {
			t.Errorf("Run with tier %q: %+v, %v, want %v", c.tier, one, err, c.want)
		}
		many, err := migrate.Spread(t.Context(), []string{dir}, []string{spread}, rule, o)
		if !errors.Is(err, c.want) || err == nil && many[0].EndSeq != 40 {
			t.Errorf("Spread with tier %q: %+v, %v, want %v", c.tier, many, err, c.want)
		}
	}
}
