package report

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// asOfParams are the parameters of an as-of join. The others need the first.
var asOfParams = []Param{
	{Name: "asof", Type: Stream, Aliased: true, Help: "as-of join with this `name=stream`"},
	{Name: "on", Type: Fields, Help: "join key `fields`, as in sym or sym=instrument (the symbol)"},
	{Name: "tolerance", check: parsedBy(parseSpan), Help: "maximum age of a match, as a `duration`"},
	{Name: "asof_offset", Flag: "asof-offset", check: parsedBy(parseShift),
		Help: "match this `duration` later, as in 5s or -1ms"},
	{Name: "asof_where", Flag: "asof-where", Type: Expression,
		Help: "join only records that match this `condition`"},
	{Name: "asof_partial", Flag: "asof-partial", Type: Bool,
		Help: "accept gaps in the joined stream, and report them"},
}

var streamAlias = lazyregexp.New(`^[A-Za-z_]\w*=`)

// SplitStream splits the value of a Stream parameter into a prefix such as "q=", and the stream.
func (p Param) SplitStream(value string) (prefix, stream string) {
	if p.Aliased {
		prefix = streamAlias.FindString(value)
	}
	return prefix, value[len(prefix):]
}

func parseSpan(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return d, nil
	}
	return units.ParseDuration(text)
}

func parseShift(text string) (time.Duration, error) {
	magnitude, earlier := strings.CutPrefix(text, "-")
	d, err := parseSpan(magnitude)
	if earlier {
		d = -d
	}
	return d, err
}

func checkAsOf(a Args) error {
	if prefix, name := asOfParams[0].SplitStream(a["asof"]); a.has("asof") && (prefix == "" || name == "") {
		return invalid("--asof: give the stream a name, as in --asof q=quotes")
	}
	for _, p := range asOfParams {
		if a.has(p.Name) && !a.has("asof") && (p.Type != Bool || a.flag(p.Name)) {
			return invalid("--%s needs --asof", cmp.Or(p.Flag, p.Name))
		}
	}
	return nil
}

// A joined is the right side of an as-of join.
type joined struct {
	query.Join
	stream     *fills.Stream
	schema     *schema.Schema
	dictionary *dictionary.Dictionary
	trimmed    bool // its oldest records were dropped
}

// noteUnmatched reports records without a match.
func (x *execution) noteUnmatched(n int64) {
	reason := ""
	if x.joined.trimmed {
		reason = "; its oldest records were dropped"
	}
	x.note("no match in %s for %s%s", x.joined.Name, units.Plural(uint64(n), "record"), reason)
}

// bindAsOf opens the joined stream, if there is one.
func (x *execution) bindAsOf(ctx context.Context) error {
	if !x.args.has("asof") {
		return nil
	}
	prefix, name := asOfParams[0].SplitStream(x.args["asof"])
	source, view, err := x.openOther(ctx, "asof", name)
	if err != nil {
		return err
	}
	left, errLeft := x.source.Dictionary(ctx)
	right, err := source.Dictionary(ctx)
	if err = cmp.Or(errLeft, err); err != nil {
		return fmt.Errorf("%w: %w", ErrDictionary, err)
	}
	j := &joined{stream: x.streams[view], schema: view.Snapshots[0].Schema(), dictionary: right}
	codes := x.codes(ctx, view, nil)
	codes.d = right
	holds, err := query.ParseWhereTexts(j.schema, x.args["asof_where"], joinedTexts{right, codes})
	if err != nil {
		return inParam("asof-where", err)
	}
	x.surround(source, view)
	on := x.joinKeys(j.stream, holds)
	if j.stream.KnowsFillKinds() && !slices.Contains(holds.Fields(), j.stream.Field(roles.Kind)) {
		holds = query.And(holds, j.stream.HasFillKind())
	}
	j.Join = query.Join{Name: strings.TrimSuffix(prefix, "="), Right: x.from(view).Where(holds),
		On: on, Texts: left, RightTexts: joinedTexts{right, codes},
		Offset: parsed(x.args["asof_offset"], parseShift)}
	if err := x.checkTimes(ctx, holds, view); err != nil {
		return err
	}
	if x.args.has("tolerance") {
		j.Tolerance = new(parsed(x.args["tolerance"], parseSpan))
	}
	if err := x.checkJoinedGaps(j, view); err != nil {
		return err
	}
	var ourKeys, theirKeys []string
	for _, pair := range fieldPairs(on) {
		other := strings.TrimPrefix(cmp.Or(pair.Right, pair.Left), j.Name+".")
		ourKeys, theirKeys = append(ourKeys, pair.Left), append(theirKeys, other)
	}
	if err := x.own.CheckMatchedSides(ctx, j.stream, ourKeys, theirKeys); err != nil {
		return err
	}
	for i := range view.Snapshots {
		j.trimmed = j.trimmed || view.Start(i) > 0
	}
	x.joined = j
	return nil
}

// joinKeys returns the argument on. Without it, the key is the symbol, unless the other stream's filter lets only
// one symbol pass, as when all fills are compared with an index.
func (x *execution) joinKeys(other *fills.Stream, where query.Pred) []string {
	theirs := other.Field(roles.Symbol)
	isChosen := x.args.has("on") || slices.Contains(where.Pinned(), theirs)
	if isChosen || !other.Has(roles.Symbol) || !x.hasField(x.sym) {
		return x.args.list("on")
	}
	return []string{strings.Join(slices.Compact([]string{x.sym, theirs}), "=")}
}

// checkJoinedGaps refuses a joined stream that has lost its first records. The join itself finds the later gaps,
// and the records whose match retention may have dropped.
func (x *execution) checkJoinedGaps(j *joined, view *View) error {
	isAccepted := x.args.flag("asof_partial") || x.args.flag("partial")
	if isAccepted {
		j.Right.OnMissing(x.missing)
	}
	for i, snap := range view.Snapshots {
		for _, d := range snap.Dropped() {
			isRetained := metafile.KindOf(d.Reason).ByRetention()
			if isRetained || d.To <= view.Start(i) || d.To > snap.Oldest() {
				continue
			}
			gap := view.Locate(i, d)
			gap.Reason += metafile.InJoinedStream
			if !isAccepted {
				return incomplete(gap)
			}
			x.missing(gap)
		}
	}
	return nil
}

// schemaOf returns the schema that has a field, and the field's name there.
func (x *execution) schemaOf(field string) (*schema.Schema, string) {
	if x.joined != nil && strings.HasPrefix(field, x.joined.Name+".") {
		return x.joined.schema, field[len(x.joined.Name)+1:]
	}
	return x.schema, field
}

// withStrings returns a view of d that also has the strings of the joined fields in columns.
func (j *joined) withStrings(d *dictionary.Dictionary, columns []printing.ResultColumn) *dictionary.Dictionary {
	for _, c := range columns {
		for _, f := range c.Fields {
			if inner, ok := strings.CutPrefix(f.Field.Name, j.Name+"."); ok && j.dictionary.Has(inner) {
				d = d.WithField(f.Field.Name, j.dictionary, inner)
			}
		}
	}
	return d
}

// openOther opens the stream that a parameter names. release closes its view.
func (x *execution) openOther(ctx context.Context, param, name string) (Source, *View, error) {
	if x.o.Open == nil {
		return nil, nil, invalid("%s: no other stream is available here", param)
	}
	source, err := x.o.Open(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	v, err := source.View(ctx)
	if err == nil {
		x.cleanup = append(x.cleanup, v.Close)
		x.read(source, v)
		err = x.checkConfirmed(v, math.MaxUint64)
	}
	return source, v, err
}
