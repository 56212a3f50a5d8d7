package main

import (
	"os"
	"strconv"

	"example.com/ledger/stream"
)

// producer DIR NUMBER NUMBER NUMBER appends three idempotent batches and is killed.
func main() {
	s, err := stream.Open(os.Args[1], stream.OpenOptions{})
	check(err)
	for i, arg := range os.Args[2:] {
		number, err := strconv.ParseUint(arg, 10, 64)
		check(err)
		_, _, err = s.AppendOnce(stream.ProducerID{7}, number, batch(i+1))
		check(err)
	}
	kill(os.Args[1], 2)
}
