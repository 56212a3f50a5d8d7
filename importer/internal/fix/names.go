package fix

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
)

// A name such as ACME may stand for several things, which differ in a trait such as their currency. Traits cannot
// simply be a part of every name: one sender gives a currency and the next does not, and both mean the same share. So
// the first thing keeps the plain name, and one that contradicts it gets a suffix.

// instrumentTraits tell instruments of one name apart.
var instrumentTraits = []slot{securityID, securityExchange, currency, settlCurrency, securityType, cfiCode, product,
	maturityMonthYear, maturityDate, contractSettlMonth, strikePrice, putOrCall, strikeCurrency, optAttribute,
	contractMultiplier, exerciseStyle, settlMethod, couponRate, issueDate, pool, securitySubType, unitOfMeasure,
	seniority, restructuringType, endDate, priceType, qtyType}

// accountTraits name the owner of a trade, the most specific one first.
var accountTraits = []slot{customerAccount, positionAccount, clientParty, clientID, clearingParty, clearingAccount}

// The indexes of Message.traits.
const (
	ofInstrument = iota
	ofAccount
)

var traitSeed = maphash.MakeSeed()

// traitIndexes has for each slot its index in Message.traits plus 1, or 0.
var traitIndexes = func() (table [slotCount]uint8) {
	table[securityIDSource] = ofInstrument + 1
	for _, s := range instrumentTraits {
		table[s] = ofInstrument + 1
	}
	for _, s := range accountTraits {
		table[s] = ofAccount + 1
	}
	return table
}()

// hashTrait adds a slot to Message.traits. The scanner does that, because it has the text at hand and time to spare.
func (m *Message) hashTrait(s slot) {
	if i := traitIndexes[s]; i > 0 {
		m.traits[i-1] += maphash.Bytes(traitSeed, m.value(s)) * (2*uint64(s) + 1)
	}
}

// A variant is one description that a name has had.
type variant struct {
	traits string // as in 15=CAD,207=XTSE
	suffix string
}

// names has the variants of each name.
type names map[string]*variants

type variants struct {
	suffixes map[string]string // by traits
	things   []thing
}

// A thing has the traits of all variants with one suffix.
type thing struct {
	suffix string
	traits map[string]string
}

// thingsMax bounds the work for one name.
const thingsMax = 4096

func parseTraits(text string) (pairs [][2]string) {
	for trait := range strings.SplitSeq(text, ",") {
		if key, value, ok := strings.Cut(trait, "="); ok {
			pairs = append(pairs, [2]string{key, value})
		}
	}
	return pairs
}

// contradictions returns the traits that the thing has with other values. One security may trade on several exchanges.
func (t *thing) contradictions(traits [][2]string) (found [][2]string) {
	sameID := false
	for _, trait := range traits {
		known, ok := t.traits[trait[0]]
		if ok && known == trait[1] {
			sameID = sameID || strings.HasPrefix(trait[0], "48/")
		} else if ok && (!strings.HasPrefix(trait[0], "207") || !sameID) {
			found = append(found, trait)
		}
	}
	return found
}

// add adds a variant unless it contradicts an earlier one.
func (n names) add(name string, v variant) bool {
	all := n[name]
	if all == nil {
		all = &variants{suffixes: map[string]string{}}
		n[name] = all
	}
	if _, known := all.suffixes[v.traits]; known {
		return false
	}
	i := all.index(v.suffix)
	if i < 0 {
		i = len(all.things)
		all.things = append(all.things, thing{v.suffix, map[string]string{}})
	}
	traits := parseTraits(v.traits)
	if len(all.things[i].contradictions(traits)) > 0 {
		return false
	}
	for _, trait := range traits {
		if all.things[i].traits[trait[0]] == "" {
			all.things[i].traits[trait[0]] = trait[1]
		}
	}
	all.suffixes[v.traits] = v.suffix
	return true
}

