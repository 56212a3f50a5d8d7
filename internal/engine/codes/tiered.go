package codes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/jsonfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// OpenBucket opens the bucket of the stream in dir. Package tier sets it during initialization, so
// that a program links the S3 client only if it uses buckets.
var OpenBucket func(dir string) (stream.Remote, io.Closer)

var errNoBucket = errors.New(`some records are only in the bucket; import "example.com/ledger/tier" to read them`)

// searchStall is how long a search waits for a bucket that does not respond, because appends wait for it.
const searchStall = 6 * time.Second

var errSilent = fmt.Errorf("some records are only in the bucket, which did not respond within %v", searchStall)

var summaryFile = filepath.Join(metafile.Tier, "codes.json")

// A summary holds the highest value of each field in records that may have left the local disk.
// With it, an intact dictionary can grow while the bucket is unreachable.
type summary struct {
	Version int            `json:"version"`
	Stream  string         `json:"stream"`
	Records journal.Ranges `json:"records"`
	Highest []uint64       `json:"highest"`
}

// Unsummarized is the message with which an error of Summarize or Complete is logged.
const Unsummarized = "cannot note the codes of tiered records: a new dictionary value may need the bucket"

// readSummary returns an empty summary if the file is unusable: the bucket has the same facts.
func readSummary(info stream.Info) summary {
	var s summary
	id, fields := metafile.FormatID(info.ID), len(info.Versions().Newest().Stored.Fields())
	if _, err := jsonfile.Read(info.Dir, summaryFile, &s); err != nil || s.Stream != id || len(s.Highest) > fields {
		return summary{Version: 1, Stream: id, Highest: make([]uint64, fields)}
	}
	// Fields that were added since come last. The records have only their default, which counts as held anyway.
	s.Highest = append(s.Highest, make([]uint64, fields-len(s.Highest))...)
	return s
}

// Forget removes the summary of the stream in dir, if it has one.
func Forget(dir string) error {
	err := disk.OS().Remove(filepath.Join(dir, summaryFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// saving orders the goroutines that change summaries. It is not held while a bucket is read.
var saving sync.Mutex

// save adds s to the stream's file.
func (s *summary) save(info stream.Info) error {
	saving.Lock()
	defer saving.Unlock()
	stored := readSummary(info)
	if !slices.ContainsFunc(s.Records, func(r journal.Range) bool { return !stored.Records.Covers(r.From, r.To) }) {
		return nil
	}
	for field := range min(len(s.Highest), len(stored.Highest)) {
		stored.Highest[field] = max(stored.Highest[field], s.Highest[field])
	}
	stored.Records = journal.Union(slices.Concat(stored.Records, s.Records))
	if err := disk.OS().Mkdir(filepath.Join(info.Dir, metafile.Tier)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return jsonfile.Write(info.Dir, summaryFile, stored)
}

// Summarize records the highest values of segments that are about to leave the local disk. Unless bucket is nil,
// it adds those that left without a summary, for which it reads no records. No other process may be doing so.
func Summarize(ctx context.Context, dir string, segments []retention.Dropped, bucket stream.Remote) error {
	return withSnapshot(ctx, dir, nil, func(info stream.Info, snap *stream.Snapshot) error {
		s := readSummary(info)
		for _, d := range segments {
			for _, r := range s.Records.Gaps(d.First, d.End) {
				if err := s.addLocal(snap, r); err != nil {
					return err
				}
			}
		}
		err := s.addTiered(ctx, dir, bucket, s.unknown(snap), false)
		return errors.Join(err, s.save(info))
	})
}

// SummarizeBucket summarizes all records that are only in the bucket, and reads those for which it has no bounds. It
// continues after a segment that cannot be read, and returns the first such error.
func SummarizeBucket(ctx context.Context, dir string, bucket stream.Remote) error {
	return withSnapshot(ctx, dir, nil, func(info stream.Info, snap *stream.Snapshot) error {
		s := readSummary(info)
		err := s.addTiered(ctx, dir, bucket, s.unknown(snap), true)
		return errors.Join(err, s.save(info))
	})
}

// Complete is Summarize for no segments of an open stream. It is cheap if nothing is missing.
func Complete(ctx context.Context, st *stream.Stream, bucket stream.Remote) error {
	snap, err := st.Snapshot()
	if err != nil {
		return err
	}
	s := readSummary(st.Info())
	unknown := s.unknown(snap)
	if err := snap.Close(); err != nil || len(unknown) == 0 {
		return err
	}
	return Summarize(ctx, st.Info().Dir, nil, bucket)
}

// unknown returns the records that are only in the bucket, and not in the summary.
func (s *summary) unknown(snap *stream.Snapshot) (ranges []journal.Range) {
	for _, d := range snap.Tiered() {
		ranges = append(ranges, s.Records.Gaps(uint64(d.From), uint64(d.To))...)
	}
	return ranges
}

func (s *summary) addLocal(snap *stream.Snapshot, r journal.Range) error {
	for p, err := range snap.Parts(stream.Seq(r.From), stream.Seq(r.To)) {
		if err == nil {
			err = s.add(p)
		}
		if err != nil && !errors.Is(err, stream.ErrDropped) { // a node applies a drop again after a restart
			return err
		}
	}
	return nil
}

// addTiered adds ranges from the bounds in the bucket's manifest. Without read, it stops at a segment that has none.
func (s *summary) addTiered(ctx context.Context, dir string, bucket stream.Remote, ranges []journal.Range,
	read bool) error {
	if len(ranges) == 0 || len(s.Highest) == 0 || bucket == nil {
		return nil
	}
	return withSnapshot(ctx, dir, bucket, func(_ stream.Info, snap *stream.Snapshot) (unreadable error) {
		for _, r := range ranges {
			for p, err := range snap.Parts(stream.Seq(r.From), stream.Seq(r.To)) {
				if errors.Is(err, stream.ErrDropped) { // expired
					continue
				}
				if err == nil {
					if _, _, bounded := p.Bounds(0); !bounded && !read {
						return nil
					}
					err = s.add(p)
				}
				if err != nil && !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, disk.ErrOffline) {
					return err
				}
				unreadable = cmp.Or(unreadable, err)
			}
			if unreadable == nil {
				s.Records = s.Records.Add(r.From, r.To)
			}
		}
		return unreadable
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
	ctx, cancel := wait.Limit(context.Background(), searchStall, errSilent)
	defer cancel()
	err = withSnapshot(ctx, info.Dir, bucket, func(_ stream.Info, snap *stream.Snapshot) error {
		for _, r := range unknown {
			if _, err := s.search(snap, field, stream.Seq(r.From), stream.Seq(r.To)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil && ctx.Err() != nil {
		return wait.Cause(ctx, err)
	}
	return err
}
