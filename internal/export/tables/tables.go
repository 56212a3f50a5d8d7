// Package tables writes Parquet files of a tiered stream next to its segments, for engines that
// know nothing of Ledger: DuckDB, ClickHouse, Trino, Spark and Polars read a folder of them as one
// table. The files hold dictionary codes. For each field with a dictionary, a small file in the
// folder "names" maps the codes to their names. See docs/sql.md.
package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// Records is how many numbers a file has: from one multiple of it to the next.
const Records = 1 << 23

// Options choose what the files have.
type Options struct {
	// Parquet must be the same for all files, or engines won't take them as one table. Types are
	// always those of Iceberg, and AllNanos is what the function AllNanos returns. The stream's declared nulls,
	// and the 0 of each time other than ts, are added to Nulls.
	Parquet parquet.Options
	Records uint64 // 0 means Records
	// Remainder also writes the records after the last whole file, up to the end of the bucket's
	// segments. The next file continues after them.
	Remainder bool
	// NewestSchema gives the table the newest version of the stream's schema, if it has an earlier one: see
	// Version. All files are written again, into another folder. Any later run finishes an interrupted one.
	NewestSchema bool

	version Version
}

// A Report is what Update did.
type Report struct {
	Files int
	Bytes int64
	End   stream.Seq // the files have the records below

	Folder  string // URL of the files' folder
	Waiting uint64 // records from End on that the bucket has
	Missing uint64 // records that this run passed and that neither the stream nor the bucket has
}

// A StreamResult is what Archive.Update did for one stream.
type StreamResult struct {
	Report
	Gaps []stream.DroppedError // the ranges of the Missing records
	// NullsAsNumbers are the fields whose null the oldest file has as a number, because it was written without it.
	NullsAsNumbers []string
}

// Update writes the files that are missing for the whole ranges that the bucket has, and the names.
// r must show the bucket's records, too (ReadOptions.Remote): a record that the bucket has or should
// have and that r cannot read is an error. The same records make the same file. Runs may be concurrent.
// Other errors are those of the Tier, of reading, and of the folder for temporary files.
func Update(ctx context.Context, t *tier.Tier, r *stream.Reader, o Options) (Report, error) {
	result, err := Of(t, r).Update(ctx, o)
	return result.Streams[0].Report, err
}

// A Result is what Archive.Update did.
type Result struct {
	Streams []StreamResult // one for a stream, or one for each partition
	Names   []string       // URLs of the name files
	Version Version        // of the files; zero if no bucket could be read
}

// Update is the function Update for all streams of the archive. If a partition fails, the others are
// still updated; the result is valid after an error, too.
func (a *Archive) Update(ctx context.Context, o Options) (Result, error) {
	result := Result{Streams: make([]StreamResult, len(a.members))}
	errs, due := make([]error, len(a.members)), make([]work, len(a.members))
	var err error
	if o.version, err = a.chooseVersion(ctx, o, errs); err != nil {
		return result, errors.Join(append(errs, err)...)
	}
	result.Version = o.version
	var readable []member
	for i, m := range a.members {
		if errs[i] == nil {
			due[i], errs[i] = m.begin(ctx, &result.Streams[i])
		}
		if errs[i] == nil {
			readable = append(readable, m)
		}
	}
	if len(readable) == 0 {
		return result, errors.Join(errs...)
	}
	// The dictionaries are read after the ends and published before the files, so every visible code has its name.
	var namesErr error
	result.Names, namesErr = a.publishNames(ctx, readable, o.version)
	o.Parquet.Iceberg, o.Parquet.Portable = true, false
	declared := roles.Resolve(o.version.history, o.version.Schema, nil, nil).Nulls()
	if declared != nil {
		maps.Copy(declared, o.Parquet.Nulls)
		o.Parquet.Nulls = declared
	}
	if o.Parquet.AllNanos, err = AllNanos(ctx, o.version.Schema, tiersOf(a.opened())...); err != nil {
		return result, errors.Join(append(errs, namesErr, err)...)
	}
	for i, m := range a.members {
		if errs[i] == nil {
			report, o := &result.Streams[i], o
			o.Remainder = o.Remainder || o.lastEnd(report.End, due[i].end) < due[i].owed
			errs[i] = errors.Join(m.restore(ctx, due[i].lost, o, report), m.prepend(ctx, due[i].early, o, report),
				m.update(ctx, due[i].end, o, report))
			report.NullsAsNumbers = nullsAsNumbers(ctx, m.tier, declared)
		}
	}
	return result, errors.Join(append(errs, namesErr)...)
}

