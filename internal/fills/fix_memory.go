package fills

import (
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
)

// A FIXMemory is what FIX imports have left for queries among the strings of the field session.
type FIXMemory struct {
	names    roles.Dictionary
	HasMarks bool // records may have fixrecord.Doubted
	Doubts   []StoredDoubt
	accepted map[[2]string]bool             // by cause and scope
	feeDays  map[string][]string            // by symbol: the days whose fees are in doubt
	Worths   map[string]map[string][]string // by symbol and part: the stated values
}

// A StoredDoubt is a fixrecord.DoubtEntry.
type StoredDoubt struct {
	Cause, Day    string
	symbol, other string
}

// ReadFIXMemory returns an empty memory for a stream that holds no executions.
func (s *Stream) ReadFIXMemory(names roles.Dictionary) *FIXMemory {
	m := &FIXMemory{names: names, accepted: map[[2]string]bool{}, feeDays: map[string][]string{},
		Worths: map[string]map[string][]string{}}
	if s.Form != roles.Executions {
		return m
	}
	for code := range uint64(names.Len("session")) {
		text, _ := names.Text("session", code+1)
		if parts := fixrecord.EntryParts(text); parts != nil {
			m.add(parts[0], parts[1:])
		}
	}
	m.Doubts = slices.DeleteFunc(m.Doubts, func(d StoredDoubt) bool {
		isReadAgain := fixrecord.HasKey(d.Cause) && m.accepts(d.Cause, d.other)
		return isReadAgain || m.accepts(d.Cause, d.symbol) || m.accepts(d.Cause, d.Day)
	})
	seen := map[StoredDoubt]bool{}
	m.Doubts = slices.DeleteFunc(m.Doubts, func(d StoredDoubt) bool {
		if fixrecord.HasKey(d.Cause) { // one message is enough for its symbol and day
			d.other = ""
		}
		isRepeated := seen[d]
		seen[d] = true
		return isRepeated
	})
	return m
}

func (m *FIXMemory) add(kind string, parts []string) {
	switch {
	case kind == fixrecord.MarksEntry:
		m.HasMarks = true
	case kind == fixrecord.DoubtEntry && len(parts) == 4:
		m.Doubts = append(m.Doubts, StoredDoubt{Cause: parts[0], symbol: parts[1], Day: parts[2], other: parts[3]})
	case kind == fixrecord.AcceptEntry && len(parts) == 2:
		m.accepted[[2]string(parts)] = true
	case kind == fixrecord.UnconvertedEntry && len(parts) == 2 && parts[1] != "":
		m.feeDays[parts[0]] = append(m.feeDays[parts[0]], parts[1])
	case kind == fixrecord.WorthEntry && len(parts) == 3:
		if m.Worths[parts[0]] == nil {
			m.Worths[parts[0]] = map[string][]string{}
		}
		m.Worths[parts[0]][parts[1]] = append(m.Worths[parts[0]][parts[1]], parts[2])
	}
}

// accepts reports whether a rule has settled the doubts of a cause for a day or a symbol.
func (m *FIXMemory) accepts(cause, scope string) bool {
	return m.accepted[[2]string{cause, ""}] || m.accepted[[2]string{cause, scope}]
}

// DoubtsFees reports whether the fees of a symbol are in doubt on a day, or with "" on any day.
func (m *FIXMemory) DoubtsFees(symbol, day string) bool {
	isOpen := func(doubted string) bool {
		return (day == "" || day == doubted) && !m.accepts(fixrecord.CauseFees, doubted)
	}
	return slices.ContainsFunc(m.feeDays[symbol], isOpen) && !m.accepts(fixrecord.CauseFees, symbol)
}
