package report

import (
	"context"
	"errors"
	"maps"
	"math"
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

	hasRestated bool // a statement has replaced single positions
}

// keep runs the part of a request that the argument keep or pair asks for, and returns the request for the rows.
func keep(ctx context.Context, source Source, r Request, o Options) (Request, error) {
	rest := Request{r.Name, maps.Clone(r.Args)}
	delete(rest.Args, keepParam.Name)
	k := &keeping{request: rest, o: o, sources: []Source{source}}
	if r.Name == bookQuery.Name && r.Args.has("fills") { // such a book is the sum of the open orders
		k.request.Name = ordersQuery.Name
	}
	if r.Args.has("fills") && o.Open != nil {
		fills, err := o.Open(ctx, r.Args["fills"])
		if err != nil {
			return rest, err
		}
		k.sources = append(k.sources, fills)
	}
	streams, err := openKept(ctx, k.sources...)
	defer streams.close()
	if err != nil {
		return rest, err
	}
	if r.Args.flag(pairParam.Name) {
		return rest, k.pair(ctx, streams)
	}
	if err := k.addAll(ctx, streams); err != nil || !k.hasRestated {
		return rest, err
	}
	// The statement alone would give the other positions without their history.
	for _, param := range []string{"opening", "opening_account", "map", "carry", "since"} {
		delete(rest.Args, param)
	}
	if !rest.Args.has("instruments") && !rest.Args.has("marks") {
		delete(rest.Args, "decimal")
		delete(rest.Args, "thousands")
	}
	return rest, nil
}

// findPlaces fails unless the caller can add checkpoints to all streams.
func (k *keeping) findPlaces(ctx context.Context) error {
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
	return nil
}

func (k *keeping) addAll(ctx context.Context, streams *keptStreams) error {
	if err := k.findPlaces(ctx); err != nil {
		return err
	}
	variants, err := k.variants(ctx, streams)
	if err != nil {
		return err
	}
	for _, variant := range variants {
		c, err := k.begin(ctx, streams, variant.Args)
		switch {
		case err == nil:
			k.added.Put(c)
		case !variant.isOptional || !errors.As(err, new(*ArgumentError)):
			return err
		}
	}
	return k.store(ctx, streams)
}

// variants returns each query to keep. Positions are kept by both methods, and a statement also stands for those with
// any other fees that the stream keeps. A saved file has only its own method and fees.
func (k *keeping) variants(ctx context.Context, streams *keptStreams) (all []keptDefault, _ error) {
	asked := maps.Clone(k.request.Args)
	for _, ofOutput := range []string{"follow", "marks", "marks_stream", "lots", "changes", "levels"} {
		delete(asked, ofOutput)
	}
	isOfFile := asked.has("opening") && !asked.isStatement()
	if k.request.Name != positionsQuery.Name || isOfFile {
		return []keptDefault{{Request: Request{k.request.Name, asked}}}, nil
	}
	sums := []string{asked["fees"]}
	if asked.has("opening") {
		others, err := streams.feeSums(ctx, k.sources[0])
		if err != nil {
			return nil, err
		}
		isAsked := func(sum string) bool { return sum == plainFees(asked["fees"]) }
		sums = append(sums, slices.DeleteFunc(others, isAsked)...)
	}
	for i, fees := range sums {
		for _, method := range costMethods {
			variant := maps.Clone(asked)
			variant["method"], variant["fees"] = method, fees
			all = append(all, keptDefault{Request: Request{k.request.Name, variant}, isOptional: i > 0 && fees != ""})
		}
	}
	return all, nil
}

// feeSums returns the argument fees of each query of positions that the stream keeps, or will keep by default.
func (k *keptStreams) feeSums(ctx context.Context, source Source) ([]string, error) {
	sums, err := k.firstDrop(ctx, source).feeSums(ctx)
	for _, f := range k.states[0] {
		for _, c := range f.Checkpoints {
			sums = append(sums, withFieldNames(c.Args, k.histories(), presentName)["fees"])
		}
	}
	sums = append(sums, "")
	slices.Sort(sums)
	return slices.Compact(sums), err
}

// begin returns the first checkpoint of a query, or the one that the streams have. The query runs in any case, so that
// nothing is kept that would fail at the first drop.
func (k *keeping) begin(ctx context.Context, streams *keptStreams, args Args) (statefile.Checkpoint, error) {
	request, wanted := Request{k.request.Name, args}, streams.wanted(k.request.Name, args)
	kept, _, unfit := streams.newest(wanted)
	hasEarlier := kept.HasOpening() || (args.has("since") && !streams.views[0].hasDeleted())
	if args.isStatement() && unfit == nil && hasEarlier {
		k.hasRestated = true
		return k.restate(ctx, streams, kept, args)
	}
	saving := &keptSaving{next: wanted}
	if _, err := runKept(ctx, k.sources, request, k.o, keptUse{asksBucket: true, saving: saving}); err != nil {
		return wanted, err
	}
	switch {
	case args.has("opening"):
		saving.next.IsAdopted = wanted.Query == positionsQuery.Name // saved orders have only what the records had
		return saving.next, nil
	case unfit != nil:
		return wanted, unfit
	}
	return k.includeExpired(ctx, streams, kept)
}

// includeExpired advances a new checkpoint past all records that may have expired in a bucket. The disk may still have
// them, but a restore would not bring them, and retention drops them without another checkpoint.
func (k *keeping) includeExpired(ctx context.Context, streams *keptStreams,
	c statefile.Checkpoint) (statefile.Checkpoint, error) {
	cut, isBehind := keptCut{strayFrom: math.MaxInt64}, false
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
			if c.PartOf(own.Stream).Cut >= covered {
				continue
			}
			after, err := cutAfter(ctx, snap, below(stream.Seq(covered)))
			if err != nil {
				return c, err
			}
			cut.until, cut.strayFrom, isBehind = max(cut.until, after.until), min(cut.strayFrom, after.strayFrom), true
		}
	}
	if !isBehind {
		return c, nil
	}
	return streams.saveAt(ctx, k.sources, c, cut, nil)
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
