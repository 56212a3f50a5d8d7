package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"path/filepath"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var sumTable = crc64.MakeTable(crc64.ECMA)

// sumOf is the checksum of a sealed file, by its header.
func sumOf(h segment.Header) uint64 { return crc64.Checksum(h.Append(nil), sumTable) }

// Sums returns the checksums of up to most sealed files whose records are from a number on, and
// where the last one ends; from if there is none.
func (s *Store) Sums(number uint32, from uint64, most int) (files []state.FileSum, end uint64, err error) {
	end = from
	for h, err := range s.headers(number, from) {
		if err != nil || len(files) == most {
			return files, end, err
		}
		files, end = append(files, state.FileSum{First: h.First, Sum: sumOf(h)}), h.End()
	}
	return files, end, nil
}

// headers yields the headers of the sealed files that begin at a number or above.
func (s *Store) headers(number uint32, from uint64) func(func(segment.Header, error) bool) {
	return func(yield func(segment.Header, error) bool) {
		st := s.Stream(number)
		if st == nil {
			return
		}
		snap, err := st.Snapshot()
		if err != nil {
			yield(segment.Header{}, err)
			return
		}
		defer snap.Close()
		for p, err := range snap.Parts(max(stream.Seq(from), snap.Horizon()), snap.End()) {
			if errors.Is(err, stream.ErrDropped) {
				continue
			}
			if err != nil {
				yield(segment.Header{}, err)
				return
			}
			if h, ok := p.Header(); ok && h.First >= from && !yield(h, nil) {
				return
			}
		}
	}
}

// Others returns the first records of the sealed files that aren't those that a majority has agreed on. It
// reads no file.
func (s *Store) Others(of *state.Stream) (firsts []uint64) {
	for h, err := range s.headers(of.Number, of.First) {
		if err != nil {
			break
		}
		if sum, ok := of.Sum(h.First); ok && sum != sumOf(h) {
			firsts = append(firsts, h.First)
		}
	}
	return firsts
}

// RestoreMeta writes the streams' own small files again that are damaged or gone, and returns the directories of
// those streams.
func (s *Store) RestoreMeta() (dirs []string, err error) {
	for _, st := range s.all() {
		restored, rerr := st.Replica().RestoreMeta()
		if restored {
			dirs = append(dirs, st.Info().Dir)
		}
		if rerr != nil && !errors.Is(rerr, stream.ErrClosed) { // it was removed just now
			err = errors.Join(err, fmt.Errorf("%s: %w", st.Info().Dir, rerr))
		}
	}
	return dirs, err
}

// Next returns the header of the first sealed file that begins at a number or above; ok is false
// if there is none.
func (s *Store) Next(number uint32, from uint64) (h segment.Header, ok bool) {
	for h, err := range s.headers(number, from) {
		return h, err == nil
	}
	return h, false
}

// SealedEnd waits for the segments that have ended to be sealed, and returns the end of the last sealed
// file, or 0 if there is none.
func (s *Store) SealedEnd(number uint32) (end uint64, err error) {
	if st := s.Stream(number); st != nil {
		_, err = st.Retain(retention.Policy{}, true) // which waits for them
	}
	for h, err := range s.headers(number, 0) {
		if err != nil {
			return 0, err
		}
		end = h.End()
	}
	return end, err
}

// SumOf returns the checksum by which nodes compare a sealed file.
func SumOf(h segment.Header) uint64 { return sumOf(h) }

// Size is the size of a sealed file of a stream, in bytes.
func (s *Store) Size(number uint32, h segment.Header) int64 {
	st := s.Stream(number)
	if st == nil {
		return 0
	}
	return sizeOf(st.Info().Versions(), h)
}

// CheckFile reads a sealed file and proves it right: by its own checksums and, if sum isn't 0, by
// that one. Errors: stream.ErrCorrupt, ErrDiverged, those of the disk.
func (s *Store) CheckFile(ctx context.Context, number uint32, h segment.Header, sum uint64) error {
	st := s.Stream(number)
	if st == nil {
		return stream.ErrClosed
	}
	return s.check(ctx, st, filepath.Join(st.Info().Dir, segment.Name(h.First)), h, sum)
}

func (s *Store) check(ctx context.Context, st *stream.Stream, path string, h segment.Header, sum uint64) error {
	f, err := openIn(s.fsys, st, path)
	if err != nil {
		return err
	}
	defer f.Evict()
	if sum == 0 {
		sum = sumOf(h)
	}
	if sumOf(f.Header()) != sum {
		return fmt.Errorf("%w: %s", ErrDiverged, path)
	}
	return f.Check(ctx)
}

// Replace fetches a sealed file from another node and puts it in the place of this one's, if it is
// right: see CheckFile. What reads the old one now goes on with that. The error is a *BadError where the
// right file has more records, or fewer: those after it aren't the others' either.
func (s *Store) Replace(ctx context.Context, from Source, number uint32, h segment.Header, sum uint64) error {
	st := s.Stream(number)
	if st == nil {
		return stream.ErrClosed
	}
	dir, name := st.Info().Dir, segment.Name(h.First)
	tmp := filepath.Join(dir, name+disk.TempSuffix)
	size := sizeOf(st.Info().Versions(), h)
	var head bytes.Buffer
	err := disk.Make(s.fsys, tmp, true, func(to disk.File) error {
		w := &fileWriter{f: to, limit: size, head: &head}
		if err := from.File(ctx, s.NameOf(dir), name, w); err != nil {
			return err
		}
		if w.at != size {
			return fmt.Errorf("%d bytes of %d arrived: %w", w.at, size, io.ErrUnexpectedEOF)
		}
		return nil
	})
	if err == nil {
		err = s.check(ctx, st, tmp, h, sum)
	}
	if err == nil {
		err = st.Replica().ReplaceFile(tmp)
	}
	if err != nil {
		_ = s.fsys.Remove(tmp)
		if right, herr := segment.DecodeHeader(head.Bytes()); herr == nil && sumOf(right) == sum && right.Count != h.Count {
			err = fmt.Errorf("%w: the segment ends at %d, and not at %d", ErrDiverged, right.End(), h.End())
			return &BadError{Name: s.NameOf(dir), From: h.First, Err: err}
		}
	}
	return err
}
