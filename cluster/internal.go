package cluster

import (
	"context"

	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI's methods are documented at the functions that they call.
type internalAPI struct{}

func (internalAPI) Create(fsys disk.FS, root string, o Options) (*Node, error) {
	return createOn(fsys, root, o)
}

// OpenLog opens a Raft log without a node, for benchmarks.
func (internalAPI) OpenLog(dir string) (*raftlog.Log, error) {
	return raftlog.Open(disk.OS(), dir, raftlog.Options{})
}

func (internalAPI) AppendAllInTerm(ctx context.Context, n *Node, name string, batches []Batch, term uint64) []Result {
	return n.appendAll(ctx, name, batches, term)
}

func (internalAPI) AppendGroup(ctx context.Context, n *Node, name string, b Batch, counts []uint32,
	term uint64) (_ Result, remembered int) {
	return n.appendGroup(ctx, name, b, counts, term)
}

func (internalAPI) ProducerInfo(ctx context.Context, n *Node, name string,
	id stream.ProducerID) (stream.ProducerInfo, error) {
	return n.producerInfo(ctx, name, id)
}

// ProducersFile returns the producers of a stream as far as the node has applied them, or nil.
func (internalAPI) ProducersFile(ctx context.Context, n *Node, name string) (file []byte, err error) {
	err = n.Pin(name, [16]byte{}).look(ctx, func(st *state.Stream) error {
		file = st.ProducersFile()
		return nil
	})
	return file, err
}

// RestrictToTerm makes a new Consumer's changes take effect in one term or not at all. 0 is any term.
func (internalAPI) RestrictToTerm(c *Consumer, term uint64) { c.term = term }

// OnAppend makes n call notify before it applies an append, whichever node has received that. notify must be quick.
func (internalAPI) OnAppend(n *Node, notify func()) { n.onAppend.Store(&notify) }
