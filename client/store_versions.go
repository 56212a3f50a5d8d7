package client

import (
	"cmp"
	"context"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Versions implements store.Driver.
func (d *driver) Versions() *schema.History { return d.history }

// historyOf returns the history in the response to OpOpen, or nil if that is malformed.
func historyOf(o wirecall.Opened) *schema.History {
	if o.History == nil && o.Schema != nil {
		o.History = schema.NewHistory(o.Schema)
	}
	if o.History == nil {
		return nil
	}
	return o.History.WithMeanings(o.Meanings)
}

// lacksVersion reports whether the caller names a version that the response to OpOpen does not have.
func lacksVersion(o wirecall.Opened, version *schema.Schema) bool {
	if version == nil || historyOf(o) == nil {
		return false
	}
	_, n := historyOf(o).Find(version)
	return n == 0
}

// schemaTag returns the tag that names the driver's version in a call, or nil for version 1.
func (d *driver) schemaTag(id [16]byte) *uint32 {
	if d.history.Len() == 1 || d.schema.Equal(d.history.Version(1).Schema) {
		return nil
	}
	return new(d.schema.Tag(id))
}

// currentVersions asks for the history of a plain stream or one partition.
func (s source) currentVersions(ctx context.Context) (*schema.History, error) {
	var d wirecall.Description
	err := s.d.attempt(ctx, func(l *link) error {
		d = wirecall.Description{}
		return l.invoke(ctx, s.read(wirecall.OpDescribe.Name), into(&d))
	})
	if err != nil {
		return nil, err
	}
	meanings := s.d.history.Meanings().Newest(d.Config.Meanings)
	return cmp.Or(d.Config.History, s.d.history).WithMeanings(meanings), nil
}

// WithSchema implements store.Driver.
func (d *driver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return d.inVersion(h, s)
}

// inVersion returns the driver of a version. Each has its own, because a wire handle has one version.
func (d *driver) inVersion(h *schema.History, s *schema.Schema) *driver {
	root := d.root
	root.mu.Lock()
	view := root.views[s.String()]
	if view == nil {
		view = &driver{backend: d.backend, name: d.name, schema: s, history: h, stale: d.stale, root: root,
			ctx: d.ctx, cancel: d.cancel}
		view.To = view
		view.codes.link = d.codes.lastLink()
		root.views[s.String()] = view
	}
	root.mu.Unlock()
	d.mu.Lock()
	opened := d.opened
	d.mu.Unlock()
	view.addParts(opened)
	return view
}

// AlterSchema implements store.Driver.
func (d *driver) AlterSchema(ctx context.Context, c stream.Change) (store.Config, error) {
	config, err := wirecall.OpAlter.Send(ctx, d, wirecall.Request{Change: c})
	if err == nil && c.Capacity != nil {
		for _, p := range d.members() {
			p.setBatchMax(2 * config.Capacity)
		}
	}
	return config, err
}
