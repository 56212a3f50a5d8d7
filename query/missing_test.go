package query

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// fill appends n records, a hundred at a time.
func fill(t *testing.T, st *stream.Stream, n int) {
	t.Helper()
	for at := 0; at < n; at += 100 {
		if _, _, err := st.Append(makeRows(allKinds, uint64(at), 100, "small", "sorted", 5)); err != nil {
			t.Fatal(err)
		}
	}
}

// retained is a snapshot of a stream of n records whose first ones are dropped, in
// segments of 100.
func retained(t *testing.T, n int, dropped stream.Seq) (v *stream.Snapshot, done func()) {
	t.Helper()
	st, err := stream.Create(t.TempDir(), stream.Options{Schema: allKinds, Capacity: 100,
		Durability: stream.Sealed})
	if err != nil {
		t.Fatal(err)
	}
	fill(t, st, n)
	if err := st.Seal(); err != nil {
		t.Fatal(err)
	}
	if _, err := st.Retain(retention.Policy{BeforeSeq: uint64(dropped)}, false); err != nil {
		t.Fatal(err)
	}
	if v, err = st.Snapshot(); err != nil {
		t.Fatal(err)
	}
	return v, func() {
		if err := errors.Join(v.Close(), st.Close()); err != nil {
			t.Error(err)
		}
	}
}

// TestComplete: records that are gone are passed over, or are an error where the
// query must be complete, also those before the first one that is left.
func TestComplete(t *testing.T) {
	v, done := retained(t, 1000, 300)
	defer done()
	r, err := From(v).Run(t.Context(), Count())
	if err != nil {
		t.Fatal(err)
	}
	if n, _ := r.At(0, 0).Int64(); n != 700 {
		t.Errorf("%d records, want the 700 that are left", n)
	}
	for name, q := range map[string]*Query{"all": From(v), "from 299 on": From(v).Seqs(299, 1000)} {
		_, err := q.Complete().Run(t.Context(), Count())
		d, ok := errors.AsType[*stream.DroppedError](err)
		if !errors.Is(err, ErrIncomplete) || !ok || d.To != 300 {
			t.Errorf("%s: %v, want ErrIncomplete and what is gone up to 300", name, err)
		}
		rows := 0
		for _, err := range q.Rows(t.Context()) {
			if rows++; !errors.Is(err, ErrIncomplete) {
				t.Errorf("%s: rows: %v, want ErrIncomplete", name, err)
			}
		}
		if rows != 1 {
			t.Errorf("%s: %d pairs, want the error alone", name, rows)
		}
	}
	if _, err := From(v).Seqs(300, 1000).Complete().Run(t.Context(), Count()); err != nil {
		t.Errorf("from the first record that is left: %v", err)
	}
}

// awaitFiles waits until a stream has that many sealed files: a writer unlinks what it
// drops in the background.
func awaitFiles(t *testing.T, dir string, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%s has %d files", dir, n), func() bool {
		files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
		if err != nil {
			t.Fatal(err)
		}
		return len(files) == n
	})
}

// TestOnMissing: files that a writer drops after a reader took its snapshot are
// passed over and named by a scan, which reads each record once. A query fails.
func TestOnMissing(t *testing.T) {
	dir := t.TempDir()
	st, err := stream.Create(dir, stream.Options{Schema: allKinds, Capacity: 100, Durability: stream.Sealed})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	fill(t, st, 1000)
	if err := st.Seal(); err != nil {
		t.Fatal(err)
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	v, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if _, err := st.Retain(retention.Policy{BeforeSeq: 300}, false); err != nil {
		t.Fatal(err)
	}
	awaitFiles(t, dir, 7)
	var named []stream.DroppedError
	note := func(d *stream.DroppedError) { named = append(named, *d) }
	check := func(name string, records int, err error) {
		t.Helper()
		if err != nil || records != 700 || len(named) != 3 || named[0].From != 0 || named[2].To != 300 {
			t.Errorf("%s: %d records, %v; named %v, want three segments up to 300", name, records, err, named)
		}
		named = nil
	}
	if _, err := From(v).OnMissing(note).Run(t.Context(), Sum("seq"), Count()); !errors.Is(err, ErrOvertaken) {
		t.Errorf("run: %v, want ErrOvertaken", err)
	}
	for _, err := range From(v).OnMissing(note).Rows(t.Context()) {
		if !errors.Is(err, ErrOvertaken) {
			t.Errorf("rows: %v, want ErrOvertaken", err)
		}
	}
	f, err := NewFilter(allKinds, And())
	if err != nil {
		t.Fatal(err)
	}
	records := 0
	missing := func(d *stream.DroppedError) error { note(d); return nil }
	for found, scanErr := range f.Scan(t.Context(), v, Scan{Missing: missing}) {
		if err = scanErr; err != nil {
			break
		}
		records += found.Len()
	}
	check("scan", records, err)
	if _, err := From(v).Complete().Run(t.Context(), Sum("qty")); !errors.Is(err, ErrIncomplete) {
		t.Errorf("complete: %v, want ErrIncomplete", err)
	}
}
