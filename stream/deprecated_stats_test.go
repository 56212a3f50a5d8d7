package stream

import "testing"

// TestStatsCounters: programs of both releases reach the same counters, directly or through SinceOpen.
func TestStatsCounters(t *testing.T) {
	var st Stats
	st.Appends, st.Appended, st.Syncs, st.Waits, st.Rolls, st.Seals, st.SealErrors = 1, 2, 3, 4, 5, 6, 7
	want := SinceOpen{Appends: 1, Appended: 2, Syncs: 3, Waits: 4, Rolls: 5, Seals: 6, SealErrors: 7}
	if st.SinceOpen != want {
		t.Errorf("got %+v, want %+v", st.SinceOpen, want)
	}
}
