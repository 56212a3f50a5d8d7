package fix

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Rules are the lines of a rules file, which docs/reference/fix.md describes, and the flags that have the same effect.
// The zero value has none.
type Rules struct {
	bySender map[string][]string      // by SenderCompID; those of "" apply to all
	flags    map[string]string        // like habits.identity, of the flags
	filters  []filter                 // of the flags
	checked  map[string]*checkedLines // like bySender
	accepted [][2]string              // the cause and the scope of each rule "accept"
}

// Add adds one line, such as "map px=6" or "from VENUE: skip 39=7". After an error, the Rules are of no use.
func (r *Rules) Add(line string) error {
	sender := ""
	if rest, scoped := strings.CutPrefix(line, "from "); scoped {
		var ok bool
		sender, line, ok = strings.Cut(rest, ": ")
		if !ok || sender == "" {
			return errors.New("write from SENDER: RULE, as in from VENUE: map px=6")
		}
		if verb, _, _ := strings.Cut(line, " "); verb == "copies" || verb == "separate" {
			return errors.New("it names its sessions itself: leave out from")
		}
	}
	if verb, argument, _ := strings.Cut(line, " "); verb == "accept" {
		return r.addAcceptance(sender, argument)
	}
	if err := r.check(sender, line); err != nil {
		return err
	}
	if flag, given := r.flags[subjectOf(line)]; given && flag != withoutDefault(line) {
		return fmt.Errorf("a flag sets %s in another way", subjectOf(line))
	}
	if r.bySender == nil {
		r.bySender = map[string][]string{}
	}
	r.bySender[sender] = append(r.bySender[sender], line)
	return nil
}

// checkedLines has what the lines of one sender have said so far, so that a further one need not read them again.
type checkedLines struct {
	habits    *habits
	bySubject map[string]string
}

// check fails if a line is no rule, or contradicts an earlier one of its sender.
func (r *Rules) check(sender, line string) error {
	if r.checked == nil {
		r.checked = map[string]*checkedLines{}
	}
	known := r.checked[sender]
	if known == nil {
		known = &checkedLines{habits: newHabits(), bySubject: map[string]string{}}
		r.checked[sender] = known
	}
	subject := subjectOf(line)
	if earlier, there := known.bySubject[subject]; there && subject != "" && earlier != line {
		return fmt.Errorf("it contradicts %q", earlier)
	}
	known.bySubject[subject] = line
	return known.habits.apply(line)
}

// AddFlag takes note of a flag, which is written as a rule. The caller carries out a "map" or a "set". Call it before
// Add.
func (r *Rules) AddFlag(line string) {
	if r.flags == nil {
		r.flags = map[string]string{}
	}
	r.flags[subjectOf(line)] = withoutDefault(line)
}

// AddFilter adds the flag --only or --skip.
func (r *Rules) AddFilter(column string, values []string, skip bool) error {
	parsed, err := ParseColumn(column)
	r.filters = append(r.filters, filter{parsed, values, skip})
	return err
}

// IsDefault reports whether a flag for a field only states its usual tag, to choose a width.
func (r *Rules) IsDefault(field string) bool {
	line, given := r.flags[field]
	return given && line == ""
}

// String returns the lines without the flags, or "" if there are none.
func (r *Rules) String() string {
	if len(r.bySender) == 0 {
		return ""
	}
	return fmt.Sprintf("rules=%q", r.bySender)
}

// ruleFields has the slot that "map" and "set" replace for each field.
var ruleFields = map[string]slot{
	"ts": transactTime, "px": lastPx, "qty": lastQty, "exec": execID, "ref": execRefID, "order": orderID,
	"client": clOrdID, "prior": origClOrdID, "account": account, "sym": symbolName, "session": sessionName,
	"day": tradeDate, "side": side,
}

// HasField reports whether Rules can map a field.
func HasField(name string) bool { return ruleFields[name] != noSlot }

// subjectOf returns what a rule decides, or "" if rules of its kind add up.
func subjectOf(line string) string {
	verb, argument, _ := strings.Cut(line, " ")
	switch verb {
	case "map", "set":
		field, _, _ := strings.Cut(argument, "=")
		return field
	case "multileg", "day-starts", "sides", "ignore", "shared-ids", "exact-names":
		return verb
	}
	return ""
}

// identitySubjects decide which reports are the same, or which position they belong to.
var identitySubjects = strings.Fields(`exec order client sym session side ts day day-starts multileg ignore shared-ids
	exact-names`)

// withoutDefault returns "" for a rule that changes nothing.
func withoutDefault(line string) string {
	switch line {
	case "multileg legs", "map exec=17", "map ref=19", "map order=37", "map client=11", "map prior=41":
		return ""
	}
	return line
}

