//go:build linux

// Probe makes the measurements of bench/years that need a running Go process. It uses only released functions, so that
// run.py can also build it against the baseline.
//
//	probe fill DIR RECORDS CAPACITY   create a stream of orders, with three records per ID
//	probe find DIR RECORDS            seconds to read the records of one ID
//	probe scan DIR                    seconds to sum a column
//	probe append DIR RECORDS IDS      seconds to append records with 0 to 5 random IDs, and to close the stream
//	probe run COMMAND...              its seconds and peak memory in KiB
package main

import (
	"context"
	"crypto/md5"
	"encoding/binary"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

const (
	recordsPerID = 3
	batchRecords = 1024
	firstSecond  = 1_500_000_000
)

var le = binary.LittleEndian

func main() {
	if len(os.Args) < 3 {
		log.Fatal("run bench/years/run.py instead")
	}
	number := func(i int) int { return must(strconv.Atoi(os.Args[i])) }
	switch dir := os.Args[2]; os.Args[1] {
	case "fill":
		fill(dir, number(3), number(4))
	case "find":
		find(dir, number(3))
	case "scan":
		scan(dir)
	case "append":
		appendIDs(dir, number(3), number(4))
	case "run":
		run(os.Args[2:])
	default:
		log.Fatalf("no command %s", os.Args[1])
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// idOf is an MD5 sum, because DuckDB and Python can compute the same.
func idOf(order int) [16]byte { return md5.Sum([]byte(strconv.Itoa(order))) }

// create returns a stream whose records have qty at byte 16, and UUIDs from byte 24 on.
func create(dir string, ids, capacity int) *stream.Stream {
	fields := []schema.Field{must(schema.ParseField("qty:i64"))}
	for _, name := range []string{"id", "id2", "id3", "id4", "id5"}[:ids] {
		fields = append(fields, must(schema.ParseField(name+":uuid")))
	}
	s := must(schema.New(schema.Nanosecond, fields...))
	return must(stream.Create(dir, stream.Options{Schema: s, Capacity: capacity, Durability: stream.Os}))
}

// write appends one record for each second.
func write(s *stream.Stream, records int, putIDs func(i int, ids []byte)) {
	width, most := s.Schema().Width(), min(batchRecords, s.Info().Capacity)
	batch := make([]byte, most*width)
	for i := 0; i < records; {
		rows := batch[:min(most, records-i)*width]
		for rec := range slices.Chunk(rows, width) {
			le.PutUint64(rec[8:], uint64(firstSecond+i)*1e9)
			le.PutUint64(rec[16:], uint64(i%100))
			putIDs(i, rec[24:])
			i++
		}
		_, _, err := s.Append(rows)
		check(err)
	}
}

func fill(dir string, records, capacity int) {
	s := create(dir, 1, capacity)
	var id [16]byte
	write(s, records, func(i int, ids []byte) {
		if i%recordsPerID == 0 {
			id = idOf(i / recordsPerID)
		}
		copy(ids, id[:])
	})
	check(s.Close())
}

func appendIDs(dir string, records, ids int) {
	s, random := create(dir, ids, 0), rand.NewPCG(1, 2)
	began := time.Now()
	write(s, records, func(_ int, ids []byte) {
		for word := range slices.Chunk(ids, 8) {
			le.PutUint64(word, random.Uint64())
		}
	})
	check(s.Sync())
	appended := time.Now()
	check(s.Close())
	fmt.Println(appended.Sub(began).Seconds(), time.Since(appended).Seconds())
	check(stream.Remove(dir))
}

// printMedian repeats f for a second, and at least five times.
func printMedian(f func()) {
	var times []time.Duration
	for start := time.Now(); len(times) < 5 || time.Since(start) < time.Second; {
		began := time.Now()
		f()
		times = append(times, time.Since(began))
	}
	slices.Sort(times)
	fmt.Println(times[len(times)/2].Seconds())
}

func find(dir string, records int) {
	ctx := context.Background()
	db := must(local.Open(filepath.Dir(dir), local.Options{}))
	s := must(db.Open(ctx, filepath.Base(dir), store.OpenOptions{}))
	printMedian(func() {
		where := fmt.Sprintf(`id == "%x"`, idOf(rand.IntN(records/recordsPerID)))
		var rows []byte
		for found, err := range s.Scan(ctx, store.ScanRequest{Where: where}) {
			check(err)
			rows = must(found.AppendRows(rows))
		}
		if len(rows) != recordsPerID*s.Schema().Width() {
			log.Fatalf("%s finds %d bytes", where, len(rows))
		}
	})
	check(db.Close())
}

func scan(dir string) {
	r := must(stream.OpenReader(dir))
	printMedian(func() {
		snap := must(r.Snapshot())
		must(query.From(snap).Where(query.Ne("qty", 7)).Run(context.Background(), query.Sum("qty")))
		check(snap.Close())
	})
	check(r.Close())
}

// run is here because the peak memory of a process includes that of its parent, and Python's is larger.
func run(args []string) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin, cmd.Stderr = os.Stdin, os.Stderr
	began := time.Now()
	check(cmd.Run())
	fmt.Println(time.Since(began).Seconds(), cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
}
