package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// An Archive is a tiered stream, or a set of tiered partitions, that other engines read as one table.
// It holds nothing open, and may be used by one goroutine at a time.
type Archive struct {
	set     *[16]byte // nil for a stream
	members []member
}

// A member is the stream or one partition.
type member struct {
	tier    *tier.Tier
	info    stream.Info
	options tier.Options
	reader  *stream.Reader // the caller's, or nil
	err     error          // why it cannot be opened
}

// Open returns the Archive of the stream or set in dir, by its own settings. It sends no request.
// If only some partitions cannot be opened, Update and Tiers return their errors.
func Open(dir string, o tier.Options) (*Archive, error) {
	a, dirs := &Archive{}, []string{dir}
	if isSet, err := partition.Is(dir); isSet && err == nil {
		layout, err := partition.ReadLayout(dir)
		if err == nil {
			dirs, err = partition.Dirs(dir)
		}
		if err != nil {
			return nil, err
		}
		a.set = &layout.ID
	}
	var errs []error
	for _, dir := range dirs {
		m := member{options: o}
		if m.tier, _, m.err = tier.OpenStream(dir, o); m.err == nil {
			m.info, m.err = stream.ReadInfo(dir)
		}
		a.members, errs = append(a.members, m), append(errs, m.err)
	}
	if !slices.Contains(errs, nil) {
		return nil, errors.Join(errs...)
	}
	return a, nil
}

// Of returns the Archive of one stream whose Tier and Reader the caller keeps open.
func Of(t *tier.Tier, r *stream.Reader) *Archive {
	return &Archive{members: []member{{tier: t, info: r.Info(), reader: r}}}
}

// IsSet reports whether the archive is a set of partitions.
func (a *Archive) IsSet() bool { return a.set != nil }

// opened returns the members that could be opened; there is at least one.
func (a *Archive) opened() []member {
	return slices.DeleteFunc(slices.Clone(a.members), func(m member) bool { return m.err != nil })
}

// Schema returns the schema of the records when the archive was opened. For that of the files, see VersionOf.
func (a *Archive) Schema() *schema.Schema { return a.opened()[0].info.Schema }

// Tiers returns the Tier of the stream, or of each partition in order.
func (a *Archive) Tiers() ([]*tier.Tier, error) {
	var tiers []*tier.Tier
	for _, m := range a.members {
		if m.err != nil {
			return nil, fmt.Errorf("a table needs all partitions: %w", m.err)
		}
		tiers = append(tiers, m.tier)
	}
	return tiers, nil
}

// Objects returns a folder below the ID of the stream or set.
func (a *Archive) Objects(folder string) *tier.Objects {
	t := a.opened()[0].tier
	if a.set != nil {
		return t.SetObjects(*a.set, folder)
	}
	return t.Objects(folder)
}

// CheckOwner returns tier.ErrFenced unless this copy may write to Objects.
func (a *Archive) CheckOwner(ctx context.Context) error { return a.opened()[0].tier.CheckOwner(ctx) }

// read calls f with a snapshot in the schema s that includes the bucket's records.
func (m member) read(ctx context.Context, s *schema.Schema, f func(*stream.Snapshot) error) (err error) {
	r := m.reader
	if r == nil {
		remote := tier.NewRemote(ctx, m.info.Dir, m.options)
		defer func() { err = errors.Join(err, remote.Close()) }()
		if r, err = stream.OpenReaderWith(m.info.Dir, stream.ReadOptions{Remote: remote}); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, r.Close()) }()
	}
	view, err := r.WithSchema(s)
	if err != nil {
		return err
	}
	snap, err := view.Snapshot()
	if err != nil {
		return err
	}
	return errors.Join(f(snap), snap.Close())
}
