package source

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Form is the syntax of a file.
type Form uint8

// The forms.
const (
	CSV       Form = iota // a line a row, cells between commas
	JSON                  // an object a line
	DBNTrades             // trades of Databento Binary Encoding, versions 1 to 3
	DBNOrders             // its market-by-order messages
	Columnar              // Parquet, Arrow IPC as a file or a stream, and segments
	Messages              // of a protocol, which a decoder reads
)

// A Format says how rows are to be cut into cells.
type Format struct {
	Form     Form
	Comma    string   // between cells; "" detects it
	NoEscape bool     // see textio.CSVOptions
	Columns  []string // names, each with its aliases in headers after bars; none if a header gives them
	Optional int      // how many of the last columns may be missing
	Skip     int      // lines before the header, or before the first row
	Sheet    string   // of a workbook
}

func (f Format) comma() string {
	if f.Comma == "" {
		return ","
	}
	return f.Comma
}

// A Rule fills one field, or ts.
type Rule struct {
	To   string // the field's name, or "ts"
	From string // the column's name, "" if As needs none
	As   Conv
	Must bool // a stream without that field is refused; else what it has no field for is not kept

	adds bool // to the value of the rule before it
}

// A Preset says what the files of a venue hold and where it goes. All of it is
// data.
type Preset struct {
	Name, About string
	Format      Format
	Shape       string         // of a stream that is made, by package shapes' name
	Px, Qty     uint8          // decimals of its prices and quantities
	Fields      []schema.Field // instead of a shape
	Rules       []Rule
	Same        bool     // columns without a rule go into the fields of their names
	Drop        []string // fields that Same leaves alone
	Zone        string   // of the venue's times, where they don't say
	FileName    string   // a regular expression with the groups symbol and date, for a file's name
	Member      string   // a regular expression for the members of an archive that are such files; "" for all
	Key         []string // fields that together no two records share, first the number that counts; none: all but seq
	Filters     []Filter // rows to take: those that all of them keep
	Numbers     Numbers
	Round       bool              // round values that have too many decimals
	SignedQty   bool              // the sign of qty gives the side
	Empty       map[string]string // by field: what an empty cell stands for; "" is 0
	Doc         string            // what a reader of the records should know

	protocol *protocol // nil unless the form is Messages
	variant  string    // for the fingerprint: the flags that change the records of a protocol

	changes    []Change
	separators bool     // the user has named a separator of Numbers
	versions   Versions // of the destination
}

// Schema returns what a stream gets that is made for the preset.
func (p Preset) Schema() (*schema.Schema, error) {
	switch {
	case p.Fields != nil:
		return schema.New(schema.Nanosecond, p.Fields...)
	case p.Shape == "":
		return nil, errors.New("no schema given: define the fields with --map or --shape")
	}
	return shapes.Scaled(p.Shape, p.Px, p.Qty)
}

// WithRules returns the preset with rules of the caller's own, each instead of
// the one for the same field. A rule without a conversion takes a field's away.
func (p Preset) WithRules(rules []Rule) Preset {
	p.Rules = slices.Clone(p.Rules)
	for _, r := range rules {
		p.Rules = slices.DeleteFunc(p.Rules, func(old Rule) bool { return old.To == r.To && !r.adds })
		if r.As.bind == nil {
			p.Drop = append(slices.Clone(p.Drop), r.To)
			continue
		}
		p.Rules = append(p.Rules, r)
	}
	return p
}

// wanted are the columns that a row must have for the rules, in a JSON object.
func (p Preset) wanted(s *schema.Schema) []string {
	var names []string
	add := func(name string) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, r := range p.Rules {
		add(r.From)
		add(r.As.other)
	}
	for _, f := range p.Filters {
		add(f.Column)
	}
	for _, c := range p.changes {
		add(c.Column)
	}
	for _, f := range s.Members() {
		if p.same(f.Name) {
			for _, name := range p.versions.names(f.Name) {
				add(name)
			}
		}
	}
	if p.Same {
		return withListingMark(names)
	}
	return names
}

