package query

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/budget"
)

// Workers divide a scan in one of two ways. A few queries with intervals have a third: see divide_time.go.
//
// By parts: each takes the next part, and has its own copy of the state. The copies are merged at the end. This suits
// a small state that does not depend on the order of records.
//
// By a shuffle: the state is divided into shards, and the records are copied to them. This suits large tables, joins
// and positions.

const (
	// shardsPerWorker evens out shards of different sizes. The number of a shard fits a byte.
	shardsPerWorker = 4
	shardsMax       = 256
	// helperBytes is charged for the scan buffers of each worker but the first.
	helperBytes = 2 << 20
)

// A division says how many workers share a scan. If it has shards, it is a shuffle. Otherwise it is by parts.
type division struct {
	workers, shards int
	cols            []int // the key of a shuffle

	// empty, if not nil, takes the results of a finished shard out of a state of a further pass.
	empty func(state int)
}

// shuffleAmong returns a shuffle for as many of the wanted workers as a budget allows.
func shuffleAmong(workers int, mem *Budget, cols []int) division {
	d := division{workers: affordable(mem, min(workers, shardsMax)), shards: 1, cols: cols}
	if d.workers > 1 && len(cols) > 0 {
		d.shards = min(shardsMax, shardsPerWorker*d.workers)
	}
	return d
}

// shufflersFor returns how many workers should shuffle the records for which where holds.
func (q *Query) shufflersFor(ctx context.Context, where *tree) int {
	if q.workersMax() == 1 {
		return 1
	}
	return q.shufflersOf(q.expectedRecords(ctx, where))
}

func (q *Query) shufflersOf(records int64) int {
	return int(min(int64(q.workersMax()), 1+records/int64(q.share)))
}

// expectedRecords guesses how many records a condition selects. Where a survey knows nothing, as in a bucket, all
// records of the listed parts count.
func (q *Query) expectedRecords(ctx context.Context, where *tree) (n int64) {
	read := q.survey(where)
	if read.records >= int64(q.share) {
		return read.estimate(ctx)
	}
	if read.s != nil || where == never {
		return read.records
	}
	from, to := (&plan{where: where}).seqs()
	for _, v := range q.snapshots() {
		start := max(from, uint64(v.Oldest()), uint64(v.Horizon()))
		n += int64(recordsIn(candidateParts(nil, v, start, max(start, to), where, indexLookup(v, where))))
	}
	return n
}

// affordable returns how many of the wanted workers a budget allows. Their buffers may take a quarter of its room.
func affordable(mem *Budget, wanted int) int {
	return int(min(int64(wanted), 1+budget.Room(mem)/4/helperBytes))
}

// reserveHelpers returns how many of the wanted workers have room for their buffers now. Call releaseHelpers with the
// result.
func reserveHelpers(mem *Budget, wanted int) (workers int) {
	workers = affordable(mem, wanted)
	if workers <= 1 || mem.Reserve(int64(workers-1)*helperBytes) != nil {
		return 1
	}
	return workers
}

func releaseHelpers(mem *Budget, workers int) { budget.Return(mem, int64(workers-1)*helperBytes) }

// needsOneWorker reports whether work that has failed with several workers must be repeated with one.
func needsOneWorker(err error) bool {
	return errors.Is(err, errParallel) || errors.Is(err, ErrMemory) || errors.Is(err, ErrMemoryBusy)
}
