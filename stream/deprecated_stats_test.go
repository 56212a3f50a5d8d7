package stream

import (
	"encoding/json"
	"strings"
	"testing"

	"example.com/ledger/internal/disk/sim"
)

func TestDeprecatedCounters(t *testing.T) {
	sch := small(t)
	s := must[*Stream](t)(createOn(sim.New().FS(), "/s", Options{Schema: sch, Capacity: 4}))
	defer s.Close()
	if _, _, err := s.Append(recs(sch, 0, 3)); err != nil {
		t.Fatal(err)
	}
	if st := must[Stats](t)(s.Stats()); st.Appends != 1 || st.Appended != 3 || st.SinceOpen.Appended != 3 {
		t.Errorf("after one batch of 3 records: %+v", st)
	}
}

func TestDeprecatedCountersInJSON(t *testing.T) {
	const tail = `"Tier":null,"Appends":1,"Appended":2,"Syncs":3,"FileSyncs":4,"DirSyncs":5,"Waits":6,` +
		`"ConsumerWaits":7,"Unread":8,"Rolls":9,"Seals":10,"SealErrors":11,` +
		`"Sealing":12,"Snapshots":13,"Leaked":14,"Poisoned":true}`
	var st Stats
	if err := json.Unmarshal([]byte("{"+tail), &st); err != nil {
		t.Fatal(err)
	}
	got := [...]uint64{st.Appends, st.Appended, st.Syncs, st.Waits, st.Rolls, st.Seals, st.SealErrors}
	if want := [...]uint64{1, 2, 3, 6, 9, 10, 11}; got != want {
		t.Errorf("decoded %v, want %v", got, want)
	}
	if b := must[[]byte](t)(json.Marshal(st)); !strings.HasSuffix(string(b), tail) {
		t.Errorf("encoded %s, want it to end with %s", b, tail)
	}
}
