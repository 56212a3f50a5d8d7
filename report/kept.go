package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A checkpoint is the saved result of a query at some point, from which a later query can continue. That point is the
// checkpoint's cut. A stream keeps the checkpoints that stand for its dropped records: see package statefile.
//
// A query without the argument opening that needs dropped records continues the newest checkpoint that fits, which is
// called the query's base. Unlike a user's opening, a base changes no column and no cell. kept_carry.go advances
// checkpoints, and kept_keep.go adds them.

// A stateSource is a Source with checkpoints.
type stateSource interface {
	// States returns the state of each partition of the source's views, or nothing. The caller closes each.
	States(ctx context.Context) ([]statefile.File, error)
}

// decidingArgs are the arguments that decide a query's state, with the value that each has if it is left out.
var decidingArgs = map[string]string{"method": "fifo", "order": "time", "taker": "taker_acct", "maker": "", "fees": "",
	"amendments": "", "fill_field": "", "records": "", "ignore_venue": "false"}

// withFieldNames returns deciding arguments in which each field has another name. histories are those of the query's
// stream, and of its fills if it has those.
func withFieldNames(args map[string]string, histories []*schema.History,
	rename func(*schema.History, string) string) map[string]string {
	renamed := maps.Clone(args)
	for param, value := range args {
		h := histories[0]
		switch param {
		case "fill_field":
			h = histories[len(histories)-1]
		case "taker", "maker", "fees":
		default:
			continue
		}
		renamed[param] = feeField.ReplaceAllStringFunc(value, func(field string) string { return rename(h, field) })
	}
	return renamed
}

func presentName(h *schema.History, original string) string {
	m, _ := h.Member(h.Newest().Schema, original)
	return cmp.Or(m.Name, original)
}

// keptStreams are the streams of one query, at one moment.
type keptStreams struct {
	views  []*View
	states [][]statefile.File // by view and partition

	shared *sharedOrders // for saveAt; may be nil

	asksBucket bool // which records have expired; otherwise the bucket's catalogue tells that
}

// add adds a stream, and lets its view show the records that have expired in a bucket.
func (k *keptStreams) add(ctx context.Context, source Source, v *View) error {
	err := k.read(ctx, source, v)
	k.showExpired(len(k.views) - 1)
	return err
}

// read adds a stream with its states. Call closeStates even after an error.
func (k *keptStreams) read(ctx context.Context, source Source, v *View) (err error) {
	var states []statefile.File
	if s, ok := source.(stateSource); ok {
		states, err = s.States(ctx)
	}
	for _, f := range states {
		for _, c := range f.Checkpoints {
			if fees, ok := c.Args["fees"]; ok {
				c.Args["fees"] = plainFees(fees)
			}
		}
	}
	k.views, k.states = append(k.views, v), append(k.states, states)
	return err
}

// plainFees removes a first sign that only confirms what negative fees mean.
func plainFees(sum string) string { return strings.TrimPrefix(sum, "+") }

func (k *keptStreams) showExpired(view int) {
	for i, snap := range k.views[view].Snapshots {
		var own statefile.File
		if i < len(k.states[view]) {
			own = k.states[view][i]
		}
		latestBelow := func(end stream.Seq) int64 { return own.LatestBelow(uint64(end)) }
		snap.ShowExpired(k.asksBucket, latestBelow)
	}
}

func (k *keptStreams) closeStates() {
	for _, f := range slices.Concat(k.states...) {
		f.Close()
	}
}

func (k *keptStreams) histories() (all []*schema.History) {
	for _, v := range k.views {
		all = append(all, v.Snapshots[0].Versions())
	}
	return all
}

