// Package values converts text to the integers that records store. Import, append and the HTTP API
// all use it, so they accept the same spellings. docs/reference/values.md has the rules.
//
// A value is converted exactly or refused. If an option would settle it, the error names its flag.
// Parsers are not safe for concurrent use, and do not keep the texts that they are given.
package values

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// Options settle what the text itself leaves open. They have the syntax of the flags.
type Options struct {
	Zone, TimeFormat, Date, Fold string
	Numbers
	Round     bool
	SignedQty bool
}

// A Param declares one option, for a command line or an HTTP request. Either Text or Switch is set.
type Param struct {
	Name   string // of the flag
	Help   string // a word in backquotes names the value
	Text   *string
	Switch *bool
}

// Params returns the declarations of the options, bound to the fields of o.
func (o *Options) Params() []Param {
	return []Param{
		{Name: "tz", Text: &o.Zone, Help: "time `zone` of times without an offset, as in America/New_York"},
		{Name: "time-format", Text: &o.TimeFormat, Help: "the `format` of times: a name or a pattern"},
		{Name: "date", Text: &o.Date, Help: "the `day` of times without a date, as in 2012-06-21"},
		{Name: "fold", Text: &o.Fold, Help: "earlier or later: `which` occurrence of an hour that a clock change " +
			"repeats"},
		{Name: "decimal", Text: &o.Decimal, Help: "the decimal `separator`"},
		{Name: "thousands", Text: &o.Thousands, Help: "the thousands `separator` (none)"},
		{Name: "currency", Switch: &o.Currency, Help: "numbers may have a currency, as in $12.50 or 12.50 SEK"},
		{Name: "round", Switch: &o.Round, Help: "round numbers and times that have too many decimals"},
		{Name: "signed-qty", Switch: &o.SignedQty, Help: "take the side from the sign of qty"},
	}
}

// Rules are validated Options. The zero value is the default.
type Rules struct {
	Numbers   Numbers
	Round     bool
	SignedQty bool
	Format    walltime.Format
	Zone      *time.Location // nil is UTC
	Date      string
	Fold      walltime.Fold
	Rounded   *atomic.Uint64 // counts the values that Round has changed; may be nil
	Note      func(string)   // gets at most one warning for each field; may be nil

	Separators bool // the user has named a separator, if only the default one
	DoubtPoint bool // the point of 1.000 may separate thousands: see Doubts
}

// RulesIn validates the options for records that are appended as they arrive. They have the version s of the
// history h, which may be nil.
func (o Options) RulesIn(h *schema.History, s *schema.Schema) (r Rules, err error) {
	r = Rules{Round: o.Round, SignedQty: o.SignedQty, Date: o.Date, Rounded: new(atomic.Uint64),
		Separators: o.Named()}
	if r.Numbers, err = o.Validated(); err != nil {
		return r, err
	}
	if r.Zone, err = LoadZone(o.Zone); err != nil {
		return r, err
	}
	if r.Format, err = walltime.ParseFormat(cmp.Or(o.TimeFormat, "auto")); err != nil {
		return r, fmt.Errorf("--time-format: %w", err)
	}
	if r.Fold, err = walltime.ParseFold(o.Fold); o.Fold != "" && (err != nil || r.Fold == walltime.FoldByOrder) {
		return r, fmt.Errorf("--fold: %.40q is neither earlier nor later", o.Fold)
	}
	if _, err := walltime.NewReader(r.Format, walltime.Options{Unit: s.Unit(), Date: o.Date}); err != nil {
		return r, fmt.Errorf("--date: %w", err)
	}
	sideField, qtyField := SignFields(h, s, o.SignedQty)
	if m, _ := Member(h, s, sideField); o.SignedQty && m.Kind.IsID() {
		return r, fmt.Errorf("--signed-qty cannot put a side into %v, which is an ID", m.Field)
	}
	_, side := Index(h, s, sideField)
	if _, qty := Index(h, s, qtyField); o.SignedQty && (!side || !qty) {
		return r, errors.New("--signed-qty needs a stream with the fields side and qty")
	}
	return r, nil
}

// Doubts reports whether a point may separate thousands in CSV with this detected delimiter. Spreadsheets
// write semicolons where the decimal separator is a comma.
func Doubts(detected string) bool { return detected == ";" }

// LoadZone returns the time zone with that name, or nil if the name is empty.
func LoadZone(name string) (zone *time.Location, err error) {
	if name != "" {
		if zone, err = time.LoadLocation(name); err != nil {
			err = fmt.Errorf("--tz: %.60q is no zone, as in America/New_York", name)
		}
	}
	return zone, err
}

func (r *Rules) countRounded() {
	if r.Rounded != nil {
		r.Rounded.Add(1)
	}
}
