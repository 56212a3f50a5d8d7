package host

import (
	"context"
	"fmt"
	"path/filepath"
	"reflect"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// GrowSet runs grow for the set in dir. If the set has tamper evidence, that needs an authorized key:
// the new partitions get evidence too, and the old ones sign the new count.
func (d *Driver) GrowSet(ctx context.Context, dir string, o evidence.Options,
	grow func(partition.GrowOptions) error) error {
	run := func(index int, do string) error {
		_, err := log{d: d, index: index}.Evidence(ctx, evidencecall.Request{Do: do})
		return err
	}
	info, err := stream.ReadInfo(partition.Dir(dir, 0))
	switch {
	case err != nil || !info.Evidence: // grow reports the error
		return grow(partition.GrowOptions{})
	case len(o.Keys) == 0:
		return fmt.Errorf("%s: %w", dir, stream.ErrNoSigner)
	}
	if err := run(0, evidencecall.Checkpoint); err != nil {
		return err
	}
	enable := func(s *stream.Stream) error {
		_, err := evidence.Enable(ctx, s, o)
		return err
	}
	if err := grow(partition.GrowOptions{EnableEvidence: enable}); err != nil {
		return err
	}
	err = d.Refresh(ctx)
	for i := 0; err == nil && i < d.Layout().Partitions; i++ {
		err = run(i, evidencecall.Init)
	}
	if err != nil {
		return fmt.Errorf("the partitions were added, but not all have signed the new count; repeat the change: %w",
			err)
	}
	return nil
}

// AlterSet makes a change that has a Schema to the partitions in dir. The first
// partition gets the schema and the settings in one step, so a refusal of either changes nothing.
func (d *Driver) AlterSet(ctx context.Context, dir string, c stream.Change) error {
	alter := func(index int, c stream.Change) error {
		if err := d.Refresh(ctx); err != nil {
			return err
		}
		_, err := log{d: d, index: index}.alter(ctx, c)
		return err
	}
	if c.Meanings != nil {
		var err error
		if c.Meanings, err = nextMeanings(dir, c.Meanings); err != nil {
			return err
		}
	}
	settings := c
	settings.Schema = nil
	err := partition.ChangeSchema(dir, *c.Schema, func(index int, step schema.Change) error {
		if index == 0 && reflect.DeepEqual(step, *c.Schema) {
			return alter(index, c)
		}
		return alter(index, stream.Change{Schema: &step, NoState: c.NoState})
	})
	if err != nil || settings == (stream.Change{}) {
		return err
	}
	layout, err := partition.ReadLayout(dir)
	for i := 0; err == nil && i < layout.Partitions; i++ {
		if err = alter(i, settings); err != nil {
			err = fmt.Errorf("the settings have not changed from partition %d on: %w", i, err)
		}
	}
	return err
}

// nextMeanings returns m with a revision that no partition in dir has with other meanings. Each partition
// would otherwise count from its own revision, and those differ after an interrupted change.
func nextMeanings(dir string, m *schema.Meanings) (*schema.Meanings, error) {
	h, err := partition.Versions(dir)
	if err != nil {
		return nil, err
	}
	m = m.Clone()
	if stated, err := roles.State(h, m); err == nil && stated != nil {
		return stated, nil
	}
	// They may name a field that the same change adds. The first partition refuses them if they are invalid.
	m.Revision = h.Meanings().Clone().Revision + 1
	return m, nil
}

// CheckChange implements Holder. A program may have opened one partition of a set by its path.
func (d *held) CheckChange(index int, c stream.Change) error {
	dir := d.members()[index].info.Dir
	if c.Tier != nil {
		if err := d.backend.checkTier(dir, *c.Tier); err != nil {
			return err
		}
	}
	shared := roles.SharedSetting(c.Schema, c.Meanings)
	if shared == "" {
		return nil
	}
	path, err := filepath.EvalSymlinks(dir)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return err
	}
	for _, set := range []string{filepath.Dir(path), filepath.Join(dir, "..")} {
		if exists(set, partition.SettingsFile) {
			return fmt.Errorf("%w: %s is one partition; change the %s of the whole set %s",
				stream.ErrOption, dir, shared, set)
		}
	}
	return nil
}
