package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func newStat(a *app) *cobra.Command {
	l, versions, reading := &listFlags{}, false, false
	cmd := a.streamVerb(&cobra.Command{
		Use:   "stat DIR [flags]",
		Short: "Show a stream's settings and statistics",
		Long: `Show a stream's settings and statistics.

  records, segments    totals on disk and in the bucket
  bytes                size of the local records: sealed segments, the base
                       file, and unsealed records in row form
  first_seq, next_seq  sequence numbers of the oldest and the next record
  durable_seq          all records below it are known to be on disk
  min_ts, max_ts       smallest and largest timestamp
  appended, dropped    records ever appended; records since dropped or lost
  syncs                file and directory syncs since the writer opened the
                       stream; empty if unknown
  capacity, width      records per segment; bytes per record
  schema               unit of ts, then each field's kind and scale
  consumers            number of named consumers
  lag, lag_time        lag of the slowest consumer, in records and by ts
  writer               process ID of the writer, if known
  tiered_records       records that are only in the bucket
  tiered_bytes         their size in the bucket
  tier                 URL of the bucket
  evidence             whether tamper evidence is enabled
  directory_bytes      total length of all files in the directory, including
                       the write-ahead log and the dictionary; empty if unknown
  indexed_records      records that the index covers; empty if there is none
  meanings             what the stream states, as flags of create and alter

--reading shows what the records are, the field of each role, the fields that
nothing explains, and the roles for which a trading query will ask.

Records that are unexpectedly missing are reported on standard error, and the
exit code is then 3.`,
		Example: `  ledgerctl stat data/fills
  ledgerctl stat data/fills --format json | jq -r '.[0].next_seq'`,
	}, func(ctx context.Context, args []string) error {
		show := a.stat
		if versions {
			show = a.versions
		}
		if reading {
			show = a.reading
		}
		return a.eachPart(ctx, args[0], func(part *store.Stream, _ string) error { return show(ctx, part, l) })
	})
	cmd.Flags().BoolVar(&versions, "versions", false, "list the versions of the schema instead")
	cmd.Flags().BoolVar(&reading, "reading", false, "show how queries read the stream instead")
	cmd.MarkFlagsMutuallyExclusive("versions", "reading")
	l.addFormat(cmd)
	l.addRaw(cmd, rawTimes)
	return cmd
}

func (a *app) stat(ctx context.Context, part *store.Stream, l *listFlags) error {
	d, err := describe(ctx, part)
	if err != nil {
		return err
	}
	row := status.Row{Raw: l.rawValues}
	w, s := a.listing(l, statColumns(&row)), d.Stats
	addStat(&row, s, d.Config, d.Counters)
	if d.Writer == 0 {
		row.Empty()
	} else {
		row.Int(int64(d.Writer))
	}
	row.Uint(d.TieredRecords)
	row.Int(d.TieredBytes)
	row.Text(d.Config.TierURL())
	row.Text(yesNo(d.Evidence))
	addSize(&row, d.DirectoryBytes)
	if d.Index == nil {
		row.Empty()
	} else {
		row.Uint(d.Index.Records)
	}
	row.Text(roles.Spell(versionsOf(d.Config)))
	if d.TierError != "" {
		a.complain(errors.New(d.TierError), "times and segments cover the disk only")
	}
	if err := w.Write(&row.Row); err != nil {
		return err
	}
	a.noteVersions(d.Config)
	a.noteCompaction(d)
	if s.Unsynced > 0 {
		a.note("%s more in the write-ahead log, not known to be synced; the current or the next writer syncs them",
			plural(s.Unsynced, "record"))
	}
	if errors.Is(s.FilesErr, stream.ErrCorrupt) { // the other partitions are still shown
		a.complain(s.FilesErr, a.hint(s.FilesErr))
		s.FilesErr = errDamage
	}
	return errors.Join(s.FilesErr, s.ConsumersErr, w.Close())
}

func newSegments(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "segments DIR [flags]",
		Short: "List a stream's segments",
		Long: `List a stream's segments, oldest first.

  file       file name; empty if the segment is in memory or only in the bucket
  sealed_at  when the file was written, not the time of its records
  state      sealed (on disk), sealing (being written), active (taking appends)
             or tiered (only in the bucket)`,
		Example: `  ledgerctl segments data/fills
  ledgerctl segments data/fills --format csv | tail -n 3`,
	}, func(ctx context.Context, args []string) error {
		return a.eachPart(ctx, args[0], func(part *store.Stream, _ string) error { return a.segments(ctx, part, l) })
	})
	l.addFormat(cmd)
	l.addRaw(cmd, rawTimes)
	return cmd
}

func (a *app) segments(ctx context.Context, part *store.Stream, l *listFlags) error {
	list, err := part.Segments(ctx)
	if err != nil {
		return err
	}
	row := status.Row{Raw: l.rawValues}
	w := a.listing(l, row.SegmentColumns())
	return writeRows(w, &row.Row, list[0], func(s stream.SegmentInfo) {
		row.Segment(s, part.Schema().Unit())
	})
}
