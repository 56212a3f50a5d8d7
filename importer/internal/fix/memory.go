package fix

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// ErrOtherRules means that an import would identify executions in another way than the stream does.
var ErrOtherRules = errors.New("the rules contradict those of the stream")

// An entry of a Memory is a prefix and some parts, as docs/spec/format.md describes. These forms never change.
// Package fixrecord has further kinds.
const (
	readingEntry  = "reading"  // its version
	senderEntry   = "sender"   // a SenderCompID, and its rules
	fillsEntry    = "fills"    // a SenderCompID that sends ordinary fills
	symbolEntry   = "symbol"   // a name, its traits, and the suffix that they get
	accountEntry  = "account"  // the same
	priceEntry    = "price"    // a symbol, and a priceForm of its fills; package report reads these too
	contractEntry = "contract" // a Symbol, the terms of a contract, and its name
	originEntry   = "origin"   // a SenderCompID, and an OnBehalfOfCompID of its fills
	feeEntry      = "fee"      // a field, a SenderCompID, its tags, and a number; here the last entry holds
)

// A reading is a way to make symbols, accounts and prices of reports. A stream keeps the one that it began with, or a
// log that is imported again would conflict with its records.
type reading int

const (
	originalReading reading = iota + 1 // of a stream that began without a Memory
	secondReading
	thirdReading // a contract has one name, and the price of a bond needs no PriceType

	currentReading = thirdReading
)

// A Memory is what a stream knows beside its records: the rules of each sender, and what its names stand for.
//
// It is a list of strings that only grows, and that several clients may add to at once. So of two entries that
// contradict each other the first one holds, and a client confirms its entries before it appends records.
type Memory struct {
	reading reading
	marked  bool
	store   func(entry string) error

	held         map[string]bool
	unconfirmed  []string
	senders      map[string][]string
	hasRules     bool
	sendsFills   map[string]bool
	names        map[string]names             // by the kind of entry
	keyed        map[[2]string]bool           // the causes and keys of doubts about one message
	doubted      map[[2]string]bool           // the causes and days of other doubts
	roots        map[string]bool              // the first words of longer symbols
	contracts    map[string]*contracts        // by Symbol
	origins      map[string]map[string]uint16 // by sender
	olderOrigins map[string]int               // by sender: how many origins the stream had at first
	fees         []feeMapping
}

// NewMemory reads the entries among texts. Without any, a stream that has records keeps its original reading. store
// adds an entry.
func NewMemory(texts []string, hasRecords bool, store func(entry string) error) (*Memory, error) {
	m := &Memory{store: store, held: map[string]bool{}, senders: map[string][]string{}, sendsFills: map[string]bool{},
		names: map[string]names{symbolEntry: {}, accountEntry: {}}, doubted: map[[2]string]bool{},
		roots: map[string]bool{}, contracts: map[string]*contracts{}, origins: map[string]map[string]uint16{},
		keyed: map[[2]string]bool{}, reading: currentReading}
	for _, text := range texts {
		parts := fixrecord.EntryParts(text)
		if parts == nil {
			continue
		}
		if parts[0] == readingEntry && readingOf(parts) == 0 {
			return nil, fmt.Errorf("%w: a later release has imported FIX into this stream", errors.ErrUnsupported)
		}
		m.held[text] = m.learn(parts)
	}
	m.olderOrigins = map[string]int{}
	for sender, all := range m.origins {
		m.olderOrigins[sender] = len(all)
	}
	if hasRecords && !m.marked {
		m.reading = originalReading
	}
	return m, nil
}

// readingOf returns the reading of an entry, or 0 if it is unknown.
func readingOf(parts []string) reading {
	return map[string]reading{"2": secondReading, "3": thirdReading}[strings.Join(parts[1:], "|")]
}

// learn applies an entry, and reports whether it holds.
func (m *Memory) learn(parts []string) bool {
	switch kind := parts[0]; {
	case len(parts) < 2:
	case kind == readingEntry:
		if m.marked {
			return false
		}
		m.marked, m.reading = true, readingOf(parts)
	case kind == contractEntry && len(parts) == 4:
		return m.contractsOf(parts[1]).add(parts[2], parts[3])
	case kind == originEntry && len(parts) == 3:
		m.addOriginator(parts[1], parts[2])
	case kind == feeEntry && len(parts) == 5:
		m.fees = append(m.fees, feeMapping{parts[1], parts[2], parts[3]})
	case kind == fillsEntry:
		m.sendsFills[parts[1]] = true
	case kind == senderEntry:
		if _, known := m.senders[parts[1]]; known {
			return false
		}
		m.senders[parts[1]] = parts[2:]
		m.hasRules = m.hasRules || len(parts) > 2
	case kind == fixrecord.DoubtEntry && len(parts) == 5:
		if fixrecord.HasKey(parts[1]) && parts[4] != "" {
			m.keyed[[2]string{parts[1], parts[4]}] = true
		} else {
			m.doubted[[2]string{parts[1], parts[3]}] = true
		}
	case m.names[kind] != nil && len(parts) == 4:
		if kind == symbolEntry {
			m.addRoots(strings.TrimSpace(parts[1] + " " + parts[3]))
		}
		return m.names[kind].add(parts[1], variant{parts[2], parts[3]})
	}
	return true
}

