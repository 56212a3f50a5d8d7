package fix

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// codesMax bounds the cache of a stringField.
const codesMax = 1 << 16

// A stringField is account, sym or session.
type stringField struct {
	schema.Member
	from   slot           // names the tag in errors
	parser *values.Parser // nil if the caller fills the field

	// codes is keyed by a name and its traits, which spares most reports the Memory and the dictionary.
	codes    map[string]int64
	lastKey  []byte
	lastCode int64
}

func (p *Mapper) putStrings(rec []byte, m *Message, r *Report) error {
	original := p.memory.reading == originalReading
	key := append(p.scratch[:0], m.value(sessionName)...)
	if len(key) == 0 {
		key = appendSession(key, m)
	}
	if err := p.putString(rec, &p.sessions, key, len(key), m, r); err != nil {
		return err
	}

	key = append(key[:0], m.value(account)...)
	for i := 0; i < len(accountTraits) && len(key) == 0 && !original; i++ {
		key = append(key, m.value(accountTraits[i])...)
	}
	size := len(key)
	if r.Kind == shapes.Execute {
		key = appendTraitKey(key, m, r, ofAccount)
	}
	if err := p.putString(rec, &p.accounts, key, size, m, r); err != nil {
		return err
	}

	day := Day(p.get(rec, &p.day))
	key = appendSymbol(key[:0], m, day, p.memory.reading)
	size = len(key)
	if size > 0 && r.Kind != shapes.Reject && !m.has(symbolName) {
		key = appendTraitKey(key, m, r, ofInstrument)
		if original && (len(key) > size || m.has(settlDate) || m.has(securityDesc)) {
			key = appendSymbol(append(key, 0), m, day, secondReading)
		}
		if m.unusual && p.memory.reading >= thirdReading {
			key = appendContractKey(key, m)
		}
	}
	p.scratch = key
	return p.putString(rec, &p.symbols, key, size, m, r)
}

// appendTraitKey appends all that traitsOf depends on.
func appendTraitKey(key []byte, m *Message, r *Report, of int) []byte {
	if m.traits[of] == 0 {
		return key
	}
	key = append(key, 0)
	key = binary.LittleEndian.AppendUint64(key, m.traits[of])
	if r.Kind != shapes.Execute {
		key = append(key, 0)
	}
	return append(key, m.habits.sender...)
}

// appendContractKey appends what nameContract depends on beside the name and the traits.
func appendContractKey(key []byte, m *Message) []byte {
	for _, s := range []slot{symbol, securityDesc, maturityDay} {
		key = append(append(key, 0), m.value(s)...)
	}
	return append(append(key, 0), m.habits.sender...)
}

// putString fills a field with the name that is the first size bytes of key.
func (p *Mapper) putString(rec []byte, f *stringField, key []byte, size int, m *Message, r *Report) error {
	if f.parser == nil || len(key) == 0 {
		return nil
	}
	if string(key) != string(f.lastKey) {
		code, known := f.codes[string(key)]
		if !known {
			var err error
			code, err = p.encode(f, string(key[:size]), len(key) > size, m, Day(p.get(rec, &p.day)), r)
			if err != nil {
				return m.wrong(f.from, err)
			}
			if f.codes == nil || len(f.codes) == codesMax {
				f.codes = map[string]int64{}
			}
			f.codes[string(key)] = code
		}
		f.lastKey, f.lastCode = append(f.lastKey[:0], key...), code
	}
	if f.lastCode == 0 {
		return nil
	}
	return p.put(rec, &f.Member, f.lastCode, m, f.from)
}

func (p *Mapper) encode(f *stringField, name string, hasTraits bool, m *Message, day Day, r *Report) (int64, error) {
	var err error
	if f == &p.symbols {
		name, err = p.nameInstrument(name, hasTraits, m, day, r)
	} else if hasTraits {
		err = p.checkAccount(name, m)
	}
	if err != nil || name == "" {
		return 0, err
	}
	return f.parser.Parse(name, 0)
}

