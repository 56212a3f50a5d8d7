package report

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Before a drop, each kept query runs from its newest checkpoint, with --save and --until. Its cut is a time, because
// partitions and streams have no common sequence numbers. The time follows the last record that is due, and the query
// sees all stored records:
//
//	due for the drop | cut  retained                        end
//	fill A, fill B   |      late fill, bust of A, fill C    |
//
// So the checkpoint has the late fill and the bust. Only what arrives after the drop can concern a dropped record.

// KeptByDefault returns the queries that retention carries forward by itself: those of a firm's own trading. Market
// data has none, because its lots would grow for ever.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func KeptByDefault(h *schema.History) []Request {
	g := roles.Read(roles.Resolve(h, h.Newest().Schema, nil, nil))
	ofPositions := []Request{{Name: positionsQuery.Name}, {Name: positionsQuery.Name, Args: Args{"method": "average"}}}
	hasAccounts := g.Has(roles.Account) || g.Parties() != roles.Parties{}
	switch {
	case g.IsTable:
	case g.Form == roles.Executions, g.Form == roles.Reports:
		return append(ofPositions, Request{Name: ordersQuery.Name})
	case g.Form == roles.States && g.Has(roles.Order):
		return []Request{{Name: ordersQuery.Name}}
	case g.Form == roles.Fills && hasAccounts && g.Has(roles.Price) && g.Has(roles.Quantity):
		return ofPositions
	}
	return nil
}

// A carrying advances the checkpoints of one partition.
type carrying struct {
	own       Source
	partition string     // the ID
	line      stream.Seq // the records below are due
	until     int64      // follows all of those
	open      func(ctx context.Context, path string) (Source, error)
	next      statefile.File
}

// Carry returns the state of one partition of a source, with checkpoints that include its records below line. open
// returns the stream at a path of statefile.File.Partners.
//
// Not public: the engine alone may store the result.
func (internalAPI) Carry(ctx context.Context, own Source, partition [16]byte, line stream.Seq,
	open func(context.Context, string) (Source, error)) (statefile.File, error) {
	c := &carrying{own: own, partition: metafile.FormatID(partition), line: line, open: open}
	k, err := openKept(ctx, own)
	defer k.close()
	if err != nil {
		return c.next, err
	}
	index := slices.IndexFunc(k.states[0], func(f statefile.File) bool { return f.Stream == c.partition })
	if index < 0 {
		return c.next, stream.ErrStreamChanged
	}
	if c.until, err = timeAfter(ctx, k.views[0].Snapshots[index], line); err != nil {
		return c.next, err
	}
	kept := k.states[0][index]
	c.next = statefile.File{Version: kept.Version, Stream: kept.Stream, IsOff: kept.IsOff, Partners: map[string]string{}}
	files := k.states[0]
	if kept.IsOff {
		files = files[index:][:1]
	}
	var wanted statefile.File
	for _, f := range files {
		maps.Copy(c.next.Partners, f.Partners)
		for _, checkpoint := range f.Checkpoints {
			wanted.Put(checkpoint)
		}
	}
	for _, checkpoint := range wanted.Checkpoints {
		if !checkpoint.IsAdopted && k.hasAdopted(checkpoint.Query) { // it lacks that opening, so no query takes it
			continue
		}
		if err := c.advance(ctx, checkpoint); err != nil {
			return c.next, fmt.Errorf("%s: %w", checkpoint.Query, err)
		}
	}
	if !kept.IsOff && !k.hasGaps() {
		err = c.beginDefaults(ctx, k)
	}
	return c.next, err
}

