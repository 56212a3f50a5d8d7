package abi

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A symbolTable numbers strings for the life of the process. The host's rows hold these numbers, because a restore can
// give a dictionary's code to another string while the host still has it.
type symbolTable struct {
	order atomic.Uint32 // a numbering, which changes only while there is no text

	mu      sync.RWMutex
	texts   []string // by index
	numbers map[string]uint64
}

func newSymbolTable(n numbering) *symbolTable {
	t := &symbolTable{numbers: map[string]uint64{}}
	t.order.Store(uint32(n))
	return t
}

func (t *symbolTable) numbering() numbering { return numbering(t.order.Load()) }

// Programs copy a symbol from an order to a fill, so all fields of one size share a table. The tables' ranges do not
// overlap, so a symbol in a field of another size is refused and not misread.
var (
	byteSymbols  = newSymbolTable(from1)
	shortSymbols = newSymbolTable(from256)
	wideSymbols  = newSymbolTable(halvesOf16)
)

// keepApart precedes the first symbol of one byte. Until then no short symbol can be narrowed, so those are
// consecutive, as programs may expect.
func keepApart(bytes, shorts *symbolTable) {
	shorts.mu.Lock()
	defer shorts.mu.Unlock()
	if len(shorts.texts) == 0 {
		shorts.order.Store(uint32(halvesOf8))
	} else if shorts.numbering() == from256 {
		bytes.order.Store(uint32(downFrom127))
	}
}

// privateSymbols has the tables of symbols=private, which outlive their handles. Each is listed under its stream's ID,
// for another spelling of the location, and under its place, for a partition or a migrated copy.
var privateSymbols = struct {
	sync.Mutex
	tables map[privateKey]*symbolTable
}{tables: map[privateKey]*symbolTable{}}

type privateKey struct {
	id           [16]byte
	place, field string
}

func privateTable(location string, s *store.Stream, field string) *symbolTable {
	set, _, _ := strings.Cut(s.Name(), "@")
	field = s.Versions().Original(field)
	byID, byPlace := privateKey{id: s.ID(), field: field}, privateKey{place: location + "/" + set, field: field}
	privateSymbols.Lock()
	defer privateSymbols.Unlock()
	tables := privateSymbols.tables
	table := cmp.Or(tables[byPlace], tables[byID], newSymbolTable(from1))
	tables[byID], tables[byPlace] = table, table
	return table
}

// A symbolField is a field that holds dictionary codes in the stream, and symbols in the host.
type symbolField struct {
	schema.Member
	size  int
	last  uint64 // the highest symbol that fits
	table *symbolTable
}

func newSymbolField(m schema.Member) *symbolField {
	f := &symbolField{Member: m, size: m.Kind.Size(), table: wideSymbols}
	f.last = 1<<(8*min(f.size, 4)) - 1
	if m.Kind.Signed() {
		f.last = min(f.last, math.MaxUint64>>(65-8*f.size))
	}
	switch f.size {
	case 1:
		keepApart(byteSymbols, shortSymbols)
		f.table = byteSymbols
	case 2:
		f.table = shortSymbols
	}
	return f
}

// symbol returns the symbol of a string that is in its stored form.
func (f *symbolField) symbol(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	t := f.table
	t.mu.Lock()
	defer t.mu.Unlock()
	number, known := t.numbers[text]
	if !known {
		number = t.numbering().symbolAt(uint64(len(t.texts)))
	}
	if number > f.last {
		return 0, fmt.Errorf("%w: no symbol that fits %v is left for %.80q: widen the field, "+
			"or give it all its symbols with symbols=private", schema.ErrRange, f.Field, text)
	}
	if !known {
		text = strings.Clone(text)
		t.numbers[text] = number
		t.texts = append(t.texts, text)
	}
	return number, nil
}

// parse is symbol for the host's text.
func (f *symbolField) parse(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	composed, _ := dictionary.Composed(text)
	if err := dictstore.CheckText(composed); err != nil {
		return 0, fmt.Errorf("%w: %s: %w", schema.ErrRange, f.Name, err)
	}
	text, _ = dictionary.Composed(text)
	return f.symbol(text)
}

func (f *symbolField) text(symbol uint64) (string, error) {
	if symbol == 0 {
		return "", nil
	}
	t := f.table
	t.mu.RLock()
	defer t.mu.RUnlock()
	if index := t.numbering().indexOf(symbol); index < uint64(len(t.texts)) {
		return t.texts[index], nil
	}
	return "", fmt.Errorf("%w: %d is no symbol for %v: get one from ledger_symbol", schema.ErrRange, symbol, f.Field)
}

// load returns the little-endian integer of 1, 2, 4 or 8 bytes at the start of b.
func load(b []byte, size int) uint64 {
	switch size {
	case 2:
		return uint64(binary.LittleEndian.Uint16(b))
	case 4:
		return uint64(binary.LittleEndian.Uint32(b))
	case 1:
		return uint64(b[0])
	}
	return binary.LittleEndian.Uint64(b)
}

// put is the inverse of load.
func put(b []byte, size int, value uint64) {
	switch size {
	case 2:
		binary.LittleEndian.PutUint16(b, uint16(value))
	case 4:
		binary.LittleEndian.PutUint32(b, uint32(value))
	case 1:
		b[0] = byte(value)
	default:
		binary.LittleEndian.PutUint64(b, value)
	}
}
