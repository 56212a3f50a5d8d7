package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// Names that differ only in case are one file on macOS and Windows, and two on Linux. Each node tells the log
// whether its file system ignores case. While one does, the leader refuses the second name before it is logged, so
// all nodes decide alike and the rules for applying the log stay those of every release.

// foldsCase reports whether the file system of a node's directory ignores case.
func foldsCase(fsys disk.FS, root string) bool {
	return disk.IgnoresCase(fsys, filepath.Join(root, nodeDir))
}

// checkSpelling returns an error if this node cannot keep the names of a checkpoint apart.
func (n *Node) checkSpelling(s *state.State) error {
	if !n.o.foldsCase {
		return nil
	}
	return s.CheckSpelling()
}

// ignoresCase returns the ID of a member whose file system ignores case, or 0.
func (n *Node) ignoresCase() uint64 {
	if n.o.foldsCase {
		return n.id.Node
	}
	for _, m := range n.members().All {
		if m.FoldsCase {
			return m.ID
		}
	}
	return 0
}

// A namespace is the names that share a directory: those of streams and sets, or of one stream's consumers.
type namespace struct {
	names   func(*state.State) []string
	invalid error // what a refusal matches
}

var streamNames = namespace{(*state.State).Names, stream.ErrName}

func consumerNames(of string) namespace {
	names := func(s *state.State) []string { return s.Stream(of).ConsumerNames() }
	return namespace{names, stream.ErrConsumerName}
}

// withName calls propose, which may add name to a namespace, unless a node could not tell it from another name.
func (n *Node) withName(ctx context.Context, in namespace, name string, propose func() error) error {
	if n.ignoresCase() == 0 {
		return propose()
	}
	taken, err := n.namesIn(ctx, in)
	if err != nil {
		return err
	}
	if slices.Contains(taken, name) { // as for each commit of a consumer
		return propose()
	}

	unlock, err := n.naming.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	// An earlier proposal may still be under way, if its caller gave up or another node led. An entry that
	// changes nothing is applied after all of them.
	self, _ := n.members().Find(n.id.Node)
	if err := n.moved(ctx, self); err != nil {
		return err
	}
	if taken, err = n.namesIn(ctx, in); err != nil {
		return err
	}
	if err := n.checkName(taken, name, in.invalid); err != nil {
		return err
	}
	return propose()
}

// checkName returns an error that matches invalid if name is new, and a node could not tell it from a taken one.
func (n *Node) checkName(taken []string, name string, invalid error) error {
	node := n.ignoresCase()
	if node == 0 || slices.Contains(taken, name) {
		return nil
	}
	for _, other := range taken {
		if strings.EqualFold(other, name) {
			return fmt.Errorf("%w: %s differs only in case from %s, and on node %d %w",
				invalid, name, other, node, disk.ErrSpelling)
		}
	}
	return nil
}

func (n *Node) namesIn(ctx context.Context, in namespace) (names []string, err error) {
	err = n.look(ctx, func(s *state.State) error {
		names = in.names(s)
		return nil
	})
	return names, err
}
