package report

import (
	"context"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A Source gives this process access to the records of a stream or a set of partitions.
type Source interface {
	// View returns the records that exist now, including those in a bucket.
	View(ctx context.Context) (*View, error)
	// Dictionary returns the current dictionary. The caller does not change it.
	Dictionary(ctx context.Context) (*dictionary.Dictionary, error)
	// Wait returns when a partition may have a record at or after next. It may return early.
	Wait(ctx context.Context, partition int, next stream.Seq) error
}

// A View holds one snapshot per partition. A plain stream has one.
type View struct {
	Snapshots   partition.Snapshot
	ID          [16]byte // of the stream or the set
	Partitioned bool
	OnClose     func() // called after the snapshots are closed; may be nil
}

// Close releases the view. Call it once.
func (v *View) Close() {
	_ = v.Snapshots.Close() // fails only for a snapshot that is already closed
	if v.OnClose != nil {
		v.OnClose()
	}
}

// Start returns where retention has left a partition. Unlike Snapshot.First, it does not hide records that were lost,
// are missing without a reason, or are in another tier.
func (v *View) Start(partition int) stream.Seq { return v.Snapshots[partition].Start() }

// ends returns the next sequence number of each partition.
func (v *View) ends() []stream.Seq {
	ends := make([]stream.Seq, len(v.Snapshots))
	for i, snap := range v.Snapshots {
		ends[i] = snap.End()
	}
	return ends
}

// Locate adds the partition to a gap's reason, in the same form as package query.
func (v *View) Locate(partition int, gap stream.DroppedError) *stream.DroppedError {
	if len(v.Snapshots) > 1 {
		gap.Reason += metafile.InStream(partition)
	}
	return &gap
}

// CheckSequenceRange returns an *ArgumentError if one range of sequence numbers cannot apply.
func (v *View) CheckSequenceRange() error {
	if len(v.Snapshots) > 1 {
		return invalid("--from and --to are numbers of one partition: name it, as in NAME@0, " +
			"or use --since and --until")
	}
	return nil
}

// An Admit function waits until a scan may use the processors. The scan runs under the returned
// context with at most that many workers, and calls done before it waits for anything else.
type Admit func(ctx context.Context) (_ context.Context, workers int, done func(), err error)

// Options are the environment of Run. The zero value limits only memory, to query.MemoryDefault.
type Options struct {
	// Open returns the stream that a Stream parameter names.
	Open func(ctx context.Context, name string) (Source, error)
	// Admit shares the processors among scans. It may be nil.
	Admit Admit
	// MaxGroups limits the rows of a result that is built in memory. Candles get half as many.
	MaxGroups int
	// MaxMemory limits the bytes of one query, whatever its argument memory says.
	MaxMemory int64
	// SharedMemory, from query.SharedBudget, limits all queries together. It may be nil.
	SharedMemory *query.Budget
	// Books lets order book queries continue from earlier ones. It may be nil.
	Books *BookCache
	// Live answers the requests for one account's positions or open orders from memory. It may be nil.
	Live *LiveViews
	// Progress, if not nil, is called from another goroutine with an estimate in records.
	Progress func(done, total int64)
}

// A KeyedSource is a Source that knows how records are routed to its partitions. Without that
// knowledge, queries can order the records of different partitions only by ts.
type KeyedSource interface {
	Source
	// PartitionKey returns the routing field, or "" if there is none.
	PartitionKey() string
}

func (x *execution) partitionKey() string {
	if keyed, ok := x.source.(KeyedSource); ok {
		return keyed.PartitionKey()
	}
	return ""
}

// HasDropped reports whether the first records of a partition are gone.
func (v *View) HasDropped() bool {
	return slices.ContainsFunc(v.Snapshots, func(snap *stream.Snapshot) bool { return snap.Oldest() > 0 })
}