// wanted returns a checkpoint that only names a query of the streams.
func (k *keptStreams) wanted(name string, args Args) statefile.Checkpoint {
	deciding := map[string]string{}
	for param, usual := range decidingArgs {
		value := args[param]
		if param == "fees" {
			value = plainFees(value)
		}
		if usual == "false" {
			value = fmt.Sprint(args.flag(param))
		}
		if value != "" && value != usual {
			deciding[param] = value
		}
	}
	c := statefile.Checkpoint{Query: name, Args: withFieldNames(deciding, k.histories(), (*schema.History).Original),
		Until: math.MinInt64}
	for _, v := range k.views {
		c.Streams = append(c.Streams, statefile.Stream{ID: metafile.FormatID(v.ID)})
	}
	return c
}

// isDeletion reports whether a gap had records, and has not lost them by accident.
func isDeletion(gap stream.DroppedError) bool {
	return metafile.KindOf(gap.Reason) != metafile.DropBefore && !isLoss(gap)
}

func (v *View) hasGap(test func(stream.DroppedError) bool) bool {
	hasOne := func(snap *stream.Snapshot) bool { return slices.ContainsFunc(snap.Dropped(), test) }
	return slices.ContainsFunc(v.Snapshots, hasOne)
}

func (v *View) hasDeleted() bool { return v.hasGap(isDeletion) }

// hasGaps reports whether some records were dropped or lost.
func (v *View) hasGaps() bool { return v.hasGap(isGone) }

func isGone(gap stream.DroppedError) bool { return isDeletion(gap) || isLoss(gap) }

// mayHaveExpired reports whether records have left the disk for a bucket. v may be nil.
func (v *View) mayHaveExpired() bool {
	return v != nil && slices.ContainsFunc(v.Snapshots, func(snap *stream.Snapshot) bool {
		isExpired := func(gap stream.DroppedError) bool { return hasExpired(&gap) }
		return len(snap.Tiered()) > 0 || slices.ContainsFunc(snap.Dropped(), isExpired)
	})
}

func hasExpired(err error) bool {
	gap, ok := errors.AsType[*stream.DroppedError](err)
	return ok && metafile.KindOf(gap.Reason) == metafile.DropExpired
}

func (k *keptStreams) hasGaps() bool { return slices.ContainsFunc(k.views, (*View).hasGaps) }

// errAhead means that a checkpoint has seen records that a view lacks. Unless the stream was restored, a newer view
// has them.
var errAhead = errors.New("its checkpoint has seen later records")

// checkFit returns why the streams cannot be continued from a checkpoint.
func (k *keptStreams) checkFit(c statefile.Checkpoint) error {
	for i, v := range k.views {
		parts := c.Streams[i].Parts
		if len(parts) > len(v.Snapshots) {
			return errAhead
		}
		for j, snap := range v.Snapshots {
			var p statefile.Part // of a partition that is newer than the checkpoint
			if j < len(parts) {
				p = parts[j]
			}
			seen := stream.Position{Stream: snap.Position(0).Stream, Lineage: p.Lineage, Seq: stream.Seq(p.Seen)}
			switch {
			case p.Seen > 0 && snap.Check(seen) != nil:
				return errors.New("the stream has lost records that its checkpoint has seen")
			case seen.Seq > snap.End():
				return errAhead
			}
			included := p.Included()
			for _, gap := range snap.Dropped() {
				if isDeletion(gap) && !included.Covers(uint64(gap.From), uint64(gap.To)) {
					return fmt.Errorf("its checkpoint ends at record %d, and later records are gone",
						included.Skip(uint64(gap.From)))
				}
			}
		}
	}
	return nil
}

// newest returns the checkpoint from which a query continues. isKept is false if its own stream does not keep the
// query. The result has no opening if the query is to read all records, as it can while none is gone.
func (k *keptStreams) newest(wanted statefile.Checkpoint) (best statefile.Checkpoint, isKept bool, unfit error) {
	hasQuery := func(f statefile.File) bool { return slices.ContainsFunc(f.Checkpoints, wanted.IsOfSameQuery) }
	if !slices.ContainsFunc(k.states[0], hasQuery) {
		return wanted, false, nil
	}
	hasGaps, isFound := k.hasGaps(), false
	for _, f := range slices.Concat(k.states...) {
		for _, c := range f.Checkpoints {
			if !c.IsOfSameQuery(wanted) || (!hasGaps && !c.IsAdopted) {
				continue
			}
			if err := k.checkFit(c); err != nil && !errors.Is(unfit, errAhead) {
				unfit = err
			} else if err == nil && (!isFound || c.Until > best.Until) {
				best, isFound = c, true
			}
		}
	}
	if isFound {
		return best, true, nil
	}
	return wanted, true, unfit
}

