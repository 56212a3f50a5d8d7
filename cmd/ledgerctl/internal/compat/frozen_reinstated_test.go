//go:build unix

package compat

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// frozenReinstated has a killed node at level 12 with two equal streams: fills is in its checkpoint, and late only in
// its Raft log. Both are signed and have a bucket. The records below 250 were erased. Those below 500 expired and came
// back, and are only in the bucket. The others are a producer's batches 3 to 6, which one command appended.
const frozenReinstated = "745f641c-reinstated"

// retryCombined sends the batches 3 to 6 again, each by itself, and then a new one with one record.
func retryCombined(t *testing.T, name string, send func(uint64, []byte) (first, end stream.Seq, err error)) {
	t.Helper()
	ends := []int{500, 501, 503, 600, stored, stored + 1}
	for i := range len(ends) - 1 {
		first, end, err := send(uint64(3+i), encode(t, ends[i], ends[i+1]))
		if err != nil || int(first) != ends[i] || int(end) != ends[i+1] {
			t.Errorf("%s: batch %d: [%d, %d), %v; want %v", name, 3+i, first, end, err, ends[i:i+2])
		}
	}
}

// Without a cluster, the same batches share one frame of a killed writer's journal.
func TestFrozenCombinedBatches(t *testing.T) {
	p := unpack(t, "745f641c-combined")
	s, err := stream.Open(filepath.Join(p.dir, "killed"), stream.OpenOptions{})
	check(t, err)
	retryCombined(t, "killed", func(number uint64, rows []byte) (first, end stream.Seq, err error) {
		return s.AppendOnce(stream.ProducerID{7}, number, rows)
	})
	check(t, s.Close())
	p.expectRecords("killed", 0, stored+1)
	p.run("verify killed")
}

func TestFrozenLevel12(t *testing.T) {
	longtest.Slow(t)
	p := unpack(t, frozenReinstated)
	p.remove("node/late") // the Raft log alone must restore it
	n, err := cluster.Open(filepath.Join(p.dir, "node"), cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	t.Cleanup(func() { _ = n.Close() }) // for a test that has failed
	_, err = n.Lead(t.Context())
	check(t, err)
	for _, name := range frozenClusterStreams {
		retryCombined(t, name, func(number uint64, rows []byte) (first, end stream.Seq, err error) {
			o := cluster.AppendOptions{Producer: stream.ProducerID{7}, Number: number}
			return n.AppendWith(t.Context(), name, rows, o)
		})
	}
	if got := n.Status().Level; got != 12 {
		t.Errorf("level %d, want 12", got)
	}
	check(t, n.Close())
	for _, name := range frozenClusterStreams {
		p.expectRecords("--from 500 node/"+name, 500, stored+1)
	}
	p.expectNoFloor()
}

// expectNoFloor checks the node's checkpoint, because nothing else shows how a log entry has moved a bucket's floor.
// The new setting has reset the floor to 0. The entry that then took the expiry back must not raise it to 250.
func (p program) expectNoFloor() {
	p.t.Helper()
	var checkpoint struct {
		Streams []struct {
			Tier struct{ Uploaded, Floor int }
		}
	}
	check(p.t, json.Unmarshal([]byte(p.read("node/.cluster/checkpoint.json")), &checkpoint))
	if len(checkpoint.Streams) != len(frozenClusterStreams) {
		p.t.Fatalf("the checkpoint has %d streams", len(checkpoint.Streams))
	}
	for i, s := range checkpoint.Streams {
		if s.Tier.Uploaded != 500 || s.Tier.Floor != 0 {
			p.t.Errorf("the bucket of stream %d has %+v, want 500 uploaded records and the floor 0", i, s.Tier)
		}
	}
}

func TestFrozenLevel12Continues(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenReinstated)
	s := p.serve("node --node " + ports.Reserve(t) + signWithVenue)
	url := "ledger://" + s.wire
	// A node announces its level after it starts.
	poll.UntilNil(t, "cluster upgrade", func() error { return p.command("cluster upgrade " + url).Run() })
	for _, name := range frozenClusterStreams {
		location := url + "/" + name
		p.run("tier set node/" + name + " file://$PWD/bucket") // the stored URL is an absolute path
		p.appendRecords(location, stored, extended)
		p.expectRecords(location, 250, extended)
		p.run("seal " + location)
		p.run("evidence checkpoint " + location)
		p.run("tier upload node/" + name)
	}
	s.stop()
	p.run("tier restore file://$PWD/bucket restored")
	for _, name := range frozenClusterStreams {
		p.expectRecords("restored/"+name, 250, extended)
		p.expectReport("restored/"+name, name, 0, `"verified": "750"`)
		p.expectExpiryWithdrawn(name)
	}
}

// expectExpiryWithdrawn makes a restored stream look as if the records that came back had stayed away. The audit log
// has a signed expiry for them, which only its later entry withdraws.
func (p program) expectExpiryWithdrawn(name string) {
	p.t.Helper()
	dir := "restored/" + name + "/"
	p.editDrop(dir, func(d *metafile.Drop) { d.To = 500 })
	p.remove(dir + segment.Name(250))
	p.expectReport(dir+" --skip-tiered", name, 3, `"kind": "tampered"`)
}
