package host

import (
	"context"
	"fmt"
	"path/filepath"
	"reflect"
	"sync/atomic"

	"example.com/ledger/control"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A handle is one user's view of a shared driver, in one version of the schema.
type handle struct {
	*driver
	history *schema.History
	schema  *schema.Schema
}

// newHandle returns a handle in the newest version.
func newHandle(d *driver) *handle {
	var histories []*schema.History
	for _, l := range d.logs() {
		histories = append(histories, l.latest().Versions())
	}
	h := store.CommonVersions(histories...)
	return &handle{driver: d, history: h, schema: h.Newest().Schema}
}

// Schema implements store.Driver.
func (h *handle) Schema() *schema.Schema { return h.schema }

// Versions implements store.Driver.
func (h *handle) Versions() *schema.History { return h.history }

// WithSchema implements store.Driver.
func (h *handle) WithSchema(history *schema.History, s *schema.Schema) store.Driver {
	return &handle{driver: h.driver, history: history, schema: s}
}

// Log implements store.Driver.
func (h *handle) Log(index int) store.Log { return versionedLog{h.logs()[index], h} }

// Source implements store.Driver.
func (h *handle) Source() report.Source { return source{d: h.driver, of: h} }

// A versionedLog is a log that appends and reads in one version.
type versionedLog struct {
	*log
	of *handle
}

// InVersion returns a writer or reader in the version s of its schema.
func InVersion(v View, s *schema.Schema) (View, error) {
	if w, ok := v.(*stream.Stream); ok {
		return w.WithSchema(s)
	}
	return v.(*stream.Reader).WithSchema(s)
}

// A versionCache keeps the last result of InVersion. The zero value is ready.
type versionCache struct{ last atomic.Pointer[versionedView] }

type versionedView struct {
	base, view View
	schema     *schema.Schema
}

func (c *versionCache) get(base View, s *schema.Schema) (View, error) {
	if last := c.last.Load(); last != nil && last.base == base && (last.schema == s || last.schema.Equal(s)) {
		return last.view, nil
	}
	view, err := InVersion(base, s)
	if err != nil {
		return nil, err
	}
	c.last.Store(&versionedView{base, view, s})
	return view, nil
}

// AlterSchema implements store.Driver.
func (d *driver) AlterSchema(ctx context.Context, c stream.Change) (store.Config, error) {
	if err := d.Refresh(ctx); err != nil {
		return store.Config{}, err
	}
	for i, l := range d.logs() { // no partition may get a change that the writer of another cannot make
		if err := l.maintain(ctx, (*control.Stream).CheckSchemaChanges); err != nil {
			return store.Config{}, fmt.Errorf("partition %d: %w", i, err)
		}
	}
	err := AlterSet(d.dir, c, func(index int, c stream.Change) error {
		if err := d.Refresh(ctx); err != nil {
			return err
		}
		_, err := d.logs()[index].alter(ctx, c)
		return err
	})
	if err != nil {
		return store.Config{}, err
	}
	info, err := d.logs()[0].current()
	return store.ConfigOf(info), err
}

// AlterSet makes a change that has a Schema to the partitions in dir, by calling alter for each. The first
// partition gets the schema and the settings in one step, so a refusal of either changes nothing.
func AlterSet(dir string, c stream.Change, alter func(index int, c stream.Change) error) error {
	settings := c
	settings.Schema = nil
	err := partition.ChangeSchema(dir, *c.Schema, func(index int, step schema.Change) error {
		if index == 0 && reflect.DeepEqual(step, *c.Schema) {
			return alter(index, c)
		}
		return alter(index, stream.Change{Schema: &step})
	})
	if err != nil || settings == (stream.Change{}) {
		return err
	}
	layout, err := partition.ReadLayout(dir)
	for i := 0; err == nil && i < layout.Partitions; i++ {
		if err = alter(i, settings); err != nil {
			err = fmt.Errorf("the schema has changed, but not the settings from partition %d on: %w", i, err)
		}
	}
	return err
}

// refusePartition returns an error if dir is the directory of one partition of a set.
func refusePartition(dir string) error {
	path, err := filepath.EvalSymlinks(dir)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return err
	}
	for _, set := range []string{filepath.Dir(path), filepath.Join(dir, "..")} {
		if exists(set, partition.SettingsFile) {
			return fmt.Errorf("%w: %s is one partition; change the schema of the whole set %s",
				stream.ErrOption, dir, set)
		}
	}
	return nil
}
