package cluster

import (
	"context"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// AlterSchema adds a version to the schema of a stream, or of all partitions of a set, with one log entry.
// No record is rewritten, and appends in earlier versions remain valid: see AppendOptions.Schema. When it
// returns nil this node's streams have the version. Repeating the newest change does nothing, so it is safe
// to retry after ErrUnknown.
//
// Errors: ErrNotLeader, ErrBusy, ErrUnknown, stream.ErrNotFound, ErrLevel until the cluster is upgraded,
// and stream.ErrOption together with an error of schema.History.With or partition.ErrKey.
func (n *Node) AlterSchema(ctx context.Context, name string, c schema.Change) error {
	return n.Pin(name, [16]byte{}).AlterSchema(ctx, c)
}

// AlterSchema is Node.AlterSchema for this stream or set only.
func (p Pinned) AlterSchema(ctx context.Context, c schema.Change) error {
	return p.AlterSchemaWith(ctx, c, AlterOptions{})
}

// AlterOptions are settings that change together with a schema. What is nil stays as it is.
type AlterOptions struct {
	Capacity  *int              // see Node.Alter
	Retention *retention.Policy // see Node.SetRetention
	Meanings  *schema.Meanings  // see stream.Change; they need format level 15
	NoState   bool              // see Node.EraseState, which comes first
	Principal string            // see Node.Alter
}

// AlterSchemaWith is AlterSchema with settings in the same log entry, so that all of it happens or nothing.
func (p Pinned) AlterSchemaWith(ctx context.Context, c schema.Change, o AlterOptions) error {
	if o.Retention != nil {
		if err := CheckRetention(*o.Retention); err != nil {
			return err
		}
	}
	n := p.n
	e, l, err := n.lookup(ctx, p.name)
	if err != nil {
		return err
	}
	if set, _, member := partition.SplitName(p.name); member {
		return fmt.Errorf("%w: all partitions have one schema; alter the set %s", stream.ErrOption, set)
	}
	for _, err := range []error{p.checkShared(l.id, l.set), n.room(),
		n.requireLevel(ctx, state.LevelChanges, "schema changes")} {
		if err != nil {
			return err
		}
	}
	if metafile.ExtendedChange(&c) {
		if err := n.requireLevel(ctx, state.LevelExtended, metafile.ExtendedFields); err != nil {
			return err
		}
	}
	if o.Meanings != nil {
		level, what := state.LevelToState(o.Meanings)
		if err := n.requireLevel(ctx, level, what); err != nil {
			return err
		}
	}
	change := stream.Change{Schema: &c, Capacity: o.Capacity, Retention: o.Retention, Meanings: o.Meanings,
		NoState: o.NoState}
	if err := n.alterState(ctx, e, l, p.name, o.Principal, change); err != nil {
		return err
	}
	err = e.keepers.alter(ctx, p.name, o.Principal, change,
		command.Command{Kind: command.AlterSchema, Stream: l.number},
		state.NewSchema{Change: c, Capacity: o.Capacity, Retention: o.Retention, Meanings: o.Meanings})
	if err != nil {
		return err
	}
	// The answer precedes the checkpoint, and the files change after that.
	if err := n.look(ctx, func(*state.State) error { return nil }); err != nil {
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	}
	return nil
}

// Versions returns the schema history of a stream or a set, as far as this node has applied the log. For a
// set, the versions start where they do in partition 0. Errors: stream.ErrNotFound, ctx's.
func (n *Node) Versions(ctx context.Context, name string) (*schema.History, error) {
	return n.Pin(name, [16]byte{}).Versions(ctx)
}

// Versions is Node.Versions for this stream or set only.
func (p Pinned) Versions(ctx context.Context) (h *schema.History, err error) {
	err = p.n.look(ctx, func(s *state.State) error {
		st := s.Lookup(p.name)
		if st == nil {
			return missing(p.name, false)
		}
		h = st.Versions()
		return p.checkShared(st.StreamID(), setID(st))
	})
	return h, err
}

// WithSchema returns a Pinned whose Snapshot and Tail read in the version s: the Schema or Stored of any
// schema.Version. With nil they use the version that is the newest when they start. They fail with
// stream.ErrSchemaMismatch if the stream has no such version.
func (p Pinned) WithSchema(s *schema.Schema) Pinned {
	p.schema = s
	return p
}

// readOptions returns the options for reading st in p's version.
func (p Pinned) readOptions(st *stream.Stream) stream.ReadOptions {
	o := p.n.tiers.readOptions(st)
	o.Schema = p.schema
	return o
}

// withVersion returns l, or a newer entry of the catalog if l lacks the version s: a new leader may not have
// applied the change yet.
func (n *Node) withVersion(ctx context.Context, e *engine, l *listed, s *schema.Schema) (*listed, error) {
	if own, _ := state.VersionOf(l.versions, s); own != nil {
		return l, nil
	}
	if err := n.Barrier(ctx); err != nil {
		return l, err
	}
	if now := e.catalog.find(l.name); now != nil && now.number == l.number {
		return now, nil
	}
	return l, nil
}
