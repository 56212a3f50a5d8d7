package main

import (
	"os"

	"example.com/ledger/internal/access"
	"example.com/ledger/stream"
)

// combined DIR appends a producer's six batches, of which the last four share a frame, and is killed.
func main() {
	s, err := stream.Open(os.Args[1], stream.OpenOptions{})
	check(err)
	for number := 1; number <= 2; number++ {
		_, _, err = s.AppendOnce(stream.ProducerID{7}, uint64(number), batch(number))
		check(err)
	}
	// A server combines only the batches that happen to wait, so this calls what it would call.
	o := &stream.AppendOptions{Producer: stream.ProducerID{7}, Number: 3}
	counts := []uint32{1, 2, 97, 100}
	_, err = stream.Internal(access.Key{}).AppendChain(s, batch(3), counts, o, func(stream.Seq, bool) {})
	check(err)
	kill(os.Args[1], 0)
}
