package partition

import (
	"context"
	"fmt"

	"example.com/ledger/stream"
)

// A Range is the numbers [First, End) of a partition.
type Range struct {
	Partition  int
	First, End stream.Seq
}

// A spreading is the memory in which a batch is spread over partitions.
type spreading struct {
	of     []int    // of each record: its partition
	recs   [][]byte // of each partition: its records
	memory [][]byte // that recs are in
}

// Append appends a batch of records in the form of docs/spec/format.md, each to the partition
// of its key, and returns the numbers that they got, a range for each partition, by
// partition. Within a partition they stay in order; their numbers are stamped into recs,
// too. What is on disk on return is the durability of the partitions.
//
// What goes to one partition is all or nothing, the whole batch isn't: with an error come
// the ranges that were appended. Errors: those of stream.Stream.Append.
func (s *Stream) Append(recs []byte) ([]Range, error) {
	ranges, err := s.appendAsync(recs)
	if s.commit {
		if werr := s.WaitDurable(context.Background(), ranges); err == nil {
			err = werr
		}
	}
	return ranges, err
}

// appendAsync is Append without the wait for the disk: see stream.Stream.AppendAsync and
// WaitDurable.
func (s *Stream) appendAsync(recs []byte) ([]Range, error) {
	w := s.schema.Width()
	if len(recs)%w != 0 {
		return nil, fmt.Errorf("%w: got %d bytes, record width is %d", stream.ErrBatchSize, len(recs), w)
	}
	x := s.spread.Get().(*spreading)
	defer s.spread.Put(x)
	if one := x.sort(s, recs); one >= 0 {
		r, err := s.appendTo(one, recs)
		if err != nil {
			return nil, err
		}
		return []Range{r}, nil
	}
	var ranges []Range
	for i, part := range x.recs {
		if len(part) == 0 {
			continue
		}
		r, err := s.appendTo(i, part)
		if err != nil {
			return ranges, err
		}
		ranges = append(ranges, r)
	}
	for i, p := range x.of { // with what was stamped
		copy(recs[i*w:(i+1)*w], x.recs[p])
		x.recs[p] = x.recs[p][w:]
	}
	return ranges, nil
}

func (s *Stream) appendTo(i int, recs []byte) (Range, error) {
	first, end, err := s.parts[i].AppendAsync(recs)
	if err != nil {
		return Range{}, fmt.Errorf("partition %d: %w", i, err)
	}
	return Range{i, first, end}, nil
}

// sort copies each record to those of its partition. If all have the same one it returns
// that, and copies nothing; -1 otherwise, and 0 for no records.
func (x *spreading) sort(s *Stream, recs []byte) (one int) {
	w := s.schema.Width()
	x.of = x.of[:0]
	for at := 0; at < len(recs); at += w {
		p := s.of(recs[at : at+w])
		if x.of = append(x.of, p); p != x.of[0] {
			one = -1
		}
	}
	if len(x.of) == 0 || one == 0 {
		if len(x.of) > 0 {
			one = x.of[0]
		}
		return one
	}
	if x.recs == nil {
		x.recs, x.memory = make([][]byte, len(s.parts)), make([][]byte, len(s.parts))
	}
	for i := range x.recs {
		x.recs[i] = x.memory[i][:0]
	}
	for i, p := range x.of {
		x.recs[p] = append(x.recs[p], recs[i*w:(i+1)*w]...)
	}
	copy(x.memory, x.recs)
	return -1
}