// keptUse is what one attempt of a query does with checkpoints.
type keptUse struct {
	isOff      bool  // an earlier attempt has found none that fits
	isCarrying bool  // the query advances a checkpoint
	isInUse    bool  // base is the query's opening
	isAdopted  bool  // the records alone would give other rows
	isTried    bool  // the query is one that may be kept
	asksBucket bool  // see keptStreams
	unfit      error // why the stream's checkpoint cannot be used

	base   statefile.Checkpoint
	saving *keptSaving // nil unless the query's result is a checkpoint
}

// hasOpening reports whether the query begins with the user's opening or with a base.
func (x *execution) hasOpening() bool { return x.args.has("opening") || x.kept.isInUse }

// opening returns the JSON of the base if the query has one, and otherwise that of the user's opening.
func (x *execution) opening() ([]byte, error) {
	if x.kept.isInUse {
		return openingIn(x.kept.base, x.memory)
	}
	return []byte(x.args["opening"]), x.memory.Reserve(decodedSize * int64(len(x.args["opening"])))
}

// decodedSize estimates the memory that a byte of an opening's JSON takes once it is decoded.
const decodedSize = 4

func openingIn(c statefile.Checkpoint, memory *query.Budget) ([]byte, error) {
	section := c.Sections[statefile.OpeningSection]
	if err := memory.Reserve(decodedSize * section.Reader().Size()); err != nil {
		return nil, err
	}
	return section.Bytes()
}

// tablesOf returns a function that opens the tables of a checkpoint by their names.
func tablesOf(c statefile.Checkpoint) func(name string) *io.SectionReader {
	return func(name string) *io.SectionReader { return c.Sections[name].Reader() }
}

// useKept makes the newest checkpoint of a query its base, if the query needs dropped records. obstacle, unless it is
// "", says why this request cannot continue a checkpoint. fills may be nil.
func (x *execution) useKept(ctx context.Context, fills *View, obstacle, name string) error {
	if err := x.findKept(ctx, fills, obstacle, name); err != nil || x.kept.saving == nil {
		return err
	}
	views := []*View{x.view}
	if fills != nil {
		views = append(views, fills)
	}
	return x.kept.saving.describe(ctx, views, x.kept.base)
}

func (x *execution) findKept(ctx context.Context, fills *View, obstacle, name string) error {
	x.kept.isTried = true
	takesNone := x.kept.isOff || x.hasOpening() || x.args.flag("flat")
	if takesNone && !x.view.mayHaveExpired() && !fills.mayHaveExpired() {
		return nil
	}
	k := &keptStreams{asksBucket: x.kept.asksBucket}
	x.cleanup = append(x.cleanup, k.closeStates)
	err := k.add(ctx, x.source, x.view)
	if fills != nil {
		err = cmp.Or(err, k.add(ctx, x.sources[fills], fills))
	}
	if takesNone { // it has only needed the gaps
		return nil
	}
	if err != nil || !k.hasQuery(name) {
		return err
	}
	for _, param := range []string{"from", "role", "holds"} {
		if x.args.has(param) {
			obstacle = "it cannot be combined with --" + param
		}
	}
	c, isKept, unfit := k.newest(k.wanted(name, x.args))
	x.kept.isAdopted = k.hasAdopted(name)
	switch {
	case !isKept, unfit == nil && x.kept.isAdopted && !c.IsAdopted:
		return x.refuseKept(errors.New("it was kept with other flags or streams"))
	case unfit != nil:
		return x.refuseKept(unfit)
	case !c.HasOpening():
		return nil
	case obstacle != "":
		return x.refuseKept(errors.New(obstacle))
	}
	x.kept.base, x.kept.isInUse, x.kept.unfit = c, true, nil
	x.lacksLost(k.views, c)
	return x.refusal
}

