package tables_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var (
	whole     = tables.Options{Records: 128}
	remainder = tables.Options{Records: 128, Remainder: true}
)

func TestRemainder(t *testing.T) {
	f := newFixture(t, nil)
	for _, step := range []struct {
		grow                int
		o                   tables.Options
		files, end, waiting int
	}{
		{150, whole, 1, 128, 22}, {0, remainder, 1, 150, 0}, {0, remainder, 0, 150, 0}, {50, whole, 0, 150, 50},
		{100, whole, 1, 256, 44}, {100, remainder, 2, 400, 0},
	} {
		f.grow(step.grow)
		if r := f.update(step.o); r.Files != step.files || int(r.End) != step.end || int(r.Waiting) != step.waiting {
			t.Fatalf("%+v, want %+v", r, step)
		}
		f.wantRecords(step.end)
	}
}

// An interrupted run may leave a file whose range the next run would not choose.
func TestInterruptedRemainder(t *testing.T) {
	for k, done := 0, false; !done; k += longtest.Short(5, 1) {
		f := newFixture(t, nil)
		f.grow(10)
		dies := f.memory.Requests() + k
		f.memory.Decide = func(n int, _, _ string) storetest.Fate {
			if n >= dies {
				return storetest.Lost
			}
			return storetest.Fine
		}
		_, err := f.try(remainder)
		done, f.memory.Decide = err == nil, nil
		f.grow(10)
		f.update(remainder)
		f.wantRecords(20)
	}
}

// The loser of a race leaves a file that overlaps the winner's. A lock must not keep it in the folder.
func TestOverlappingFileIsRemoved(t *testing.T) {
	run := func(t *testing.T, b bucket.Bucket) {
		f := newFixture(t, b)
		f.grow(20)
		f.update(remainder)
		loser := tier.Table{End: 10}
		check(t, f.tier.Objects("parquet").Put(t.Context(), loser.Key(), []byte("rows again")))
		f.update(remainder)
		f.wantRecords(20)
	}
	t.Run("memory", func(t *testing.T) { run(t, nil) })
	t.Run("locked", func(t *testing.T) {
		o := storetest.Server(t)
		o.LockMode, o.LockDays = "compliance", 1
		b, err := bucket.Open("s3://locked/venue", o)
		check(t, err)
		run(t, b)
	})
}

func TestConcurrentRuns(t *testing.T) {
	f := newFixture(t, nil)
	f.grow(300)
	var runs sync.WaitGroup
	for _, records := range []uint64{45, 70, 100} {
		runs.Go(func() {
			if r, err := f.try(tables.Options{Records: records, Remainder: true}); err != nil || r.End != 300 {
				t.Errorf("files of %d records: %+v, %v", records, r, err)
			}
		})
	}
	runs.Wait()
	f.wantRecords(300)
}

func TestDeletedFile(t *testing.T) {
	f := newFixture(t, nil)
	f.grow(20)
	f.update(remainder)
	list, _, _, err := f.tier.Tables(t.Context())
	check(t, err)
	check(t, f.tier.Objects("parquet").Delete(t.Context(), list[0].Key()))
	other := tables.Options{Parquet: parquet.Options{Columns: []string{"seq"}}}
	if _, err := f.try(other); !errors.Is(err, tier.ErrCorrupt) || !strings.Contains(err.Error(), list[0].Key()) {
		t.Errorf("a file that cannot be reproduced: %v", err)
	}
	f.update(whole)
	f.wantRecords(20)
}

// drop removes the local segment [64, 128) for a reason.
func (f *fixture) drop(reason string) {
	info, err := stream.ReadInfo(f.dir)
	check(f.T, err)
	gap := metafile.Drop{From: 64, To: 128, Reason: reason}
	b, err := metafile.Drops{ID: metafile.FormatID(info.ID)}.Add(gap).Encode()
	check(f.T, errors.Join(err, os.WriteFile(filepath.Join(f.dir, metafile.DropsFile), b, 0o600),
		os.Remove(filepath.Join(f.dir, segment.Name(64)))))
}

func TestUnreadableRecordsAreNotOmitted(t *testing.T) {
	for _, reason := range []string{metafile.ReasonTiered, metafile.ReasonRetention, metafile.ReasonLoss} {
		f := newFixture(t, nil)
		f.grow(200)
		f.drop(reason)
		if r, err := f.try(remainder); !errors.Is(err, stream.ErrDropped) || r.Files != 0 {
			t.Errorf("%s: %+v, %v, want no file and ErrDropped", reason, r, err)
		}
		cache, err := tier.OpenCache(t.TempDir(), 0)
		check(t, err)
		remote := f.tier.NewReader(t.Context(), cache)
		r, err := stream.OpenReaderWith(f.dir, stream.ReadOptions{Remote: remote})
		check(t, err)
		_, err = tables.Update(t.Context(), f.tier, r, remainder)
		check(t, errors.Join(err, r.Close(), remote.Close(), cache.Close()))
		f.wantRecords(200)
	}
}

