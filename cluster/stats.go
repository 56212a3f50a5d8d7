package cluster

import (
	"time"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/stream"
)

// Stats returns the statistics of this node's replica of a stream or partition. It waits for no other node.
// Errors: stream.ErrNotFound, and ErrBusy while the node fetches a checkpoint or after it has stopped.
func (n *Node) Stats(name string) (stream.Stats, error) {
	e := n.running()
	if e == nil {
		return stream.Stats{}, errEngineEnded
	}
	l := e.catalog.find(name)
	if l == nil {
		return stream.Stats{}, missing(name, false)
	}
	replica := e.store.Stream(l.number)
	if replica == nil {
		return stream.Stats{}, missing(name, false)
	}
	e.showConsumers()
	s, err := replica.Stats()
	s.DurableSeq, s.DurableLag = s.NextSeq, 0 // a quorum has synced all that is applied
	return s, err
}

// OnAppend makes n call notify before it applies an append, whichever node has received that. notify must be quick.
func (n *Node) OnAppend(notify func()) { n.onAppend.Store(&notify) }

// OnSync makes n call observe with the duration of each synced write to the Raft log. observe must be quick.
func (n *Node) OnSync(observe func(time.Duration)) { n.onSync.Store(&observe) }

// doTimed carries out a write to the log, and reports its duration if it syncs.
func (e *engine) doTimed(w core.Write) error {
	observe := e.n.onSync.Load()
	if observe == nil || !w.Sync {
		return w.Do(e.log)
	}
	began := time.Now()
	err := w.Do(e.log)
	if err == nil {
		(*observe)(time.Since(began))
	}
	return err
}
