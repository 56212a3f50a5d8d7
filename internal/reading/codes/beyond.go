package codes

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/stream"
)

// Beyond returns, by field, the codes of local records that follow the last entry of the dictionary, in order.
// lengths loads the number of entries of each field. It is called after the snapshot is taken, because a running
// writer saves a string before its records.
func Beyond(ctx context.Context, dir string,
	lengths func(stream.Info) (map[string]int, error)) (map[string][]uint64, error) {
	found := map[string][]uint64{}
	err := withSnapshot(ctx, dir, nil, func(info stream.Info, snap *stream.Snapshot) error {
		entries, err := lengths(info)
		if err != nil {
			return err
		}
		for field, n := range entries {
			index, ok := snap.Versions().Index(snap.Schema(), field)
			if !ok {
				continue
			}
			set := newSet(uint64(n) + 1)
			if _, err := set.search(snap, index, 0, snap.End()); err != nil {
				return err
			}
			initial, _ := snap.Versions().Default(field)
			delete(set.Held, uint64(initial))
			if len(set.Held) > 0 {
				found[snap.Schema().Field(index).Name] = slices.Sorted(maps.Keys(set.Held))
			}
		}
		return nil
	})
	return found, err
}
