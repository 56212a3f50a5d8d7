package structs

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// OfRecord is like Of, but the struct must describe a whole record. The error lists the struct's problems and suggests
// tags that solve them.
func OfRecord(t reflect.Type) (*Struct, error) {
	s, err := lookup(t)
	if err != nil {
		return nil, err
	}
	if _, err = s.Schema(); err == nil {
		return s, nil
	}
	return nil, fmt.Errorf("%w\n\n%s", s.summarized(err), s.advice())
}

// summarized shortens an error from Schema by replacing the errors for untagged fields with a single count.
func (s *Struct) summarized(err error) error {
	columns, _ := s.columns()
	rest, untagged := *s, 0
	rest.fields = slices.Clone(s.fields)
	for i, f := range s.fields {
		if _, invalid := storedColumn(f); invalid != nil && f.tag == "" {
			rest.fields[i].broken = true // so that rest.columns skips this field's error
			untagged++
		}
	}
	if untagged > 1 {
		_, err = rest.columns()
		err = errors.Join(fmt.Errorf("%w: %v has %d fields that need a tag", schema.ErrSchema, s.typ, untagged), err)
	}
	// Report a struct that has too many fields. The limit does not count ts. If the struct has no ts yet, allow one
	// extra field, because one of its fields may still be tagged as ts.
	if n := len(recordFields(columns)); n > schema.MaxFields && (s.field("ts") != nil || n > schema.MaxFields+1) {
		err = errors.Join(err, fmt.Errorf("%w: %v has %d fields, and a record holds at most %d besides its time",
			schema.ErrSchema, s.typ, n, schema.MaxFields))
	}
	return err
}

// A suggestion is a proposed tag for a field, with a remark on what the user must check.
type suggestion struct {
	field
	tag, remark string
	isAverage   bool // the field may be the average price of an order's fills
	mayBeHash   bool // an ID here may be a hash, because the struct seems to come from a blockchain venue
	mayBeAmount bool // the field may be the price or the quantity, which no other field is
}

// advice returns the text of a suggested call of Register that makes the struct valid, for an error message.
func (s *Struct) advice() string {
	var b strings.Builder
	b.WriteString("Call this before Ensure. If the type is yours, you may put the same tags on its fields instead.\n\n")
	fmt.Fprintf(&b, "\terr := store.Register[%s](map[string]string{\n", strings.TrimPrefix(s.typ.String(), "main."))
	all := s.suggestions()
	for _, x := range all {
		line := fmt.Sprintf("\t\t%q: %q, // %s", x.path, x.tag, x.remark)
		b.WriteString(strings.TrimSuffix(line, " // ") + "\n")
	}
	for _, request := range slices.Concat(askForAmounts(all), askForRoles(all)) {
		fmt.Fprintf(&b, "\t\t// %s\n", request)
	}
	b.WriteString("\t})\n\nCheck each scale: one decimal less gives ten times the range. Trading queries need the " +
		"roles price, quantity, symbol and side; state a missing one as in role=price.")
	if !slices.ContainsFunc(all, suggestion.givesTS) {
		b.WriteString(" The type also needs a time: tag one as ts. If it has none, embed it in a struct with a field " +
			"TS of type time.Time, and register that with these tags and the tag ts for TS.")
	}
	return b.String()
}

// suggestions proposes a tag for each field. The tags aim to store any value that a trading venue may send,
// even if other tags would take less space.
func (s *Struct) suggestions() (all []suggestion) {
	for i, f := range s.fields {
		if f.copiesTime {
			continue
		}
		isRival := func(other field) bool { return other.Name == f.Name && !s.isShadowed(other) }
		isTaken := slices.ContainsFunc(s.fields[:i], isRival) || (s.isShadowed(f) && slices.ContainsFunc(s.fields, isRival))
		f.path = s.uniquePath(f)
		if isTaken || f.hint != "" { // the name is taken, or the tag seems to lack one, so derive a name from the path
			f.Name = nameOfPath(f.path)
		}
		all = append(all, newSuggestion(f, all))
	}
	suggestLatestFill(all)
	suggestRoles(all)
	var omitted []suggestion
	for _, f := range s.omitted {
		f.path = s.uniquePath(f)
		role := roles.Of(f.Name)
		isRival := func(x suggestion) bool { return x.Name == f.Name || (role != "" && x.usedRole() == role) }
		switch {
		case !f.unexported:
			omitted = append(omitted, suggestion{field: f, tag: "-", remark: "omitted"})
		case slices.ContainsFunc(all, isRival):
			omitted = append(omitted, suggestion{field: f, tag: "-", remark: "omitted: another field has its meaning"})
		default:
			all = append(all, newSuggestion(f, all))
		}
	}
	suggestRoles(all) // a second pass, to give the remaining roles to unexported fields
	for i := range all {
		all[i].mayBeAmount = mayBeOpenAmount(all, all[i])
		all[i].suggest()
	}
	for _, unexported := range []bool{false, true} {
		if !slices.ContainsFunc(all, suggestion.givesTS) {
			suggestTS(all, unexported)
		}
	}
	leaveOutExcess(all)
	narrowTexts(all)
	return append(all, omitted...)
}