// beginDefaults adds the queries that no user has to ask for. One that the stream refuses has no rows to keep,
// unless only a word for a status is missing.
func (c *carrying) beginDefaults(ctx context.Context, k *keptStreams) error {
	for _, r := range KeptByDefault(k.histories()[0]) {
		wanted := k.wanted(r.Name, r.Args)
		if slices.ContainsFunc(c.next.Checkpoints, wanted.IsOfSameQuery) || k.hasAdopted(r.Name) {
			continue
		}
		err := c.advance(ctx, wanted)
		isGivenUp := errors.As(err, new(*ArgumentError)) && !awaitsStatusWord(ctx, c.own, k.histories()[0], r)
		lacksEarlierBucket := errors.Is(err, stream.ErrTiered) // whose records count as dropped
		if err != nil && !isGivenUp && !lacksEarlierBucket {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
	}
	return nil
}

// awaitsStatusWord reports whether a query is one of orders, and its stream has statuses both with and without a word.
// Any append can bring that about, so it must stop the drop: nobody could have been told that the orders would end.
func awaitsStatusWord(ctx context.Context, source Source, h *schema.History, r Request) bool {
	resolver := roles.Resolve(h, h.Newest().Schema, fills.LoadLazily(ctx, source.Dictionary), nil)
	return r.Name == ordersQuery.Name && resolver.HasUnknownStatuses() && len(resolver.Codes(roles.Status).Values) > 0
}

// openKept returns views of some sources, which the caller closes even after an error.
func openKept(ctx context.Context, sources ...Source) (*keptStreams, error) {
	k := &keptStreams{asksBucket: true}
	for _, source := range sources {
		v, err := source.View(ctx)
		if err == nil {
			err = k.add(ctx, source, v)
		}
		if err != nil {
			return k, err
		}
	}
	return k, nil
}

func (k *keptStreams) close() {
	for _, v := range k.views {
		v.Close()
	}
}

// sourcesOf opens the streams of a checkpoint.
func (c *carrying) sourcesOf(ctx context.Context, wanted statefile.Checkpoint) (sources []Source, _ error) {
	for _, s := range wanted.Streams {
		source, err := c.own, error(nil)
		if path, isPartner := c.next.Partners[s.ID]; isPartner {
			if source, err = c.open(ctx, path); err != nil {
				return nil, err
			}
		}
		sources = append(sources, source)
	}
	return sources, nil
}

// advance adds the next checkpoint of a query to c.next, unless its other stream has given the query up, or is gone.
func (c *carrying) advance(ctx context.Context, wanted statefile.Checkpoint) error {
	sources, err := c.sourcesOf(ctx, wanted)
	if errors.Is(err, stream.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	k, err := openKept(ctx, sources...)
	defer k.close()
	if err != nil {
		return err
	}
	for i, v := range k.views {
		isReplaced := metafile.FormatID(v.ID) != wanted.Streams[i].ID
		isErased := func(f statefile.File) bool {
			return f.IsOff && !slices.ContainsFunc(f.Checkpoints, wanted.IsOfSameQuery)
		}
		if sources[i] == c.own && isReplaced {
			return stream.ErrStreamChanged
		}
		if sources[i] != c.own && (isReplaced || slices.ContainsFunc(k.states[i], isErased)) {
			return nil
		}
	}
	first := k.wanted(wanted.Query, nil)
	first.Args = wanted.Args
	next, _, err := k.newest(first)
	if err == nil && next.CutOf(c.partition) < uint64(c.line) {
		next, err = k.saveUntil(ctx, sources, next, max(c.until, next.Until))
	}
	if err == nil {
		c.next.Put(next)
	}
	return err
}

// saveUntil returns the checkpoint that follows base at a time.
func (k *keptStreams) saveUntil(ctx context.Context, sources []Source, base statefile.Checkpoint,
	until int64) (statefile.Checkpoint, error) {
	next := base
	next.Until = until
	args := Args{"until": absolute(until, k.views[0].Snapshots[0].Schema().Unit()), "opening": string(base.Opening)}
	maps.Copy(args, withFieldNames(base.Args, k.histories(), presentName))
	var cuts [][]stream.Seq // before the run, so that a record which arrives meanwhile does not count as included
	for _, v := range k.views {
		cut, err := v.cutAt(ctx, until)
		if err != nil {
			return next, err
		}
		cuts = append(cuts, cut)
	}
	var err error
	use := keptUse{isOff: true, isCarrying: true, asksBucket: true, isInUse: len(base.Opening) > 0}
	if next.Opening, err = saveState(ctx, sources, Request{base.Query, args}, Options{}, use); err != nil {
		return next, err
	}
	next.Streams, err = describeCuts(ctx, sources, cuts, base)
	return next, err
}

// saveState runs a query only for the file that it saves. A doubt is saved with its row, and is no error.
func saveState(ctx context.Context, sources []Source, r Request, o Options, use keptUse) ([]byte, error) {
	r.Args["save"] = "true"
	if r.Name == ordersQuery.Name {
		r.Args["open"] = "true"
	}
	if len(sources) > 1 {
		r.Args["fills"] = "fills"
		o.Open = func(context.Context, string) (Source, error) { return sources[1], nil }
	}
	d, err := r.Definition()
	if err != nil {
		return nil, err
	}
	var saved stateCatcher
	if err := d.runWith(ctx, sources[0], r, &saved, o, use); err != nil && !errors.Is(err, ErrUndecided) {
		return nil, err
	}
	return saved.State, nil
}

// A stateCatcher is a Table without rows.
type stateCatcher struct{ Table }

// Write implements Writer.
func (*stateCatcher) Write(*Row) error { return nil }

// describeCuts returns the streams of a checkpoint that has just been computed from base, and so has seen at most their
// present records.
func describeCuts(ctx context.Context, sources []Source, cuts [][]stream.Seq,
	base statefile.Checkpoint) (streams []statefile.Stream, _ error) {
	for i, source := range sources {
		v, err := source.View(ctx)
		if err != nil {
			return nil, err
		}
		s := statefile.Stream{ID: metafile.FormatID(v.ID)}
		for j, snap := range v.Snapshots {
			end := snap.Position(snap.End())
			s.Parts = append(s.Parts, statefile.Part{ID: metafile.FormatID(end.Stream), Lineage: end.Lineage,
				Cut: uint64(seqAt(cuts[i], j)), Seen: uint64(end.Seq)})
		}
		s.Statuses, err = v.plainStatuses(ctx, base.Streams[i])
		v.Close()
		if err != nil {
			return nil, err
		}
		streams = append(streams, s)
	}
	return streams, nil
}

// timeAfter returns the first time that is later than all records of a snapshot below end, also the dropped ones.
func timeAfter(ctx context.Context, snap *stream.Snapshot, end stream.Seq) (int64, error) {
	latest := snap.GoneUntil(0)
	stored := query.From(snap).Seqs(0, end).OnMissing(func(*stream.DroppedError) {})
	result, err := stored.Run(ctx, query.Max("ts"))
	if err == nil && result.Len() > 0 {
		if ts, ok := result.At(0, 0).Int64(); ok {
			latest = max(latest, ts)
		}
	}
	return min(latest, math.MaxInt64-1) + 1, err
}

// cutAt returns each partition's first record from a time on, or its end. A later time never has an earlier cut.
func (v *View) cutAt(ctx context.Context, until int64) ([]stream.Seq, error) {
	cuts := v.ends()
	for i, snap := range v.Snapshots {
		first, err := fills.First(ctx, *query.From(snap), query.Ge("ts", until), "ts")
		if err != nil {
			return nil, err
		}
		if first.IsFound {
			cuts[i] = first.Seq
		}
	}
	return cuts, nil
}
