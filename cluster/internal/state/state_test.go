package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
)

func definition(t *testing.T, name string, id byte) command.Command {
	t.Helper()
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(Definition{Name: name, ID: fmt.Sprintf("%032x", id), Schema: s, Capacity: 4, Layout: "columns"})
	if err != nil {
		t.Fatal(err)
	}
	return command.Command{Kind: command.Create, Body: b}
}

// TestReload: a node that began again from checkpoints answers every command as one that
// never did, and has the same checkpoint in the end.
func TestReload(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	steady, other := State{Members: threeMembers}, State{Members: threeMembers}
	newest := map[[2]uint32]uint64{} // by stream and producer
	answered, again := 0, 0
	for i := range 5000 {
		c := command.Command{Kind: command.Append, Stream: uint32(rng.IntN(6)), Body: make([]byte, 24*rng.IntN(10))}
		switch rng.IntN(9) {
		case 8:
			c = command.Command{Kind: command.Learn, Stream: c.Stream, Body: fmt.Appendf(nil, `{"field":"price","texts":["t%d","t%d"]}`,
				rng.IntN(40), rng.IntN(40))}
		case 0:
			c = definition(t, fmt.Sprint("s", rng.IntN(3)), byte(rng.IntN(2)))
		case 7:
			c = command.Command{Kind: command.Consumer, Stream: c.Stream, Body: fmt.Appendf(nil, `{"name":"c%d","do":%q,"value":%d,"lineage":%d}`,
				rng.IntN(5), []string{"commit", "reset", "hold", "remove", "?"}[rng.IntN(5)], rng.IntN(9), rng.IntN(2))}
		case 6:
			c = command.Command{Kind: command.Sums, Stream: c.Stream, Body: fmt.Appendf(nil, `{"node":%d,"files":[{"first":%d,"sum":%d}],"end":%d}`,
				1+rng.IntN(3), 4*rng.IntN(50), rng.IntN(2), i)}
		case 5:
			if rng.IntN(400) == 0 {
				c = command.Command{Kind: command.Remove, Stream: c.Stream}
			} else {
				c = command.Command{Kind: command.Policy, Stream: c.Stream, Body: fmt.Appendf(nil, `{"keep_records":%d}`, i)}
			}
		case 1:
			c.HasAt, c.At = true, uint64(rng.IntN(30))
		case 2, 3, 4:
			p := byte(rng.IntN(3))
			c.Producer = [16]byte{p}
			c.Number = max(1, newest[[2]uint32{c.Stream, uint32(p)}]+2-uint64(rng.IntN(4)))
			c.Sum = uint64(rng.IntN(2))
		}
		a, b := steady.Do(c), other.Do(c)
		if a.First != b.First || a.End != b.End || a.Again != b.Again ||
			!slices.Equal(a.Numbers, b.Numbers) || fmt.Sprint(a.Err) != fmt.Sprint(b.Err) {
			t.Fatalf("command %d, %+v: %+v and %+v", i, c, a, b)
		}
		if c.Number != 0 && a.Err == nil {
			at := [2]uint32{c.Stream, uint32(c.Producer[0])}
			newest[at] = max(newest[at], c.Number)
			answered++
			if a.Again {
				again++
			}
		}
		if rng.IntN(50) == 0 {
			other = *reload(t, &other)
		}
	}
	if answered < 100 || again < 10 {
		t.Errorf("only %d numbered batches, %d again", answered, again)
	}
	one, err := steady.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if two, err := reload(t, &other).Encode(); err != nil || !bytes.Equal(one, two) {
		t.Errorf("the checkpoints differ: %v\n%s\n%s", err, one, two)
	}
}

func reload(t *testing.T, s *State) *State {
	t.Helper()
	b, err := s.Encode()
	if err != nil {
		t.Fatal(err)
	}
	again, err := Decode("checkpoint", b)
	if err != nil {
		t.Fatal(err)
	}
	return again
}

