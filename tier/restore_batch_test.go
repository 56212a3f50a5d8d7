package tier

import (
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/stream"
)

// TestRestoreInsideBatch: a restore says how many of its last records belong to a batch that it has only in part.
func TestRestoreInsideBatch(t *testing.T) {
	for _, c := range []struct {
		batches   []int
		end, open uint64
	}{{[]int{4, 4, 4}, 8, 0}, {[]int{8, 11}, 13, 5}, {[]int{11}, 6, 6}} { // only a large batch spans segments
		m, dir := new(storetest.Memory), newStream(t, 0)
		s, err := stream.Open(dir, stream.OpenOptions{})
		noError(t, err)
		for i, batch := range c.batches {
			_, _, err := s.AppendOnce(stream.ProducerID{1}, uint64(i+1), make([]byte, batch*fills.Width()))
			noError(t, err)
		}
		noError(t, s.Close())
		tr := openTier(t, dir, m, Options{})
		_, err = tr.Upload(t.Context())
		noError(t, err)
		r, err := Restore(t.Context(), m, tr.id(), filepath.Join(t.TempDir(), "restored"), Options{})
		if err != nil || uint64(r.End) != c.end || r.OpenBatch != c.open {
			t.Errorf("%+v: %+v, %v", c, r, err)
		}
	}
}
