package state

import (
	"errors"
	"os"
	"reflect"
	"testing"

	"example.com/ledger/cluster/internal/command"
)

// The checkpoint has one kept.json and the first piece of the next. The entry that follows it has the last piece.
func TestGoldenKept(t *testing.T) {
	checkpoint, err := os.ReadFile("testdata/level18-checkpoint.golden")
	entry, errEntry := os.ReadFile("testdata/level18-entry.golden")
	if err := errors.Join(err, errEntry); err != nil {
		t.Fatal(err)
	}
	s, err := Decode("", checkpoint)
	if err != nil {
		t.Fatal(err)
	}
	orders := s.Stream("orders")
	expect := func(file string, want Carried) {
		t.Helper()
		if string(orders.KeptFile()) != file || !reflect.DeepEqual(orders.Carried, want) {
			t.Errorf("the stream has %q and %+v, want %q and %+v", orders.KeptFile(), orders.Carried, file, want)
		}
	}
	reach := func(covered, seen uint64) Reach {
		return Reach{HasCheckpoints: true, Covered: covered, Seen: map[string]uint64{orders.ID: seen}}
	}
	expect("first file", Carried{Revision: 1, Reach: reach(1, 2), Incoming: []byte("second")})
	for c, err := range command.All(entry) {
		if err != nil {
			t.Fatal(err)
		}
		if o := s.Do(c); o.Err != nil || !o.IsAdvance {
			t.Errorf("the last piece gives %+v", o)
		}
	}
	expect("second file", Carried{Revision: 2, Reach: reach(3, 4)})
}
