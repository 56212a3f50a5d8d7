package migrate

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/tape"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A Rule decides which of several new streams a record goes to.
type Rule struct {
	ID string // names the rule and the streams that records come from
	// Of returns the stream's index for a record in its new form. It must return the same for a
	// record for ever.
	Of func(record []byte) int
}

// Spread copies the records of the streams in the directories from into new streams in the
// directories to, as Run copies those of one. They come by time, and those of one old stream that
// go to the same new one in their own order. They are numbered from 0 there, so producers' numbers
// and how far imports have come don't go along; consumers go on at the first record that they
// haven't dealt with, and may get some again.
//
// It can be run again as Run can. What has come since follows what was there: a record that is
// earlier stays after it. Options.Quick changes nothing, as each run compares what it writes.
func Spread(ctx context.Context, from, to []string, by Rule, o Options) ([]Report, error) {
	return spreadOn(ctx, disk.OS(), from, to, by, o)
}

// A spreading is one run of Spread.
type spreading struct {
	ctx     context.Context
	fsys    disk.FS
	by      Rule
	readers []*stream.Reader
	from    []*stream.Snapshot
	next    []stream.Seq // of each old stream: the record after the last one that was read
	to      []*target
	w       segment.Writer
	o       Options
}

func spreadOn(ctx context.Context, fsys disk.FS, from, to []string, by Rule, o Options) (_ []Report, err error) {
	x := &spreading{ctx: ctx, fsys: fsys, by: by, o: o}
	defer func() { err = errors.Join(err, x.close()) }()
	for _, dir := range from {
		r, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
		if err != nil {
			return nil, err
		}
		x.readers = append(x.readers, r)
		if !r.Info().Compaction.IsZero() {
			return nil, fmt.Errorf("%s: %w", dir, errSpreadCompacted)
		}
		if err := checkNoState(fsys, dir); err != nil {
			return nil, err
		}
		if err := o.checkEvidence(r.Info()); err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		if _, err := needsBucket(fsys, dir, o); err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
	}
	for i, dir := range to {
		t, err := newTarget(x, dir, originOf(by, len(to), i))
		if err != nil {
			return nil, err
		}
		x.to = append(x.to, t)
	}
	consumers, err := x.consumers()
	if err != nil {
		return nil, err
	}
	for _, r := range x.readers {
		n, err := snapshot(fsys, r, o)
		if err != nil {
			return nil, err
		}
		x.from = append(x.from, n)
	}
	if err := x.to[0].convert.loadStrings(x.readers[0].Info().Versions(), x.texts); err != nil {
		return nil, err
	}
	for _, t := range x.to {
		if err := errors.Join(t.begin(), t.resume(x)); err != nil {
			return nil, fmt.Errorf("%s: %w", t.dest, err)
		}
	}
	if err := x.copy(); err != nil {
		return nil, err
	}
	return x.finish(consumers)
}

func (x *spreading) close() error {
	var errs []error
	for _, n := range x.from {
		errs = append(errs, n.Close())
	}
	for _, r := range x.readers {
		errs = append(errs, r.Close())
	}
	for _, t := range x.to {
		errs = append(errs, t.lock.Close())
	}
	return errors.Join(errs...)
}

// begin returns from where on the old streams are read: where the new stream that has least is.
func (x *spreading) begin() (total uint64) {
	x.next = make([]stream.Seq, len(x.from))
	for i, n := range x.from {
		least := uint64(math.MaxUint64)
		for _, t := range x.to {
			least = min(least, t.parts[i].Seq)
		}
		x.next[i] = max(stream.Seq(least), n.Oldest())
		total += uint64(n.End() - min(x.next[i], n.End()))
	}
	return total
}

// refuseTiered fails for records that still exist in a bucket, which the new streams would lose.
func (o Options) refuseTiered(gap *stream.DroppedError) error {
	if gap.Is(stream.ErrTiered) && !o.SkipStranded {
		return gap
	}
	return nil
}

// copy reads the records that are new, by time, and writes each to its stream.
func (x *spreading) copy() error {
	total, done := x.begin(), uint64(0)
	var rec []byte
	for e, err := range tape.Merge(x.ctx, x.next, x.from, x.o.refuseTiered) {
		if err == nil {
			rec, err = x.to[0].convert.append(rec[:0], e.Record)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", x.readers[e.Stream].Info().Dir, err)
		}
		x.next[e.Stream] = e.Seq + 1
		t := x.to[x.by.Of(rec)]
		if uint64(e.Seq) >= t.parts[e.Stream].Seq {
			if err := t.add(x, rec); err != nil {
				return err
			}
		}
		if done++; done%progressRecords == 0 {
			if err := x.ctx.Err(); err != nil {
				return err
			}
			x.progress(done, total)
		}
	}
	x.progress(total, total)
	for i, n := range x.from {
		x.next[i] = n.End()
	}
	return nil
}

// progressRecords is after how many records Options.Progress is called.
const progressRecords = 1 << 16

func (x *spreading) progress(done, total uint64) {
	if x.o.Progress != nil {
		x.o.Progress(min(done, total), total)
	}
}

// finish writes what isn't a full segment, and makes the new streams ones.
func (x *spreading) finish(consumers []*spreadConsumer) ([]Report, error) {
	texts, err := x.texts()
	if err != nil {
		return nil, err
	}
	reports := make([]Report, len(x.to))
	for _, t := range x.to {
		if err := t.flush(x); err != nil {
			return reports, fmt.Errorf("%s: %w", t.dest, err)
		}
		err := t.replace(metafile.DropsFile, metafile.Drops{ID: t.meta.ID}.Encode)
		if err == nil {
			err = t.carryTexts(maps.Clone(texts))
		}
		if err != nil {
			return reports, fmt.Errorf("%s: %w", t.dest, err)
		}
	}
	if err := x.carryKeys(); err != nil {
		return reports, err
	}
	if err := x.carryConsumers(consumers); err != nil {
		return reports, err
	}
	for i, t := range x.to {
		if err := t.finish(); err != nil {
			return reports, fmt.Errorf("%s: %w", t.dest, err)
		}
		t.report.EndSeq = stream.Seq(t.end())
		reports[i] = t.report
	}
	return reports, nil
}

// texts returns the texts of the old stream that has most: all have the same, but for new ones that
// a crash kept from some.
func (x *spreading) texts() (most map[string]any, err error) {
	first := x.readers[0].Info().Dir
	listed, err := streamdir.ReadStrings(x.fsys, first)
	if err != nil {
		return nil, err
	}
	length := -1
	for _, r := range x.readers {
		members, err := readSidecar(x.fsys, r.Info(), metafile.DictionaryFile)
		if err != nil {
			return nil, err
		}
		if fields, _ := members["fields"].(json.RawMessage); members != nil && len(fields) > length {
			most, length = members, len(fields)
		}
	}
	if most == nil {
		return nil, streamdir.MissingDictionary(first, listed)
	}
	return most, nil
}

// originOf names what a new stream has: the rule, and which of its streams it is.
func originOf(by Rule, of, index int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%d of %d", by.ID, index, of))
	return metafile.FormatID([16]byte(sum[:16]))
}
