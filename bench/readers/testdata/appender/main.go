// Command appender appends single records to a new stream that has no readers: appender DIR RECORDS.
package main

import (
	"log"
	"os"
	"strconv"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func main() {
	records, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	s, err := stream.Create(os.Args[1], stream.Options{Schema: shapes.FillSchema(), Durability: stream.Os})
	if err != nil {
		log.Fatal(err)
	}
	record := make([]byte, s.Schema().Width())
	for range records {
		if _, _, err := s.Append(record); err != nil {
			log.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		log.Fatal(err)
	}
}
