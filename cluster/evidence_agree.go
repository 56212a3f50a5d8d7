package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
)

// opRoot asks a node for the root over its own records.
const opRoot = "evidence-root"

// rootWait bounds the work for opRoot. The asker's connection times out after that.
const rootWait = 30 * time.Second

type rootQuestion struct {
	ID   [16]byte `json:"id"`
	Size int64    `json:"size"`
}

var errOtherRoot = errors.New("its records have a different root")

// agree returns nil if a quorum of the voters, this node included, computes the checkpoint's root.
func (k *keeper) agree(ctx context.Context, c evidence.Checkpoint) error {
	t := k.owner
	conf := t.node.members().Conf
	others := slices.DeleteFunc(allVoters(conf), func(node uint64) bool { return node == t.node.ID() })
	type vote struct {
		node uint64
		err  error
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	votes := make(chan vote, len(others))
	for _, node := range others {
		asking.Go(func() { votes <- vote{node, k.askRoot(ctx, node, c)} })
	}
	var failures error
	for same, left := []uint64{t.node.ID()}, len(others); !isQuorum(conf, same); left-- {
		switch {
		case left > 0:
		case errors.Is(failures, errOtherRoot):
			return fmt.Errorf("%w: no quorum has the leader's %d records, so they are not signed: %w",
				evidence.ErrTampered, c.Size, failures)
		default:
			return fmt.Errorf("%w: no quorum has confirmed the records to sign: %w", ErrBusy, failures)
		}
		if v := <-votes; v.err == nil {
			same = append(same, v.node)
		} else {
			failures = errors.Join(failures, fmt.Errorf("node %d: %w", v.node, v.err))
		}
	}
	if errors.Is(failures, errOtherRoot) {
		t.o.Logger.Error("a node's records differ from those that a quorum signs", "stream", k.name, "err", failures)
	}
	return nil
}

// isQuorum reports whether nodes has a majority of the voters, and during a change also of the outgoing ones.
func isQuorum(c state.Conf, nodes []uint64) bool {
	majority := func(voters []uint64) bool {
		absent := slices.DeleteFunc(slices.Clone(voters), func(v uint64) bool { return slices.Contains(nodes, v) })
		return 2*len(absent) < len(voters)
	}
	return majority(c.Voters) && (!c.Joint() || majority(c.VotersOutgoing))
}

func (k *keeper) askRoot(ctx context.Context, node uint64, c evidence.Checkpoint) error {
	var root evidence.Hash
	q := question{Op: opRoot, Stream: k.name, Root: &rootQuestion{k.id, c.Size}}
	err := k.owner.node.callJSON(ctx, node, q, &root)
	if err == nil && root != c.Root {
		return errOtherRoot
	}
	return err
}

// serveRoot answers opRoot.
func (t *tamperEvidence) serveRoot(ctx context.Context, name string, q *rootQuestion, w io.Writer) error {
	if q == nil || q.Size < 0 {
		return errors.New("no tree size was given")
	}
	ctx, cancel := context.WithTimeout(ctx, rootWait)
	defer cancel()
	if err := t.node.Barrier(ctx); err != nil {
		return err
	}
	log, err := t.logOf(ctx, name, q.ID)
	if err != nil {
		return err
	}
	root, err := log.Root(ctx, q.Size)
	if err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(root)
}
