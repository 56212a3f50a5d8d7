package source

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"
)

const (
	dbnMappingsMax = 192 << 20 // bytes of memory for the symbol table
	dbnPeriodsMax  = 4096      // mapping records of one instrument with different periods
)

// Sizes of a symbol mapping record without ts_out.
const (
	dbnMapSizeV1 = 80  // header 16, input symbol 22, output symbol 22, padding 4, start and end 16
	dbnMapSizeV2 = 176 // header 16, then twice a type 1 and a symbol 71, start and end 16
)

// dbnSymbols says which symbol an instrument id stands for.
type dbnSymbols struct {
	inverse     bool // the metadata maps ids to symbols
	instruments map[uint32]*dbnInstrument
	bytes       int
}

type dbnInstrument struct {
	intervals []dbnInterval // from the metadata
	mappings  []dbnMapping  // from records, the latest last
}

// A dbnMapping is a symbol during [start, end), in nanoseconds. "" is none.
type dbnMapping struct {
	start, end uint64
	symbol     string
}

// A dbnInterval is a symbol on the days [from, to), as yyyymmdd in UTC.
type dbnInterval struct {
	from, to uint32
	symbol   string
}

// instrument returns the entry of an id, and charges more bytes to the table.
func (s *dbnSymbols) instrument(id uint32, more int) (*dbnInstrument, error) {
	in := s.instruments[id]
	if in == nil {
		in = new(dbnInstrument)
		s.instruments[id] = in
		more += 72
	}
	if s.bytes += more; s.bytes > dbnMappingsMax {
		return nil, fmt.Errorf("the symbol mappings need more memory than the limit of %d MiB", dbnMappingsMax>>20)
	}
	return in, nil
}

func (s *dbnSymbols) addInterval(id uint32, interval dbnInterval) error {
	in, err := s.instrument(id, 24+len(interval.symbol))
	if err == nil {
		in.intervals = append(in.intervals, interval)
	}
	return err
}

// update applies a symbol mapping record.
func (s *dbnSymbols) update(rec []byte) error {
	var requested, symbol string
	outType := byte(0xff) // version 1 does not say
	switch len(rec) {
	case dbnMapSizeV1:
		requested, symbol = dbnText(rec[16:38]), dbnText(rec[38:60])
	case dbnMapSizeV2:
		requested, outType, symbol = dbnText(rec[17:88]), rec[88], dbnText(rec[89:160])
	default:
		return fmt.Errorf("a symbol mapping of %d bytes, and its type has %d or %d", len(rec),
			dbnMapSizeV1, dbnMapSizeV2)
	}
	id := binary.LittleEndian.Uint32(rec[4:])
	digits := strconv.FormatUint(uint64(id), 10)
	if symbol == digits && (outType == dbnInstrumentID || outType == 0xff) {
		if symbol = requested; symbol == digits { // the output is the id itself
			symbol = ""
		}
	}
	m := dbnMapping{binary.LittleEndian.Uint64(rec[len(rec)-16:]), binary.LittleEndian.Uint64(rec[len(rec)-8:]), symbol}
	if m.start == dbnNoTime {
		m.start = 0
	}
	if m.end <= m.start {
		m.end = dbnNoTime
	}
	in, err := s.instrument(id, 32+len(symbol))
	if err != nil {
		return err
	}
	in.mappings = append(slices.DeleteFunc(in.mappings, func(old dbnMapping) bool {
		covered := old.start >= m.start && old.end <= m.end
		if covered {
			s.bytes -= 32 + len(old.symbol)
		}
		return covered
	}), m)
	if len(in.mappings) > dbnPeriodsMax {
		return fmt.Errorf("instrument %d has more symbol mappings than the limit of %d", id, dbnPeriodsMax)
	}
	return nil
}

// onDay returns the symbol that the metadata gives at a time, or "".
func (in *dbnInstrument) onDay(ns uint64) string {
	y, m, d := time.Unix(int64(ns/1e9), 0).UTC().Date()
	day := uint32(y*10000 + int(m)*100 + d)
	for _, interval := range in.intervals {
		if day >= interval.from && day < interval.to {
			return interval.symbol
		}
	}
	return ""
}

// mapped returns the symbol of the latest mapping record whose period has a time. If there is none, it
// returns listed or, without that, the latest symbol: Databento's clients ignore the periods.
func (in *dbnInstrument) mapped(ns uint64, listed string) string {
	for _, m := range slices.Backward(in.mappings) {
		if ns >= m.start && ns < m.end {
			return cmp.Or(m.symbol, listed)
		}
	}
	if listed == "" && len(in.mappings) > 0 {
		return in.mappings[len(in.mappings)-1].symbol
	}
	return listed
}

// at returns the symbol of an instrument at a time. An id without one becomes its digits. revised
// reports whether earlier releases gave another answer.
func (s *dbnSymbols) at(id uint32, ns uint64) (symbol string, revised bool) {
	if in := s.instruments[id]; in != nil {
		listed := in.onDay(ns)
		if symbol = in.mapped(ns, listed); symbol != "" {
			return symbol, s.inverse || symbol != listed
		}
		revised = len(in.intervals) == 1 // they ignored the days of an only interval
	}
	return strconv.FormatUint(uint64(id), 10), revised
}
