package iceberg

import (
	"testing"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestLaterNullMakesAColumnOptional(t *testing.T) {
	f := newFixture(t)
	before := f.table().CurrentSnapshot().SnapshotID
	meanings := &schema.Meanings{Null: map[string]int64{"side": 1}}
	_, err := stream.Alter(f.dir, stream.Change{Meanings: meanings}, stream.OpenOptions{})
	check(t, err)
	f.grow()
	_, err = Update(t.Context(), f.tier, fills, "fills")
	check(t, err)
	if side, _ := f.table().Schema().FindFieldByName("side"); side.Required || f.table().SnapshotByID(before) == nil {
		t.Errorf("the table has the column %v, and the snapshots %v", side, snapshotIDs(f.table()))
	}
	_, records, err := f.table().Scan(table.WithSelectedFields("side")).ToArrowRecords(t.Context())
	check(t, err)
	nulls := 0
	for rec, err := range records {
		check(t, err)
		nulls += rec.Column(0).NullN()
	}
	if nulls != 128 {
		t.Errorf("%d sides are null, want half of the 256 new ones", nulls)
	}
}

// Otherwise each update would replace a schema in which another engine has set identifier fields.
func TestOptionalColumnsKeepTheIdentifierFields(t *testing.T) {
	s := iceberg.NewSchemaWithIdentifiers(0, []int{1}, schemaOf(fills, false).Fields()...)
	if got := withOptional(s, nil); !got.Equals(s) {
		t.Errorf("the identifier fields are %v, want %v", got.IdentifierFieldIDs, s.IdentifierFieldIDs)
	}
}
