package fix

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
)

// A sender may describe one contract with more or fewer tags, from which appendSymbol would make several names:
//
//	55=ES 200=202612                 ES 202612
//	55=ES 200=202612 205=18          ES 20261218
//	55=ES 541=20261218               ES 20261218
//	55=ES 107=ESZ6                   ESZ6
//
// So the stream remembers the terms that each name has had. Terms that fit exactly one known contract get its name, and
// add to what is known about it. After these four, 55=ES 200=202612 205=11 contradicts the date, and is a new contract.

// The keys of terms, which are written like traits.
const (
	monthTerm  = "200"
	dateTerm   = "541"
	descTerm   = "107"
	rightTerm  = "201"
	strikeTerm = "202"
	issueTerm  = "issue" // the Symbol is that of a bond, and not of a share with futures
)

const monthCodes = "FGHJKMNQUVXZ"

// terms has the values of a contract, by key.
type terms map[string]string

// A contract has the terms of all reports that got one name.
type contract struct {
	name  string
	terms terms
}

// contracts has those of one Symbol.
type contracts struct {
	names  map[string]string // by the text of the terms
	byName map[string]*contract
	// similar lists them by strike and by description, so that a chain of options needs no search of all.
	similar map[string][]*contract
}

// termsOf returns the terms of a message in the form that an entry has.
func termsOf(m *Message) string {
	var all []string
	add := func(key string, value []byte) {
		if len(value) > 0 {
			all = append(all, key+"="+plainWord(value))
		}
	}
	month, date := m.value(maturityMonthYear), m.value(maturityDate)
	if len(date) == 0 && len(month)+len(m.value(maturityDay)) == len("20261218") {
		date = slices.Concat(month, m.value(maturityDay))
	}
	add(monthTerm, month)
	add(dateTerm, date)
	if descriptionNamesContract(m, thirdReading) {
		add(descTerm, m.value(securityDesc))
	}
	if strike := m.value(strikePrice); !isZero(strike) {
		add(rightTerm, rightOf(m))
		add(strikeTerm, trimDecimal(strike))
	}
	if namesIssue(m) {
		add(issueTerm, []byte("Y"))
	}
	return strings.Join(all, ",")
}

// namesIssue reports whether the Symbol is that of a bond, by its type or by a form such as "ACME 4 2031" or an ISIN.
func namesIssue(m *Message) bool {
	root := m.value(symbol)
	isLong := len(root) >= len("037833AK6") || bytes.IndexByte(root, ' ') >= 0
	return isDebt(m) || m.has(couponRate) || !m.has(securityType) && isLong && bytes.ContainsAny(root, "0123456789")
}

func parseTerms(text string) terms {
	parsed := terms{}
	for _, pair := range parseTraits(text) {
		parsed[pair[0]] = pair[1]
	}
	return parsed
}

// expiryCode returns the month and year as a ticker has them, such as Z6, or "".
func (t terms) expiryCode() string {
	for _, date := range []string{t[monthTerm], t[dateTerm]} {
		if len(date) < len("202612") {
			continue
		}
		if month, _ := wholeNumber([]byte(date[4:6])); month >= 1 && month <= 12 {
			return monthCodes[month-1:month] + date[3:4]
		}
	}
	ticker := t[descTerm]
	letters := strings.TrimRight(ticker, "0123456789")
	if letters == "" || strings.ContainsAny(ticker, " -:") { // an option or a spread
		return ""
	}
	return letters[len(letters)-1:] + ticker[len(ticker)-1:]
}

// fit reports whether two descriptions have an expiry in common, and contradict each other in nothing.
func (t terms) fit(other terms) bool {
	for key, value := range t {
		if other[key] != "" && other[key] != value {
			return false
		}
	}
	shares := func(key string) bool { return t[key] != "" && other[key] != "" }
	code, otherCode := t.expiryCode(), other.expiryCode()
	switch {
	case shares(descTerm):
		return true
	case t[strikeTerm] != other[strikeTerm]:
		return false
	case shares(monthTerm), shares(dateTerm):
		return true
	case code == "" || otherCode == "":
		return shares(issueTerm)
	}
	return code == otherCode
}

// listKeys returns the keys in contracts.similar.
func (t terms) listKeys() []string {
	keys := []string{strikeTerm + t[strikeTerm]}
	if t[descTerm] != "" {
		keys = append(keys, descTerm+t[descTerm])
	}
	return keys
}

// add gives terms a name, unless they have one.
func (all *contracts) add(text, name string) bool {
	if _, known := all.names[text]; known {
		return false
	}
	all.names[text] = name
	c := all.byName[name]
	var listed []string
	if c == nil {
		c = &contract{name, terms{}}
		all.byName[name] = c
	} else {
		listed = c.terms.listKeys()
	}
	for key, value := range parseTerms(text) {
		if c.terms[key] == "" {
			c.terms[key] = value
		}
	}
	for _, key := range c.terms.listKeys() {
		if !slices.Contains(listed, key) {
			all.similar[key] = append(all.similar[key], c)
		}
	}
	return true
}

// fitting returns the names of the contracts that terms fit.
func (all *contracts) fitting(t terms) (names []string) {
	for _, key := range t.listKeys() {
		list := all.similar[key]
		for _, c := range list[max(len(list)-thingsMax, 0):] {
			if c.terms.fit(t) && !slices.Contains(names, c.name) {
				names = append(names, c.name)
			}
		}
	}
	return names
}

func (m *Memory) contractsOf(root string) *contracts {
	if m.contracts[root] == nil {
		m.contracts[root] = &contracts{map[string]string{}, map[string]*contract{}, map[string][]*contract{}}
	}
	return m.contracts[root]
}

// nameContract returns the name of a message's contract. own is the one that appendSymbol has made.
func (p *Mapper) nameContract(own string, m *Message) (string, error) {
	root, text := string(appendWord(slices.Clone(m.value(symbol)), m.value(symbolSfx))), termsOf(m)
	hasExpiry := m.has(maturityMonthYear) || m.has(maturityDate) || describesContract(m, thirdReading)
	hasOtherTerms := !hasExpiry && own != root // such as a settlement date
	isNamed := !m.has(symbol) || root == "[N/A]" || namesContract(m.value(symbol), !isZero(m.value(strikePrice)))
	if text == "" || hasOtherTerms || isNamed || m.habits.exactNames {
		return own, nil
	}
	all := p.memory.contractsOf(root)
	name, known := all.names[text]
	if !known {
		name = own
		if fitting := all.fitting(parseTerms(text)); len(fitting) == 1 {
			name = fitting[0]
		} else if len(fitting) > 1 && !slices.Contains(fitting, own) {
			p.Notes.add("symbols that fit several contracts", fmt.Sprintf("%q is kept apart from %q and %q, "+
				"because it lacks the tags that tell them apart; %s", own, fitting[0], fitting[1],
				settling(fixrecord.CauseInstruments, "", "")))
			if err := p.memory.doubtInstrument(own, fitting); err != nil {
				return "", err
			}
		}
		if len(fixrecord.Entry(contractEntry, root, text, name)) > entryMax {
			return own, nil
		}
		if err := p.memory.add(contractEntry, root, text, name); err != nil {
			return "", err
		}
	}
	if name != own {
		p.Notes.add("contracts that are reported with different tags", fmt.Sprintf("%q counts as %q; if they are "+
			"not the same, use a new stream and %s", own, name, advice("", "exact-names")))
	}
	return name, nil
}
