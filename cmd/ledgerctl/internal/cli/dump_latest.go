package cli

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/report"
)

func latestDefinition() report.Definition {
	all := report.Definitions()
	return all[slices.IndexFunc(all, func(d report.Definition) bool { return d.Name == "latest" })]
}

// latestParams returns the parameters of the query "latest" that become additional flags of dump.
func latestParams() (params []report.Param) {
	for _, p := range latestDefinition().Params {
		switch p.Name {
		case "by":
			p.Flag, p.Help = "latest-by", "print only the latest record for each value of this `list` of fields"
			params = append(params, p)
		case "having", "order", "partial", "memory":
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
		"limit": strconv.FormatUint(f.limit, 10),
	}
	maps.Copy(args, f.ranges)
	maps.Copy(args, f.latest)
	q := &queryCommand{app: a, Definition: latestDefinition(), listFlags: f.listFlags, args: args}
	return q.run(ctx, []string{location})
}
