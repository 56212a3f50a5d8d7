package codes

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"example.com/ledger/internal/journal"
	"example.com/ledger/internal/jsonfile"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// OpenBucket opens the bucket of the stream in dir. Package tier sets it during initialization, so
// that a program links the S3 client only if it uses buckets.
var OpenBucket func(dir string) (stream.Remote, io.Closer)

var errNoBucket = errors.New(`some records are only in the bucket; import "example.com/ledger/tier" to read them`)

var summaryFile = filepath.Join(metafile.Tier, "codes.json")

// A summary holds the highest value of each field in records that may have left the local disk.
// With it, an intact dictionary can grow while the bucket is unreachable.
type summary struct {
	Version int            `json:"version"`
	Stream  string         `json:"stream"`
	Records journal.Ranges `json:"records"`
	Highest []uint64       `json:"highest"`
}

// readSummary returns an empty summary if the file is unusable: the bucket has the same facts.
func readSummary(info stream.Info) summary {
	var s summary
	id, fields := metafile.FormatID(info.ID), len(info.Schema.Fields())
	if _, err := jsonfile.Read(info.Dir, summaryFile, &s); err != nil || s.Stream != id || len(s.Highest) != fields {
		return summary{Version: 1, Stream: id, Highest: make([]uint64, fields)}
	}
	return s
}

// Summarize records the highest values of segments that are about to leave the local disk, and of
// those that left without a summary. It reads no records from the bucket. The caller holds the lock
// of the stream's tier folder.
func Summarize(dir string, segments []retention.Dropped, bucket stream.Remote) error {
	return withSnapshot(dir, nil, func(info stream.Info, snap *stream.Snapshot) error {
		s := readSummary(info)
		for _, d := range segments {
			for p, err := range snap.Parts(stream.Seq(d.First), stream.Seq(d.End)) {
				if err == nil {
					err = s.add(p)
				}
				if err != nil {
					return err
				}
			}
		}
		var unknown []journal.Range
		for _, d := range snap.Dropped() {
			if isTiered(d) {
				unknown = append(unknown, s.Records.Gaps(uint64(d.From), uint64(d.To))...)
			}
		}
		err := s.addTiered(dir, bucket, unknown)
		return errors.Join(err, jsonfile.Write(dir, summaryFile, s))
	})
}

// addTiered adds ranges from the bounds in the bucket's manifest. It stops at a segment without bounds.
func (s *summary) addTiered(dir string, bucket stream.Remote, ranges []journal.Range) error {
	if len(ranges) == 0 || len(s.Highest) == 0 {
		return nil
	}
	return withSnapshot(dir, bucket, func(_ stream.Info, snap *stream.Snapshot) error {
		for _, r := range ranges {
			for p, err := range snap.Parts(stream.Seq(r.From), stream.Seq(r.To)) {
				if errors.Is(err, stream.ErrDropped) { // expired
					continue
				}
				if err != nil {
					return err
				}
				if _, _, ok := p.Bounds(0); !ok {
					return nil
				}
				if err := s.add(p); err != nil {
					return err
				}
			}
			s.Records = s.Records.Add(r.From, r.To)
		}
		return nil
	})
}

func (s *summary) add(p stream.Part) error {
	for field := range s.Highest {
		raise := func(v uint64) { s.Highest[field] = max(s.Highest[field], v) }
		if _, hi, ok := bounds(p, field); ok {
			raise(hi)
		} else if err := eachValue(p, field, raise); err != nil {
			return err
		}
	}
	s.Records = s.Records.Add(uint64(p.First), uint64(p.End))
	return nil
}

// searchTiered adds the codes of the records from start on that are only in the bucket.
func (s *Set) searchTiered(info stream.Info, field int, start stream.Seq, tiered []stream.DroppedError) (err error) {
	if len(tiered) == 0 {
		return nil
	}
	var ruledOut journal.Ranges
	if known := readSummary(info); known.Highest[field] < s.From {
		ruledOut = known.Records
	} else if info.Tier == "" {
		return fmt.Errorf("records in the former bucket hold codes up to %d: set the tier again, or delete %s "+
			"if they will never be read", known.Highest[field], filepath.Join(info.Dir, summaryFile))
	}
	var unknown []journal.Range
	for _, d := range tiered {
		if d.To > start {
			unknown = append(unknown, ruledOut.Gaps(uint64(max(d.From, start)), uint64(d.To))...)
		}
	}
	if len(unknown) == 0 || info.Tier == "" {
		return nil
	}
	if OpenBucket == nil {
		return errNoBucket
	}
	bucket, closer := OpenBucket(info.Dir)
	defer func() { err = errors.Join(err, closer.Close()) }()
	return withSnapshot(info.Dir, bucket, func(_ stream.Info, snap *stream.Snapshot) error {
		for _, r := range unknown {
			if _, err := s.search(snap, field, stream.Seq(r.From), stream.Seq(r.To)); err != nil {
				return err
			}
		}
		return nil
	})
}
