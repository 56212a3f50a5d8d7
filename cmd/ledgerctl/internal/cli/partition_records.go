package cli

import (
	"context"
	"errors"

	"example.com/ledger/control"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/units"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A partitionSink appends to partitions. Numbers are those of the input.
type partitionSink struct {
	*partition.Stream
	count stream.Seq
}

func (p *partitionSink) Cursors() stream.Cursors { return stream.Cursors{Appended: p.count} }

func (p *partitionSink) Append(recs []byte) (first, end stream.Seq, err error) {
	ranges, err := p.Stream.Append(recs)
	if err != nil {
		if len(ranges) > 0 {
			err = errors.Join(err, errPartlyAppended)
		}
		return 0, 0, err
	}
	first = p.count
	p.count += stream.Seq(len(recs) / p.Schema().Width())
	return first, p.count, nil
}

func (p *partitionSink) AppendAt(stream.Seq, []byte) (first, end stream.Seq, err error) {
	return 0, 0, stream.ErrSeqMismatch // there is no number over all partitions
}

func (a *app) appendPartitions(ctx context.Context, dir string, f *appendFlags) (err error) {
	if f.at.set() {
		return usagef("--at is a number of one partition: name it, such as %s", partition.Dir(dir, 0))
	}
	s, err := partition.Open(dir, partition.OpenOptions{OpenOptions: stream.OpenOptions{Control: control.Serve}})
	if err != nil {
		return err
	}
	defer func() {
		if cerr := s.Close(); err == nil {
			err = cerr
		}
	}()
	for i := range s.Len() {
		a.noteRecovery(s.Partition(i).Report())
	}
	if limit := 2 * s.Partition(0).Info().Capacity; f.batch > limit {
		if f.given {
			return usagef("--batch is at most twice the capacity of a partition: %d", limit)
		}
		f.batch = limit
	}
	var texts *learner
	if !f.input.Raw && !f.rawValues {
		if texts, err = partitionLearner(s, f.learn); err != nil {
			return err
		}
		f.input.Texts = texts
	}
	return a.feed(ctx, &partitionSink{Stream: s}, f, texts)
}

// partitionLearner is newLearner for partitions. Each has all texts, in a dictionary of its
// own; one that a crash kept from getting the newest gets them now.
func partitionLearner(s *partition.Stream, learn []string) (*learner, error) {
	size := func(d *dictionary.Dictionary) (n int) {
		for _, l := range d.Lens() {
			n += l
		}
		return n
	}
	most, sizes := 0, make([]int, s.Len())
	for i := range sizes {
		d, err := dictionary.Of(s.Partition(i))
		if err != nil {
			return nil, &hintedError{err, "with --raw-values the input is taken as numbers"}
		}
		if sizes[i] = size(d); sizes[i] > sizes[most] {
			most = i
		}
	}
	l, err := newLearner(s.Partition(most), learn)
	if err != nil {
		return nil, err
	}
	for i, n := range sizes {
		if i == most {
			continue
		}
		info := s.Partition(i).Info()
		l.also = append(l.also, info)
		if n < sizes[most] {
			if err := l.d.CopyTo(info.Dir, info.ID, nil); err != nil {
				return nil, err
			}
		}
	}
	return l, nil
}

func (a *app) backupPartitions(ctx context.Context, dir, dest string, o stream.BackupOptions) error {
	reports, err := partition.BackupWith(ctx, dir, dest, o)
	if errors.Is(err, stream.ErrExists) {
		return &hintedError{err, "choose another directory, or remove it with ledgerctl rm " + dest}
	}
	if err != nil {
		return err
	}
	var sum stream.BackupReport
	for _, r := range reports {
		sum.Copied, sum.Kept, sum.Bytes = sum.Copied+r.Copied, sum.Kept+r.Kept, sum.Bytes+r.Bytes
	}
	a.note("%s holds %d partitions: %s copied, %d kept, %s written", dest, len(reports),
		plural(uint64(sum.Copied), "segment"), sum.Kept, units.FormatSize(sum.Bytes))
	return nil
}
