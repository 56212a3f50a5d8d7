package source

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Mapping is what people write to say what goes where: the rules that fill one field,
// or two of them, and the fields that a stream gets that is made.
type Mapping struct {
	Rules  []Rule
	Fields []schema.Field // none for ts
}

// ParseMapping reads FIELD=COLUMN with what the column holds after colons, in any order:
//
//	i8 … u64          the field's kind, where a stream is made (i64; u32 for text, u8 for a side or a table)
//	2                 its decimals, where a stream is made (0)
//	e4                the file has whole numbers of 10^-4
//	int               a whole number, and not one with a point
//	text              a text, which the dictionary gives a number
//	side              buy, sell, bid, ask and the like: 0 and 1
//	sign              a side, from the sign of a quantity
//	cash              a side, from the sign of a payment
//	abs, neg          a number without its sign, or with the other one
//	plus=COLUMN       a further column to add; minus=COLUMN subtracts it. After text, plus joins the cells
//	fee=COLUMN        a fee in the traded coin, which changes the quantity; rebate=COLUMN has the other sign
//	unit=COLUMN       follows either, and has the unit of that fee
//	per=COLUMN        an amount, to be divided by the quantity in that column
//	char8 … char64    an ID that is stored in the record
//	uuid              a UUID, in two fields: FIELD_hi and FIELD_lo; or in FIELD, if the stream has that ID
//	uuid:inline       a UUID, in one field of that kind
//	{new=1,gone=3}    a table of texts; buy, sell and none are numbers, too
//	begins={Sold=1}   a table of the words with which a text begins
//	date=COLUMN       another column has the time's date
//	auto s ms iso …   a time: see walltime.ParseFormat; a pattern with percent signs comes last
//
// FIELD= alone takes a rule of the preset away.
func ParseMapping(text string) (Mapping, error) {
	field, rest, ok := strings.Cut(text, "=")
	if !ok || field == "" {
		return Mapping{}, fmt.Errorf("%q: write FIELD=COLUMN, as in px=price:2", text)
	}
	if rest == "" {
		return Mapping{Rules: []Rule{{To: field, Must: true}}}, nil
	}
	parts := splitParts(rest)
	p := mappingParts{rule: Rule{To: field, From: parts[0], Must: true}, field: schema.Field{Name: field}}
	for _, part := range parts[1:] {
		if err := p.add(part); err != nil {
			return Mapping{}, fmt.Errorf("%q: %w", text, err)
		}
	}
	if err := p.check(); err != nil {
		return Mapping{}, fmt.Errorf("%q: %w", text, err)
	}
	return p.mapping(), nil
}

// mappingParts gathers what stands between colons.
type mappingParts struct {
	rule   Rule
	field  schema.Field
	date   string // column
	time   *walltime.Format
	uuid   bool
	inline bool
	terms  []Rule // further columns of a sum
}

func (p *mappingParts) add(part string) error {
	if part == "inline" {
		p.inline = true
		return nil
	}
	if term, ok := parseTerm(p.rule.To, part); ok {
		p.terms = append(p.terms, term)
		return nil
	}
	if column, ok := strings.CutPrefix(part, "unit="); ok && column != "" {
		if len(p.terms) == 0 || !p.terms[0].As.isCoinFee() {
			return errors.New("unit= follows fee= or rebate=")
		}
		p.terms[0].As.other = column
		p.terms[0].As.key += " in " + column
		return nil
	}
	k, err := schema.ParseKind(part)
	if err != nil && strings.HasPrefix(part, "char") {
		return err
	}
	if err == nil && k != schema.UUID { // "uuid" named a conversion before it named a kind
		p.field.Kind = k
		return nil
	}
	if n, err := strconv.ParseUint(part, 10, 8); err == nil {
		if n > schema.ScaleMax {
			return fmt.Errorf("%d decimals, at most %d", n, schema.ScaleMax)
		}
		p.field.Scale = uint8(n)
		return nil
	}
	if column, ok := strings.CutPrefix(part, "date="); ok && column != "" {
		p.date = column
		return nil
	}
	if p.rule.As.bind != nil || p.time != nil || p.uuid {
		return fmt.Errorf("%s and what is before it exclude each other", part)
	}
	if format, err := walltime.ParseFormat(part); err == nil {
		p.time = &format
		return nil
	} else if strings.Contains(part, "%") && !strings.HasSuffix(part, "}") {
		return err
	}
	if p.uuid = part == "uuid"; p.uuid {
		return nil
	}
	as, kind, err := parseConv(part)
	syntax := wording.TypeSyntax{Prefix: p.rule.To + "=" + p.rule.From + ":", Decimal: "i64:4", Symbol: "text"}
	if advice := syntax.Advise(part); err != nil && advice != "" {
		return fmt.Errorf("there is no type %q; %s", part, advice)
	}
	if p.rule.As = as; p.field.Kind == 0 {
		p.field.Kind = kind
	}
	return err
}

