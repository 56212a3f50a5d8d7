package source

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// timeField stands for ts among the numbers of fields.
const timeField = -1

// A binding is a rule whose column and field are found.
type binding struct {
	rule        Rule
	from, other int // columns; −1 for none
	field       int // or timeField
	wordAt      int // the offset of a field of 64 bits, which every value fits; otherwise 0
	convert     convert
	same        int      // the binding that has read the same times from the same cells; −1 for none
	empty       bool     // an empty cell stands for
	emptyValue  int64    // this
	instead     *binding // fills the field where the cell is empty; may be nil
	former      bool     // it reads a former name of the field

	id *idTarget // nil unless the field is an ID
}

// A boundFilter is a Filter whose column is found.
type boundFilter struct {
	column int
	values []string
	not    bool
	name   string // of the column
}

func (f *boundFilter) keeps(cells []string) bool {
	return slices.Contains(f.values, cells[f.column]) != f.not
}

// A binder finds the columns and fields of a preset's rules in one input.
type binder struct {
	r       *Reader
	columns []string
	used    map[int]bool
	filled  map[string]bool
	ts      Conv // the conversion of the record's time

	side, quantity string // see values.SignFields
}

// bind finds the column and the field of each rule.
func (r *Reader) bind(p Preset) error {
	b := &binder{r: r, columns: r.addFolders(), used: map[int]bool{}, filled: map[string]bool{}}
	b.ts = Time(walltime.Format{})
	if i := slices.IndexFunc(p.Rules, func(r Rule) bool { return r.To == "ts" && r.As.time }); i >= 0 {
		b.ts = p.Rules[i].As
	}
	rules := slices.Clone(p.Rules)
	for _, f := range r.schema.Members() {
		if !p.same(f.Name) {
			continue
		}
		column, err := b.columnOf(f.Name)
		if err != nil {
			return err
		}
		if column != "" {
			rules = append(rules, Rule{To: f.Name, From: column, As: b.sameConv(column, r.spelled(f.Field))})
		}
	}
	if err := b.rules(rules, p); err != nil {
		return err
	}
	b.bindFormerKeys(p)
	if err := b.bindCoinFee(); err != nil {
		return err
	}
	if err := b.bindChanges(p.changes); err != nil {
		return err
	}
	for _, f := range p.Filters {
		column, err := b.column(f.Column)
		if err != nil {
			return err
		}
		r.filters = append(r.filters, boundFilter{column, f.Values, f.Not, f.Column})
	}
	for i, name := range b.columns {
		if !b.used[i] && (i >= r.fileColumns || !b.usedWithTime(i)) {
			r.unused = append(r.unused, name)
		}
	}
	r.findUnfilled(func(field string) bool { return b.filled[field] })
	b.settleFolders()
	return b.check(p)
}

// findUnfilled lists the fields that stay 0.
func (r *Reader) findUnfilled(filled func(field string) bool) {
	for _, f := range r.schema.Members() {
		_, hasNull := r.env.meanings().DeclaredNulls()[f.Name]
		if value, _ := r.versions.optional(f.Name); !filled(f.Name) && value == 0 && !hasNull {
			r.unfilled = append(r.unfilled, f.Name)
		}
	}
}

// rules binds all rules.
func (b *binder) rules(rules []Rule, p Preset) (err error) {
	b.side, b.quantity = b.r.signFields(p)
	if p.SignedQty {
		if rules, err = b.withSignedSide(rules); err != nil {
			return err
		}
	}
	for _, rule := range rules {
		if err := b.rule(rule, p); err != nil {
			return err
		}
	}
	if _, json := b.r.table.(*jsonTable); json {
		b.used[slices.Index(b.columns, seqColumn)] = true
	}
	if p.SignedQty {
		err = b.bindMissingSide()
	}
	b.bindSign(p.SignedQty)
	return err
}