// TestRefusals: what a command can't do, it says, and the state stays.
func TestRefusals(t *testing.T) {
	var s State
	if o := s.Do(definition(t, "orders", 1)); o.Err != nil || o.Stream.Number != 1 {
		t.Fatalf("%+v", o)
	}
	batch := func(n int) command.Command {
		return command.Command{Kind: command.Append, Stream: 1, Body: make([]byte, n)}
	}
	at := batch(24)
	at.HasAt, at.At = true, 9
	gap := batch(24)
	gap.Number = 3
	for _, c := range []struct {
		command command.Command
		want    error
	}{
		{definition(t, "orders", 2), ErrExists},
		{definition(t, "../orders", 2), command.ErrMalformed},
		{batch(23), ErrBatch},
		{batch(0), ErrBatch},
		{batch(9 * 24), ErrBatch},
		{command.Command{Kind: command.Seal, Stream: 2}, ErrNotFound},
		{at, ErrMismatch},
		{gap, producer.ErrUnknown},
	} {
		if o := s.Do(c.command); !errors.Is(o.Err, c.want) {
			t.Errorf("%+v: %v, want %v", c.command, o.Err, c.want)
		}
	}
	if next := s.Stream("orders").Next; next != 0 {
		t.Errorf("refused commands moved the stream to %d", next)
	}
	if o := s.Do(definition(t, "orders", 1)); o.Err != nil || !o.Again {
		t.Errorf("the same creation again: %+v", o)
	}
}

// TestMembers: ids that were given are never those of others, and one that left is known.
func TestMembers(t *testing.T) {
	var m Members
	add := func(index uint64, x Member) {
		b, err := json.Marshal(x)
		if err != nil {
			t.Fatal(err)
		}
		if err := m.Change(index, &pb.ConfChangeV2{Context: b, Changes: []*pb.ConfChangeSingle{
			{Type: pb.ConfChangeAddLearnerNode.Enum(), NodeId: new(x.ID)}}}); err != nil {
			t.Fatal(err)
		}
	}
	add(5, Member{ID: 1, Address: "a", Token: "x"})
	add(6, Member{ID: 2, Address: "b", Token: "y"})
	add(7, Member{ID: 1, Address: "c", Token: "x"})
	if x, ok := m.ByToken("x"); !ok || x.Address != "c" || len(m.All) != 2 || m.NextID != 3 {
		t.Errorf("%+v", m)
	}
	if err := m.Move([]byte(`{"id":2,"token":"y","address":"d","service":"e"}`)); err != nil {
		t.Error(err)
	}
	if x, _ := m.Find(2); x.Address != "d" || x.Service != "e" {
		t.Errorf("moved: %+v", x)
	}
	if err := m.Move([]byte(`{"id":2,"token":"x","address":"f"}`)); !errors.Is(err, ErrNotFound) {
		t.Errorf("somebody else's directory moves a member: %v", err)
	}
	if err := m.Change(8, &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{
		{Type: pb.ConfChangeRemoveNode.Enum(), NodeId: new(uint64(2))}}}); err != nil {
		t.Fatal(err)
	}
	if !m.Removed(2) || m.Removed(1) || m.Removed(3) || m.Changed != 8 {
		t.Errorf("%+v", m)
	}
	if err := m.Change(9, &pb.ConfChangeV2{Context: []byte("{")}); err == nil {
		t.Error("a damaged context is taken")
	}
}

var threeMembers = Members{All: []Member{{ID: 1}, {ID: 2}, {ID: 3}}, NextID: 4, Conf: Conf{Voters: []uint64{1, 2, 3}}}

// TestSums: a node that differs from a majority is known until it has the same file; without a
// majority nobody is wrong.
func TestSums(t *testing.T) {
	var s sums
	say := func(node, first, sum uint64) {
		t.Helper()
		body, err := json.Marshal(Report{Node: node, Files: []FileSum{{first, sum}}, End: first + 10})
		if err == nil {
			err = s.report(threeMembers, body)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	wrong := func(want ...uint64) {
		t.Helper()
		var got []uint64
		for _, v := range s.Wrong {
			got = append(got, v.Node)
		}
		if !slices.Equal(got, want) {
			t.Errorf("nodes %d are wrong, want %d", got, want)
		}
	}
	say(1, 0, 7)
	say(2, 0, 8)
	wrong()
	say(3, 0, 8)
	wrong(1)
	say(1, 0, 8)
	wrong()
	say(1, 10, 1)
	say(2, 10, 1)
	say(3, 10, 2)
	wrong(3)
	if s.Reported(3) != 20 || s.Reported(4) != 0 {
		t.Errorf("marks %v", s.Marks)
	}
	if sum, ok := s.Sum(10); sum != 1 || !ok {
		t.Errorf("agreed on %d, %v", sum, ok)
	}
	s.drop(0, 20)
	wrong()
	if err := s.report(threeMembers, []byte(`{"node":9}`)); !errors.Is(err, ErrNotFound) {
		t.Errorf("a report of nobody: %v", err)
	}
}
