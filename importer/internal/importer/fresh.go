package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// errTwice: two inputs have the same content, or may share rows. They must be compared before any append.
var errTwice = errors.New("two files may have the same rows")

// fresh reports whether the import makes a stream that nobody has seen: then rows can be
// appended as they are parsed, since a wrong one takes back all of them.
func (im *importer) fresh(inputs []input) bool {
	_, err := os.Lstat(im.o.Dir)
	_, perr := os.Stat(filepath.Dir(filepath.Clean(im.o.Dir)))
	return errors.Is(err, fs.ErrNotExist) && perr == nil && !im.o.DryRun && !im.o.twice &&
		!slices.ContainsFunc(inputs, func(in input) bool { return in.Once }) &&
		(len(inputs) == 1 || im.o.Rejects == nil) // which would have them once more after errTwice
}

// create makes the stream of all inputs next to its place, under a name that begins with a
// point, and renames it once it is whole. What a killed import has left there is removed.
func (im *importer) create(ctx context.Context, inputs []input) (err error) {
	dir := filepath.Clean(im.o.Dir)
	parent := filepath.Dir(dir)
	im.o.Dir = filepath.Join(parent, "."+filepath.Base(dir)+".importing")
	defer func() { im.o.Dir = dir }()
	if old, err := stream.Open(im.o.Dir, stream.OpenOptions{}); err == nil {
		_ = old.Close()
	} else if errors.Is(err, stream.ErrLocked) {
		return fmt.Errorf("another import is creating %s: %w", dir, err)
	}
	if err := os.RemoveAll(im.o.Dir); err != nil {
		return err
	}
	o := im.o.Stream
	o.Schema, o.Meanings = im.schema, im.meanings
	s, err := stream.Create(im.o.Dir, o)
	if err != nil {
		return err
	}
	err = im.fill(ctx, inputs, s)
	if err = errors.Join(err, s.Close()); err == nil {
		err = os.Rename(im.o.Dir, dir)
	}
	if err != nil {
		im.report.Appended = 0
		return errors.Join(err, os.RemoveAll(im.o.Dir))
	}
	im.o.Note("created %s: %s", dir, im.schema)
	return disk.OS().SyncDir(parent)
}

// fill appends all inputs to the new stream. Texts and positions are written at the end:
// nobody reads the stream before.
func (im *importer) fill(ctx context.Context, inputs []input, s *stream.Stream) error {
	im.dict.SetStream(s.Info().ID)
	p, err := loadPositions(im.o.Dir, s.Info().ID)
	if err != nil {
		return err
	}
	batch := min(batchRecords, 2*s.Info().Capacity)
	for i := range inputs {
		in := &inputs[i]
		next := uint64(s.Cursors().Appended)
		if err := im.appendAll(ctx, in, s, batch); err != nil {
			return err
		}
		in.identify(p)
		meets := slices.ContainsFunc(inputs[:i], func(other input) bool { return other.extent.meets(in.extent) })
		if !im.o.Again && (p.find(in.id) != nil || meets && !im.o.Dedupe) {
			return errTwice
		}
		p.set(position{Sum: in.id, Name: in.Name, Mapping: in.mapping,
			Records: in.records, Done: in.records, Next: next + in.records})
	}
	if s.Info().Durability != stream.Os { // one sync for all batches
		if err := s.Sync(); err != nil {
			return err
		}
	}
	return errors.Join(im.useless(), im.dict.Save(im.o.Dir), p.save())
}

// appendAll appends an input's records while the next ones are parsed.
func (im *importer) appendAll(ctx context.Context, in *input, s *stream.Stream, batch int) error {
	r, err := im.open(in)
	if err != nil {
		return err
	}
	defer r.Close()
	var work errgroup.Group
	full, free := make(chan []byte, 2), make(chan []byte, 3)
	for range cap(free) {
		free <- make([]byte, 0, batch*im.width)
	}
	work.Go(func() (err error) {
		for rows := range full {
			if err == nil { // after an error the rest is only taken
				err = im.take(in, s, rows)
			}
			free <- rows[:0]
		}
		return err
	})
	for err == nil {
		rows := <-free
		for err == nil && len(rows) < cap(rows) {
			at := len(rows)
			rows = rows[:at+im.width]
			keep := false
			if err = r.Next(rows[at:]); err == nil {
				keep, err = im.admit(ctx, r, rows[at:])
			}
			if !keep {
				rows = rows[:at]
			}
		}
		if full <- rows; err == nil {
			err = ctx.Err()
		}
	}
	close(full)
	if werr := work.Wait(); werr != nil {
		return fmt.Errorf("%s: %w", in.Name, werr)
	}
	if err != io.EOF {
		return err
	}
	im.finish(r)
	im.report.Duplicates += in.there
	in.sum, in.mapping = r.Sum(), r.Fingerprint
	return r.CheckType(im.stats.r.Records)
}

// take appends records to the new stream.
func (im *importer) take(in *input, s *stream.Stream, rows []byte) error {
	if len(rows) == 0 {
		return nil
	}
	_, _, err := s.AppendWith(rows, stream.AppendOptions{Async: true})
	in.records += uint64(len(rows) / im.width)
	im.report.Appended += uint64(len(rows) / im.width)
	return err
}
