package partition_test

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

type quoteV1 struct {
	Seq  uint64
	TS   int64
	Size int16
	Sym  int16
	_    [4]byte
}

type quoteV2 struct {
	Seq    uint64
	TS     int64
	Size   int64
	Ticker int32
	Fee    uint32
}

// quoteChange moves, widens and renames the key.
var quoteChange = schema.Change{
	Widen:  []schema.Field{{Name: "size", Kind: schema.I64}, {Name: "sym", Kind: schema.I32}},
	Rename: []schema.Rename{{From: "sym", To: "ticker"}},
	Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.U32}, Default: 7}},
}

func createQuotes(t *testing.T) (*partition.Stream, string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "quotes")
	s, err := partition.Create(dir, partition.Options{Partitions: 3, Key: "sym",
		Schema: evolved.Schema(t, "size:i16", "sym:i16"), Capacity: 16})
	evolved.Must(t, err)
	return s, dir
}

// appendBoth appends the keys -5 to 4 in version 1 and, if the set has it, in version 2.
func appendBoth(t *testing.T, s *partition.Stream) {
	t.Helper()
	for key := int16(-5); key < 5; key++ {
		evolved.Must(t, appendAs(s, quoteV1{Sym: key}))
		if s.Partition(0).Info().Versions().Len() > 1 {
			evolved.Must(t, appendAs(s, quoteV2{Ticker: int32(key), Fee: 7}))
		}
	}
}

// appendAs appends a record in the version that has its layout.
func appendAs[T any](s *partition.Stream, quote T) error {
	version, err := stream.SchemaFor[T](s.Partition(0).Info().Versions(), nil)
	if err != nil {
		return err
	}
	view, err := s.WithSchema(version)
	if err != nil {
		return err
	}
	record, err := binary.Append(nil, binary.LittleEndian, quote)
	if err != nil {
		return err
	}
	_, err = view.Append(record)
	return err
}

func checkQuotes(t *testing.T, dir string, want int) {
	t.Helper()
	r, err := partition.OpenReader(dir)
	evolved.Must(t, err)
	defer func() { evolved.Must(t, r.Close()) }()
	snap, err := r.Snapshot()
	evolved.Must(t, err)
	defer func() { evolved.Must(t, snap.Close()) }()
	for e, err := range snap.Records() {
		evolved.Must(t, err)
		q, err := stream.RecordOf[quoteV2](r.Schema(), e.Record)
		if want--; err != nil || q.Fee != 7 || e.Partition != partition.Of(uint64(q.Ticker), 3) {
			t.Fatalf("%v: %+v, %v", e.ID, q, err)
		}
	}
	if want != 0 {
		t.Fatalf("%d records are missing", want)
	}
}

func TestKeysKeepTheirPartitionAcrossAChange(t *testing.T) {
	s, dir := createQuotes(t)
	appendBoth(t, s)
	_, err := s.AlterSchema(quoteChange)
	evolved.Must(t, err)
	appendBoth(t, s)
	_, err = s.AlterSchema(schema.Change{Retire: []string{"ticker"}})
	if !errors.Is(err, partition.ErrKey) || !errors.Is(err, schema.ErrNeedsMigration) {
		t.Errorf("retiring the key: %v", err)
	}
	evolved.Must(t, s.Close())
	checkQuotes(t, dir, 30)

	_, err = partition.Migrate(t.Context(), dir, dir+"2", migrate.Options{})
	evolved.Must(t, err)
	copied, err := partition.Open(dir+"2", partition.OpenOptions{})
	evolved.Must(t, err)
	evolved.Must(t, copied.Close())
	checkQuotes(t, dir+"2", 30)

	evolved.Must(t, partition.GrowWith(dir, 4, partition.GrowOptions{}))
	if h, err := partition.Versions(dir); err != nil || h.Len() != 2 {
		t.Fatalf("after Grow: %v", err)
	}
}

func TestOpenFinishesAnInterruptedChange(t *testing.T) {
	s, dir := createQuotes(t)
	appendBoth(t, s)
	interrupted := errors.New("interrupted")
	err := partition.ChangeSchema(dir, quoteChange, func(i int, c schema.Change) error {
		if i == 2 {
			return interrupted
		}
		_, err := s.Partition(i).Alter(stream.Change{Schema: &c})
		return err
	})
	if !errors.Is(err, interrupted) {
		t.Fatal(err)
	}
	evolved.Must(t, s.Close())
	r, err := partition.OpenReader(dir)
	evolved.Must(t, err)
	if !r.Schema().Equal(s.Schema()) {
		t.Errorf("a reader uses %v, which not all partitions have", r.Schema())
	}
	evolved.Must(t, r.Close())
	s, err = partition.Open(dir, partition.OpenOptions{})
	evolved.Must(t, err)
	appendBoth(t, s)
	evolved.Must(t, s.Close())
	checkQuotes(t, dir, 30)
}
