package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type retainFlags struct {
	listFlags
	policy policyFlags
	dryRun bool
	yes    bool
}

func newRetain(a *app) *cobra.Command {
	f := &retainFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "retain DIR RULE... [flags]",
		Short: "Drop old segments",
		Long: `Drop every sealed segment that matches at least one rule, and print the dropped
segments. A RULE is a flag such as --max-age. The command applies only these
rules, and not the stream's permanent policy, which alter sets. On a terminal,
it asks for confirmation unless you pass --yes.

The active segment is never dropped. Sequence numbers do not change, and
drops.json records which ranges were dropped and why.

In a backup, the last segment stays, so that later backups can continue. They
copy the dropped records again if the stream still has them.`,
		Example: `  ledgerctl retain data/fills --max-age 30d --dry-run
  ledgerctl retain data/fills --before 2026-10-01T00:00:00Z
  ledgerctl retain data/fills --max-bytes 10GiB --keep-records 1000000 --yes`,
	}, func(ctx context.Context, args []string) error { return a.retain(ctx, args[0], f) })
	f.policy.add(cmd)
	cmd.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "only print what would be dropped")
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	f.addFormat(cmd)
	f.addRaw(cmd, rawTimes)
	return cmd
}

func (a *app) retain(ctx context.Context, dir string, f *retainFlags) (err error) {
	if !f.policy.given() {
		return usagef("no retention rule: give at least one, such as --max-age 30d")
	}
	var confirmed []retention.Policy // for each partition
	if a.inTerminal && !f.yes && !f.dryRun {
		err := a.withMapped(ctx, dir, queryMaps, func(s *store.Stream) (err error) {
			confirmed, err = a.confirmRetain(ctx, s, dir, f)
			return asUsage(err)
		})
		if err != nil {
			return err
		}
	}
	next := 0
	return a.eachPart(ctx, dir, func(part *store.Stream, location string) error {
		p, err := f.policy.policy(a, part.Schema().Unit())
		if err != nil {
			return err
		}
		if next < len(confirmed) {
			p = confirmed[next]
			next++
		}
		gone, err := part.Retain(ctx, p, f.dryRun)
		if err == nil {
			err = a.listDropped(gone[0], part.Schema().Unit(), f)
		}
		if err != nil {
			return asUsage(err)
		}
		if f.dryRun {
			a.note("would drop %s", droppedText(gone[0]))
		} else {
			a.note("dropped %s", droppedText(gone[0]))
		}
		if snapshotlog.Is(part.Schema()) {
			a.note("the snapshots that the replay keeps are never dropped: ledgerctl snapshots list shows them")
		}
		return a.noteHold(ctx, part)
	})
}

// confirmRetain asks once about all partitions, and returns for each a policy that drops what was confirmed. The rules
// themselves may select more by the time of the answer.
func (a *app) confirmRetain(ctx context.Context, s *store.Stream, dir string,
	f *retainFlags) ([]retention.Policy, error) {
	p, err := f.policy.policy(a, s.Schema().Unit())
	if err != nil {
		return nil, err
	}
	plans, err := s.Retain(ctx, p, true)
	if err != nil {
		return nil, err
	}
	if all := slices.Concat(plans...); len(all) > 0 {
		a.note("%s", planText(all, p, s.Schema().Unit()))
		if !a.ask("drop %s from %s?", droppedText(all), dir) {
			return nil, errDeclined
		}
	}
	parts := []*store.Stream{s}
	if s.Partitions() > 0 {
		if parts, err = s.Parts(ctx); err != nil {
			return nil, err
		}
	}
	policies := make([]retention.Policy, len(parts))
	for i, plan := range plans {
		if policies[i], err = policyWithin(ctx, parts[i], p, plan); err != nil {
			return nil, err
		}
	}
	return policies, nil
}

// policyWithin returns p if it still selects nothing outside its plan, and otherwise a rule that ends with the plan.
func policyWithin(ctx context.Context, part *store.Stream, p retention.Policy,
	plan []retention.Dropped) (none retention.Policy, _ error) {
	planned := make(map[uint64]bool)
	var bounded retention.Policy
	for _, d := range plan {
		planned[d.First] = true
		bounded.BeforeSeq = d.End
	}
	for _, candidate := range []retention.Policy{p, bounded} {
		now, err := part.Retain(ctx, candidate, true)
		if err != nil {
			return none, err
		}
		if !slices.ContainsFunc(now[0], func(d retention.Dropped) bool { return !planned[d.First] }) {
			return candidate, nil
		}
	}
	return none, fmt.Errorf("%w: the rules select more segments than were confirmed; run the command again", errDeclined)
}

// noteHold names the consumer that holds the most records.
func (a *app) noteHold(ctx context.Context, part *store.Stream) error {
	d, err := describe(ctx, part)
	holders := slices.DeleteFunc(d.Stats.Consumers, func(c stream.ConsumerInfo) bool { return c.Hold == 0 })
	if len(holders) > 0 {
		c := slices.MinFunc(holders,
			func(x, y stream.ConsumerInfo) int { return cmp.Compare(x.HeldFrom(), y.HeldFrom()) })
		a.note("consumer %s holds the records from %d on", c.Name, c.HeldFrom())
	}
	return cmp.Or(err, d.Stats.ConsumersErr)
}

func (a *app) listDropped(list []retention.Dropped, u schema.Unit, f *retainFlags) error {
	row := status.Row{Raw: f.rawValues}
	w := a.listing(&f.listFlags, []listing.Column{
		{Name: "file"},
		{Name: "first_seq", Kind: listing.Exact},
		{Name: "count", Kind: listing.Number},
		{Name: "min_ts", Kind: row.TimeKind()},
		{Name: "max_ts", Kind: row.TimeKind()},
		{Name: "sealed_at", Kind: row.TimeKind()},
		{Name: "bytes", Kind: listing.Number},
		{Name: "reason"},
	})
	return writeRows(w, &row.Row, list, func(d retention.Dropped) {
		row.Text(segment.Name(d.First))
		row.Uint(d.First)
		row.Uint(d.Records())
		row.Times(d.MinTime, d.MaxTime, u, d.Records())
		row.Millis(d.SealedAt)
		row.Int(d.Bytes)
		row.Text(d.Reason)
	})
}

// droppedText sums up what goes.
func droppedText(list []retention.Dropped) string {
	if len(list) == 0 {
		return "nothing"
	}
	var records uint64
	var bytes int64
	for _, d := range list {
		records += d.Records()
		bytes += d.Bytes
	}
	return strings.Join([]string{
		plural(uint64(len(list)), "segment"), plural(records, "record"), units.FormatSize(bytes)}, ", ")
}
