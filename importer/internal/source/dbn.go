package source

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
)

// DBN, versions 1 to 3, little-endian. A file begins with
//
//	0  3  "DBN"
//	3  1  version
//	4  4  length of the metadata after these eight bytes
//
// and the metadata with
//
//	 0  16  dataset
//	16   2  schema: 0 is mbo, 4 is trades, 65535 mixed
//	18  24  start, end, limit
//	42   8  number of records; version 1 only, what follows moves up without it
//	50   1  type of the symbols asked for
//	51   1  type of the symbols in the records: 0 is instrument_id
//	52   1  whether each record has the time of sending after it
//	53   2  bytes a symbol has, from version 2 on; 22 in version 1
//
// up to byte 100. Then come the length of a schema definition, which is 0, three
// lists of symbols, and the list of which instrument_id means which symbol.
const (
	dbnFixed     = 100
	dbnMetaMax   = 256 << 20 // bytes; far above what any file has
	dbnMapType   = 0x16
	dbnSymbolV1  = 22
	dbnTradeSize = 48
	dbnOrderSize = 56
	dbnTradeType = 0x00
	dbnOrderType = 0xa0
	dbnNoPrice   = math.MaxInt64
	dbnNoTime    = math.MaxUint64
)

// dbnColumns are the cells of a record, those of both types together.
var dbnColumns = []string{"ts_recv", "ts_event", "publisher_id", "instrument_id", "symbol",
	"order_id", "price", "size",
	"flags", "channel_id", "action", "side", "depth", "ts_in_delta", "sequence"}

// A dbnTable reads the records of one type; others, such as definitions and
// heartbeats, are passed over.
type dbnTable struct {
	r       *bufio.Reader
	kind    byte
	extra   int // bytes after each record that aren't part of it
	symbols dbnSymbols
	rec     [1024]byte
	n       int
	passed  uint64 // records of other types
	cells   []string
	revised bool // a record differs from the one that earlier releases made
}

func newDBN(r io.Reader, kind byte) (*dbnTable, error) {
	t := &dbnTable{r: bufio.NewReaderSize(r, 256<<10), kind: kind, cells: make([]string, len(dbnColumns))}
	var head [8]byte
	if _, err := io.ReadFull(t.r, head[:]); err != nil || string(head[:3]) != "DBN" {
		return nil, errors.New("not a DBN file: it does not begin with DBN")
	}
	version, size := head[3], binary.LittleEndian.Uint32(head[4:])
	if version < 1 || version > 3 {
		return nil, fmt.Errorf("DBN of version %d: 1 to 3 are known", version)
	}
	if size > dbnMetaMax {
		return nil, fmt.Errorf("DBN whose metadata has %d bytes; the limit is %d MiB", size, dbnMetaMax>>20)
	}
	if size < dbnFixed {
		return nil, fmt.Errorf("DBN whose metadata has %d bytes", size)
	}
	if err := t.metadata(&dbnCursor{r: t.r, left: int(size)}, version); err != nil {
		return nil, fmt.Errorf("DBN metadata: %w", err)
	}
	return t, nil
}

func (t *dbnTable) columns() []string { return dbnColumns }
func (t *dbnTable) row() int          { return t.n }
func (t *dbnTable) ready() bool       { return t.r.Buffered() >= len(t.rec) }
func (t *dbnTable) text() []byte      { return nil }

// reviseFingerprint marks, after the last record, a DBN file whose records differ from those that earlier
// releases made. An import of such a release is then refused instead of resumed.
func (r *Reader) reviseFingerprint() {
	if t, ok := r.table.(*dbnTable); ok && t.revised {
		r.Fingerprint += " dbn=2"
	}
}

func (t *dbnTable) next() ([]string, error) {
	for {
		words, err := t.r.ReadByte()
		if err != nil {
			return nil, err
		}
		t.n++
		size := 4 * int(words)
		if size < 16 {
			return nil, fmt.Errorf("record %d: %d bytes are too few for its head", t.n, size)
		}
		t.rec[0] = words
		if next, _ := t.r.Peek(2); words == 'D' && string(next) == "BN" {
			return nil, fmt.Errorf("record %d: a second DBN file begins here; import each as a file of its own", t.n)
		}
		if _, err := io.ReadFull(t.r, t.rec[1:size]); err != nil {
			return nil, fmt.Errorf("record %d: %w", t.n, io.ErrUnexpectedEOF)
		}
		if t.rec[1] == dbnMapType {
			if err := t.symbols.update(t.rec[:size-t.extra]); err != nil {
				return nil, fmt.Errorf("record %d: %w", t.n, err)
			}
		}
		if t.rec[1] != t.kind {
			t.passed++
			continue
		}
		want := dbnTradeSize
		if t.kind == dbnOrderType {
			want = dbnOrderSize
		}
		if size != want+t.extra {
			return nil, fmt.Errorf("record %d: %d bytes, and its type has %d", t.n, size, want+t.extra)
		}
		t.fill(t.rec[:want])
		return t.cells, nil
	}
}

// fill makes texts of a record's values.
//
//	      head   0 length u8 · 1 type u8 · 2 publisher u16 · 4 instrument u32 · 8 ts_event u64
//	trade 48 B  16 price i64 · 24 size u32 · 28 action · 29 side · 30 flags u8 · 31 depth u8 · 32 ts_recv u64 · 40 ts_in_delta i32 · 44 sequence u32
//	mbo   56 B  16 order_id u64 · 24 price i64 · 32 size u32 · 36 flags u8 · 37 channel u8 · 38 action · 39 side · 40 ts_recv u64 · 48 ts_in_delta i32 · 52 sequence u32
func (t *dbnTable) fill(b []byte) {
	le := binary.LittleEndian
	u := func(v uint64) string { return strconv.FormatUint(v, 10) }
	tail, price, size, act, side, flags := b[32:], le.Uint64(b[16:]), le.Uint32(b[24:]), b[28], b[29], b[30]
	order, channel, depth := uint64(0), "", u(uint64(b[31]))
	action := ""
	if t.kind == dbnOrderType {
		tail, price, size, act, side, flags = b[40:], le.Uint64(b[24:]), le.Uint32(b[32:]), b[38], b[39], b[36]
		order, channel, depth = le.Uint64(b[16:]), u(uint64(b[37])), ""
		if level, ok := dbnLevelOf(dbnUpdate{order, int64(price), size, dbnChar(act)}, side, flags); ok {
			order, price, size, action = level.order, uint64(level.price), level.size, level.action
			t.revised = true
		}
	}
	recv := le.Uint64(tail)
	id := le.Uint32(b[4:])
	symbol, revised := t.symbols.at(id, recv)
	t.revised = t.revised || revised
	t.cells = append(t.cells[:0], dbnTime(recv), dbnTime(le.Uint64(b[8:])),
		u(uint64(le.Uint16(b[2:]))), u(uint64(id)), symbol,
		u(order), dbnPrice(int64(price)), u(uint64(size)), u(uint64(flags)), channel,
		cmp.Or(action, dbnChar(act)), dbnChar(side), depth,
		strconv.FormatInt(int64(int32(le.Uint32(tail[8:]))), 10), u(uint64(le.Uint32(tail[12:]))))
}

func dbnChar(c byte) string { return string(rune(c)) }

// dbnTime is "" where there is none.
func dbnTime(ns uint64) string {
	if ns == dbnNoTime {
		return ""
	}
	return strconv.FormatUint(ns, 10)
}

// dbnPrice is "" where there is none.
func dbnPrice(v int64) string {
	if v == dbnNoPrice {
		return ""
	}
	return strconv.FormatInt(v, 10)
}
