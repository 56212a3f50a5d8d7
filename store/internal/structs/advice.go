package structs

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// OfRecord is Of for a struct that stands for whole records. Its error has every problem, and tags that solve them.
func OfRecord(t reflect.Type) (*Struct, error) {
	s, err := lookup(t)
	if err != nil {
		return nil, err
	}
	columns, err := s.columns()
	fields := recordFields(columns)
	switch {
	case len(fields) > schema.MaxFields:
		err = errors.Join(err, fmt.Errorf("%w: %v has %d fields besides its time, and a record holds at most %d; "+
			"leave the others out with the tag \"-\", or with store.Register", schema.ErrSchema, t, len(fields),
			schema.MaxFields))
	case err == nil:
		_, err = s.Schema()
	}
	if err != nil {
		return nil, fmt.Errorf("%w\n\n%s", err, s.advice())
	}
	return s, nil
}

// A suggestion is a tag for a field, with what the user must check.
type suggestion struct {
	field
	tag, remark string
}

// advice returns tags that make the struct valid, to paste into its declaration or into a call of Register.
func (s *Struct) advice() string {
	all := s.suggestions()
	var tags, entries strings.Builder
	for _, x := range all {
		remark := ""
		if x.remark != "" {
			remark = " // " + x.remark
		}
		if x.tag != x.field.tag {
			fmt.Fprintf(&tags, "\t%s %v `ledger:%q`%s\n", x.path, x.typ, x.tag, remark)
		}
		fmt.Fprintf(&entries, "\t\t%q: %q,%s\n", x.path, x.tag, remark)
	}
	name := strings.TrimPrefix(s.typ.String(), "main.")
	call := fmt.Sprintf("\terr := store.Register[%s](map[string]string{\n%s\t})\n", name, entries.String())
	closing := "Check each scale and length. Trading queries need to find a price, a quantity, a symbol and a side: " +
		"name them px, qty, sym and side."
	isTS := func(x suggestion) bool { return x.Name == "ts" || strings.HasPrefix(x.tag+",", "ts,") }
	if !slices.ContainsFunc(all, isTS) {
		closing += " Also tag a time as ts, or add the field TS of type time.Time."
	}
	switch {
	case s.registered:
		return "Register it like this:\n\n" + call + "\n" + closing
	case tags.Len() == 0:
		return closing
	}
	return "Tag the fields like this:\n\n" + tags.String() + "\nIf the type is not yours, call this before Ensure:\n\n" +
		call + "\n" + closing
}

func (s *Struct) suggestions() []suggestion {
	all := make([]suggestion, len(s.fields))
	for i, f := range s.fields {
		all[i] = suggestion{field: f, tag: f.tag}
		if s.field(f.Name) != &s.fields[i] || f.hint != "" { // the name is taken, or is an option
			all[i].Name = snakeCase(strings.ReplaceAll(f.path, ".", "_"))
		}
		if s.registered || strings.Contains(f.path, ".") { // Register would derive another name
			all[i].tag = all[i].Name + f.tag[len(f.tag)-len(optionsOf(f.tag)):]
		}
		if _, err := storedColumn(f); err != nil || f.broken {
			all[i].suggest()
		}
	}
	if s.field("ts") == nil {
		suggestTS(all)
	}
	suggestSide(all)
	leaveOutExcess(all)
	return all
}

// suggestSide makes a bool such as IsBuyer the side, if there is no other.
func suggestSide(all []suggestion) {
	isSide := func(x suggestion) bool { return roles.Of(x.Name) == roles.Side || x.role == roles.Side }
	if slices.ContainsFunc(all, isSide) {
		return
	}
	for i, x := range all {
		isClear := slices.Contains([]string{"buy", "is_buy", "is_buyer"}, x.Name)
		if isClear && x.typ.Kind() == reflect.Bool && x.field.tag == "" {
			all[i].tag = "side,buy=true,sell=false"
			return
		}
	}
}

// optionsOf returns a tag from its first comma on.
func optionsOf(tag string) string {
	if i := strings.IndexByte(tag, ','); i >= 0 {
		return tag[i:]
	}
	return ""
}

// bare returns the field without its tag and its wrapper.
func (x *suggestion) bare() field {
	return field{Field: schema.Field{Name: x.Name}, typ: x.typ, converter: x.converter}.unwrapped()
}

// suggest chooses a tag by the field's type, and for text also by its name. It keeps what the field's own tag says of
// the values: their unit, scale and meaning.
func (x *suggestion) suggest() {
	f := x.bare()
	options, isNumber := "", false
	texts := f.newTexts(dictText)
	switch {
	case f.typ == timeType:
		x.tag = timeName(x.Name)
		return
	case x.unit != 0 && (integerKind(f.typ) != 0 || isFloat(f.typ) || f.isText()):
		x.tag = timeName(x.Name) + ",unit=" + unitName(x.unit) + x.roundOption()
		return
	case f.hasTimeName() && isFloat(f.typ):
		options = ",unit=s,round"
	case isByteArray(f.typ) && f.typ.Len() == schema.UUID.Size():
		options = ",uuid"
	case x.scaled && (integerKind(f.typ) != 0 || isFloat(f.typ) || f.isText()):
		options, isNumber = fmt.Sprintf(",scale=%d%s", x.Scale, x.roundOption()), true
	case integerKind(f.typ) != 0 && f.converter == nil:
		isNumber = true
	case isFloat(f.typ), f.isText() && isAmount(x.Name, texts.zeroText()):
		options, isNumber = ",scale=8"+x.roundOption(), true
	case f.isText() && isID(x.Name):
		options = ",char40"
	case f.isText():
		options = ",dict"
	default:
		x.tag, x.remark = "-", "or store it through store.Convert"
		return
	}
	if isNumber && f.wrapper.kind != 0 {
		kind := schema.I64
		if f.converter == nil && (options == "" || !f.isText()) {
			kind = cmp.Or(integerKind(f.typ), kind)
		}
		options += ",null=" + suggestedNull(kind)
	}
	x.tag = x.Name + options + x.meaningOptions()
}

