package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/stream"
)

// RecoverAlone is the last resort when a majority of a cluster is gone for good. It makes the
// node in root, which must not be running, the only member of a new cluster, with all that its own
// log has. What only the lost nodes had is lost, though it was acknowledged; what was never
// acknowledged may be there.
//
// Choose the node whose Status.LastTerm was the highest and, of several, whose Last was. The others
// that are left refuse it and are refused: empty their directories, and Join them again. Readers that
// keep a stream.Position hear
// that numbers may be given again. If it fails it can be called again. Errors: ErrNoCluster,
// stream.ErrLocked, stream.ErrCorrupt.
func RecoverAlone(root string) error { return recoverOn(disk.OS(), root) }

func recoverOn(fsys disk.FS, root string) (err error) {
	id, err := readIdentity(fsys, root)
	if err != nil {
		return err
	}
	lock, err := fsys.Lock(filepath.Join(root, nodeDir))
	if err != nil {
		return fmt.Errorf("cluster: recover %s: %w", root, err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := recoverNode(fsys, root, &id); err != nil {
		return fmt.Errorf("cluster: recover %s: %w", root, err)
	}
	return id.write(fsys, root)
}

// recoverNode applies all of the log, and saves a state with this node as the only member.
func recoverNode(fsys disk.FS, root string, id *identity) (err error) {
	s, err := readCheckpoint(fsys, root)
	if err != nil {
		return err
	}
	if s.Index == 0 {
		return fmt.Errorf("%w: it never had a checkpoint", ErrNoCluster)
	}
	log, err := raftlog.Open(fsys, filepath.Join(root, nodeDir, logDir),
		raftlog.Options{FileBytes: raftfiles.Bytes(), Checkpoint: raftlog.Position{Term: s.Term, Index: s.Index}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	store, err := replay(fsys, root, *id, s, log)
	if err != nil {
		return err
	}
	lost := log.Lost() // nobody has them any more
	s.Index, s.Term = max(s.Index, lost.Index), max(s.Term, lost.Term)
	for _, st := range s.Streams() {
		if st.Removed {
			continue
		}
		st.ForgetSums()
		if err := store.BeginLineage(st); err != nil {
			return err
		}
	}
	me, ok := s.Members.Find(id.Node)
	if !ok {
		return fmt.Errorf("%w: node %d", ErrRemoved, id.Node)
	}
	id.Cluster = randomID()
	s.Members = state.Members{Cluster: id.Cluster, NextID: s.Members.NextID, All: []state.Member{me},
		Changed: s.Members.Changed, Conf: state.Conf{Voters: []uint64{id.Node}}}
	b, err := s.Encode()
	if err == nil {
		err = writeCheckpoint(fsys, root, b)
	}
	return err
}

// replay applies a whole log to s and to the streams in root, without a running node. The store that it
// returns is closed, and its streams are synced.
func replay(fsys disk.FS, root string, id identity, s *state.State, log core.Log) (*replica.Store, error) {
	e := &engine{n: &Node{fsys: fsys, root: root, id: id, o: Options{CheckpointBytes: math.MaxInt64}.withDefaults()},
		store: replica.New(fsys, root, stream.OpenOptions{})}
	e.ctx, e.stop = context.WithCancel(context.Background())
	defer e.stop()
	err := e.openStreams(s)
	if err == nil {
		e.applier.init(e, s)
		err = e.applyAll(log)
	}
	return e.store, errors.Join(err, e.store.Close())
}

// applyAll applies what a log has, committed or not.
func (e *engine) applyAll(log core.Log) error {
	s := e.applier.state
	for s.Index < log.LastIndex() {
		entries, err := log.Entries(s.Index+1, log.LastIndex()+1, entryBytes)
		if err == nil {
			err = e.applier.apply(core.Apply{Entries: entries})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
