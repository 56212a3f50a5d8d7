package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/importer"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// sentAhead is how many batches of an import are unanswered at most.
const sentAhead = 64

// busyMax is how long a server may take to find out that an import before was killed.
const busyMax = 20 * time.Second

// importRemote appends the rows of files to a stream on a server. As with partitions they become a
// stream of their own first, here, which is checked as a whole; its records are then sent as numbered
// batches of a producer that stands for the file. So an import that was killed goes on where it
// ended, whichever node of a cluster leads then, and no file is appended twice.
func (a *app) importRemote(ctx context.Context, o importer.Options) (r importer.Report, err error) {
	if o.Dedupe {
		return r, usagef("--dedupe compares with the records in a directory, and %s is on a server", o.Dir)
	}
	root, err := os.MkdirTemp("", "ledgerctl-")
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(root)) }()
	at := o.Dir
	return r, a.withRemote(ctx, at, func(x *remote) error {
		if o.SameSchema && o.Schema != nil && !x.Schema().Equal(o.Schema) {
			return fmt.Errorf("the stream is there, and has %s, not %s", x.Schema(), o.Schema)
		}
		if o.Schema = x.Schema(); x.BatchMax() < spreadRecords {
			return fmt.Errorf("the stream takes %d records at once, and an import needs %d: see ledgerctl alter --capacity",
				x.BatchMax(), spreadRecords)
		}
		o.Dir, o.Stream = filepath.Join(root, "import"), stream.Options{Durability: stream.Os}
		o.Note = withoutCreated(o.Note)
		r, err = importer.Import(ctx, o)
		r.Appended, r.There = 0, 0 // only the temporary stream has them so far
		if err != nil || o.DryRun {
			return err
		}
		return a.send(ctx, x, at, o, &r)
	})
}

// send appends what was imported to a server's stream.
func (a *app) send(ctx context.Context, x *remote, at string, o importer.Options, r *importer.Report) error {
	return a.withSnapshot(o.Dir, func(snap *stream.Snapshot) error {
		id := snap.Position(0).Stream
		numbers, err := numbersAt(ctx, x, o.Dir, id)
		if err != nil {
			return err
		}
		files, err := importer.Imported(o.Dir, id, snap.End())
		if err != nil {
			return err
		}
		for _, f := range files {
			s := &sender{width: x.Schema().Width(), numbers: numbers, remote: x, report: r}
			if err := s.file(ctx, at, snap, f, o.Again); err != nil {
				return fmt.Errorf("%s: %w", f.Name, err)
			}
			if s.there == uint64(f.End-f.First) && s.there > 0 {
				a.note("%s is in the stream already: %d records; --again appends them once more", f.Name, s.there)
			}
		}
		return nil
	})
}

// numbersAt returns, by field, the server's numbers of the texts of the stream in dir.
func numbersAt(ctx context.Context, x *remote, dir string, id [16]byte) (map[int][]uint64, error) {
	d, err := dictionary.Load(dir, id)
	if err != nil {
		return nil, err
	}
	all := map[int][]uint64{}
	for name, texts := range d.Texts() {
		if i, ok := x.Schema().Index(name); ok {
			if all[i], err = learnRemote(ctx, x, name, texts); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// A sender sends the records of one file.
type sender struct {
	width   int
	numbers map[int][]uint64
	remote  *remote
	report  *importer.Report

	s       *client.Stream
	number  uint64 // of the last batch
	there   uint64 // records that an import before had appended
	waiting []*client.Pending
}

func (s *sender) file(ctx context.Context, at string, snap *stream.Snapshot, f importer.File, again bool) (err error) {
	address, err := parseRemote(at)
	if err != nil {
		return err
	}
	c, err := address.dial(ctx) // a connection has a bounded number of producers
	if err != nil {
		return err
	}
	defer func() {
		_ = c.Close()
		err = s.settle(err)
	}()
	if c.ClusterID() != s.remote.cluster {
		return client.ErrOtherCluster
	}
	as := client.StreamOptions{Producer: producerOf(f, again), Repeat: true, ID: s.remote.ID()}
	patience := time.After(busyMax)
	for s.s, err = c.OpenWith(ctx, address.stream, as); errors.Is(err, wire.ErrProducerBusy); {
		select {
		case <-time.After(busyMax / 100):
			s.s, err = c.OpenWith(ctx, address.stream, as)
			continue
		case <-ctx.Done():
		case <-patience:
		}
		return fmt.Errorf("it is being imported now: %w", err)
	}
	if err != nil {
		return err
	}
	var rows []byte
	for b, err := range snap.Range(f.First, f.End) {
		if err != nil {
			return err
		}
		if rows, err = b.Rows(rows); err != nil {
			return err
		}
		whole := len(rows) - len(rows)%(spreadRecords*s.width)
		for batch := range slices.Chunk(rows[:whole], spreadRecords*s.width) {
			if err := s.send(ctx, batch); err != nil {
				return err
			}
		}
		rows = append(rows[:0], rows[whole:]...)
	}
	if len(rows) > 0 {
		if err := s.send(ctx, rows); err != nil {
			return err
		}
	}
	if s.number < s.s.Newest() {
		return errOtherWay
	}
	return s.wait(ctx, 0)
}

var errOtherWay = &hintedError{errors.New("it was imported before in another way"), "--again appends it once more"}

// send appends the next batch, unless it is there. The newest one that is there is sent again: the
// server knows whether it was the same.
func (s *sender) send(ctx context.Context, batch []byte) error {
	s.number++
	n := uint64(len(batch) / s.width)
	if s.number < s.s.Newest() {
		s.there += n
		s.report.There += n
		return nil
	}
	for rec := range slices.Chunk(batch, s.width) {
		for i, numbers := range s.numbers {
			if k := s.remote.Schema().Uint(rec, i); k > 0 && k <= uint64(len(numbers)) {
				if err := s.remote.Schema().PutUint(rec, i, numbers[k-1]); err != nil {
					return err
				}
			}
		}
	}
	p, err := s.s.AppendAsync(ctx, batch)
	if err != nil {
		return err
	}
	if s.number > s.s.Newest() {
		s.waiting = append(s.waiting, p)
		return s.wait(ctx, sentAhead)
	}
	if _, _, err = p.Wait(ctx); errors.Is(err, stream.ErrProducer) {
		return errOtherWay
	}
	s.there += n
	s.report.There += n
	return err
}

// wait returns when so many batches are unanswered at most.
func (s *sender) wait(ctx context.Context, most int) error {
	for len(s.waiting) > most {
		first, end, err := s.waiting[0].Wait(ctx)
		if errors.Is(err, stream.ErrProducerUnknown) {
			return &hintedError{err, "it may have been imported long ago; --again appends it once more"}
		}
		if err != nil {
			return err
		}
		s.count(first, end)
		s.waiting = s.waiting[1:]
	}
	return nil
}

// count adds an acknowledged batch to the report.
func (s *sender) count(first, end stream.Seq) {
	if s.report.Appended == 0 {
		s.report.First = first
	}
	s.report.Appended += uint64(end - first)
}

// settle accounts for the batches that were in flight when the import failed. The client is closed,
// so each has its final result.
func (s *sender) settle(failure error) error {
	for _, p := range s.waiting {
		first, end, err := p.Wait(context.Background())
		if err == nil {
			s.count(first, end)
		} else if mayBeAppended(err) && !mayBeAppended(failure) {
			failure = errors.Join(failure, client.ErrFateUnknown)
		}
	}
	return failure
}