// work is what a run has to do for one stream.
type work struct {
	end  stream.Seq   // of the bucket's records
	owed stream.Seq   // the files of an earlier schema version had the records below
	lost []tier.Table // listed files that were deleted

	early stream.Range // records before the first file: they had expired, and are back
}

// begin settles the folder, and advances the report to the end of the listed files.
func (m member) begin(ctx context.Context, report *StreamResult) (work, error) {
	lost, err := m.tier.SettleTables(ctx)
	if err != nil {
		return work{}, err
	}
	list, first, end, err := m.tier.Tables(ctx)
	if err != nil {
		return work{}, err
	}
	state, err := m.tier.TableState(ctx)
	if err != nil {
		return work{}, err
	}
	if report.End = max(report.End, first); len(list) > 0 {
		report.End = max(report.End, stream.Seq(list[len(list)-1].End))
	}
	report.Folder, report.Waiting = m.tier.Objects(dataFolder).URL(tier.TableFolder(state.Version)), uint64(end-report.End)
	due := work{end: end, owed: state.Due, lost: lost}
	if len(list) > 0 {
		due.early = stream.Range{From: first, To: stream.Seq(list[0].First)}
	}
	return due, nil
}

// lastEnd returns the end of the last file that is due, or from if none is.
func (o Options) lastEnd(from, end stream.Seq) stream.Seq {
	for o.nextEnd(from, end) > from {
		from = o.nextEnd(from, end)
	}
	return from
}

// nextEnd returns the end of the file that starts at from, or from itself if no file is due.
func (o Options) nextEnd(from, end stream.Seq) stream.Seq {
	each := o.recordsPerFile()
	switch {
	case from/each < end/each:
		return (from/each + 1) * each
	case o.Remainder:
		return end
	}
	return from
}

func (o Options) recordsPerFile() stream.Seq { return stream.Seq(cmp.Or(o.Records, Records)) }

// prepend writes the files of records before the first one, from the newest down, so that the list never has a gap.
func (m member) prepend(ctx context.Context, early stream.Range, o Options, report *StreamResult) error {
	each := o.recordsPerFile()
	for to := early.To; to > early.From; {
		f := &file{tier: m.tier, from: max(early.From, (to-1)/each*each), to: to}
		err := m.read(ctx, o.version.Schema, func(snap *stream.Snapshot) error { return f.store(ctx, snap, o) })
		if err != nil {
			return fmt.Errorf("%s: records [%d, %d) as Parquet: %w", m.info.Dir, f.from, to, err)
		}
		if f.size == 0 {
			return nil
		}
		report.Files++
		report.Bytes += f.size
		to = f.from
	}
	return nil
}

// update writes the files from report.End up to end. If a concurrent run adds a file first, it continues
// after that file.
func (m member) update(ctx context.Context, end stream.Seq, o Options, report *StreamResult) error {
	for o.nextEnd(report.End, end) > report.End {
		err := m.read(ctx, o.version.Schema, func(snap *stream.Snapshot) error { return m.write(ctx, snap, end, o, report) })
		if err != nil && !errors.Is(err, stream.ErrRange) {
			return err
		}
		stopped := report.End
		if _, beginErr := m.begin(ctx, report); beginErr != nil || report.End == stopped { // removes an outrun file
			return errors.Join(err, beginErr)
		}
	}
	return nil
}

func (m member) write(ctx context.Context, snap *stream.Snapshot, end stream.Seq, o Options,
	report *StreamResult) error {
	for to := o.nextEnd(report.End, end); to > report.End; to = o.nextEnd(to, end) {
		f := &file{tier: m.tier, from: report.End, to: to}
		err := f.checkEnd(snap)
		if err == nil {
			err = f.store(ctx, snap, o)
		}
		if errors.Is(err, stream.ErrSchemaChanged) {
			err = fmt.Errorf("%w; the table has schema version %d, and --newest-schema gives it version %d",
				err, o.version.Number, o.version.Newest)
		}
		if err != nil {
			return fmt.Errorf("%s: records [%d, %d) as Parquet: %w", m.info.Dir, f.from, to, err)
		}
		if f.size > 0 {
			report.Files++
			report.Bytes += f.size
		}
		for _, gap := range f.missing {
			report.Missing += uint64(gap.To - gap.From)
		}
		report.Gaps = append(report.Gaps, f.missing...)
		report.End, report.Waiting = to, uint64(end-to)
	}
	return nil
}