func TestGapsAreReported(t *testing.T) {
	f := newFixture(t, nil)
	f.grow(200)
	f.drop(metafile.ReasonRetention)
	check(t, os.RemoveAll(filepath.Join(f.dir, "tier")))
	var err error
	f.tier, err = tier.Open(f.dir, new(storetest.Memory), tier.Options{}) // a bucket that never had the segment
	check(t, err)
	f.grow(0)
	r := f.update(remainder)
	if _, rows := f.read("parquet/"); len(rows) != 136 || r.Missing != 64 || len(r.Gaps) != 1 ||
		r.Gaps[0] != (stream.DroppedError{From: 64, To: 128, Reason: metafile.ReasonRetention}) {
		t.Errorf("%d rows, %+v", len(rows), r)
	}
}

func (f *fixture) wantNames(key, want string) {
	f.Helper()
	_, rows := f.read(key)
	var got []string
	for _, row := range rows {
		code := row[0].Int64()
		if b := row[0].Bytes(); len(b) == 9 {
			code = signed(b).Int64()
		}
		got = append(got, fmt.Sprintf("%d=%s", code, row[1].ByteArray()))
	}
	if strings.Join(got, " ") != want {
		f.Errorf("%s has %v, want %s", key, got, want)
	}
}

func TestNames(t *testing.T) {
	f := newFixture(t, nil, schema.Field{Name: "sym_name", Kind: schema.U8},
		schema.Field{Name: "_desk", Kind: schema.U64})
	path := filepath.Join(f.dir, dictionary.File)
	older, err := os.ReadFile(path)
	check(t, err)
	f.learn("_desk", "rates")
	f.learn("sym", "MSFT")
	f.grow(20)
	f.update(remainder)
	f.wantColumns("parquet/", "seq ts ts_ns sym px id venue_ts venue_ts_ns sym_name _desk")
	f.wantColumns("names/sym.parquet", "sym sym_name_")
	f.wantNames("names/field-_desk.parquet", "1=rates")

	// An archive without names gets them although no file is due.
	check(t, f.tier.Objects("names").Delete(t.Context(), "names/sym.parquet"))
	f.update(whole)
	f.wantNames("names/sym.parquet", "1=AAPL 2=Zürich 3=MSFT")

	f.memory.Decide = func(_ int, op, key string) storetest.Fate {
		if strings.EqualFold(op, "put") {
			t.Errorf("%s was written although no name is new", key)
		}
		return storetest.Fine
	}
	f.update(whole)
	check(t, os.WriteFile(path, older, 0o600))
	f.update(whole)
	f.wantNames("names/sym.parquet", "1=AAPL 2=Zürich 3=MSFT")
}

// A field named ts_ns displaces the exact time. Only a folder without older files may get the extra column.
func TestFolderKeepsItsColumns(t *testing.T) {
	const old = "seq ts sym px id venue_ts venue_ts_ns ts_ns"
	for want, hasOldFile := range map[string]bool{old: true, old + " ts_ns_": false} {
		f := newFixture(t, nil, schema.Field{Name: "ts_ns", Kind: schema.U8})
		f.grow(10)
		if hasOldFile {
			b := f.export(parquet.Options{Iceberg: true})
			check(t, f.tier.AddTable(t.Context(), 0, 10, bytes.NewReader(b)))
		}
		f.update(remainder)
		f.grow(10)
		f.update(remainder)
		f.wantRecords(20)
		f.wantColumns("parquet/", want)
	}
}

// export returns all records as one file.
func (f *fixture) export(o parquet.Options) []byte {
	r, err := stream.OpenReader(f.dir)
	check(f.T, err)
	snap, err := r.Snapshot()
	check(f.T, err)
	var b bytes.Buffer
	w, err := parquet.NewWriter(&b, f.schema, o)
	check(f.T, err)
	for batch, err := range snap.Range(0, snap.End()) {
		check(f.T, err)
		check(f.T, w.Write(batch.Segment(), nil))
	}
	check(f.T, errors.Join(w.Close(), snap.Close(), r.Close()))
	return b.Bytes()
}
