package client

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// TestSpan: the range of numbers that a range of times needs has all its records and all that is
// gone, and not one record more. A list of the records' times says what that is.
func TestSpan(t *testing.T) {
	const capacity, count, lost = 16, 16*12 + 5, 16 * 4 // the fifth segment is gone
	root := t.TempDir()
	dir := filepath.Join(root, "a")
	st, err := stream.Create(dir, stream.Options{Schema: shapes.FillSchema(), Capacity: capacity, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	at, recs := make([]int64, count), rows(st.Schema(), 0, count)
	for i := range at {
		at[i] = int64(i + random.IntN(20)) // not quite in order
		binary.LittleEndian.PutUint64(recs[i*st.Schema().Width()+8:], uint64(at[i]))
	}
	for ; len(recs) > 0; recs = recs[min(len(recs), st.Schema().Width()):] {
		if _, _, err := st.Append(recs[:st.Schema().Width()]); err != nil {
			t.Fatal(err)
		}
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	drops, err := metafile.Drops{ID: metafile.FormatID(st.Info().ID)}.Add(metafile.Drop{From: lost,
		To: lost + capacity, Reason: metafile.ReasonLoss, At: time.Now().UTC()}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, segment.Name(lost))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, metafile.DropsFile), drops, 0o640); err != nil {
		t.Fatal(err)
	}
	s := openWriter(t, newHost(t, root, server.Options{}).dial(Options{}), "a")
	for range 300 {
		from, to := random.Uint64N(count), random.Uint64N(count+10)
		since := random.Int64N(count + 20)
		until := since + random.Int64N(60)
		if random.IntN(4) == 0 {
			until = math.MaxInt64
		}
		first, end := from, from
		for i := from; i < min(to, count); i++ {
			if i >= lost && i < lost+capacity || at[i] >= since && at[i] < until {
				if first == end {
					first = i
				}
				end = i + 1
			}
		}
		if first == end {
			first, end = to, to
		}
		if from >= to {
			continue
		}
		r := store.ScanRequest{Since: &since, Until: &until}
		a, b, err := s.withinTimes(t.Context(), stream.Seq(from), stream.Seq(to), r)
		if err != nil || a != stream.Seq(first) || b != stream.Seq(end) {
			t.Fatalf("records [%d, %d) at [%d, %d): [%d, %d), %v, want [%d, %d)", from, to, since, until, a, b, err, first, end)
		}
	}
}
