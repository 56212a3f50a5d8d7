package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

type dumpFlags struct {
	ranges report.Args
	latest report.Args
	recordFlags
	limit   uint64
	reverse bool
}

func newDump(a *app) *cobra.Command {
	f := &dumpFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "dump DIR [flags]",
		Short: "Print records",
		Long: `Print a stream's records: seq, ts, then the fields. Times are printed as RFC
3339 and scaled fields as decimals, and append accepts this output.

Ranges are half-open: [from, to) and [since, until). A record must match all
ranges and --where. Segments that cannot match are skipped.

dump writes nothing, so it works on read-only media. If some records are
unreadable, it prints the other records and exits with 3.`,
		Example: `  ledgerctl dump data/fills --limit 10
  ledgerctl dump data/fills --since 2026-10-12T09:30:00Z \
    --until 2026-10-12T09:31:00Z
  ledgerctl dump data/fills --from 1000 --to 2000 --columns px --format jsonl
  ledgerctl dump data/fills --where 'sym == "ACME" && px >= 10.50' --limit 10
  ledgerctl dump data/fills --reverse --limit 1
  ledgerctl dump data/quotes --latest-by sym`,
	}, func(ctx context.Context, args []string) error { return a.dump(ctx, args[0], f) })
	f.ranges = addParams(cmd, scanParams())
	f.latest = addParams(cmd, latestParams())
	f.addFormat(cmd)
	f.recordFlags.add(cmd)
	f.addPartial(cmd)
	cmd.Flags().Uint64VarP(&f.limit, "limit", "n", 0, "print at most `n` records (0: all)")
	cmd.Flags().BoolVarP(&f.reverse, "reverse", "r", false, "print the last record first")
	return cmd
}

func (a *app) dump(ctx context.Context, location string, f *dumpFlags) error {
	if len(f.latest) > 0 {
		return a.dumpLatest(ctx, location, f)
	}
	return a.withStream(ctx, location, func(s *store.Stream) error {
		r, err := a.scanRequest(f.ranges, s)
		if err != nil {
			return err
		}
		r.Limit, r.Reverse = f.limit, f.reverse
		return a.printRecords(ctx, s, r, &f.recordFlags)
	})
}

// seqRange writes a half-open range of sequence numbers.
func seqRange(from, to uint64) string { return fmt.Sprintf("[%d, %d)", from, to) }

func latestDefinition() report.Definition {
	all := report.Definitions()
	return all[slices.IndexFunc(all, func(d report.Definition) bool { return d.Name == "latest" })]
}

// scanParams returns the parameters that scanRequest reads.
func scanParams() []report.Param {
	all := latestDefinition().Params
	amendments := slices.IndexFunc(all, func(p report.Param) bool { return p.Name == "amendments" })
	return append(report.RangeParams(), all[amendments])
}

// latestParams returns the parameters of the query "latest" that become additional flags of dump.
func latestParams() (params []report.Param) {
	for _, p := range latestDefinition().Params {
		switch p.Name {
		case "by":
			p.Flag, p.Help = "latest-by", "print only the latest record for each value of this `list` of fields"
			params = append(params, p)
		case "having", "order", "memory":
			p.Help = "with --latest-by: " + p.Help
			params = append(params, p)
		}
	}
	return params
}

// dumpLatest runs the query "latest" with the flags of dump.
func (a *app) dumpLatest(ctx context.Context, location string, f *dumpFlags) error {
	if by, given := f.latest["by"]; !given {
		return usagef("--%s requires --latest-by", slices.Sorted(maps.Keys(f.latest))[0])
	} else if by == "" {
		return usagef("--latest-by needs at least one field")
	}
	args := report.Args{
		"columns": strings.Join(f.columns, ","), "null": strings.Join(f.nulls, ","),
		"raw": strconv.FormatBool(f.rawValues), "reverse": strconv.FormatBool(f.reverse),
		"limit": strconv.FormatUint(f.limit, 10), "tz": a.zone.text, "partial": strconv.FormatBool(f.partial),
	}
	maps.Copy(args, f.ranges)
	maps.Copy(args, f.latest)
	q := &queryCommand{app: a, Definition: latestDefinition(), listFlags: f.listFlags, args: args}
	err := q.run(ctx, []string{location})
	if bad, ok := errors.AsType[*report.ArgumentError](err); ok {
		bad.Message = wording.Replace(bad, "--by:", "--latest-by:")
	}
	return err
}
