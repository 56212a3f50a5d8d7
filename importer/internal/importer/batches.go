package importer

import (
	"cmp"
	"context"
	"io"
	"slices"

	"example.com/ledger/partition"
)

// numberedRecords is the size of a numbered batch, unless the target accepts fewer records. It never
// changes, because a file that is imported again is recognized by its batches.
const numberedRecords = 1024

// A batchFunc receives a target's index and one of its batches, numbered from 1.
type batchFunc func(index int, number uint64, rows []byte) error

// cut gives records their final codes, routes them and passes them on in batches.
func (s *sender) cut(ctx context.Context, src recordSource, l partition.Layout, encode func(rows []byte) error,
	put batchFunc) (err error) {
	route, width := func([]byte) int { return 0 }, s.im.width
	if l.Partitions > 0 {
		if route, err = l.Router(s.im.schema, nil); err != nil {
			return err
		}
	}
	batches, numbers := make([][]byte, len(s.targets)), make([]uint64, len(s.targets))
	for i, t := range s.targets {
		batches[i] = make([]byte, 0, min(numberedRecords, t.BatchMax())*width)
	}
	flush := func(i int) error {
		rows := batches[i]
		batches[i] = rows[:0]
		numbers[i]++
		return put(i, numbers[i], rows)
	}
	for buffer := make([]byte, numberedRecords*width); ; {
		rows, err := readFull(src, buffer, width)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if err := encode(rows); err != nil {
			return err
		}
		for record := range slices.Chunk(rows, width) {
			i := route(record)
			if batches[i] = append(batches[i], record...); len(batches[i]) == cap(batches[i]) {
				if err := flush(i); err != nil {
					return err
				}
			}
		}
		if len(rows) < len(buffer) {
			break
		}
	}
	for i := range batches {
		if err == nil && len(batches[i]) > 0 {
			err = flush(i)
		}
	}
	return err
}

// readFull fills buffer with records. The result is shorter only at the end of src.
func readFull(src recordSource, buffer []byte, width int) ([]byte, error) {
	for at := 0; at < len(buffer); at += width {
		if err := src.Next(buffer[at : at+width]); err == io.EOF {
			return buffer[:at], nil
		} else if err != nil {
			return nil, err
		}
	}
	return buffer, nil
}

// reread parses a checked input again. f must read all of its records, duplicates included.
func (im *importer) reread(in *input, f func(recordSource) error) error {
	r, err := im.open(in)
	if err != nil {
		return err
	}
	defer r.Close()
	r.Rejects = discard(im.o.Rejects) // the check has written them
	if err = f(r); err == nil && r.Sum() != in.sum {
		return errChanged
	}
	return err
}

// kept passes the records of a checked input that are to be appended to f, which must read all of them.
func (im *importer) kept(in *input, f func(recordSource) error) error {
	if in.spooled && im.spool.complete() {
		return f(im.spool.read(in.offset, in.records))
	}
	if in.Once {
		return errSpool
	}
	return im.reread(in, func(src recordSource) error { return f(&without{src, &in.left, 0}) })
}
