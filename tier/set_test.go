package tier

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A host that has only one partition open records the set in its first background turn.
func TestHostRecordsSet(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	set, err := partition.Create(dir,
		partition.Options{Schema: fills, Capacity: 8, Partitions: 2, Key: "qty"})
	if err != nil {
		t.Fatal(err)
	}
	s := set.Partition(1)
	_, err = s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}.String())})
	h, herr := newHost(s, nil, Options{}, 0)
	if err != nil || herr != nil {
		t.Fatal(err, herr)
	}
	if err := errors.Join(h.turn(), h.Close(), set.Close()); err != nil {
		t.Fatal(err)
	}
	list, err := Streams(t.Context(), h.t.store.b, Options{})
	sets := Sets(list)
	if err != nil || len(sets) != 1 || sets[0].Name != "fills" || sets[0].Layout.Key != "qty" ||
		sets[0].Layout.Partitions != 2 || sets[0].Members[0].Set.Index != 1 {
		t.Errorf("%+v, %v", sets, err)
	}
}
