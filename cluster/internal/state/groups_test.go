package state

import (
	"bytes"
	"math/rand/v2"
	"os"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/producer"
)

// One node runs throughout, and the other starts from a checkpoint again and again. Both must give the first answer
// for as many batches as a producer was told.
func TestWideWindowsOutliveCheckpoints(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	golden, err := os.ReadFile("testdata/level13-checkpoint.golden")
	check(err)
	for level, wantWide := range map[uint32]int{LevelGroups: 0, LevelWindows: 8} {
		var nodes [2]*State
		for i := range nodes {
			nodes[i], err = Decode("", golden)
			check(err)
			nodes[i].Level, nodes[i].Stream("orders").Capacity = level, 1<<16
		}
		orders := nodes[0].Stream("orders")
		send := func(id, number, batches int) Outcome {
			c := command.Command{Kind: command.Append, Stream: orders.Number, Producer: [16]byte{byte(id), 1},
				Number: uint64(number), Body: make([]byte, batches*orders.SchemaOf(command.Version{}).Width())}
			for i := 0; batches > 1 && i < batches; i++ {
				c.Group = c.Group.Add(1, 0)
			}
			o, other := nodes[0].Do(c), nodes[1].Do(c)
			check(o.Err)
			check(other.Err)
			if o.First != other.First || o.Remembered != other.Remembered {
				t.Fatalf("the nodes answer %+v and %+v", o, other)
			}
			return o
		}
		var firsts [200][]uint64 // of each producer's batches
		for id := range firsts {
			firsts[id] = []uint64{send(id, 1, 1).First}
		}
		random, wide := rand.New(rand.NewPCG(105, 3)), map[int]bool{}
		var oldest [len(firsts)]int // the earliest batch that can be unanswered
		for round := range 120 {
			id, batches := random.IntN(10), 2+random.IntN(4000)
			o := send(id, len(firsts[id])+1, batches)
			if o.Remembered == producer.WideWindow && !wide[id] {
				wide[id], oldest[id] = true, len(firsts[id])
			}
			for seq := o.First; seq < o.End; seq++ {
				firsts[id] = append(firsts[id], seq)
			}
			if round%20 == 1 {
				want, _ := nodes[0].Encode()
				saved, _ := nodes[1].Encode()
				if !bytes.Equal(saved, want) {
					t.Fatalf("round %d: the checkpoints differ", round)
				}
				nodes[1], err = Decode("", saved)
				check(err)
			}
			retried := max(oldest[id], len(firsts[id])-o.Remembered)
			if again := send(id, retried+1, 1); !again.Again || again.First != firsts[id][retried] {
				t.Fatalf("round %d: the retry of batch %d got %+v", round, retried+1, again)
			}
		}
		if len(wide) != wantWide {
			t.Errorf("level %d: %d wide windows, want %d", level, len(wide), wantWide)
		}
	}
}