// meaningOptions returns the role and the words of a tag that could be read. Without them, a side could be reversed.
func (x *suggestion) meaningOptions() string {
	if x.broken {
		return ""
	}
	var kept strings.Builder
	for option := range strings.SplitSeq(optionsOf(x.field.tag), ",") {
		key, _, _ := strings.Cut(strings.TrimSpace(option), "=")
		if key == "role" || roles.IsWord(key) {
			kept.WriteString("," + option)
		}
	}
	return kept.String()
}

// roundOption returns the option round if the tag has it, and the field can.
func (x *suggestion) roundOption() string {
	if x.round && isFloat(x.bare().typ) {
		return ",round"
	}
	return ""
}

func timeName(name string) string {
	if name == "ts" {
		return name
	}
	return strings.TrimSuffix(name, "_ts") + "_ts"
}

func hasWord(name string, words ...string) bool {
	return slices.ContainsFunc(strings.Split(name, "_"), func(word string) bool { return slices.Contains(words, word) })
}

// isAmount reports whether a text is a decimal, by the field's name and the text of its zero value.
func isAmount(name, zeroText string) bool {
	if zeroText != "" {
		_, err := ParseNumber(zeroText, schema.I64, 8)
		return err == nil
	}
	last := name[strings.LastIndexByte(name, '_')+1:]
	role := roles.Of(last)
	isMoney := hasWord(last, "amount", "fee", "commission", "rate", "cost", "value")
	return role == roles.Price || role == roles.Quantity || isMoney
}

func isID(name string) bool {
	role := roles.Of(name)
	if role == roles.Symbol || role == roles.Account {
		return false
	}
	return hasWord(name, "id", "uuid") || slices.Contains([]string{roles.Order, roles.Trade, roles.Client}, role)
}

// suggestTS makes one field ts: a time before a number whose name suggests one. Of several, it prefers the time of the
// last change, which orders the states of an order.
func suggestTS(all []suggestion) {
	var times, numbers []*suggestion
	for i := range all {
		f := all[i].bare()
		isNumber := isFloat(f.typ) || (integerKind(f.typ) != 0 && f.typ.Size() >= 4) || f.isText()
		isClockName := hasWord(f.Name, "time", "timestamp", "ts", "at", "millis", "clock") && !hasWord(f.Name, "force")
		if f.typ == timeType {
			times = append(times, &all[i])
		} else if isNumber && isClockName {
			numbers = append(numbers, &all[i])
		}
	}
	candidates := slices.Concat(times, numbers)
	if len(candidates) == 0 {
		return
	}
	isOfEvent := func(x *suggestion) bool {
		return hasWord(x.Name, "update", "updated", "modified", "changed", "transact", "transaction", "exec")
	}
	x := candidates[max(0, slices.IndexFunc(candidates, isOfEvent))]
	switch f := x.bare(); {
	case f.typ == timeType:
		x.tag = "ts"
	case isFloat(f.typ):
		x.tag, x.remark = "ts,unit=s,round", "check the unit"
	case integerKind(f.typ) != 0:
		x.tag, x.remark = "ts,unit=ms", "check the unit"
	default:
		x.tag, x.remark = "ts", "for RFC 3339; digits need a unit, and another form store.Convert"
	}
	if len(candidates) > 1 {
		x.remark = cmp.Or(x.remark, "or another time: ts should be that of the event")
	}
}

// leaveOutExcess tags the fields that a record has no room for. Those whose names have a role come first, and then
// decimals.
func leaveOutExcess(all []suggestion) {
	var kept []schema.Field
	for rank := range 3 {
		for i := range all {
			x := &all[i]
			probe := &Struct{}
			probe.add(field{typ: x.typ, converter: x.converter}, x.tag, nesting{}, x.Name)
			c, err := storedColumn(probe.fields[0])
			_, inHead := head[c.Name]
			if x.tag == "-" || inHead || rankOf(c) != rank {
				continue
			}
			if _, invalid := schema.New(schema.Nanosecond, c.Field); err != nil || invalid != nil {
				x.tag, x.remark = "-", "or give it a name of a-z, 0-9 and _"
				continue
			}
			if _, err := schema.New(schema.Nanosecond, append(slices.Clip(kept), c.Field)...); err != nil {
				x.tag, x.remark = "-", "a record has no room for it"
				continue
			}
			kept = append(kept, c.Field)
		}
	}
}

func rankOf(c column) int {
	switch {
	case roles.Of(c.Name) != "" || c.role != "":
		return 0
	case c.scaled:
		return 1
	}
	return 2
}
