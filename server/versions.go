package server

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/host"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// useSchema makes the handle append and read in a version of the stream's schema. Call it before the
// handle is shared. Without it the version is the newest at the time when the Registry opened the stream,
// and if there were several then, Append fails with stream.ErrSchemaChanged. The error is
// stream.ErrSchemaMismatch.
func (h *Handle) useSchema(version *schema.Schema) error {
	if !h.assumed && h.Schema().Equal(version) {
		return nil
	}
	return h.registry.confirmVersion(h.Name(), func() error {
		view, err := host.InVersion(h.entry.view, version)
		if err == nil {
			h.View, h.assumed = view.(View), false
			h.writer = h.registry.mode.writer(h)
		}
		return err
	})
}

// acquireIn is AcquireID in a version of the schema.
func (r *Registry) acquireIn(ctx context.Context, name string, id [16]byte, version *schema.Schema) (*Handle, error) {
	for retried := false; ; retried = true {
		h, err := r.AcquireID(ctx, name, id)
		if err != nil || version == nil {
			return h, err
		}
		if err = h.useSchema(version); err == nil {
			return h, nil
		}
		if h.Release(); retried || !errors.Is(err, stream.ErrClosed) {
			return nil, err
		}
	}
}

// taggedVersion returns the schema that a wire client names, which is version 1 without a tag.
func taggedVersion(name string, h *schema.History, id [16]byte, tag *uint32) (*schema.Schema, error) {
	if tag == nil {
		return h.Version(1).Schema, nil
	}
	if s, _ := h.FindTag(id, *tag); s != nil {
		return s, nil
	}
	return nil, fmt.Errorf("%w: %s has schema %q, and no version with the tag %08x", stream.ErrSchemaMismatch,
		name, h.Newest().Schema, *tag)
}

// confirmVersion calls find, which selects a version of a stream's schema. If there is none, a cluster's
// node catches up and calls it again.
func (r *Registry) confirmVersion(name string, find func() error) error {
	err := find()
	if !errors.Is(err, stream.ErrSchemaMismatch) {
		return err
	}
	if err := r.mode.recheck(name, err); err != nil {
		return err
	}
	return find()
}

// selectVersion fixes the version of a new wire handle.
func (o *opened) selectVersion(h *Handle, tag *uint32) error {
	return h.registry.confirmVersion(o.name, func() (err error) {
		if o.schema, err = taggedVersion(o.name, h.Settings().Versions(), o.id, tag); err != nil {
			return err
		}
		return h.useSchema(o.schema)
	})
}

// open opens the stream of a call, in the version that it names.
func (x *call) open(ctx context.Context, o store.OpenOptions) (s *store.Stream, err error) {
	registry := x.conn.server.registry
	err = registry.confirmVersion(x.Name, func() error {
		newest, err := registry.OpenID(ctx, x.conn.who, x.Name, x.ID, o)
		if err != nil {
			return err
		}
		version, err := taggedVersion(x.Name, newest.Versions(), newest.ID(), x.SchemaTag)
		if err == nil {
			s, err = newest.WithSchema(version)
		}
		return err
	})
	return s, err
}