// newSuggestion returns a suggestion for f, renamed if its name would clash with seq, ts or an earlier field's name.
func newSuggestion(f field, earlier []suggestion) suggestion {
	_, invalid := storedColumn(f)
	_, inHead := head[f.Name]
	isUnstated := f.tag == "" && (f.typ != timeType || f.unexported)
	if inHead && (invalid != nil || isUnstated) { // seq and ts are reserved, so rename a venue's field of that name
		f.Name = "own_" + f.Name
	}
	name := f.Name
	for n := 2; slices.ContainsFunc(earlier, func(x suggestion) bool { return x.Name == f.Name }); n++ {
		f.Name = fmt.Sprint(name, "_", n)
	}
	return suggestion{field: f}
}

// isShadowed reports whether f's short path, such as Px for an embedded Base.Px, is ambiguous or selects another field.
func (s *Struct) isShadowed(f field) bool {
	found, err := s.fieldAt(f.path)
	return err != nil || found.offset != f.offset || found.typ != f.typ
}

func (s *Struct) uniquePath(f field) string {
	if s.isShadowed(f) {
		return f.fullPath
	}
	return f.path
}

// column returns how the field is stored with the suggested tag.
func (x suggestion) column() (column, error) {
	probe := &Struct{}
	probe.add(field{typ: x.typ, converter: x.converter}, x.tag, nesting{}, x.Name)
	c, err := storedColumn(probe.fields[0])
	if _, inHead := head[c.Name]; err == nil && !inHead {
		_, err = schema.New(schema.Nanosecond, c.Field) // only to validate the field's name
	}
	return c, errors.Join(err, errors.Join(probe.problems...))
}

func (x suggestion) givesTS() bool {
	c, _ := x.column()
	return c.Name == "ts" || c.hasTimeRole
}

// usedRole returns the role that queries will give to the field, or "".
func (x suggestion) usedRole() string { return cmp.Or(x.role, roles.Of(x.Name)) }

// suggest sets x.tag to the first valid candidate tag. It first tries to keep the options of the field's existing tag,
// because dropping an option such as buy=1 could swap buy and sell.
func (x *suggestion) suggest() {
	f := x.bare()
	name, usual := x.Name, x.usualOptions()
	if f.typ == timeType && name != "ts" {
		name = timeName(name)
	}
	null := ",null=" + suggestedNull(cmp.Or(integerKind(f.typ), schema.I64))
	var tags []string
	if own := optionsOf(x.field.tag); x.field.tag != "" {
		tags = []string{name + own, name + own + null, timeName(name) + own, name + usual + own, name + usual + own + null}
	} else if x.role != "" {
		usual += ",role=" + roles.Word(x.role)
		x.remark = "check the role"
	} else if x.isStatus() && x.usedRole() == "" {
		x.remark = "add role=status if this is the status of an order"
	}
	if x.role == roles.Side && f.typ.Kind() == reflect.Bool && x.field.tag == "" {
		tags = []string{sideTag(x.Name)}
	}
	if isOfAccount(x.usedRole()) && x.field.tag == "" && strings.HasPrefix(usual, ",uuid") { // positions takes no ID
		tags = []string{name + strings.Replace(usual, ",uuid", ",dict", 1)}
	}
	for _, x.tag = range append(tags, name+usual+",omitempty", name+usual, name+usual+null) {
		if c, err := x.column(); err == nil {
			remarks := []string{x.remark, askForWords(c), describeScale(c)}
			x.remark = strings.Join(slices.DeleteFunc(remarks, func(r string) bool { return r == "" }), "; ")
			return
		}
	}
	x.tag, x.remark = "-", "omitted: it needs store.Convert, or a name of a-z, 0-9 and _"
}

// describeScale returns a remark on the precision and range of a decimal stored as an i64, or "" for other columns.
func describeScale(c column) string {
	if c.Scale == 0 || c.Kind != schema.I64 || (c.form != floating && c.form != decimal) {
		return ""
	}
	effect := "holds"
	if c.round {
		effect = "rounds to"
	}
	return fmt.Sprintf("%s %d decimals, up to 9.2e%d", effect, c.Scale, schema.ScaleMax-int(c.Scale))
}

// askForWords returns a remark for a side or a status whose values queries may not understand, or "".
func askForWords(c column) string {
	role, isText := cmp.Or(c.role, roles.Of(c.Name)), c.form > integer
	switch {
	case c.words != nil:
	case role == roles.Side && isText:
		return "queries know words such as Buy and SELL; state others, as in buy=B,sell=A"
	case role == roles.Side && askSides(c.typ) == nil:
		return "queries need words for its values, as in buy=1,sell=2"
	case role == roles.Status && isText:
		return "queries know words such as New and FILLED; state others, as in open=live|wait,filled=done"
	case role == roles.Status:
		return "queries need words for its values, as in open=0|1,filled=2,cancelled=3"
	}
	return ""
}

