package cluster

import (
	"errors"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/stream"
)

// group appends the batches from a number on. Batch n has the one record n-1.
func (b *bench) group(n *Node, number uint64, batches int) (Result, int) {
	counts := make([]uint32, batches)
	for i := range counts {
		counts[i] = 1
	}
	batch := Batch{Records: records(int(number)-1, batches),
		Producer: sessionProducer, Number: number}
	return n.AppendGroup(b.ctx, "orders", batch, counts, 0)
}

func (b *bench) single(n *Node, number uint64) Result {
	batch := Batch{Records: records(int(number)-1, 1),
		Producer: sessionProducer, Number: number}
	return n.AppendAll(b.ctx, "orders", []Batch{batch}, 0)[0]
}

func TestGroupIsAppendedWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelGroups)
	b.untilLeader(func(n *Node) error { return b.single(n, 1).Err })
	b.untilLeader(func(n *Node) error {
		x, remembered := b.group(n, 2, 299)          // enough to be packed
		if errors.Is(x.Err, errors.ErrUnsupported) { // the leader has changed; an earlier try may have stored it
			err := b.single(n, 300).Err
			if errors.Is(err, stream.ErrProducerGap) { // none has, and this node leads again
				return ErrNotLeader
			}
			return err
		}
		if x.Err == nil {
			b.equal([]int{int(x.First), int(x.End), remembered}, []int{1, 300, stream.ProducerWindow})
		}
		return x.Err
	})
	for _, number := range []uint64{290, 302} { // partly duplicates; a gap
		b.untilLeader(func(n *Node) error {
			x, _ := b.group(n, number, 20)
			if errors.Is(x.Err, errors.ErrUnsupported) {
				return nil
			}
			return errors.Join(x.Err, errors.New("the group was not handed back"))
		})
	}
	for i := range b.nodes { // each replays the group from its log
		b.stop(i)
		b.start(i)
	}
	b.untilLeader(func(n *Node) error {
		x := b.single(n, 150)
		if x.Err == nil {
			b.equal(x, Result{First: 149, End: 150, Again: true})
		}
		return x.Err
	})
	b.check("orders", 300)
}

func TestGroupNeedsItsLevel(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelGroups-1)
	b.untilLeader(func(n *Node) error { return b.single(n, 1).Err })
	x, _ := b.group(b.leader(), 2, 5)
	b.is(x.Err, errors.ErrUnsupported)
	b.check("orders", 1)
}
