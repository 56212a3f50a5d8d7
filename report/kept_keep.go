package report

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// The argument keep states what retention cannot know: the stream of an order's fills, the fees, or a first opening.

var keepParam = Param{Name: "keep", Type: Bool, Help: "carry this query past retention from now on; adopts --opening"}

// A keepingSource is a Source to which checkpoints can be added.
type keepingSource interface {
	// KeepingPlace returns the directory of the stream or the set, or why the caller cannot add checkpoints there.
	KeepingPlace(ctx context.Context) (string, error)
	// Keep adds the checkpoints of a file to one partition.
	Keep(ctx context.Context, partition int, added statefile.File) error
	// HasBucket reports whether the records of a partition end by an expiry.
	HasBucket(ctx context.Context, partition int) (bool, error)
	// SyncSeen makes the records durable that the checkpoints of a file have seen.
	SyncSeen(ctx context.Context, f statefile.File) error
}

func checkKeep(a Args) error {
	if !a.flag("keep") {
		return nil
	}
	for _, param := range []string{"where", "account", "symbol", "until", "to", "day", "flat", "partial", "quotes"} {
		if a.has(param) && a[param] != "false" && a[param] != "0" {
			return invalid("--keep is for the whole present state: leave out --%s", param)
		}
	}
	if a.has("role") || a.has("holds") {
		return invalid("--keep needs meanings that the stream declares: give --role and --holds to ledgerctl alter")
	}
	return nil
}

// A keeping adds the checkpoints of one request.
type keeping struct {
	request Request
	o       Options
	sources []Source
	places  []string // of the sources
	added   statefile.File
}

// keep runs the part of a request that the argument keep asks for.
func keep(ctx context.Context, source Source, r Request, o Options) error {
	if r.Name == bookQuery.Name && r.Args.has("fills") { // such a book is the sum of the open orders
		r.Name = ordersQuery.Name
	}
	k := &keeping{request: r, o: o, sources: []Source{source}}
	if r.Args.has("fills") && o.Open != nil {
		fills, err := o.Open(ctx, r.Args["fills"])
		if err != nil {
			return err
		}
		k.sources = append(k.sources, fills)
	}
	for _, source := range k.sources {
		keeper, ok := source.(keepingSource)
		if !ok {
			return invalid("--keep needs streams in one directory or on one server, in their newest schema")
		}
		place, err := keeper.KeepingPlace(ctx)
		if err != nil {
			return err
		}
		k.places = append(k.places, place)
	}
	streams, err := openKept(ctx, k.sources...)
	defer streams.close()
	if err != nil {
		return err
	}
	for _, args := range k.variants() {
		if err := k.begin(ctx, streams, args); err != nil {
			return err
		}
	}
	return k.store(ctx, streams)
}

// variants returns the arguments of each query to keep. Positions are kept by both methods, and a statement also stands
// for those without fees. A saved file has only its own method and fees.
func (k *keeping) variants() []Args {
	asked := maps.Clone(k.request.Args)
	for _, ofOutput := range []string{"follow", "marks", "marks_stream", "lots", "changes", "levels"} {
		delete(asked, ofOutput)
	}
	isOfFile := asked.has("opening") && !asked.isStatement()
	if k.request.Name != positionsQuery.Name || isOfFile {
		return []Args{asked}
	}
	fees := []string{asked["fees"]}
	if asked.has("fees") && asked.has("opening") {
		fees = append(fees, "")
	}
	var all []Args
	for _, method := range []string{"fifo", "average"} {
		for _, fee := range fees {
			variant := maps.Clone(asked)
			variant["method"], variant["fees"] = method, fee
			all = append(all, variant)
		}
	}
	return all
}

// begin adds the first checkpoint of a query, unless the streams have one. The query runs in any case, so that nothing
// is kept that would fail at the first drop.
func (k *keeping) begin(ctx context.Context, streams *keptStreams, args Args) error {
	c := streams.wanted(k.request.Name, args)
	saved, err := saveState(ctx, k.sources, Request{k.request.Name, args}, k.o, keptUse{asksBucket: true})
	if err != nil {
		return err
	}
	if !args.has("opening") {
		if c, _, err = streams.newest(c); err == nil {
			c, err = k.includeExpired(ctx, streams, c)
		}
		k.added.Put(c)
		return err
	}
	var cuts [][]stream.Seq
	for _, v := range streams.views {
		cuts = append(cuts, v.ends())
	}
	c.Opening, c.IsAdopted = saved, c.Query == positionsQuery.Name // saved orders have only what the records had
	if c.Streams, err = describeCuts(ctx, k.sources, cuts, c); err != nil {
		return err
	}
	now, err := openKept(ctx, k.sources...)
	defer now.close()
	for _, v := range now.views {
		for _, snap := range v.Snapshots {
			until, err := timeAfter(ctx, snap, snap.End())
			if err != nil {
				return err
			}
			c.Until = max(c.Until, until)
		}
	}
	k.added.Put(c)
	return err
}

// includeExpired advances a new checkpoint past all records that may have expired in a bucket. The disk may still have
// them, but a restore would not bring them, and retention drops them without another checkpoint.
func (k *keeping) includeExpired(ctx context.Context, streams *keptStreams,
	c statefile.Checkpoint) (statefile.Checkpoint, error) {
	until, isBehind := c.Until, false
	for i, v := range streams.views {
		for j, snap := range v.Snapshots {
			hasBucket, err := k.sources[i].(keepingSource).HasBucket(ctx, j)
			if err != nil {
				return c, err
			}
			if !hasBucket {
				continue
			}
			own := streams.states[i][j]
			covered, _ := own.Covered()
			if first, ok := snap.BucketFirst(); ok && first > uint64(snap.Start()) {
				covered = max(covered, first)
			}
			if c.CutOf(own.Stream) >= covered {
				continue
			}
			after, err := timeAfter(ctx, snap, stream.Seq(covered))
			if err != nil {
				return c, err
			}
			until, isBehind = max(until, after), true
		}
	}
	if !isBehind {
		return c, nil
	}
	return streams.saveUntil(ctx, k.sources, c, until)
}

// store gives the checkpoints to every partition. Those of the fills come first, because only the query's own stream
// decides whether it is kept.
func (k *keeping) store(ctx context.Context, streams *keptStreams) error {
	for _, source := range k.sources {
		if err := source.(keepingSource).SyncSeen(ctx, k.added); err != nil {
			return err
		}
	}
	for i, source := range slices.Backward(k.sources) {
		k.added.Partners = map[string]string{}
		if other := len(k.sources) - 1 - i; streams.views[other].ID != streams.views[i].ID {
			path, err := filepath.Rel(filepath.Dir(k.places[i]), k.places[other])
			if err != nil {
				return invalid("--keep: %v", err)
			}
			k.added.Partners[metafile.FormatID(streams.views[other].ID)] = filepath.ToSlash(path)
		}
		for partition, snap := range streams.views[i].Snapshots {
			k.added.Stream = metafile.FormatID(snap.Position(0).Stream)
			if err := source.(keepingSource).Keep(ctx, partition, k.added); err != nil {
				return err
			}
		}
	}
	return nil
}
