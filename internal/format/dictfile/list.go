package dictfile

import (
	"encoding/json"
	"maps"
	"slices"
)

// A Source has consecutive entries of a field, which it may fetch on demand. It never changes, and is safe
// for concurrent use. A lookup that fails finds nothing, and Err reports the cause from then on.
type Source interface {
	Len() int
	Entry(index int) Entry
	Find(text string) (index int, ok bool)
	Load() error
	Err() error
}

// A RemoteSource is a Source in which a lookup may take a request to a server.
type RemoteSource interface {
	Source
	Remote()
}

// A List has the entries of a field. Codes start at 1. A nil *List is empty, for reading.
type List struct {
	sources []Source // the codes up to stored
	stored  int
	patches map[uint64]Entry // replace entries of the sources
	tail    []Entry          // the codes after stored
	codes   map[string]uint64
	weight  int64

	seen    int             // the length at the last call of Changes
	touched map[uint64]bool // codes up to seen whose entries have changed since
}

// NewList returns a list that starts with the entries of s.
func NewList(s Source) *List { return &List{sources: []Source{s}, stored: s.Len(), seen: s.Len()} }

// Wrap replaces each source by the result of f, which has the same entries.
func (l *List) Wrap(f func(Source) Source) {
	for i := 0; l != nil && i < len(l.sources); i++ {
		l.sources[i] = f(l.sources[i])
	}
}

// Len returns the highest code.
func (l *List) Len() int {
	if l == nil {
		return 0
	}
	return l.stored + len(l.tail)
}

// Entry returns the entry of a code from 1 to Len.
func (l *List) Entry(code uint64) Entry {
	if code > uint64(l.stored) {
		return l.tail[code-uint64(l.stored)-1]
	}
	if e, ok := l.patches[code]; ok {
		return e
	}
	i, sources := int(code-1), l.sources
	for ; i >= sources[0].Len(); sources = sources[1:] {
		i -= sources[0].Len()
	}
	return sources[0].Entry(i)
}

// InMemory returns all entries if the list has no sources, and otherwise nil. Do not change them.
func (l *List) InMemory() []Entry {
	if l == nil || l.stored > 0 {
		return nil
	}
	return l.tail
}

// Entries returns a copy of the entries after a code.
func (l *List) Entries(after int) []Entry {
	list := make([]Entry, l.Len()-after)
	for i := range list {
		list[i] = l.Entry(uint64(after + i + 1))
	}
	return list
}

// Find returns the code of a string, compared byte by byte, or 0.
func (l *List) Find(text string) uint64 {
	if l == nil {
		return 0
	}
	if code, ok := l.codes[text]; ok {
		return code
	}
	before := 0
	for _, s := range l.sources {
		if i, ok := s.Find(text); ok {
			return uint64(before + i + 1)
		}
		before += s.Len()
	}
	return 0
}

// Add gives the next code to an entry whose string is not in the list.
func (l *List) Add(e Entry) uint64 {
	if l.codes == nil {
		l.codes = map[string]uint64{}
	}
	l.tail = append(l.tail, e)
	l.codes[e.Text] = uint64(l.Len())
	l.weight += Weight(e)
	return uint64(l.Len())
}

// Set replaces the scales and the tick of a code. e has the code's string.
func (l *List) Set(code uint64, e Entry) {
	l.weight += Weight(e) - Weight(l.Entry(code))
	if code > uint64(l.stored) {
		l.tail[code-uint64(l.stored)-1] = e
	} else {
		put(&l.patches, code, e)
	}
	if code <= uint64(l.seen) {
		put(&l.touched, code, true)
	}
}

func put[V any](m *map[uint64]V, code uint64, v V) {
	if *m == nil {
		*m = map[uint64]V{}
	}
	(*m)[code] = v
}

// Truncate removes the codes above n, which must not have been saved.
func (l *List) Truncate(n int) {
	for _, e := range l.tail[n-l.stored:] {
		delete(l.codes, e.Text)
		l.weight -= Weight(e)
	}
	l.tail, l.seen = l.tail[:n-l.stored], min(l.seen, n)
}

// Changes returns the codes that were added or set since the last call, in ascending order.
func (l *List) Changes() []uint64 {
	if l == nil {
		return nil
	}
	codes := slices.Sorted(maps.Keys(l.touched))
	for l.touched = nil; l.seen < l.Len(); l.seen++ {
		codes = append(codes, uint64(l.seen+1))
	}
	return codes
}

// ForgetChanges makes Changes start from here.
func (l *List) ForgetChanges() {
	if l != nil {
		l.seen, l.touched = l.Len(), nil
	}
}

// Clone returns a copy without Changes.
func (l *List) Clone() *List {
	return &List{sources: slices.Clone(l.sources), stored: l.stored, patches: maps.Clone(l.patches),
		tail: slices.Clone(l.tail), codes: maps.Clone(l.codes), weight: l.weight, seen: l.Len()}
}

// Err returns the reason why a lookup has failed, if one has.
func (l *List) Err() error {
	for i := 0; l != nil && i < len(l.sources); i++ {
		if err := l.sources[i].Err(); err != nil {
			return err
		}
	}
	return nil
}

func (l *List) load() error {
	for _, s := range l.sources {
		if err := s.Load(); err != nil {
			return err
		}
	}
	return nil
}

// Weight returns the sum of the weights of the entries.
func (l *List) Weight() int64 { return l.weight }

// Weight returns the number of bytes that an entry adds to a list in the JSON format, version 1.
func Weight(e Entry) int64 {
	const member = len(",\n        ")
	n := len(",\n      {\n        \"text\": \n      }") + quotedLen(e.Text)
	if e.PxScale > 0 {
		n += member + len(`"px_scale": `) + digits(e.PxScale)
	}
	if e.QtyScale > 0 {
		n += member + len(`"qty_scale": `) + digits(e.QtyScale)
	}
	if e.Tick != "" {
		n += member + len(`"tick": `) + quotedLen(e.Tick)
	}
	return int64(n)
}

func digits(n uint8) int {
	count := 1
	for ; n > 9; n /= 10 {
		count++
	}
	return count
}

func quotedLen(s string) int {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			b, _ := json.Marshal(s) // a string cannot fail
			return len(b)
		}
	}
	return len(s) + 2
}