// optionsOf returns a tag from its first comma on.
func optionsOf(tag string) string {
	if i := strings.IndexByte(tag, ','); i >= 0 {
		return tag[i:]
	}
	return ""
}

// bare returns the field without its tag, and with any pointer or sql.Null wrapper removed from its type.
func (x suggestion) bare() field {
	return field{Name: x.Name, typ: x.typ, converter: x.converter}.unwrapped()
}

func timeName(name string) string { return strings.TrimSuffix(name, "_ts") + "_ts" }

// suggestTS picks the field that supplies ts, the record's time. It prefers a time.Time to a number or text with a
// time-like name. Among several candidates, it prefers the update time, which sorts an order's updates, and then the
// creation time. The last argument selects the fields to consider: unexported if true, exported if false.
func suggestTS(all []suggestion, unexported bool) {
	var times, others []*suggestion
	for i := range all {
		f := all[i].bare()
		isWide := integerKind(f.typ) != 0 && f.typ.Size() >= 4
		switch {
		case all[i].tag == "-", hasWord(f.Name, "expire", "expires", "expiry", "expiration"):
		case all[i].unexported != unexported:
		case f.typ == timeType:
			times = append(times, &all[i])
		case isTimeName(f.Name) && (isWide || isFloat(f.typ) || f.isText()):
			others = append(others, &all[i])
		}
	}
	if len(times) == 0 {
		times = others
	}
	if len(times) == 0 {
		return
	}
	isOfEvent := func(x *suggestion) bool {
		return hasWord(x.Name, "own", "u", "update", "updated", "modified", "changed", "transact", "transaction", "exec")
	}
	at := slices.IndexFunc(times, isOfEvent)
	if at < 0 {
		at = slices.IndexFunc(times, func(x *suggestion) bool { return hasWord(x.Name, "create", "created") })
	}
	x := times[max(0, at)]
	fields := slices.DeleteFunc(slices.Clone(all), func(other suggestion) bool { return other.unexported && !unexported })
	switch f := x.bare(); {
	case f.typ == timeType && len(times) == 1 && len(fields) == schema.MaxFields+1: // no room for both the field and ts
		x.tag, x.remark = "ts", "a record is refused if this is not set"
	case isFloat(f.typ) && f.converter == nil:
		x.tag, x.remark = "ts,unit=s,round", "check the unit; rounds to microseconds"
	case integerKind(f.typ) != 0 && f.converter == nil:
		x.tag, x.remark = "ts,unit=ms", "check the unit"
	default: // role=time stores the field and derives ts; unlike the tag ts, it accepts more forms of text
		x.tag, x.remark = x.tag+",role=time", "gives ts, which should be the time of the event, and must be set"
	}
}

// leaveOutExcess suggests omitting the least useful fields until the rest fit in a record. A field is less useful if it
// can have no role in queries, or if JSON omits it. An order's ID and status always stay, because without them queries
// would mistake the order's updates for fills.
func leaveOutExcess(all []suggestion) {
	excess := -schema.MaxFields
	for _, x := range all {
		if c, _ := x.column(); x.tag != "-" && recordFields([]column{c}) != nil {
			excess++
		}
	}
	isOrder := describesOrder(all)
	for _, goes := range []func(suggestion) bool{
		func(x suggestion) bool { return x.unexported && x.usedRole() == "" },
		func(x suggestion) bool { return x.notInJSON },
		func(x suggestion) bool { return x.isTime() && x.Name != "seq" },
		func(x suggestion) bool { return !x.mayHaveRole() && x.isID() },
		func(x suggestion) bool { return !x.mayHaveRole() && x.Name != "seq" },
		func(x suggestion) bool { return isFurtherAmount(all, x) },
		func(x suggestion) bool { return x.usedRole() == "" && x.Name != "seq" },
		func(x suggestion) bool { return x.Name != "seq" },
	} {
		for i, x := range slices.Backward(all) {
			isNeeded := isOrder && (x.isStatus() || x.isOrderID())
			if excess > 0 && x.tag != "-" && !x.givesTS() && !isNeeded && goes(x) {
				all[i].tag, all[i].remark = "-", "omitted: a record has no room for it"
				excess--
			}
		}
	}
}

// narrowTexts changes inline text fields to dictionary fields, last field first, until the record is narrow enough.
func narrowTexts(all []suggestion) {
	const fieldBytesMax = 512 - 2*wordSize // the maximum record size, minus seq and ts
	excess := -fieldBytesMax
	for _, x := range all {
		if c, _ := x.column(); x.tag != "-" && c.Name != "ts" {
			excess += max(wordSize, c.Kind.Size()) // assume the worst padding, because Register reorders the fields
		}
	}
	for _, hasRole := range []bool{false, true} {
		for i, x := range slices.Backward(all) {
			c, _ := x.column()
			if excess > 0 && c.form == idText && x.field.tag == "" && (x.usedRole() != "") == hasRole {
				all[i].tag = strings.Replace(x.tag, ","+c.Kind.String(), ",dict", 1)
				excess -= c.Kind.Size() - wordSize
			}
		}
	}
}
