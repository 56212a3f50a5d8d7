package producer

import "testing"

func TestLastingWindowOutlastsNewProducers(t *testing.T) {
	for _, others := range []int{0, 15, 31, 32, 60, 127} {
		var table Table
		begun := 0
		begin := func(producers int) {
			for range producers {
				begun++
				table.Add(Entry{ID{2, byte(begun)}, Batch{Number: 1, Count: 1}})
			}
		}
		batch := func(number int) Entry {
			return Entry{ID{1}, Batch{Number: uint64(number), First: uint64(number), Count: 1}}
		}
		begin(others)
		const sent = 3 * WindowMax
		for number := 1; number <= sent; number++ {
			table.Add(batch(number))
		}
		oldest := batch(sent - table.LastingWindow() + 1)
		begin(newcomers)
		if old, again, _, err := table.Check(oldest); !again || old != oldest.Batch {
			t.Errorf("with %d other producers, a retry of batch %d gets %v, %v", others, oldest.Number, old, err)
		}
	}
}