// same reports whether a field is filled from the column of its name.
func (p Preset) same(field string) bool {
	return p.Same && !slices.Contains(p.Drop, field) && !p.hasRule(field)
}

func (p Preset) hasRule(field string) bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.To == field })
}

// fromName takes the symbol and the date out of a file's name.
func (p Preset) fromName(name string) (symbol, date string) {
	if p.FileName == "" {
		return "", ""
	}
	re := regexp.MustCompile(p.FileName) // of a preset, or of FilePattern
	m := re.FindStringSubmatch(name)
	if m == nil {
		return "", ""
	}
	if i := re.SubexpIndex("symbol"); i > 0 {
		symbol = m[i]
	}
	if i := re.SubexpIndex("date"); i > 0 {
		date = m[i]
	}
	return symbol, date
}

// FilePattern makes a regular expression for Preset.FileName of a pattern as people
// write it: {symbol} and {date} are what is wanted, an asterisk is any text.
func FilePattern(pattern string) (string, error) {
	text := regexp.QuoteMeta(pattern)
	for name, group := range map[string]string{"symbol": `(?P<symbol>.+?)`,
		"date": `(?P<date>\d{4}.?\d\d.?\d\d)`} {
		mark := regexp.QuoteMeta("{" + name + "}")
		if strings.Count(text, mark) > 1 {
			return "", fmt.Errorf("%q has {%s} twice", pattern, name)
		}
		text = strings.Replace(text, mark, group, 1)
	}
	if !strings.Contains(text, "(?P<") {
		return "", fmt.Errorf("%q has neither {symbol} nor {date}", pattern)
	}
	return "^" + strings.ReplaceAll(text, `\*`, `.*?`) + "$", nil
}

// Describe returns the mapping as lines of text: field, column, conversion.
func (p Preset) Describe() []string {
	if p.protocol != nil {
		return p.protocol.mapping
	}
	var out []string
	for _, r := range p.Rules {
		from := r.From
		if from == "" {
			from = "–"
		}
		out = append(out, fmt.Sprintf("%s\t%s\t%s", r.To, from, r.As.about))
	}
	return out
}

// fingerprint names what of a mapping decides what the records of a file are.
func (p Preset) fingerprint(symbol, date, zone string, s *schema.Schema) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s symbol=%s date=%s zone=%s into %s", p.Name, symbol, date, zone, s)
	if p.Same { // what the general presets leave to the caller
		fmt.Fprintf(&b, " columns=%q comma=%q but=%q", p.Format.Columns, p.Format.comma(), p.Drop)
	}
	if !p.Same && p.Format.Comma != "" {
		fmt.Fprintf(&b, " comma=%q", p.Format.Comma)
	}
	if p.Format.NoEscape {
		b.WriteString(" no-escape")
	}
	if p.Format.Skip > 0 {
		fmt.Fprintf(&b, " skip=%d", p.Format.Skip)
	}
	if p.Numbers != (Numbers{}) {
		fmt.Fprintf(&b, " numbers=%+v", p.Numbers)
	}
	if p.variant != "" {
		b.WriteString(" " + p.variant)
	}
	if p.Round {
		b.WriteString(" round")
	}
	if p.SignedQty {
		b.WriteString(" signed")
	}
	if len(p.Empty) > 0 {
		fmt.Fprintf(&b, " empty=%q", p.Empty)
	}
	if len(p.Filters) > 0 {
		fmt.Fprintf(&b, " rows=%+v", p.Filters)
	}
	if len(p.changes) > 0 {
		fmt.Fprintf(&b, " changes=%q", p.changes)
	}
	for _, r := range p.Rules {
		fmt.Fprintf(&b, " %s=%s", r.To, r.From)
		if r.As.key != "" {
			fmt.Fprintf(&b, "(%s)", r.As.key)
		}
	}
	return b.String()
}

// IsCSV reports whether the preset reads CSV.
func (p Preset) IsCSV() bool { return p.protocol == nil && p.Format.Form == CSV }