// habits are the rules of one sender.
type habits struct {
	sender       string
	identity     map[string]string // the lines that the stream remembers, by subject; "" for a stated default
	replacements map[slot]replacement
	fallbacks    map[slot]Column
	pairings     pairings
	filters      []filter
	reads        map[string]bool // message types, and "status"
	ignored      []int           // tags that do not tell instruments apart
	allSides     bool
	ownSide      *filter
	summaries    bool
	confirms     bool // it repeats a fill under a new ExecID
	uniqueIDs    bool // its ExecIDs do not begin again each day
	dailyIDs     bool // they do, and no resend has the time of another day
	trustsIDs    bool // no two of its fills have the same identity
	sharesIDs    bool // they do, so records keep the CumQty and the originator
	wholeFills   bool // a filled order without a LastQty was filled at once
	shortensIDs  bool
	exactNames   bool
	mapsTime     bool // ts is no TransactTime, and a repeat may have another
	zone         *time.Location
	dayStart     int // minutes after midnight in zone

	remembered bool // the Memory has its identity
	sendsFills bool // it has sent a fill that was no status report
}

// A replacement is a Column or a constant.
type replacement struct {
	column   Column
	constant string
}

func newHabits() *habits {
	return &habits{identity: map[string]string{}, replacements: map[slot]replacement{}, fallbacks: map[slot]Column{},
		reads: map[string]bool{}, pairings: pairings{}}
}

// switchOf returns the habit that a rule of one word turns on, or nil.
func (h *habits) switchOf(line string) *bool {
	return map[string]*bool{"confirms-fills": &h.confirms, "unique-ids": &h.uniqueIDs, "daily-ids": &h.dailyIDs,
		"trust-ids": &h.trustsIDs, "shared-ids": &h.sharesIDs, "whole-fills": &h.wholeFills,
		"shorten-ids": &h.shortensIDs, "exact-names": &h.exactNames}[line]
}

func (h *habits) turnOn(habit *bool) error {
	*habit = true
	if h.trustsIDs && h.sharesIDs {
		return errors.New("trust-ids contradicts shared-ids")
	}
	if h.uniqueIDs && h.dailyIDs {
		return errors.New("unique-ids contradicts daily-ids")
	}
	return nil
}

// noteIdentity keeps a line if the stream must remember it. A constant symbol describes a file, and not its sender.
func (h *habits) noteIdentity(subject, line string) {
	if slices.Contains(identitySubjects, subject) && !strings.HasPrefix(line, "set sym=") {
		h.identity[subject] = withoutDefault(line)
	}
}

// identityLines returns the rules that the stream must remember, sorted.
func (h *habits) identityLines() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Values(h.identity)), func(line string) bool { return line == "" })
}

func (h *habits) apply(line string) error {
	h.noteIdentity(subjectOf(line), line)
	verb, argument, _ := strings.Cut(line, " ")
	switch {
	case verb == "map", verb == "set":
		return h.addReplacement(verb, argument)
	case verb == "only", verb == "skip":
		f, err := parseFilter(argument, verb == "skip")
		h.filters = append(h.filters, f)
		return err
	case line == "read status":
		h.reads["status"] = true
	case strings.HasPrefix(line, "read 35=") && argument != "35=":
		for kind := range strings.SplitSeq(argument[len("35="):], ",") {
			h.reads[strings.TrimSpace(kind)] = true
		}
	case line == "multileg legs", line == "multileg summary":
		h.summaries = argument == "summary"
	case line == "sides all":
		h.allSides, h.ownSide = true, nil
	case verb == "sides":
		f, err := parseFilter(argument, false)
		h.allSides, h.ownSide = false, &f
		return err
	case verb == "fallback":
		return h.addFallback(argument)
	case verb == "copies", verb == "separate":
		return h.addPairing(verb, argument)
	case verb == "ignore":
		return h.setIgnored(argument)
	case verb == "day-starts":
		return h.setDayStart(argument)
	case h.switchOf(line) != nil:
		return h.turnOn(h.switchOf(line))
	default:
		return errors.New("it is not a rule: use map, set, fallback, only, skip, read 35=TYPE, read status, sides, " +
			"multileg legs, multileg summary, copies, separate, confirms-fills, unique-ids, daily-ids, trust-ids, " +
			"shared-ids, shorten-ids, whole-fills, exact-names, ignore, day-starts or accept")
	}
	return nil
}

func (h *habits) addReplacement(verb, argument string) error {
	field, source, _ := strings.Cut(argument, "=")
	s := ruleFields[field]
	switch {
	case s == noSlot || source == "":
		return fmt.Errorf("write map FIELD=TAG or set FIELD=VALUE with one of the fields %s",
			strings.Join(slices.Sorted(maps.Keys(ruleFields)), ", "))
	case withoutDefault(verb+" "+argument) == "":
		delete(h.replacements, s)
		return nil
	case verb == "set":
		if s == side {
			source = strings.NewReplacer("buy", "1", "sell", "2").Replace(source)
		}
		h.replacements[s] = replacement{constant: source}
		return nil
	}
	column, err := ParseColumn(source)
	h.replacements[s] = replacement{column: column}
	h.mapsTime = h.mapsTime || s == transactTime
	return err
}

