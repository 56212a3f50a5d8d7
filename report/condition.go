package report

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// ConditionHelp describes the syntax of conditions as a paragraph. The help of commands has a table instead.
const ConditionHelp = `A condition compares fields, seq and ts with values: == != < <= > >=, "in [1,
2]", "between 1 and 5", joined by && || ! and brackets. A field with a scale
compares with decimals, and ts with absolute or relative times: 'px >= 64000.00
&& ts >= 10m'. The fields side and kind compare with names: 'side == "buy"'. A
dictionary field compares with quoted strings, by == != and in: 'sym in
["BTC-USD", "ETH-USD"]'. A string that is not in the dictionary is an error.
Both sides may use fields and + - * / % & |: 'taker_acct == maker_acct',
'ts - venue_ts > 5ms', 'flags & 512 != 0'.`

// A Condition selects records by their values and their time.
type Condition struct {
	Where        string
	Since, Until *int64 // the half-open range of ts, in the stream's unit
	// AllowUnknown accepts strings that are not in the dictionary yet. No record equals them.
	AllowUnknown bool
	// Versions, unless nil, gives the condition the sides, kinds, statuses and nulls that the stream states.
	Versions *schema.History
}

// Bind parses the condition. It needs the dictionary only for a string. unknown reports
// that AllowUnknown applied, so the condition must be bound again for later records.
func (c Condition) Bind(ctx context.Context, s *schema.Schema,
	load func(context.Context) (*dictionary.Dictionary, error)) (_ query.Pred, unknown bool, err error) {
	codes := &lazyDictionary{ctx: ctx, load: load, allowUnknown: c.AllowUnknown}
	holds, _, err := c.filter(s, codes)
	return holds, codes.awaited != nil, err
}

func (c Condition) filter(s *schema.Schema, codes *lazyDictionary) (query.Pred, *query.Filter, error) {
	if codes.meanings.Schema == nil {
		codes.meanings = roles.Resolve(c.Versions, s, nil, nil)
	}
	holds, err := c.bind(query.Scope{Schema: s, Texts: codes}, codes)
	if err != nil {
		return holds, nil, err
	}
	f, err := queries.NewFilter(codes.meanings, holds)
	return holds, f, codes.failure("where", err)
}

// filter binds a condition that the query has parsed or composed.
func (x *execution) filter(p query.Pred) (*query.Filter, error) {
	return x.filterOf(x.view.Snapshots[0], p)
}

// filterOf is filter for any stream of the query.
func (x *execution) filterOf(snap *stream.Snapshot, p query.Pred) (*query.Filter, error) {
	return queries.NewFilter(x.rolesOf(snap), p)
}

func (c Condition) bind(scope query.Scope, codes *lazyDictionary) (query.Pred, error) {
	holds, err := scope.ParseWhere(c.Where)
	return c.inTimes(holds), codes.failure("where", err)
}

// inTimes adds the range of times to a condition.
func (c Condition) inTimes(holds query.Pred) query.Pred {
	if c.Since != nil {
		holds = query.And(query.Ge("ts", *c.Since), holds)
	}
	if c.Until != nil {
		holds = query.And(query.Lt("ts", *c.Until), holds)
	}
	return holds
}

// Condition returns the condition of the arguments where, since and until, in the zone of tz.
func (a Args) Condition(unit schema.Unit) (c Condition, err error) {
	if c.Where, err = a.inZone("where"); err != nil {
		return c, err
	}
	if c.Since, err = a.time("since", unit); err == nil {
		c.Until, err = a.time("until", unit)
	}
	return c, err
}

func (a Args) time(name string, unit schema.Unit) (*int64, error) {
	if !a.has(name) {
		return nil, nil
	}
	text, err := a.inZone(name)
	if err != nil {
		return nil, err
	}
	ts, err := query.ParseBound(unit, text)
	if err != nil {
		return nil, inParam(name, err)
	}
	return &ts, nil
}

// absolute writes a time so that query.ParseBound returns it unchanged.
func absolute(ts int64, unit schema.Unit) string { return strconv.FormatInt(ts, 10) + unit.String() }

// Resolve checks a request and returns a copy whose arguments no longer depend on a clock.
func (r Request) Resolve(unit schema.Unit) (Request, error) {
	d, err := r.Definition()
	if err != nil {
		return r, err
	}
	args := Args{}
	for _, p := range d.accepted() {
		if !r.Args.has(p.Name) {
			continue
		}
		if args[p.Name] = r.Args[p.Name]; p.isCondition() {
			if args[p.Name], err = r.Args.inZone(p.Name); err != nil {
				return r, err
			}
		}
		if p.Type == Time {
			ts, err := r.Args.time(p.Name, unit)
			if err != nil {
				return r, err
			}
			args[p.Name] = absolute(*ts, unit)
		} else if p.Name == "where" || p.Name == "having" {
			args[p.Name] = ResolveWhere(args[p.Name], unit)
		} else if p.isCondition() {
			args[p.Name] = ResolveWhere(args[p.Name], schema.Millisecond) // which any other stream can express
		}
	}
	return Request{r.Name, args}, nil
}

// A composer makes package query normalize the IDs in a condition, as those in records are.
type composer struct{}

// Composed returns text in NFC.
func (composer) Composed(text string) string {
	composed, _ := dictionary.Composed(text)
	return composed
}

