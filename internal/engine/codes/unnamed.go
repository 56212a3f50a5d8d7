package codes

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/stream"
)

// Strings is the part of a dictionary that Unnamed reads.
type Strings interface {
	Len(field string) int
	Text(field string, code uint64) (string, bool)
	Err() error
}

// Unnamed returns, by field and in order, the codes of local records that have no string: those beyond the dictionary,
// and those that it only reserves. load is called after the snapshot is taken, because a running writer saves a string
// before its records.
func Unnamed(ctx context.Context, dir string, fields []string,
	load func(stream.Info) (Strings, error)) (map[string][]uint64, error) {
	found := map[string][]uint64{}
	err := withSnapshot(ctx, dir, nil, func(info stream.Info, snap *stream.Snapshot) error {
		d, err := load(info)
		if err != nil {
			return err
		}
		for _, field := range fields {
			index, ok := snap.Versions().Index(snap.Schema(), field)
			if !ok {
				continue
			}
			unnamed, err := unnamedIn(snap, d, field, index)
			if err != nil {
				return err
			}
			if len(unnamed) > 0 {
				found[snap.Schema().Field(index).Name] = unnamed
			}
		}
		return nil
	})
	return found, err
}

// unnamedIn searches only from codes without a string, so the bounds of the segments suffice for a whole dictionary.
func unnamedIn(snap *stream.Snapshot, d Strings, field string, index int) (unnamed []uint64, _ error) {
	initial, _ := snap.Versions().Default(field)
	known := func(code uint64) bool {
		_, named := d.Text(field, code)
		return named || code == uint64(initial)
	}
	last := uint64(d.Len(field))
	for code := uint64(1); code <= last+1; code++ {
		if code <= last && known(code) {
			continue
		}
		set := newSet(code)
		if _, err := set.search(snap, index, 0, snap.End()); err != nil {
			return nil, err
		}
		held := slices.Sorted(maps.Keys(set.Held))
		unnamed = append(unnamed, slices.DeleteFunc(held, known)...)
		code = set.To - 1
	}
	return unnamed, d.Err()
}
