package partition

import (
	"errors"
	"fmt"
	"iter"

	"example.com/ledger/internal/engine/tape"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Reader reads partitions alongside their writer, from another process too, and writes
// nothing. Its methods may be called from any number of goroutines. Partitions that are
// added later are read by the next Reader.
type Reader struct {
	set   settings
	parts []*stream.Reader
}

// OpenReader opens the partitions in dir for reading. Errors: those of stream.OpenReader.
func OpenReader(dir string) (*Reader, error) { return OpenReaderWith(dir, stream.ReadOptions{}) }

// OpenReaderWith is OpenReader with a choice of where reading ends, and how it checks.
// To read tiered records, set o.Remote to the result of tier.NewRemote.
func OpenReaderWith(dir string, o stream.ReadOptions) (*Reader, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: open %s: %w", dir, err)
	}
	r := &Reader{set: set}
	for i := range set.Partitions {
		own := o
		if own.Remote, err = remoteFor(o.Remote, Dir(dir, i), set.Partitions); err != nil {
			return nil, errors.Join(err, r.Close())
		}
		p, err := stream.OpenReaderWith(Dir(dir, i), own)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("partition %d: %w", i, err), r.Close())
		}
		r.parts = append(r.parts, p)
	}
	if err := r.useCommonVersion(); err != nil {
		return nil, errors.Join(fmt.Errorf("ledger: open %s: %w", dir, err), r.Close())
	}
	return r, nil
}

// Close closes the reader; snapshots live on.
func (r *Reader) Close() error {
	return each(len(r.parts), func(i int) error { return r.parts[i].Close() })
}

// Schema returns the schema of the records.
func (r *Reader) Schema() *schema.Schema { return r.parts[0].Schema() }

// Len returns the number of partitions.
func (r *Reader) Len() int { return len(r.parts) }

// A Snapshot is a frozen view of all partitions: one of each, taken one after the other.
type Snapshot []*stream.Snapshot

// Snapshot takes a snapshot of each partition: see stream.Stream.Snapshot.
func (s *Stream) Snapshot() (Snapshot, error) { return snapshot(sources(s.parts)) }

// Snapshot takes a snapshot of each partition: see stream.Reader.Snapshot.
func (r *Reader) Snapshot() (Snapshot, error) { return snapshot(sources(r.parts)) }

func snapshot(parts []source) (Snapshot, error) {
	all := make(Snapshot, 0, len(parts))
	for i, p := range parts {
		one, err := p.Snapshot()
		if err != nil {
			return nil, errors.Join(fmt.Errorf("partition %d: %w", i, err), all.Close())
		}
		all = append(all, one)
	}
	return all, nil
}

// Close gives back what the snapshot holds: see stream.Snapshot.Close.
func (s Snapshot) Close() error {
	var errs []error
	for _, p := range s {
		errs = append(errs, p.Close())
	}
	return errors.Join(errs...)
}

// Records yields the records of all partitions by time, as ledger.Tape does.
func (s Snapshot) Records() iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for e, err := range tape.All(s) {
			if !yield(Entry{ID: ID{e.Stream, e.Seq}, Time: e.Time, Record: e.Record}, err) {
				return
			}
		}
	}
}

// A setRemote gives each partition its own tiered segments; tier.NewRemote returns one. Options for
// several partitions refuse any other stream.Remote with stream.ErrOption.
type setRemote interface {
	stream.Remote
	// For returns the Remote of the partition in dir.
	For(dir string) stream.Remote
}

// remoteFor returns the Remote of the partition in dir, which is one of n.
func remoteFor(r stream.Remote, dir string, n int) (stream.Remote, error) {
	if set, ok := r.(setRemote); ok {
		return set.For(dir), nil
	}
	if r != nil && n > 1 {
		return nil, fmt.Errorf("%w: the Remote of one stream cannot serve %d partitions; use tier.NewRemote",
			stream.ErrOption, n)
	}
	return r, nil
}
