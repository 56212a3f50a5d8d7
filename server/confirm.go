package server

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/cluster"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// An unconfirmedError is wire.ErrStale in place of a negative result, such as "no stream", that may
// only mean that this node is behind.
type unconfirmedError struct{ what string }

func (e unconfirmedError) Error() string {
	return "ledger: this node is catching up or has no quorum, and cannot confirm " + e.what +
		": retry, or use another node"
}

// Unwrap lets errors.Is find wire.ErrStale.
func (unconfirmedError) Unwrap() error { return wire.ErrStale }

// confirm waits until the node has everything that was acknowledged before the call.
func (n clustered) confirm(what string) error {
	if n.throughLeader(context.Background(), n.node.Barrier) != nil {
		return unconfirmedError{what}
	}
	return nil
}

func (n clustered) recheck(name string, _ error) error {
	return n.confirm("whether the stream " + name + " exists")
}

// absent reports whether err says that the root has no stream and no set of that name.
func absent(err error) bool { return errors.Is(err, stream.ErrNotFound) && !errors.Is(err, errSet) }

// besideNode reports whether the server reads a node's directory without being that node. It never
// knows how old the streams are.
func (r *Registry) besideNode() bool {
	if r.o.Node != nil {
		return false
	}
	_, err := cluster.ID(r.root)
	return err == nil
}

// List returns those of Names that the principal may read. A node returns wire.ErrStale while it is
// catching up, and in place of an empty list that no quorum confirms. A node without a leader lists
// the streams that it has, just as it serves their records.
func (r *Registry) List(who *Principal) ([]string, error) {
	return r.mode.list(func() ([]string, error) {
		names, err := r.Names()
		return slices.DeleteFunc(names, func(name string) bool { return !who.may(RoleRead, name) }), err
	})
}

func (n clustered) list(readable func() ([]string, error)) ([]string, error) {
	names, err := readable()
	if err != nil {
		return names, err
	}
	if _, known := n.staleness(); known && len(names) > 0 && !n.node.CatchingUp() {
		return names, nil
	}
	if err := n.confirm("which streams exist"); err != nil && (len(names) == 0 || n.node.CatchingUp()) {
		return nil, err
	}
	return readable()
}
