package report

import (
	"context"
	"fmt"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A trading query depends on more than the snapshots of its view: on the busts in the other partitions of its set, and
// on where imported files end. This file collects those for package query.

// A memberSource is a Source that may be one partition of a set.
type memberSource interface {
	// OtherPartitions returns the rest of the set, or nil if the source is no single partition.
	OtherPartitions(ctx context.Context) (*View, error)
}

// An importedSource is a Source that remembers its imports.
type importedSource interface {
	// FileEnds returns the sequence number after each file that was imported into a partition of the view.
	// Those before known may be forgotten.
	FileEnds(ctx context.Context, partition int) (ends []stream.Seq, known stream.Seq, _ error)
	// HasImports reports whether any file was imported.
	HasImports(ctx context.Context) bool
}

// surroundings belong to one stream of a query.
type surroundings struct {
	others *View // may be nil
}

func streamOf(v *View) [16]byte { return v.Snapshots[0].Position(0).Stream }

// surround prepares the queries of a view for applying amendments. They get the result from execution.from.
func (x *execution) surround(source Source, v *View) {
	_, done := x.around[streamOf(v)]
	if done || !x.streams[v].Amends(x.mode()) {
		return
	}
	var s surroundings
	const unapplied = "this is one partition, and the others may have its busts and corrections"
	member, canWiden := source.(memberSource)
	keyed, knowsKey := source.(KeyedSource)
	switch {
	case v.Partitioned:
	case canWiden && !x.args.flag("follow"):
		others, err := member.OtherPartitions(x.viewContext())
		if err != nil {
			x.refuse(fmt.Errorf("%s: %w; --amendments ignore takes the records as stored", unapplied, err))
		} else if others != nil {
			s.others, x.cleanup = others, append(x.cleanup, others.Close)
		}
	case knowsKey && keyed.PartitionKey() != "":
		x.refuse(invalid("%s; query the whole set, or give --amendments ignore", unapplied))
	}
	if x.around == nil {
		x.around = map[[16]byte]surroundings{}
	}
	x.around[streamOf(v)] = s
}

// useFileEnds lets the positions of q tell two imported files from one that has the newest fills first.
func (x *execution) useFileEnds(ctx context.Context, q *query.Query) {
	source, ok := x.source.(importedSource)
	if !ok {
		return
	}
	if x.fileEnds == nil {
		x.fileEnds = map[int][]stream.Seq{}
	}
	q.Environment().FileEnds = func(partition int) []stream.Seq {
		if ends, known := x.fileEnds[partition]; known {
			return ends
		}
		ends, known, err := source.FileEnds(ctx, partition)
		x.fileEnds[partition] = ends
		if err != nil {
			x.refuse(fmt.Errorf("the order of fills with equal times depends on the history of imports: %w; "+
				"--order seq takes them as stored", err))
		}
		if known > 0 && !x.hasOpening() {
			x.checkForgottenFiles(ctx, x.view.Snapshots[partition], known)
		}
		return ends
	}
}

// checkForgottenFiles refuses fills before known that share a date without a time. Only their file shows their order.
func (x *execution) checkForgottenFiles(ctx context.Context, snap *stream.Snapshot, known stream.Seq) {
	zoneStep := 15 * 60 * x.schema.Unit().PerSecond() // midnight in any time zone is a multiple
	previous := int64(-1)
	q := query.From(snap).Where(query.And(x.holds, query.Lt("seq", known)))
	for rows, err := range q.OnMissing(func(*stream.DroppedError) {}).Rows(ctx, "ts") {
		if err != nil {
			x.refuse(err)
			return
		}
		for i, ts := range rows.Bits(0) {
			if ts == previous && ts%zoneStep == 0 {
				x.refuse(invalid("the ends of the oldest imported files are forgotten, so the order of fills with "+
					"only a date, such as record %d, is unknown; give an --opening that includes them, or --order seq",
					rows.Seq(i)))
				return
			}
			previous = ts
		}
	}
}