// lacksLost reports the records that were lost before a checkpoint could read them, as a query of all records would.
func (x *execution) lacksLost(views []*View, c statefile.Checkpoint) {
	for _, v := range views {
		for i, snap := range v.Snapshots {
			for _, lost := range partOf(c, snap).Lost {
				gap := stream.DroppedError{From: stream.Seq(lost.From), To: stream.Seq(lost.To), Reason: metafile.ReasonLoss}
				for _, known := range snap.Dropped() {
					if known.From <= gap.From && gap.From < known.To {
						gap.Reason = known.Reason
					}
				}
				x.lacks(v.Locate(i, gap))
			}
		}
	}
}

func (k *keptStreams) hasCheckpoint(test func(statefile.Checkpoint) bool) bool {
	return slices.ContainsFunc(k.states[0], func(f statefile.File) bool {
		return slices.ContainsFunc(f.Checkpoints, test)
	})
}

func (k *keptStreams) hasQuery(name string) bool {
	return k.hasCheckpoint(func(c statefile.Checkpoint) bool { return c.Query == name })
}

func (k *keptStreams) hasAdopted(name string) bool {
	return k.hasCheckpoint(func(c statefile.Checkpoint) bool { return c.Query == name && c.IsAdopted })
}

// refuseKept notes why no checkpoint is used. The query continues without one, and fails if it needs a dropped record.
// It ends here if an opening was adopted, because no gap would show that the rows lack it.
func (x *execution) refuseKept(cause error) error {
	x.kept.unfit = cause
	if !x.kept.isAdopted {
		return nil
	}
	return fmt.Errorf("%w that the stream has adopted does not serve this query: %w; --opening begins with another",
		ErrState, cause)
}

// retry decides whether a failed attempt is made again, and how. Retention may have run during the attempt, or a
// checkpoint may turn out not to serve a query that can do without it. first is the choice of the first attempt.
func (k keptUse) retry(first keptUse, attempt int, failure error) (next keptUse, ok bool) {
	const racesMax = 2
	gap, hasGap := errors.AsType[*stream.DroppedError](failure)
	lacksRecords := k.isInUse && hasGap && isDeletion(*gap)
	isOvertaken := errors.Is(failure, query.ErrOvertaken) || errors.Is(k.unfit, errAhead) || lacksRecords
	isRefused := errors.Is(failure, ErrState) || errors.Is(failure, query.ErrCheckpoint)
	mayHaveExpired := hasExpired(failure) || errors.Is(failure, stream.ErrTiered)
	next = first
	next.asksBucket = k.asksBucket
	switch {
	case k.isTried && !k.isCarrying && !k.asksBucket && mayHaveExpired: // the catalogue may be behind, or gone
		next.asksBucket = true
	case k.isOff:
		return k, false
	case isOvertaken && attempt < racesMax:
	case k.isInUse && isRefused && !k.isAdopted:
		next.isOff, next.unfit = true, errors.New("it"+wording.Detail(failure, ErrState))
	default:
		return k, false
	}
	return next, true
}

// explain adds to an error about dropped records why no checkpoint has stood in for them.
func (k keptUse) explain(err error) error {
	if k.unfit == nil || !errors.Is(err, stream.ErrDropped) {
		return err
	}
	return fmt.Errorf("%w; %w", err, UnservedError(k.unfit.Error()))
}

// An UnservedError comes with an error about dropped records, and says why the stream's kept state cannot replace them.
type UnservedError string

// Error implements the interface error.
func (e UnservedError) Error() string {
	return "the state that the stream keeps does not serve this query: " + string(e)
}
