package transport

import (
	"bytes"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

// TestBufferOwnership: the sender overwrites its buffer after each Send, and the receiver keeps every
// message until the last has arrived.
func TestBufferOwnership(t *testing.T) {
	one, two := start(t, Identity{Cluster: "c", Node: 1}, 0), start(t, Identity{Cluster: "c", Node: 2}, 0)
	one.SetPeer(2, two.address)
	data, kept := make([]byte, 4096), make([]*pb.Message, 200)
	for i := range kept {
		copy(data, bytes.Repeat([]byte{byte(i)}, len(data)))
		m := message(1, 2, pb.MsgApp, uint64(i))
		m.Entries = []*pb.Entry{{Data: data}}
		one.Send(m)
	}
	for i := range kept {
		kept[i] = <-two.arrived
	}
	for i, m := range kept {
		if bytes.Count(m.GetEntries()[0].GetData(), []byte{byte(i)}) != len(data) {
			t.Errorf("message %d was overwritten", i)
		}
	}
}
