package importer

import (
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	ledgerparquet "example.com/ledger/parquet"
	"example.com/ledger/schema"
)

// A parquetFile is a file whose columns are read side by side. Fields of groups have the
// group's name before a point; lists, which have any number of values in a row, are left
// out.
type parquetFile struct {
	groups  []parquet.RowGroup
	columns []parquetColumn
	left    int64 // rows of the row group at hand
}

// A parquetColumn is one of them.
type parquetColumn struct {
	leaf   int // its number among all columns of the file
	text   func(parquet.Value) string
	bytes  bool // values are bytes, which live as long as their page
	values parquet.ColumnChunkValueReader
	block  []parquet.Value
}

func (t *columnarTable) openParquet(r io.Reader) error {
	f, err := t.copied(r)
	if err != nil {
		return err
	}
	p := &parquetFile{}
	t.free = append(t.free, p.close)
	t.read = p.next
	return p.open(t, f)
}

func (p *parquetFile) open(t *columnarTable, f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	file, err := parquet.OpenFile(f, info.Size(), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	t.stream, _ = file.Lookup(ledgerparquet.MetadataKey)
	p.groups = file.RowGroups()
	for _, path := range file.Schema().Columns() {
		leaf, _ := file.Schema().Lookup(path...)
		if leaf.MaxRepetitionLevel > 0 {
			continue
		}
		column, text := parquetCells(leaf.Node.Type())
		for i, part := range path {
			if i > 0 {
				column.name += "."
			}
			column.name += part
		}
		kind := leaf.Node.Type().Kind()
		t.fields = append(t.fields, column)
		p.columns = append(p.columns, parquetColumn{leaf: leaf.ColumnIndex, text: text,
			bytes: kind == parquet.ByteArray || kind == parquet.FixedLenByteArray,
			block: make([]parquet.Value, batchRows)})
	}
	p.useNanos(t)
	return nil
}

// next decodes the next rows.
func (p *parquetFile) next() (cells []func(int) string, rows int, err error) {
	for p.left == 0 {
		if err := p.close(); err != nil {
			return nil, 0, err
		}
		if len(p.groups) == 0 {
			return nil, 0, io.EOF
		}
		g := p.groups[0]
		p.groups, p.left = p.groups[1:], g.NumRows()
		chunks := g.ColumnChunks()
		for i := range p.columns {
			c := &p.columns[i]
			c.values = parquet.NewColumnChunkValueReader(chunks[c.leaf])
		}
	}
	rows = int(min(p.left, batchRows))
	for i := range p.columns {
		c := &p.columns[i]
		if err := c.read(c.block[:rows]); err != nil {
			return nil, 0, err
		}
		cells = append(cells, func(i int) string {
			if c.block[i].IsNull() {
				return ""
			}
			return c.text(c.block[i])
		})
	}
	p.left -= int64(rows)
	return cells, rows, nil
}

// read fills block with the next values.
func (c *parquetColumn) read(block []parquet.Value) error {
	for len(block) > 0 {
		n, err := c.values.ReadValues(block)
		for i := range n {
			if c.bytes {
				block[i] = block[i].Clone()
			}
		}
		block = block[n:]
		if len(block) > 0 && err != nil {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return fmt.Errorf("%w: %w", errDamaged, err)
		}
	}
	return nil
}

// close ends the reading of a row group.
func (p *parquetFile) close() error {
	var errs []error
	for i := range p.columns {
		if c := &p.columns[i]; c.values != nil {
			errs = append(errs, c.values.Close())
			c.values = nil
		}
	}
	return errors.Join(errs...)
}

// parquetCells says what a Parquet type is for us, and returns a function that writes its
// values as a file of text would have them.
func parquetCells(t parquet.Type) (c fileColumn, text func(parquet.Value) string) {
	c.kind = schema.I64
	if l := t.LogicalType(); l != nil {
		switch l := l.Value.(type) {
		case *format.DecimalType:
			c.scale = uint8(l.Scale)
			if l.Precision == unsignedDigits {
				c.kind = schema.U64
			}
			return c, func(v parquet.Value) string { return decimalText(unscaled(v), int(l.Scale)) }
		case *format.IntType:
			c.kind = kindOf(int(l.BitWidth), l.IsSigned)
			if !l.IsSigned {
				return c, func(v parquet.Value) string { return strconv.FormatUint(unsigned(v), 10) }
			}
		case *format.TimestampType:
			per := perSecond(l.Unit)
			return c, func(v parquet.Value) string { return timeText(v.Int64(), per, l.IsAdjustedToUTC) }
		case *format.TimeType:
			per := perSecond(l.Unit)
			return c, func(v parquet.Value) string { return clockText(integer(v), per) }
		case *format.DateType:
			return c, func(v parquet.Value) string {
				return time.Unix(int64(v.Int32())*86400, 0).UTC().Format(time.DateOnly)
			}
		case *format.UUIDType:
			c.kind, c.text = schema.U32, true
			return c, func(v parquet.Value) string { return uuid.UUID(v.ByteArray()).String() }
		}
	}
	switch t.Kind() {
	case parquet.Boolean:
		return c, func(v parquet.Value) string { return strconv.FormatBool(v.Boolean()) }
	case parquet.Int32, parquet.Int64:
		if t.Kind() == parquet.Int32 && c.kind == schema.I64 {
			c.kind = schema.I32
		}
		return c, func(v parquet.Value) string { return strconv.FormatInt(integer(v), 10) }
	case parquet.Int96: // a time of old writers: nanoseconds of a Julian day
		return c, func(v parquet.Value) string {
			i := v.Int96()
			ns := int64(uint64(i[1])<<32 | uint64(i[0]))
			return timeText((int64(i[2])-julian1970)*86400e9+ns, 1e9, false)
		}
	case parquet.Float:
		c.floating = true
		return c, func(v parquet.Value) string { return strconv.FormatFloat(float64(v.Float()), 'f', -1, 32) }
	case parquet.Double:
		c.floating = true
		return c, func(v parquet.Value) string { return strconv.FormatFloat(v.Double(), 'f', -1, 64) }
	}
	c.kind, c.text = schema.U32, true
	return c, func(v parquet.Value) string { return string(v.ByteArray()) }
}

// julian1970 is the number of 1970-01-01 among Julian days.
const julian1970 = 2440588

func kindOf(bits int, signed bool) schema.Kind {
	k := map[int]schema.Kind{8: schema.U8, 16: schema.U16, 32: schema.U32}[bits]
	if k == 0 {
		k = schema.U64
	}
	if signed {
		k--
	}
	return k
}

func integer(v parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func unsigned(v parquet.Value) uint64 {
	if v.Kind() == parquet.Int32 {
		return uint64(v.Uint32())
	}
	return v.Uint64()
}

// unscaled returns a decimal's digits: an integer, or bytes in two's complement.
func unscaled(v parquet.Value) *big.Int {
	if k := v.Kind(); k == parquet.Int32 || k == parquet.Int64 {
		return big.NewInt(integer(v))
	}
	b := v.ByteArray()
	x := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0]&0x80 != 0 {
		x.Sub(x, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return x
}

func perSecond(u format.TimeUnit) int64 {
	switch u.Value.(type) {
	case *format.MilliSeconds:
		return 1e3
	case *format.MicroSeconds:
		return 1e6
	}
	return 1e9
}

// clockText writes a time of day of which per make a second.
func clockText(v, per int64) string {
	return time.Unix(v/per, v%per*(int64(time.Second)/per)).UTC().Format("15:04:05.999999999")
}
