package main

import (
	"context"
	"os"
	"slices"
	"strconv"

	"example.com/ledger/evidence"
	"example.com/ledger/stream"
)

// summarized DIR FROM appends the records from FROM on, and signs each with the key "venue.key". The log then
// outgrows the 128 KiB after which a signer saves a summary.
func main() {
	const width = 32
	from, err := strconv.Atoi(os.Args[2])
	check(err)
	text, err := os.ReadFile("venue.key")
	check(err)
	key, err := evidence.ParseKey(text)
	check(err)
	s, err := stream.Open(os.Args[1], stream.OpenOptions{})
	check(err)
	log, err := evidence.Open(s, evidence.Options{Keys: []evidence.Key{key}, Principal: "venue"})
	check(err)
	all := slices.Concat(batch(1), batch(2), batch(3))
	for record := range slices.Chunk(all[from*width:], width) {
		_, _, err = s.Append(record)
		check(err)
		_, err = log.Checkpoint(context.Background())
		check(err)
	}
	check(s.Close())
}