// rule binds one rule. One whose field the stream lacks, and need not have, is passed
// over: the report says so.
func (b *binder) rule(rule Rule, p Preset) error {
	r := b.r
	next, f := binding{rule: rule, field: timeField, same: -1}, schema.Field{Name: "ts", Kind: schema.I64}
	if rule.To != "ts" {
		m, ok := r.schema.Member(rule.To)
		if !ok && rule.Must {
			return fmt.Errorf("the stream has no field %q; it has %s", rule.To, r.schema)
		}
		if !ok {
			return nil
		}
		if m.Kind.IsID() {
			return b.idRule(rule, m, p)
		}
		if next.field, f = m.Index, r.spelled(m.Field); f.Kind.Size() == 8 {
			next.wordAt = m.Offset
		}
	}
	if f.IsTime() && rule.As.about == Decimal().about && !b.hasTimes(rule.From) {
		rule.As = mappedTime(b.ts)
		next.rule = rule
	}
	var err, err2 error
	next.from, err = b.column(rule.From)
	next.other, err2 = b.column(rule.As.other)
	if err := errors.Join(err, err2); err != nil {
		return err
	}
	r.env.origin, next.other = b.origin(rule), max(next.other, b.listingMark(rule))
	b.filled[rule.To] = !rule.As.vague || r.env.symbol != ""
	if next.convert, err = rule.As.bind(&r.env, f); err != nil {
		return err
	}
	if isTradingDay(f) && rule.As.about == Decimal().about {
		next.convert = b.orDate(next.convert)
	}
	if text, ok := p.Empty[rule.To]; ok {
		if next.empty = true; text != "" {
			if next.emptyValue, err = r.env.emptyValue(next.convert, text); err != nil {
				return fmt.Errorf("an empty %s can't stand for %q: %w", rule.To, text, err)
			}
		}
	}
	if null, ok := r.env.meanings().DeclaredNulls()[rule.To]; ok && !next.empty {
		next.empty, next.emptyValue = true, null
	}
	if _, isColumnar := r.table.(*columnarTable); isColumnar && f.IsTime() { // an export has a null for the time 0
		next.empty = true
	}
	if value, ok := r.versions.optional(rule.To); ok && !next.empty {
		next.empty, next.emptyValue = true, value
	}
	if rule.From == "" && b.filled[rule.To] {
		next.empty = false // a constant has no cell that could be empty
	}
	if rule.As.isPart {
		next.empty = false // the other parts may have a text
	}
	if rule.As.time && f.Kind == schema.I64 && f.Scale == 0 && !next.empty {
		next.same = slices.IndexFunc(r.bindings, func(o binding) bool {
			return o.rule.As.time && o.rule.As.key == rule.As.key && o.from == next.from &&
				o.other == next.other && !o.empty
		})
	}
	r.bindings = append(r.bindings, next)
	return nil
}

// check refuses mappings that leave out what no record can do without.
func (b *binder) check(p Preset) error {
	s := b.r.schema
	for _, field := range slices.Sorted(maps.Keys(p.Empty)) {
		if !b.filled[field] {
			return fmt.Errorf("--empty: no column is mapped to a field %q", field)
		}
	}
	_, json := b.r.table.(*jsonTable)
	switch {
	case !b.filled["ts"]:
		return errors.New("no column is mapped to ts: name the time column with --time-column")
	case len(b.filled) == 1 && s.NumFields() > 0 && json: // whose columns are only the paths that were asked for
		return fmt.Errorf("no key has the name of a field: name the keys with --map; the stream has %s", s)
	case len(b.filled) == 1 && s.NumFields() > 0:
		return fmt.Errorf("no column is mapped to a field; the stream has %s, the file %s", s,
			strings.Join(b.columns, ", "))
	}
	side := p.versions.Current("side")
	_, optional := p.versions.optional(side)
	if _, ok := s.Index(side); ok && !b.filled[side] && !optional && shapes.Buy == 0 {
		return errors.New("no column is mapped to side, and 0 means buy: map its column, " +
			"take it from the sign of qty with --signed-qty, or give --set side=none")
	}
	return b.checkAmounts()
}

// checkAmounts refuses a mapping that would store a price or a quantity of 0 in every record.
func (b *binder) checkAmounts() error {
	for _, field := range b.r.unfilled {
		_, optional := b.r.versions.optional(field)
		if role := b.amountRole(b.r.versions.Current(field)); role != "" && !optional {
			return fmt.Errorf("no column is mapped to %[1]s, so every %[2]s would be 0: name its column with "+
				"--map %[1]s=COLUMN, or give --set %[1]s=0; the file has %.2000[3]s", field, roles.Word(role),
				strings.Join(b.columns, ", "))
		}
	}
	return nil
}

// amountRole returns roles.Price or roles.Quantity for a field that holds one, and otherwise "".
func (b *binder) amountRole(field string) string {
	meanings := b.r.env.meanings()
	switch field {
	case meanings.Field(roles.Price), b.r.versions.Current("bid_px"), b.r.versions.Current("ask_px"):
		return roles.Price
	case meanings.Field(roles.Quantity):
		return roles.Quantity
	}
	return ""
}

// column returns the number of a column, −1 for none.
func (b *binder) column(name string) (int, error) {
	if name == "" {
		return -1, nil
	}
	i, err := textio.FindColumn(b.columns, name)
	if err != nil {
		return 0, err
	}
	if i < 0 {
		return 0, fmt.Errorf("no column %q; it has %.2000s", name, strings.Join(b.columns, ", "))
	}
	b.used[i] = true
	return i, nil
}
