package partition

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestGrowKeepsEverySetting(t *testing.T) {
	const tier = `{"url":"file:///archive"}`
	fill, _ := shapes.ByName("fill")
	for tiered := range 2 {
		dir := t.TempDir()
		s := must[*Stream](t)(Create(dir, Options{Partitions: 2, Key: "sym",
			Schema: fill, Capacity: 10, Durability: stream.Os, Layout: segment.Packed, SyncEvery: time.Hour,
			Retention: retention.Policy{KeepRecords: 5}, Journals: 6, AppendTime: true,
			Backlog:  stream.Backlog{Records: 9, Wait: time.Second},
			Meanings: &schema.Meanings{Null: map[string]int64{"px": 0}}}))
		want := must[stream.Info](t)(s.Partition(tiered).Alter(stream.Change{Tier: new(tier)}))
		must[uint64](t)(must[*dictionary.Dictionary](t)(dictionary.Of(s.Partition(0))).Learn(Dir(dir, 0), "sym", "A"))
		c := must[*stream.Consumer](t)(stream.OpenConsumer(Dir(dir, 0), "risk"))
		if err := errors.Join(c.Hold(77), s.Close(), GrowWith(dir, 3, GrowOptions{})); err != nil {
			t.Fatal(err)
		}
		spread := t.TempDir()
		if reports, err := Spread(t.Context(), dir, spread, SpreadOptions{Partitions: 1}); err != nil ||
			reports[0].Info.Tier != tier {
			t.Errorf("Spread: %+v, %v", reports, err)
		}
		r := must[*stream.Reader](t)(stream.OpenReader(Dir(dir, 2)))
		for field, value := range reflect.ValueOf(want).Fields() {
			switch field.Name {
			case "Dir", "ID", "CreatedAt", "Numbered", "History": // not settings
				continue
			case "Evidence": // needs GrowWith
				continue
			case "Compaction": // a compacted set cannot grow
				continue
			}
			got := reflect.ValueOf(r.Info()).FieldByName(field.Name)
			if value.IsZero() || !reflect.DeepEqual(got.Interface(), value.Interface()) {
				t.Errorf("%s is %v, want %v, which must not be zero", field.Name, got, value)
			}
		}
		if list, err := r.Consumers(); err != nil || len(list) != 1 || list[0].Hold != 77 {
			t.Errorf("consumers: %+v, %v", list, err)
		}
		if text, _ := must[*dictionary.Dictionary](t)(dictionarytest.Open(Dir(dir, 2))).Text("sym", 1); text != "A" {
			t.Errorf("code 1 is %q", text)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
