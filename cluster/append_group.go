package cluster

import (
	"context"
	"errors"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// AppendGroup appends a producer's consecutive batches with one command, all of them or none, in one term unless that
// is 0. b has all their records and the first one's number; its padding is zeroed. counts says how many records each
// batch has. The result is that of all batches together. remembered is the size of the producer's window.
//
// The error errors.ErrUnsupported means that none was appended, and that the caller must pass the batches to AppendAll.
// A group is only a shortcut with one outcome for all its batches, whereas AppendAll gives each batch its own: it
// stores those before a bad one, and answers a repeated one with its first result. So every failure that has certainly
// stored nothing becomes ErrUnsupported, and AppendAll finds its cause again:
//
//   - The cluster's level has no groups yet, or the disk is full.
//   - This node is not the leader, or does not find the stream.
//   - A batch fails the checks that precede the log.
//   - The state machine has refused the whole group, for example because some of its batches are repeats.
func (n *Node) AppendGroup(ctx context.Context, name string, b Batch, counts []uint32,
	term uint64) (_ Result, remembered int) {
	unsupported := Result{Err: errors.ErrUnsupported}
	if n.level.Load() < state.LevelGroups || n.room() != nil {
		return unsupported, 0
	}
	e, l, err := n.find(ctx, name)
	if err != nil {
		return unsupported, 0
	}
	c, err := n.groupCommand(ctx, l, b, counts)
	if err != nil {
		return unsupported, 0
	}
	x := e.do(ctx, newRequest(c, term))
	if x.err != nil {
		// The command may be in the log, and a later leader may commit it. ErrUnsupported would deny that.
		return Result{Err: n.explain(x.err)}, 0
	}
	if x.outcome.Err != nil {
		return unsupported, 0
	}
	return Result{First: stream.Seq(x.outcome.First), End: stream.Seq(x.outcome.End)}, x.outcome.Remembered
}

// groupCommand is appendCommand for a group.
func (n *Node) groupCommand(ctx context.Context, l *listed, b Batch, counts []uint32) (command.Command, error) {
	unnumbered := b.AppendOptions
	unnumbered.Number = 0 // which saves a sum of all records
	c, err := l.batch(b.Records, unnumbered)
	if err != nil {
		return c, err
	}
	sent, _ := state.VersionOf(l.versions, b.Schema)
	sent.ClearPadding(b.Records)
	c.Producer, c.Number, c.Group = b.Producer, b.Number, command.NewGroup(len(counts))
	width, rest := sent.Width(), b.Records
	for _, count := range counts {
		size := int(count) * width
		c.Group = c.Group.Add(count, producer.Sum(rest[:size], width, 8))
		rest = rest[size:]
	}
	if err := n.identify(ctx, l, &c, b.AppendOptions); err != nil {
		return c, err
	}
	n.pack(&c, width)
	return c, nil
}
