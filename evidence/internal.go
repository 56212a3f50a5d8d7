package evidence

import (
	"context"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
)

// A Host replaces what a Log otherwise does with the stream's directory. It is for Ledger's own packages
// and not part of the supported API. Every member is optional.
type Host struct {
	FS disk.FS
	// Writer means that no other process has an action under way, so the Log resolves the intents that
	// it finds without an outcome.
	Writer bool
	// Adopting means that a new cluster takes the stream over, perhaps from another node of a lost one.
	Adopting bool
	// Dictionary returns the durable dictionary, or nil. It is called after the snapshot that it must cover.
	Dictionary func() (*dictfile.Table, error)
	// Partition returns the stream's place in a set, or nil.
	Partition func() (*Partition, error)
	// Expired returns the sequence number below which the bucket is bound to delete its records.
	Expired func() uint64
	// BackupEnds returns what evidencelog.BackupEnds does for the stream's other replicas, as far as they respond.
	BackupEnds func(ctx context.Context) []uint64

	// Generation returns the highest generation that was ever committed, even if its files are lost.
	Generation func() int
	// MaySign is called first by every operation that signs. An error refuses it.
	MaySign func() error
	// Keys returns public keys that the audit log should authorize, and others that it should retire.
	Keys func(ctx context.Context) (add, retire PublicKeys)
	// Agree is called before a checkpoint that covers new records is signed. An error prevents that.
	Agree func(ctx context.Context, proposed Checkpoint) error
	// Commit appends a frame to a generation's log if that ends at offset. It returns when the local files
	// have the frame. With it, the Log takes no lock and writes no log file itself.
	Commit func(ctx context.Context, generation int, offset int64, payload []byte) error
}

// Open is the function Open for a stream that this host keeps.
func (h Host) Open(src Source, o Options) (*Log, error) { return open(src, o, h) }

// Root returns the root over the first size leaves. What the log does not cover is hashed from the records.
func (l *Log) Root(ctx context.Context, size int64) (root Hash, err error) {
	err = l.reading(ctx, func(t *tree) error {
		return l.withRecords(ctx, t, func(r *records) error {
			r.hashGaps = size > t.size()
			root, err = tlog.TreeHash(size, readerOf(t.hasher(r).hash))
			return err
		})
	})
	return root, err
}

// BackupEnds returns where the backups of this replica end inside a segment.
func (l *Log) BackupEnds() ([]uint64, error) {
	snap, err := l.src.Snapshot()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	return l.backupEnds(snap)
}

// Serve starts the background work of the function Serve for a Log from Host.Open. failed, which may be nil, is told
// of each failure.
func (l *Log) Serve(failed func(error)) *Service { return run(l, nil, nil, failed) }
