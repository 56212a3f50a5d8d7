package dictionary

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/jsonfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// ErrUnverified means that a new value got no code because stored records, which might hold that
// code, could not be read. The error also wraps the cause.
var ErrUnverified = errors.New("cannot verify that the next dictionary code is unused")

// reserveHeld extends a field with placeholders until no stored record holds its next code, and that code
// is not the field's default.
func (d *Dictionary) reserveHeld(field string) error {
	for {
		next := uint64(d.Len(field)) + 1
		held := d.held[field]
		switch {
		case d.dir != "" && !held.Covers(next):
			if err := d.search(field); err != nil {
				return fmt.Errorf("%w: field %s of %s: %w", ErrUnverified, field, d.dir, err)
			}
		case d.dir != "" && held.Held[next], next == d.DefaultCode(field):
			taken := func(text string) bool { return d.t.Fields[field].Find(text) != 0 }
			d.add(field, Entry{Text: metafile.Placeholder(next, taken)})
		default:
			return nil
		}
	}
}

// search finds the codes beyond the dictionary that records hold. Partitions share their codes.
func (d *Dictionary) search(field string) error {
	others, err := otherPartitions(d.dir)
	if err != nil {
		return err
	}
	for _, dir := range others {
		if other, _, err := dictstore.Open(dir, nil, nil); err == nil && other != nil && ownedBy(other, dir) {
			d.catchUp(field, other.Fields[field])
		} // otherwise its records still protect its codes
	}
	next := uint64(d.Len(field)) + 1
	held, err := codes.InDir(d.dir, field, next)
	if err != nil {
		return err
	}
	for _, dir := range others {
		more, err := codes.InDir(dir, field, next)
		if err != nil {
			return err
		}
		held.Merge(more)
	}
	if err := d.checkInPlace(); err != nil {
		return err
	}
	if d.held == nil {
		d.held = map[string]codes.Set{}
	}
	d.held[field] = held
	return nil
}

// catchUp takes the additional entries of a list that begins with the field's own.
func (d *Dictionary) catchUp(field string, list *dictfile.List) {
	if list.Len() <= d.Len(field) {
		return
	}
	own, all := d.t.List(field).Entries(0), list.Entries(0)
	same := func(a, b dictfile.Entry) bool { return a.Text == b.Text }
	if list.Err() == nil && slices.EqualFunc(own, all[:len(own)], same) {
		for _, e := range all[len(own):] {
			d.add(field, Entry(e))
		}
	}
}

func ownedBy(t *dictfile.Table, dir string) bool {
	info, err := stream.ReadInfo(dir)
	return err == nil && metafile.FormatID(info.ID) == t.Stream
}

// otherPartitions returns the directories of the other partitions if dir is a partition.
func otherPartitions(dir string) ([]string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	parent := filepath.Dir(dir)
	var set struct{ Partitions int }
	if _, err := jsonfile.Read(parent, metafile.PartitionsFile, &set); err != nil {
		return nil, err
	}
	var others []string
	member := false
	for i := range set.Partitions {
		other := filepath.Join(parent, fmt.Sprintf("%03d", i))
		if other == dir {
			member = true
		} else {
			others = append(others, other)
		}
	}
	if !member {
		return nil, nil
	}
	return others, nil
}

// HoldsCodes reports whether a stored record has a code beyond the strings of a field. It is false for a dictionary
// that knows no directory.
func (d *Dictionary) HoldsCodes(field string) (bool, error) {
	if d.dir == "" {
		return false, nil
	}
	field = d.keyForChange(field)
	if err := d.search(field); err != nil {
		return false, fmt.Errorf("%w: field %s of %s: %w", ErrUnverified, field, d.dir, err)
	}
	return d.held[field].Any(), nil
}