// check refuses parts that contradict an ID field.
func (p *mappingParts) check() error {
	isPlain := p.rule.As.bind == nil || p.rule.As.about == negated().about
	isOther := p.time != nil || p.date != "" || p.uuid || p.field.Kind.IsID() || p.rule.To == "ts"
	subtracts := slices.ContainsFunc(p.terms, func(term Rule) bool { return term.As.about == "minus" })
	isJoined := p.rule.As.about == Text().about && !subtracts
	hasTerms := len(p.terms) > 0
	hasCoinFee := slices.ContainsFunc(p.terms, func(term Rule) bool { return term.As.isCoinFee() })
	switch {
	case hasCoinFee && (len(p.terms) > 1 || isOther || !isPlain):
		return errors.New("a quantity takes one fee= or rebate=, and no other column or conversion")
	case hasTerms && isOther, hasTerms && !isPlain && !isJoined:
		return errors.New("plus and minus belong to a column of numbers, and plus also to text")
	case p.inline && !p.uuid:
		return errors.New("inline belongs to uuid; for other IDs write a kind such as char24")
	case p.uuid && p.field.Kind.IsID(), p.inline && p.field.Kind != 0:
		return fmt.Errorf("uuid and %v exclude each other", p.field.Kind)
	case (p.inline || p.field.Kind.IsID()) && (p.field.Scale > 0 || p.date != "" || p.rule.To == "ts"):
		return errors.New("an ID is neither a decimal nor a time")
	}
	return nil
}

func (p *mappingParts) mapping() Mapping {
	isTime := p.time != nil || p.date != "" || p.rule.To == "ts" && p.rule.As.bind == nil
	switch {
	case p.inline:
		p.rule.As, p.field.Kind = uuidText(), schema.UUID
	case p.field.Kind.IsID() && !isTime && (p.rule.As.bind == nil || p.rule.As.about == Text().about):
		p.rule.As = idText(p.field.Kind)
	case p.uuid:
		high, low := p.rule, p.rule
		high.To, high.As = p.rule.To+"_hi", UUIDHigh()
		low.To, low.As = p.rule.To+"_lo", UUIDLow()
		return Mapping{[]Rule{high, low}, []schema.Field{{Name: high.To, Kind: schema.U64},
			{Name: low.To, Kind: schema.U64}}}
	case isTime:
		format := walltime.Format{}
		if p.time != nil {
			format = *p.time
		}
		p.rule.As = TimeOn(p.date, format)
	case p.rule.As.bind == nil:
		p.rule.As = Decimal()
	}
	if p.rule.To == "ts" {
		return Mapping{Rules: []Rule{p.rule}}
	}
	if p.field.Kind == 0 {
		p.field.Kind = schema.I64
	}
	rules := append([]Rule{p.rule}, p.terms...)
	if len(rules) > 1 && p.rule.As.about == Text().about {
		for i := range rules {
			rules[i].As = textPart(i == 0, i == len(rules)-1)
		}
	}
	return Mapping{rules, []schema.Field{p.field}}
}