func (h *habits) addFallback(argument string) (err error) {
	field, source, _ := strings.Cut(argument, "=")
	if !slices.Contains([]string{"px", "exec", "sym"}, field) {
		return errors.New("write fallback FIELD=TAG with one of the fields exec, px, sym")
	}
	h.fallbacks[ruleFields[field]], err = ParseColumn(source)
	return err
}

func (h *habits) addPairing(verb, argument string) error {
	p, err := parsePairing(verb, argument)
	if err != nil {
		return err
	}
	sessions := [2]string{p.a, p.b}
	if earlier, there := h.pairings[sessions]; there && earlier != p.sign {
		return errors.New("an earlier rule names these sessions")
	}
	h.pairings[sessions] = p.sign
	return nil
}

func (h *habits) setIgnored(list string) error {
	h.ignored = nil
	for text := range strings.SplitSeq(list, ",") {
		tag := int(parseTag(strings.TrimSpace(text)))
		if !slices.ContainsFunc(instrumentTraits, func(s slot) bool { return tags[s] == tag }) {
			return fmt.Errorf("%q is not a tag that tells instruments apart, such as 15, 48 or 207", text)
		}
		h.ignored = append(h.ignored, tag)
	}
	return nil
}

func (h *habits) setDayStart(argument string) error {
	text, zone, _ := strings.Cut(argument, " ")
	start, err := time.Parse("15:04", text)
	if err != nil || zone == "" || zone == "Local" {
		return errors.New("write a time and a zone, as in day-starts 17:00 America/New_York")
	}
	h.dayStart = start.Hour()*60 + start.Minute()
	h.zone, err = time.LoadLocation(zone)
	return err
}

// tradingDay returns the day of a time by the rule day-starts. A day that starts at noon or later has the next date.
func (h *habits) tradingDay(seconds int64) Day {
	local := time.Unix(seconds, 0).In(h.zone)
	offset := 0
	if h.dayStart >= 12*60 {
		offset++
	}
	if local.Hour()*60+local.Minute() < h.dayStart {
		offset--
	}
	return dayOf(local).Add(offset)
}

// replace carries out the rules "map" and "set". A message that lacks the mapped tags keeps its own value.
func (h *habits) replace(m *Message) error {
	if len(h.replacements) == 0 {
		return nil
	}
	for s, with := range h.replacements {
		text, err := with.column.Append([]byte(with.constant), m)
		if err != nil {
			return err
		}
		if len(text) > 0 {
			m.put(s, string(text))
		}
	}
	return nil
}

// fallBack carries out the rules "fallback". They change only reports that would be refused, so the stream need not
// remember them.
func (h *habits) fallBack(m *Message) error {
	for s, column := range h.fallbacks {
		if m.has(s) || s == symbolName && len(appendSymbol(nil, m, 0, originalReading)) > 0 {
			continue
		}
		text, err := column.Append(nil, m)
		if err != nil {
			return err
		}
		m.put(s, string(text))
	}
	return nil
}

// A filter selects the messages that have one of the values, or with skip the others.
type filter struct {
	column Column
	values []string
	skip   bool
}

func parseFilter(text string, skip bool) (filter, error) {
	at := strings.Index(text, "]=") + 1
	if at == 0 {
		at = strings.IndexByte(text, '=')
	}
	if at < 0 {
		return filter{}, errors.New("write TAG=VALUE, as in 49=VENUE or 448[452=1]=FIRM")
	}
	column, err := ParseColumn(text[:at])
	return filter{column, strings.Split(text[at+1:], ","), skip}, err
}

func (f *filter) keeps(m *Message) (bool, error) {
	var buffer [64]byte
	text, err := f.column.Append(buffer[:0], m)
	return slices.Contains(f.values, string(text)) != f.skip, err
}

// Wanted reports whether all filters keep a result of Mapper.Reports.
func (m *Message) Wanted() (bool, error) {
	for i := range m.habits.filters {
		if keeps, err := m.habits.filters[i].keeps(m); !keeps || err != nil {
			return false, err
		}
	}
	return true, nil
}

// skips reports whether a rule "skip" names a value of a message.
func (h *habits) skips(m *Message) bool {
	return slices.ContainsFunc(h.filters, func(f filter) bool {
		keeps, err := f.keeps(m)
		return f.skip && !keeps && err == nil && !slices.Contains(f.values, "")
	})
}

// advice returns the end of a note or an error that proposes a rule.
func advice(sender, rule string) string {
	if sender != "" {
		rule = "from " + sender + ": " + rule
	}
	return fmt.Sprintf("add this line to the file of --rules: %q", rule)
}
