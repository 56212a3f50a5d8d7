package codes

import (
	"context"
	"errors"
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

// A Lack is the codes of a field that have no string.
type Lack struct {
	Codes []uint64 // in order
	// IsRolledBack means that the dictionary is older than the records: one of them holds the code that the next string
	// would get, although the field had strings before that record. A number from before the field had strings proves
	// nothing, and neither does any other code.
	IsRolledBack bool
}

// Unnamed returns, by field, the codes of local records that have no string: those beyond the dictionary,
// and those that it only reserves. load is called after the snapshot is taken, because a running writer saves a string
// before its records.
func Unnamed(ctx context.Context, dir string, fields []string,
	load func(stream.Info) (Strings, error)) (map[string]Lack, error) {
	found := map[string]Lack{}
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
			lack := Lack{Codes: unnamed}
			if slices.Contains(unnamed, uint64(d.Len(field))+1) {
				if lack.IsRolledBack, err = followsStrings(snap, d, field, index); err != nil {
					return err
				}
			}
			if len(unnamed) > 0 {
				found[snap.Schema().Field(index).Name] = lack
			}
		}
		return nil
	})
	return found, err
}

// followsStrings reports whether a record holds the field's next code, after one that holds a string. A string never
// gets a code that a record holds already, so the field had strings from then on.
func followsStrings(snap *stream.Snapshot, d Strings, field string, index int) (isFound bool, _ error) {
	next := uint64(d.Len(field)) + 1
	hadStrings := next == 1 // stream.json says that it had some
	for p, err := range snap.Parts(0, snap.End()) {
		if err == nil {
			err = eachValue(p, index, func(code uint64) {
				if !hadStrings {
					_, hadStrings = d.Text(field, code)
				}
				isFound = isFound || (hadStrings && code == next)
			})
		}
		if isFound || (err != nil && !errors.Is(err, stream.ErrDropped)) {
			return isFound, err
		}
	}
	return false, nil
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
