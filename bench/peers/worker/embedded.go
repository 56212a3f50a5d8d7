package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"example.com/ledger/stream"
)

// A journal is one of Ledger's embedded APIs.
type journal interface {
	create(dir string, d stream.Durability) error
	// append appends the n fills from first on. They get the time ts, or generated times if that is 0.
	append(first uint64, n int, ts int64) error
	close() error
	// read opens the journal and checks its first n fills. With delays it spins until they are there, and notes how
	// old each was. It returns how long it took after opening.
	read(dir string, n int, delays []int64) (time.Duration, error)
}

// embedded is the worker for a journal in its own process.
type embedded struct {
	dir     string
	journal journal
}

func (e *embedded) do(command string, args []int) ([]float64, error) {
	switch command {
	case "create":
		if err := os.RemoveAll(e.dir); err != nil {
			return nil, err
		}
		return nil, e.journal.create(e.dir, durabilityOf(args[0]))
	case "append":
		return e.appendAll(args[0], args[1])
	case "pace":
		return nil, e.pace(args[0], int64(args[1]))
	case "close":
		began := time.Now()
		err := e.journal.close()
		return []float64{time.Since(began).Seconds()}, err
	case "read":
		took, err := e.journal.read(e.dir, args[0], nil)
		return rate(args[0], took), err
	case "vwap":
		return vwapRate(e.dir, args[0])
	case "reopen":
		return reopenTime(e.dir, args[0])
	case "follow":
		delays := slices.Repeat([]int64{1}, args[0]) // so that no page of it faults later
		_, err := e.journal.read(e.dir, args[0], delays)
		return median(delays), err
	}
	return nil, errors.ErrUnsupported
}

func durabilityOf(synced int) stream.Durability {
	if synced == 1 {
		return stream.Commit
	}
	return stream.Os
}

func rate(records int, took time.Duration) []float64 {
	return []float64{float64(records) / took.Seconds()}
}

// median returns that of nanoseconds, in microseconds.
func median(times []int64) []float64 {
	slices.Sort(times)
	return []float64{float64(times[len(times)/2]) / 1e3}
}

func (e *embedded) appendAll(records, batch int) ([]float64, error) {
	began := time.Now()
	for done := 0; done < records; done += batch {
		if err := e.journal.append(uint64(done), min(batch, records-done), 0); err != nil {
			return nil, err
		}
	}
	return rate(records, time.Since(began)), nil
}

// pace appends a fill every gap nanoseconds. Each has the time at which it was due, so that a stall counts for all
// fills that it delays.
func (e *embedded) pace(records int, gap int64) error {
	due := time.Now().UnixNano()
	for seq := range uint64(records) {
		due += gap
		for time.Now().UnixNano() < due {
		}
		if err := e.journal.append(seq, 1, due); err != nil {
			return err
		}
	}
	return nil
}

func checkCount(read uint64, want int) error {
	if read != uint64(want) {
		return fmt.Errorf("read %d records of %d", read, want)
	}
	return nil
}
