package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/stream"
)

func TestAdoptedCodesAreNotReused(t *testing.T) {
	t.Parallel()
	b := newBench(t, 0)
	root := filepath.Join(b.root, "node0")
	s, err := stream.Create(filepath.Join(root, "orders"), stream.Options{Schema: orders, Capacity: 64})
	requireOK(t, err)
	_, _, err = s.Append(slices.Concat(records(1, 2), records(4, 1), records(7, 1)))
	requireOK(t, errors.Join(err, s.Close()))

	path := filepath.Join(root, "orders", dictionary.File)
	requireOK(t, os.WriteFile(path, []byte("{"), 0o600))
	if _, err := Create(root, Options{Listen: "127.0.0.1:0"}); !errors.Is(err, stream.ErrCorrupt) {
		t.Fatalf("adopting a corrupt dictionary: %v", err)
	}
	requireOK(t, os.Remove(path))

	b.join()
	leader, got := b.leader(), make([]uint64, 5)
	var learners sync.WaitGroup
	for i := range got {
		learners.Go(func() {
			text := fmt.Sprint("S", i)
			codes, err := leader.learn(b.ctx, "orders", "n", text, text)
			if err != nil || len(codes) != 2 || codes[0] != codes[1] {
				t.Errorf("%s: %v, %v", text, codes, err)
				return
			}
			got[i] = codes[0]
		})
	}
	learners.Wait()
	if slices.Sort(got); !slices.Equal(got, []uint64{3, 5, 6, 8, 9}) {
		t.Errorf("codes %v, with 1, 2, 4 and 7 in stored records", got)
	}
}