func (all *variants) index(suffix string) int {
	return slices.IndexFunc(all.things, func(t thing) bool { return t.suffix == suffix })
}

// A naming says which thing a name with some traits is.
type naming struct {
	suffix  string
	tags    []string // in which it differs from the first thing of its name
	fitting []string // the suffixes of the things that have those traits
}

// name finds a thing, and remembers it if its traits are new.
func (m *Memory) name(kind, name, text string) (naming, error) {
	all := m.names[kind][name]
	if all == nil {
		all = &variants{}
	}
	var n naming
	var words, fitting []string
	traits := parseTraits(text)
	for i := range all.things {
		found := all.things[i].contradictions(traits)
		if len(found) == 0 {
			fitting = append(fitting, all.things[i].suffix)
		}
		for _, trait := range found {
			tag, _, _ := strings.Cut(trait[0], "/")
			if !slices.Contains(n.tags, tag) {
				n.tags, words = append(n.tags, tag), append(words, trait[1])
			}
		}
	}
	n.fitting = fitting
	if suffix, known := all.suffixes[text]; known || text == "" {
		n.suffix = suffix
		return n, nil
	}
	if len(fitting) > 0 {
		n.suffix = fitting[0]
		return n, m.add(kind, name, text, n.suffix)
	}
	n.suffix = strings.Join(words, " ")
	if len(all.things) > 0 && (kind == accountEntry || m.reading == originalReading) {
		return n, nil // the caller only warns, for which the first thing is enough
	}
	if len(all.things) >= thingsMax {
		return n, fmt.Errorf("%q stands for more than %d instruments: in a new stream, %s", name, thingsMax,
			advice("", "map sym=55+"+strings.Join(n.tags, "+")))
	}
	if all.index(n.suffix) >= 0 {
		n.suffix += fmt.Sprint(" #", len(all.things)+1)
	}
	return n, m.add(kind, name, text, n.suffix)
}

// traitsOf returns the traits of a message in the form that an entry has.
func traitsOf(m *Message, slots []slot) string {
	var traits []string
	for _, s := range slots {
		key, value := strconv.Itoa(tags[s]), m.value(s)
		if s == putOrCall {
			value = rightOf(m)
		}
		if len(value) == 0 || slices.Contains(m.habits.ignored, tags[s]) {
			continue
		}
		switch s {
		case securityID:
			// Only CUSIP, SEDOL, QUIK, ISIN and RIC mean the same for all senders.
			key += "/" + plainWord(m.value(securityIDSource))
			if source := m.char(securityIDSource); source < '1' || source > '5' {
				key += "/" + plainWord(m.value(senderCompID))
			}
		case securitySubType, unitOfMeasure:
			key += "/" + plainWord(m.value(senderCompID))
		case securityExchange:
			if len(value) != len("XNYS") { // not a MIC, so the next sender may call it otherwise
				key += "/" + plainWord(m.value(senderCompID))
			}
		case maturityMonthYear:
			value = value[:min(len(value), len("202612"))]
		case securityType:
			value = bytes.Replace(value, []byte("FXSPOT"), []byte("FOR"), 1) // its name before FIX 5.0 SP2
		case cfiCode:
			value = value[:1] // senders fill in more or fewer of the attributes
		case strikePrice, contractMultiplier, couponRate:
			value = trimDecimal(value)
			if isZero(value) {
				continue
			}
		case customerAccount, positionAccount, clientParty, clearingParty:
			key = "448:" + partyRoles[s-customerAccount]
		}
		traits = append(traits, key+"="+plainWord(value))
	}
	return strings.Join(traits, ",")
}

// plainWord returns a value, or its hash if it is long or has characters that an entry cannot.
func plainWord(value []byte) string {
	special := func(r rune) bool { return r < ' ' || r > '~' || r == ',' || r == '=' }
	if len(value) > 32 || bytes.ContainsFunc(value, special) {
		return fmt.Sprintf("#%08x", crc32.ChecksumIEEE(value))
	}
	return string(value)
}