func (p *Mapper) nameInstrument(name string, hasTraits bool, m *Message, day Day, r *Report) (string, error) {
	if r.Kind != shapes.Execute {
		// An order may name a router as its exchange, and have a limit in other terms than its fills.
		m.slots[securityExchange], m.slots[priceType] = extent{}, extent{}
	}
	if r.Kind != shapes.Reject && !m.has(symbolName) && p.memory.reading >= thirdReading {
		var err error
		if name, err = p.nameContract(name, m); err != nil {
			return "", err
		}
	}
	traits := ""
	if hasTraits {
		traits = traitsOf(m, instrumentTraits)
	}
	if hasTraits && p.memory.reading == originalReading {
		traits += ",terms=" + plainWord(appendSymbol(nil, m, day, secondReading))
	}
	n, err := p.memory.name(symbolEntry, name, traits)
	tags := strings.Join(n.tags, ",")
	switch {
	case err != nil:
		return "", err
	case n.suffix != "" && p.memory.reading == originalReading:
		p.Notes.add("symbols that stand for several instruments, whose positions are added up",
			fmt.Sprintf("those of %q differ in %s; %s", name, tags, settling(fixrecord.CauseInstruments, "", "")))
		return name, p.memory.doubt(fixrecord.CauseInstruments, name, "", "")
	case len(n.fitting) > 1 && r.Kind == shapes.Execute && r.Flags&amendmentFlags == 0:
		p.Notes.add("symbols of fills that fit several instruments",
			fmt.Sprintf("%q is booked to the first, because no tag tells them apart; %s", name,
				settling(fixrecord.CauseInstruments, "", "")))
		for i, suffix := range n.fitting {
			n.fitting[i] = string(appendWord([]byte(name), []byte(suffix)))
		}
		booked := string(appendWord([]byte(name), []byte(n.suffix)))
		return booked, p.memory.doubtInstrument(booked, n.fitting)
	case n.suffix != "":
		p.Notes.add("symbols that stand for several instruments", fmt.Sprintf("%q is kept apart from %q; "+
			"if they are the same, use a new stream and %s", name+" "+n.suffix, name, advice("", "ignore "+tags)))
	}
	return string(appendWord([]byte(name), []byte(n.suffix))), nil
}

// doubtInstrument remembers that the fills of a symbol may belong to others.
func (m *Memory) doubtInstrument(symbol string, others []string) error {
	for _, other := range others {
		if err := m.doubt(fixrecord.CauseInstruments, symbol, "", other); err != nil {
			return err
		}
	}
	return nil
}

// markVague lets queries look for the fill of an amendment under another symbol. A bust often omits the currency or
// the maturity, and that of a forward may come so late that its date looks like spot.
func (p *Mapper) markVague(rec []byte, m *Message, r *Report) error {
	if r.Flags&amendmentFlags == 0 || p.memory.reading == originalReading || !p.holdsCopies() {
		return nil
	}
	name := p.symbolOf(uint64(p.get(rec, &p.sym)))
	if !p.memory.roots[name] && !isSlashedPair([]byte(name)) && !isJoinedPair([]byte(name)) {
		return nil
	}
	r.Flags |= fixrecord.Vague
	return p.put(rec, &p.flags, int64(r.Flags), m, execType)
}

// checkAccount tells of an account with several owners, such as an omnibus account. Its position is right all the same.
func (p *Mapper) checkAccount(name string, m *Message) error {
	if _, chosen := m.habits.replacements[account]; chosen {
		return nil
	}
	n, err := p.memory.name(accountEntry, name, traitsOf(m, accountTraits))
	if err != nil || n.suffix == "" || len(n.tags) == 0 {
		return err
	}
	column := n.tags[0]
	if role, isParty := strings.CutPrefix(column, "448:"); isParty {
		column = "448[452=" + role + "]"
	}
	p.Notes.add("further parties that share an account", fmt.Sprintf("the positions of account %q are added up; "+
		"to keep them apart, use a new stream and %s", cmp.Or(name, "0"), m.advice("map account=1+"+column)))
	return nil
}
