package report

import (
	"context"
	"errors"
	"maps"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
)

// The queries that a stream keeps are those whose marks its writer keeps up to date too.

// A KeptQuery asks for the present positions or open orders.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type KeptQuery struct {
	Request
	sources []Source
}

// Queries returns the queries that a source keeps or would keep by default, except for those that read the source only
// for its fills. open is as for Carry.
func (keptAPI) Queries(ctx context.Context, own Source,
	open func(context.Context, string) (Source, error)) (all []KeptQuery, _ error) {
	k, err := openKept(ctx, own)
	defer k.close()
	if err != nil {
		return nil, err
	}
	c := &carrying{own: own, open: open, next: statefile.File{Partners: map[string]string{}}}
	for _, f := range k.states[0] {
		maps.Copy(c.next.Partners, f.Partners)
		for _, checkpoint := range f.Checkpoints {
			c.next.Put(checkpoint)
		}
	}
	for _, checkpoint := range c.next.Checkpoints {
		if checkpoint.Query == bookQuery.Name || checkpoint.Streams[0].ID != metafile.FormatID(k.views[0].ID) {
			continue
		}
		if kept, err := c.queryOf(ctx, checkpoint); err == nil { // otherwise the other stream is gone
			all = append(all, kept)
		}
	}
	defaults, err := k.defaults(ctx, own)
	if errors.Is(err, errRequests) {
		return all, nil
	}
	for _, d := range defaults {
		all = append(all, keptQuery(d.Name, d.Args, own))
	}
	return all, err
}

func (c *carrying) queryOf(ctx context.Context, checkpoint statefile.Checkpoint) (KeptQuery, error) {
	sources, err := c.sourcesOf(ctx, checkpoint)
	if err != nil {
		return KeptQuery{}, err
	}
	k, err := openKept(ctx, sources...)
	defer k.close()
	if err != nil {
		return KeptQuery{}, err
	}
	return keptQuery(checkpoint.Query, withFieldNames(checkpoint.Args, k.histories(), presentName), sources...), nil
}

func keptQuery(name string, deciding Args, sources ...Source) KeptQuery {
	args := Args{}
	maps.Copy(args, deciding)
	confirmFees(args)
	if name == ordersQuery.Name {
		args["open"] = "true"
	}
	return KeptQuery{Request{name, args}, sources}
}

// confirmFees adds a plus sign to the argument fees, which keeps a query from asking what negative fees mean.
func confirmFees(args Args) {
	if fees := args["fees"]; fees != "" && !strings.HasPrefix(fees, "-") {
		args["fees"] = "+" + fees
	}
}

// Compute runs the query without printing, so that it only saves its marks for later queries.
func (q KeptQuery) Compute(ctx context.Context, o Options) error {
	_, err := runKept(ctx, q.sources, q.Request, o, keptUse{})
	return err
}

// Write runs the query, and writes its rows to w.
func (q KeptQuery) Write(ctx context.Context, w Writer) error {
	r, o := Request{q.Name, maps.Clone(q.Args)}, Options{}
	if len(q.sources) > 1 {
		r.Args["fills"] = "fills"
		o.Open = func(context.Context, string) (Source, error) { return q.sources[1], nil }
	}
	return Run(ctx, q.sources[0], r, w, o)
}
