package cli

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/control"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/units"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func (a *app) createPartitions(dir string, f *createFlags, o stream.Options) error {
	if f.partitions < 1 || f.key == "" {
		return usagef("--partitions and --key go together, as in --partitions 4 --key sym")
	}
	s, err := partition.Create(dir, partition.Options{Partitions: f.partitions, Key: f.key, Options: o})
	if errors.Is(err, stream.ErrOption) || errors.Is(err, partition.ErrKey) {
		return &usageError{err}
	}
	if err != nil {
		return err
	}
	i := s.Partition(0).Info()
	if err := s.Close(); err != nil {
		return err
	}
	a.note("created %s: %d partitions by %s, each %s; %s", dir, f.partitions, f.key, i.Schema, settings(i))
	return nil
}

func (a *app) growPartitions(cmd *cobra.Command, dir string) error {
	n, err := cmd.Flags().GetInt("partitions")
	if err == nil {
		err = partition.Grow(dir, n)
	}
	if errors.Is(err, stream.ErrOption) {
		if n > 0 && n <= partition.Max {
			return usagef("%w; ledgerctl migrate %s NEW --partitions %d copies the records into that many", err, dir, n)
		}
		return &usageError{err}
	}
	if err == nil {
		a.note("%s has %d partitions; the keys that go on in a new one have their older records where they were", dir, n)
	}
	return err
}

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

// A partitionPrinter prints records of partitions, each with its own.
type partitionPrinter struct {
	*recordPrinter
	part *partListing
	s    *schema.Schema
	rows []byte
	all  []uint32
}

func (a *app) newPartitionPrinter(f *recordFlags, s *schema.Schema) (*partitionPrinter, error) {
	p := &partitionPrinter{part: &partListing{whole: true}, s: s}
	if len(f.columns) > 0 { // exactly those that were asked for
		at := slices.Index(f.columns, "partition")
		if p.part.hidden = at < 0; at >= 0 {
			f.columns = slices.Delete(slices.Clone(f.columns), at, at+1)
		}
	}
	b := *a
	b.part = p.part
	var err error
	p.recordPrinter, err = b.newPrinter(f, s)
	return p, err
}

// query prints the records that a query finds.
func (p *partitionPrinter) query(ctx context.Context, q *query.Query) error {
	for rows, err := range q.Rows(ctx, "seq") {
		if err != nil {
			return queryError(err)
		}
		for i, n := 0, 0; i < rows.Len(); i = n {
			p.rows = p.rows[:0]
			for n = i; n < rows.Len() && rows.Stream(n) == rows.Stream(i) &&
				rows.Seq(n) == rows.Seq(i)+stream.Seq(n-i); n++ {
				if p.rows, err = rows.Record(p.rows, n); err != nil {
					return err
				}
			}
			if err := p.print(rows.Stream(i), p.rows); err != nil {
				return err
			}
		}
	}
	return nil
}

// print prints records of one partition, whose numbers follow each other.
func (p *partitionPrinter) print(partition int, rows []byte) error {
	p.part.partition = partition
	g := segment.FromRows(p.s, schema.Seq(rows), rows)
	for i := len(p.all); i < g.Len(); i++ {
		p.all = append(p.all, uint32(i))
	}
	return p.recordPrinter.print(g, p.all[:g.Len()])
}

func (a *app) dumpPartitions(ctx context.Context, dir string, f *dumpFlags) error {
	return a.withView(dir, func(v view) error {
		s, err := f.scanAll(v, a.stream)
		if err != nil {
			return err
		}
		p, err := a.newPartitionPrinter(&f.recordFlags, v.Schema())
		if err != nil {
			return err
		}
		q := query.From(v.all...).Where(s.holds).Limit(int(min(f.limit, math.MaxInt32))).OnMissing(a.noteGone)
		if f.from.set() || f.to.set() { // accepted only for a set of one partition
			q.Seqs(s.from, s.to)
		}
		if f.reverse {
			q.Reverse()
		}
		if err := p.query(ctx, q); err != nil {
			return err
		}
		return p.w.Close()
	})
}

func (a *app) tailPartitions(ctx context.Context, dir string, f *tailFlags) error {
	return a.withPartitions(dir, func(r *partition.Reader, snap partition.Snapshot) error {
		s, err := f.scanAll(partitionView(r, snap), a.stream)
		if err != nil {
			return err
		}
		if f.follow && empty(snap) { // texts of its fields may come with the first record
			if err := awaitFirst(ctx, r); err != nil {
				return err
			}
		}
		p, err := a.newPartitionPrinter(&f.recordFlags, r.Schema())
		if err != nil {
			return err
		}
		q := query.From(snap...).Where(s.holds).OnMissing(a.noteGone)
		last := f.since == "" || f.given
		if last {
			q.Last(int(min(f.lines, math.MaxInt32)))
		}
		if !last || f.lines > 0 {
			if err := p.query(ctx, q); err != nil {
				return err
			}
		}
		if f.follow {
			if err := a.followPartitions(ctx, r, snap, p, s.filter); err != nil {
				return err
			}
		}
		return p.w.Close()
	})
}

func empty(snap partition.Snapshot) bool {
	return !slices.ContainsFunc(snap, func(s *stream.Snapshot) bool { return s.End() > 0 })
}

// awaitFirst waits until there is a record, or ctx ends.
func awaitFirst(ctx context.Context, r *partition.Reader) error {
	for _, err := range r.Tail(ctx, partition.TailOptions{}) {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	return nil
}

// followPartitions prints the records after a snapshot as they come, until ctx ends.
func (a *app) followPartitions(ctx context.Context, r *partition.Reader, snap partition.Snapshot,
	p *partitionPrinter, filter *query.Filter) error {
	at := endOf(snap)
	if err := errors.Join(snap.Close(), p.w.Flush(), a.out.Flush()); err != nil {
		return err
	}
	return a.followEntries(ctx, r, at, func(e partition.Entry) error {
		if !filter.Match(e.Record) {
			return nil
		}
		return errors.Join(p.print(e.Partition, e.Record), p.w.Flush(), a.out.Flush())
	})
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

func (a *app) rmPartitions(dir string, yes bool) error {
	dirs, err := partition.Dirs(dir)
	if err != nil {
		return err
	}
	if !yes && !a.inTerminal {
		return usagef("rm asks, and there is no terminal to ask on: say --yes if you mean it")
	}
	if !yes && !a.ask("remove %s: %d partitions?", dir, len(dirs)) {
		return errDeclined
	}
	if err := partition.Remove(dir); err != nil {
		return err
	}
	a.note("removed %s", dir)
	return nil
}