// joinedTexts are the strings of a joined stream.
type joinedTexts struct {
	*dictionary.Dictionary
	codes *lazyDictionary
}

// Composed returns text in NFC.
func (t joinedTexts) Composed(text string) string { return t.codes.Composed(text) }

// CodesOf is as for the stream's own strings.
func (t joinedTexts) CodesOf(field string) (roles.Codes, bool) { return t.codes.CodesOf(field) }

// HidesCodes reports whether an unquoted number must not select the code of a string in a field of the joined stream.
func (t joinedTexts) HidesCodes(field string) bool {
	return !t.codes.showsCodes && t.Dictionary != nil && hasNumerals(t.Dictionary, field)
}

// Excuses is as for the stream's own strings.
func (t joinedTexts) Excuses(field, text string) bool { return t.codes.Excuses(field, text) }

type lazyDictionary struct {
	composer
	ctx          context.Context
	load         func(context.Context) (*dictionary.Dictionary, error)
	d            *dictionary.Dictionary
	err          error
	allowUnknown bool
	showsCodes   bool                     // the request prints stored values, and so may compare with them
	awaited      map[string]*awaitedField // nil unless allowUnknown applied
	peeked       bool                     // peek has tried to load d
	onUnknown    func(Event)              // if not nil, a string that has not traded yet is a note
	excused      []string                 // if not nil, only a string of these fields may not have traded yet
	meanings     roles.Resolver           // without a dictionary; may be zero
	noted        []string                 // the fields that it was called for
}

// failure returns the error of parsing a parameter, which may be the dictionary's.
func (l *lazyDictionary) failure(param string, err error) error {
	if l.err == nil && l.d != nil {
		l.err = l.d.Err()
	}
	switch {
	case l.err != nil:
		return fmt.Errorf("%w: %w", ErrDictionary, l.err)
	case err != nil:
		return inParam(param, err)
	}
	return nil
}

// CodesOf lets package query replace the words of sides, kinds and statuses with their values.
func (l *lazyDictionary) CodesOf(field string) (roles.Codes, bool) {
	r := l.meanings
	if r.Schema == nil {
		return roles.Codes{}, false
	}
	r.Dictionary = fills.LazyNames(func() *dictionary.Dictionary {
		l.Has(field) // loads it
		return cmp.Or(l.d, dictionary.New([16]byte{}))
	})
	codes, isCoded := r.CodesOf(field)
	codes.AreLiteral = isCoded && !roles.Read(r).NamesValues(codes)
	return codes, isCoded
}

// Len implements query.Dictionary. What is derived from it does not hold for later strings.
func (l *lazyDictionary) Len(field string) int {
	if !l.Has(field) {
		return 0
	}
	l.await(field).any = true
	return l.d.Len(field)
}

// Text implements query.Dictionary.
func (l *lazyDictionary) Text(field string, code uint64) (string, bool) { return l.d.Text(field, code) }

// Has implements query.Texts. Package query interprets quoted sides, kinds and times itself.
func (l *lazyDictionary) Has(field string) bool {
	if l.d == nil && l.err == nil {
		l.d, l.err = l.load(l.ctx)
	}
	builtIn := field == "side" || field == "kind" || field == "ts" || field == "seq"
	return l.err == nil && (l.d.Has(field) || l.allowUnknown && !builtIn)
}

// peek loads the dictionary for a check of an unquoted number, and reports whether there is one. A condition on
// numbers does not need the dictionary, so a failure to load it is not kept.
func (l *lazyDictionary) peek() bool {
	if l.d == nil && !l.peeked {
		l.peeked = true
		if d, err := l.load(l.ctx); err == nil {
			l.d = d
		}
	}
	return l.d != nil
}

// Stored lets package query check that an unquoted number is not meant as a string.
func (l *lazyDictionary) Stored(field, text string) (uint64, bool) {
	if !l.peek() {
		return 0, false
	}
	return l.d.Number(field, text)
}

// HidesCodes keeps package query from taking an unquoted number for the code of a string.
func (l *lazyDictionary) HidesCodes(field string) bool {
	return !l.showsCodes && l.peek() && hasNumerals(l.d, field)
}

// hasNumerals reports whether some string of a field is a number, as the account "7" is. Only then can a number in a
// filter be meant as a string.
func hasNumerals(d *dictionary.Dictionary, field string) bool {
	for code := range uint64(d.Len(field)) {
		if text, _ := d.Text(field, code+1); codetext.IsNumeral(text) {
			return true
		}
	}
	return false
}

// Number implements query.Texts.
func (l *lazyDictionary) Number(field, text string) (uint64, bool) {
	switch has := l.d.Has(field); {
	case has && text == "":
		return 0, true
	case has && l.d.Len(field) == 0: // it is only declared, so no string can be a misspelling of another
		l.awaitText(field, text)
		return math.MaxUint64, true
	}
	code, ok := l.d.Number(field, text)
	if _, err := strconv.ParseFloat(text, 64); !ok && l.allowUnknown && (err != nil || l.d.Has(field)) {
		l.awaitText(field, text)
		return math.MaxUint64, true
	}
	return code, ok
}

// ResolveWhere replaces the relative times in a condition with absolute ones. A condition that is
// bound repeatedly, while following or after a reconnect, then keeps selecting the same records.
// Invalid text is left for Condition.Bind to report.
func ResolveWhere(where string, unit schema.Unit) string { return query.ResolveTimes(where, unit) }
