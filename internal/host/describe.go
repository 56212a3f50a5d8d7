package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// bucketTimeout bounds how long statistics wait for a bucket: they are needed most when it is down.
const bucketTimeout = 3 * time.Second

var errBucketTime = fmt.Errorf("the bucket did not respond within %v", bucketTimeout)

// Describe returns the description of a partition, except for Counters and Writer.
func Describe(ctx context.Context, v View) (store.Description, error) {
	brief, cancel := wait.Limit(ctx, bucketTimeout, errBucketTime)
	defer cancel()
	v = For(brief, v)
	snap, err := v.Snapshot() // before the statistics, so that no segment is counted twice
	if err != nil {
		return store.Description{}, err
	}
	snap.SetContext(brief) // v may wrap another view
	stats, err := v.Stats()
	d := store.Description{ID: v.Info().ID, Config: store.ConfigOf(v.Info()), Stats: stats, Evidence: v.Info().Evidence}
	d.Config.FirstSeq = stats.StartSeq
	d.DirectoryBytes = DirectoryBytes(v.Info().Dir)
	if index := snap.IndexStatus(); index.Fields != nil {
		d.Index = &index
	}
	if err == nil && stats.FilesErr == nil {
		d.Stats.FilesErr = missingPrefix(snap)
	}
	ranges := snap.Tiered()
	if err != nil || len(ranges) == 0 {
		return d, errors.Join(err, snap.Close())
	}
	found, err := readBucket(v, snap)
	if brief.Err() != nil {
		found, err = bucketFacts{}, context.Cause(brief)
	}
	if found.consumers != nil {
		d.Stats.Consumers = found.consumers
	}
	if err != nil {
		d.TierError = err.Error()
		for _, r := range ranges {
			addTiered(&d, r.From, uint64(r.To-r.From))
		}
	}
	if g := found.totals; g.Segments > 0 {
		if s := &d.Stats; s.Records == 0 {
			s.MinTime, s.MaxTime = g.MinTime, g.MaxTime
		} else {
			s.MinTime, s.MaxTime = min(s.MinTime, g.MinTime), max(s.MaxTime, g.MaxTime)
		}
		d.Stats.Segments += int(g.Segments)
		d.TieredBytes += g.Bytes
		addTiered(&d, stream.Seq(g.First), g.Records)
	}
	return d, ctx.Err()
}

// DirectoryBytes returns the total length of the files below dir, or nil if some cannot be listed.
// Only dir itself may be a link.
func DirectoryBytes(dir string) *int64 {
	var total int64
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			var info fs.FileInfo
			info, err = e.Info()
			if err == nil {
				total += info.Size()
			}
		}
		if name != "." && errors.Is(err, fs.ErrNotExist) {
			return nil // the writer has removed it meanwhile
		}
		return err
	})
	if err != nil {
		return nil
	}
	return &total
}

func addTiered(d *store.Description, first stream.Seq, records uint64) {
	d.TieredRecords += records
	d.Stats.Records += records
	d.Stats.Dropped -= min(d.Stats.Dropped, records)
	d.Stats.FirstSeq = min(d.Stats.FirstSeq, first)
}

// missingPrefix reports records before the first segment that were never dropped.
func missingPrefix(snap *stream.Snapshot) error {
	view := report.View{Snapshots: partition.Snapshot{snap}}
	for _, err := range snap.Outline(view.Start(0), snap.First()) {
		if errors.Is(err, stream.ErrCorrupt) {
			return err
		}
	}
	return nil
}

// bucketFacts are the parts of a description that need the bucket or its catalogue.
type bucketFacts struct {
	totals    catalogue.Totals
	consumers []stream.ConsumerInfo // with lag times that include tiered records
}

// readBucket reads the catalogue, or else asks the bucket, and closes the snapshot.
func readBucket(v View, snap *stream.Snapshot) (found bucketFacts, err error) {
	if found.totals, err = snap.TieredTotals(); err == nil {
		found.consumers, _ = v.Consumers() // Stats.ConsumersErr reports unreadable ones
	}
	return found, errors.Join(err, snap.Close())
}

// Segments lists the segments on the disk and in the bucket, oldest first.
func Segments(v View) ([]stream.SegmentInfo, error) {
	snap, err := v.Snapshot()
	if err != nil {
		return nil, err
	}
	tiered, tierErr := snap.TieredSegments()
	list, err := snap.Segments()
	list = append(tiered, list...)
	slices.SortStableFunc(list, func(a, b stream.SegmentInfo) int { return cmp.Compare(a.First, b.First) })
	return list, errors.Join(tierErr, err, snap.Close())
}

// PlanRetention returns what a policy would drop from the disk, without a lock. For a tiered stream
// it includes segments that must be uploaded first.
func PlanRetention(v View, p retention.Policy, now time.Time) ([]retention.Dropped, error) {
	snap, err := v.Snapshot()
	if err != nil {
		return nil, err
	}
	list, listErr := snap.Segments()
	consumers, err := v.Consumers()
	held, keptErr := snapshotlog.KeepsFrom(snap, snap.First(), snap.End())
	if err = errors.Join(listErr, err, keptErr, snap.Close()); err != nil {
		return nil, err
	}
	plan := SelectUnheld(list, consumers, p, now, v.Info().Schema.Unit())
	return slices.DeleteFunc(plan, func(d retention.Dropped) bool { return d.End > held }), nil
}

// SelectUnheld returns the sealed segments of a stream's list that a policy selects and no consumer holds.
func SelectUnheld(list []stream.SegmentInfo, consumers []stream.ConsumerInfo, p retention.Policy, now time.Time,
	unit schema.Unit) []retention.Dropped {
	held := uint64(math.MaxUint64)
	var sealed []retention.Segment
	var total retention.Totals
	for _, s := range list {
		total.Records, total.Bytes = total.Records+s.Count, total.Bytes+s.Bytes
		if s.State == "sealed" {
			sealed = append(sealed, retention.Segment{First: uint64(s.First), End: uint64(s.First) + s.Count,
				MinTime: s.MinTime, MaxTime: s.MaxTime, SealedAt: s.SealedAt, Bytes: s.Bytes})
		}
	}
	for i, c := range consumers {
		if i == 0 || uint64(c.Position.Seq) < total.Consumed {
			total.Consumed = uint64(c.Position.Seq)
		}
		if c.Hold > 0 {
			held = min(held, uint64(c.HeldFrom()))
		}
	}
	plan := p.Select(sealed, total, now, unit)
	return slices.DeleteFunc(plan, func(d retention.Dropped) bool { return d.End > held })
}

// readImports returns the content of a stream's imports.json, or nil if it has none.
func readImports(dir string) ([]byte, error) {
	content, err := os.ReadFile(filepath.Join(dir, metafile.ImportsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}