func (m *Memory) addOriginator(sender, name string) {
	if m.origins[sender] == nil {
		m.origins[sender] = map[string]uint16{}
	}
	if all := m.origins[sender]; all[name] == 0 {
		all[name] = uint16(len(all)%math.MaxUint16 + 1)
	}
}

// originator returns a number above 0 for an OnBehalfOfCompID. isNew means that the stored fills of its sender have
// come from others.
func (m *Memory) originator(sender string, value []byte) (number uint16, isNew bool, err error) {
	number = m.origins[sender][string(value)]
	if number == 0 {
		name := plainWord(value)
		err = m.add(originEntry, sender, name)
		number = m.origins[sender][name]
	}
	older := m.olderOrigins[sender]
	return number, older > 0 && int(number) > older, err
}

func (m *Memory) addRoots(name string) {
	for i, c := range name {
		if c == ' ' {
			m.roots[name[:i]] = true
		}
	}
}

// entryMax is the length of the longest string in a dictionary.
const entryMax = 256

func (m *Memory) add(parts ...string) error {
	entry := fixrecord.Entry(parts...)
	if m.held[entry] {
		return nil
	}
	if err := m.store(entry); err != nil {
		return fmt.Errorf("the stream cannot remember %q: %w", entry, err)
	}
	m.held[entry] = m.learn(parts)
	m.unconfirmed = append(m.unconfirmed, entry)
	return nil
}

// KeepDoubts adds the new doubts of the Memory that m replaces. A second reading of a file would not find them all.
func (m *Memory) KeepDoubts(replaced *Memory) error {
	for _, entry := range replaced.unconfirmed {
		parts := fixrecord.EntryParts(entry)
		if parts[0] != fixrecord.DoubtEntry && parts[0] != fixrecord.UnconvertedEntry {
			continue
		}
		if err := m.add(parts...); err != nil {
			return err
		}
	}
	return nil
}

// Unconfirmed reports whether there are entries for Confirm.
func (m *Memory) Unconfirmed() bool { return len(m.unconfirmed) > 0 }

// Confirm reports whether the new entries hold among the texts that the stream has stored.
func (m *Memory) Confirm(texts []string) (bool, error) {
	stored, err := NewMemory(texts, false, nil)
	if err != nil {
		return false, err
	}
	for _, entry := range m.unconfirmed {
		if holds, found := stored.held[entry]; found && !holds {
			return false, nil
		}
	}
	m.unconfirmed = nil
	return true, nil
}

// habitsOf returns the given rules of a sender, with the remembered ones that they do not mention. Even with
// ErrOtherRules the result has the filters, which may exclude the sender.
func (m *Memory) habitsOf(sender string, rules *Rules) (*habits, error) {
	h := newHabits()
	h.sender, h.filters, h.sendsFills = sender, slices.Clone(rules.filters), m.sendsFills[sender]
	h.summaries = rules.flags["multileg"] != ""
	for _, line := range slices.Concat(rules.bySender[""], rules.bySender[sender]) {
		if err := h.apply(line); err != nil {
			return h, err
		}
	}
	if lines := h.identityLines(); m.reading == originalReading && len(lines) > 0 {
		return h, fmt.Errorf("%w: it began without remembered rules, so %q needs a new stream; "+
			"for this one, keep the flags of its earlier imports", ErrOtherRules, lines[0])
	}
	for subject, line := range rules.flags {
		h.noteIdentity(subject, line)
	}
	known, ok := m.senders[sender]
	if !ok {
		return h, nil
	}
	h.remembered = true
	given, complete := h.identityLines(), true
	for _, line := range known {
		if _, stated := h.identity[subjectOf(line)]; !stated && h.apply(line) != nil {
			complete = false // only a flag can do that
		}
	}
	if !complete || !slices.Equal(h.identityLines(), known) {
		return h, fmt.Errorf("%w: it has read %s with %s, and this import has %s; use the same --multileg, --map, "+
			"--set and --rules as before, or a new stream", ErrOtherRules, sender, listRules(known), listRules(given))
	}
	return h, nil
}

func listRules(lines []string) string {
	if len(lines) == 0 {
		return "the defaults"
	}
	return fmt.Sprintf("%q", lines)
}

// see takes note of a report that gives a record. A sender's rules can change until its first trade.
func (m *Memory) see(h *habits, r *Report) error {
	if m.reading == originalReading {
		return nil
	}
	if !m.marked {
		if err := m.add(readingEntry, fmt.Sprint(m.reading)); err != nil {
			return err
		}
	}
	if r.Kind != shapes.Execute {
		return nil
	}
	if !h.remembered {
		if err := m.add(append([]string{senderEntry, h.sender}, h.identityLines()...)...); err != nil {
			return err
		}
		h.remembered = true
	}
	if h.sendsFills || r.Flags&(fixrecord.Status|amendmentFlags) != 0 {
		return nil
	}
	h.sendsFills = true
	return m.add(fillsEntry, h.sender)
}