// ParseConstant reads FIELD=VALUE, which is the same in all rows: a number, buy, sell or
// none for a side, else a text. What is in the field sym is always a text.
func ParseConstant(text string) (Mapping, error) {
	field, value, ok := strings.Cut(text, "=")
	if !ok || field == "" || value == "" || field == "ts" {
		return Mapping{}, fmt.Errorf("%q: write FIELD=VALUE, as in sym=BTC-USD or venue=3", text)
	}
	as, f := Text(), schema.Field{Name: field, Kind: schema.U32}
	if v, known := shapes.ParseCode(field, value); known && field == values.SideField {
		as, f.Kind = Fixed(int64(v)), schema.U8
		return Mapping{[]Rule{{To: field, As: as, Must: true}}, []schema.Field{f}}, nil
	} else if whole, fraction,
		number := strings.Cut(strings.TrimPrefix(value, "-"), "."); field != "sym" && whole != "" &&
		codetext.IsDigits(whole+fraction) && (!number || fraction != "") {
		as, f.Kind, f.Scale = Decimal(), schema.I64, uint8(min(len(fraction), schema.ScaleMax))
	}
	return Mapping{[]Rule{{To: field, As: Constant(value, as), Must: true}}, []schema.Field{f}}, nil
}

// splitParts splits at colons that are outside of braces. A part with a percent sign is
// a pattern of times, which may have colons: it goes to the end.
func splitParts(s string) []string {
	var parts []string
	depth, from := 0, 0
	for i := range len(s) {
		switch s[i] {
		case '{':
			depth++
		case '}':
			depth--
		case ':':
			if depth == 0 {
				parts, from = append(parts, s[from:i]), i+1
			}
		case '%':
			if len(parts) > 0 && depth == 0 {
				return append(parts, s[from:])
			}
		}
	}
	return append(parts, s[from:])
}

// parseConv returns a conversion and the kind of field that it needs at least, 0
// for any.
func parseConv(part string) (Conv, schema.Kind, error) {
	switch part {
	case "text":
		return Text(), schema.U32, nil
	case "int":
		return Integer(), 0, nil
	case "side":
		return Side(), schema.U8, nil
	case "sign":
		return Sign(), schema.U8, nil
	case "cash":
		return cashSide(), schema.U8, nil
	case "abs":
		return absolute(), 0, nil
	case "neg":
		return negated(), 0, nil
	}
	if column, ok := strings.CutPrefix(part, "per="); ok && column != "" {
		return per(column), 0, nil
	}
	if digits, ok := strings.CutPrefix(part, "e"); ok {
		n, err := strconv.ParseUint(digits, 10, 8)
		if err != nil || n > schema.ScaleMax {
			return Conv{}, 0, fmt.Errorf("%q: e0 to e%d", part, schema.ScaleMax)
		}
		return Scaled(uint8(n)), 0, nil
	}
	pairs, isOfWords := strings.CutPrefix(part, "begins=")
	if strings.HasPrefix(pairs, "{") && strings.HasSuffix(pairs, "}") {
		table := map[string]int64{}
		for _, pair := range strings.Split(pairs[1:len(pairs)-1], ",") {
			text, number, ok := strings.Cut(pair, "=")
			v, err := strconv.ParseInt(number, 10, 64)
			if side, known := shapes.ParseCode(values.SideField, number); known {
				v, err = int64(side), nil
			}
			if _, twice := table[text]; !ok || err != nil || twice {
				return Conv{}, 0, fmt.Errorf("%q in a table: write TEXT=NUMBER, each text once", pair)
			}
			table[text] = v
		}
		if isOfWords {
			return firstWords(table), schema.U8, nil
		}
		return Table(table), schema.U8, nil
	}
	return Conv{}, 0, fmt.Errorf("%q is not a kind, number of decimals, eN, int, text, side, sign, "+
		"uuid, table or format of times", part)
}

// A Filter keeps the rows that have one of Values in Column or, with Not, the others.
type Filter struct {
	Column string
	Values []string
	Not    bool
}

// ParseFilter reads COLUMN=VALUE, or several values with commas between them.
func ParseFilter(text string, not bool) (Filter, error) {
	column, list, ok := strings.Cut(text, "=")
	if !ok || column == "" {
		return Filter{}, fmt.Errorf("%q: write COLUMN=VALUE, as in type=trade", text)
	}
	return Filter{column, strings.Split(list, ","), not}, nil
}
