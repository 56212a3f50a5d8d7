//go:build unix

package compat

import (
	"crypto/sha1"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/stream"
)

// The sink's connector has the name frozen, and its topic the number 5. Each message's key is its symbol.
const sinkTopicNumber = 5

// kafkaPartitions has the partition that Kafka's producer chooses for each symbol.
var kafkaPartitions = map[uint16]int{1: 0, 2: 2, 3: 2, 4: 1}

// A sink continues at the offset in each producer's last record, so that record must be known after a kill. The
// plugin's FrozenSinkTest lets the sink itself continue in this stream.
func TestFrozenKafkaSink(t *testing.T) {
	p := unpack(t, "745f641c-kafka")
	p.run("verify data/fills")
	ends := expectMessages(p)
	for range 2 { // after the kill, and after a clean close
		s, err := stream.Open(filepath.Join(p.dir, "data", "fills"), stream.OpenOptions{})
		check(t, err)
		for partition, end := range ends {
			name := fmt.Sprintf("kafka/frozen/%d/%s/%d", sinkTopicNumber, p.read("topic-id"), partition)
			got, err := s.Producer(idOfProducer(name))
			if err != nil || int(got.End) != end {
				t.Errorf("%s: got %+v, %v; want a batch that ends at %d", name, got, err, end)
			}
		}
		check(t, s.Close())
		expectMessages(p)
	}
}

// expectMessages requires each message once, with its offset, and in the order of its Kafka partition. It returns the
// sequence number after each partition's last record.
func expectMessages(p program) (ends [3]int) {
	p.t.Helper()
	var due [len(ends)][]string
	for i, record := range strings.Fields(records(0, stored))[1:] {
		partition := kafkaPartitions[fillAt(i).Sym]
		offset := uint64(len(due[partition]))
		origin := sinkTopicNumber<<57 | uint64(partition)<<46 | (offset + 1)
		due[partition] = append(due[partition], record+","+strconv.FormatUint(origin, 10))
	}
	rows := strings.Fields(p.run("dump data/fills --raw-values --columns " + columns + ",kafka_offset"))[1:]
	if len(rows) != stored {
		p.t.Fatalf("%d records, want %d", len(rows), stored)
	}
	for seq, row := range rows {
		partition := slices.IndexFunc(due[:], func(left []string) bool { return len(left) > 0 && left[0] == row })
		if partition < 0 {
			p.t.Fatalf("record %d is not the next message of any partition: %s", seq, row)
		}
		due[partition] = due[partition][1:]
		ends[partition] = seq + 1
	}
	return ends
}

// idOfProducer returns the UUID of version 5 that store.Stream.OpenProducer defines for a name.
func idOfProducer(name string) stream.ProducerID {
	const urlNamespace = "\x6b\xa7\xb8\x11\x9d\xad\x11\xd1\x80\xb4\x00\xc0\x4f\xd4\x30\xc8"
	sum := sha1.Sum([]byte(urlNamespace + "ledger:producer:" + name))
	id := stream.ProducerID(sum[:16])
	id[6] = id[6]&0x0f | 0x50
	id[8] = id[8]&0x3f | 0x80
	return id
}
