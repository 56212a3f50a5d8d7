package importer

import (
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/arrow"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

func (t *columnarTable) openArrow(r io.Reader) error {
	f, err := t.copied(r)
	if err != nil {
		return err
	}
	a, err := ipc.NewFileReader(f)
	if err != nil {
		return err
	}
	t.free = append(t.free, a.Close)
	next := 0
	t.batches(a.Schema(), func() (apache.RecordBatch, error) {
		if next == a.NumRecords() {
			return nil, io.EOF
		}
		next++
		return a.RecordBatchAt(next - 1)
	})
	return nil
}

func (t *columnarTable) openStream(r io.Reader) error {
	a, err := ipc.NewReader(r)
	if err != nil {
		return err
	}
	t.free = append(t.free, func() error { a.Release(); return nil })
	t.batches(a.Schema(), func() (apache.RecordBatch, error) {
		if !a.Next() {
			if a.Err() != nil {
				return nil, a.Err()
			}
			return nil, io.EOF
		}
		b := a.RecordBatch()
		b.Retain()
		return b, nil
	})
	return nil
}

// openSegment reads a column file, which says itself what it holds.
func (t *columnarTable) openSegment(r io.Reader) error {
	f, err := os.CreateTemp("", "ledger-import-*.seg")
	if err != nil {
		return err
	}
	t.free = append(t.free, func() error { return os.Remove(f.Name()) })
	_, err = io.Copy(f, r)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	s, meta, err := segment.OpenSelf(f.Name())
	if err != nil {
		return err
	}
	g, err := s.Acquire()
	if err != nil {
		return err
	}
	t.free = append(t.free, func() error { s.Release(); s.Evict(); return nil })
	c, err := arrow.NewConverter(meta.Schema, arrow.Options{})
	if err != nil {
		return err
	}
	t.coded = true
	next := 0
	t.batches(c.Schema(), func() (apache.RecordBatch, error) {
		from := next
		if from == g.Len() {
			return nil, io.EOF
		}
		next = min(from+batchRows, g.Len())
		return c.Copy(g.Slice(from, next), nil)
	})
	return nil
}

// batches makes the table read record batches, each of which it releases.
func (t *columnarTable) batches(s *apache.Schema, next func() (apache.RecordBatch, error)) {
	for _, f := range s.Fields() {
		t.fields = append(t.fields, arrowColumn(f))
	}
	meta := s.Metadata()
	if i := meta.FindKey(arrow.MetadataKey); i >= 0 {
		t.stream = meta.Values()[i]
	}
	var batch apache.RecordBatch
	release := func() error {
		if batch != nil {
			batch.Release()
			batch = nil
		}
		return nil
	}
	t.free = append(t.free, release)
	t.read = func() (cells []func(int) string, rows int, err error) {
		_ = release()
		if batch, err = next(); err != nil {
			return nil, 0, err
		}
		for _, c := range batch.Columns() {
			cells = append(cells, arrowCells(c))
		}
		return cells, int(batch.NumRows()), nil
	}
}

// arrowColumn says what an Arrow type is for us.
func arrowColumn(f apache.Field) fileColumn {
	c := fileColumn{name: f.Name, kind: schema.I64}
	typ := f.Type
	if d, ok := typ.(*apache.DictionaryType); ok {
		typ = d.ValueType
	}
	id := typ.ID()
	c.floating = apache.IsFloating(id)
	if apache.IsBinaryLike(id) || apache.IsLargeBinaryLike(id) || id == apache.STRING_VIEW {
		c.kind, c.text = schema.U32, true
	}
	if d, ok := typ.(apache.DecimalType); ok {
		c.scale = uint8(d.GetScale())
		if d.GetPrecision() == unsignedDigits {
			c.kind = schema.U64
		}
	}
	if k, err := schema.ParseKind(strings.NewReplacer("uint", "u", "int", "i").Replace(typ.Name())); err == nil {
		c.kind = k
	}
	return c
}

// unsignedDigits is how many digits only the decimals of u64 have.
const unsignedDigits = 20

// arrowCells returns a function that writes a column's values as a file of text would
// have them; null is nothing.
func arrowCells(a apache.Array) func(int) string {
	f := plainCells(a)
	if a.NullN() == 0 {
		return f
	}
	return func(i int) string {
		if a.IsNull(i) {
			return ""
		}
		return f(i)
	}
}

func plainCells(a apache.Array) func(int) string {
	switch a := a.(type) {
	case *array.String:
		return a.Value
	case *array.LargeString:
		return a.Value
	case *array.Dictionary:
		value := arrowCells(a.Dictionary())
		return func(i int) string { return value(a.GetValueIndex(i)) }
	case *array.Uint64:
		return func(i int) string { return strconv.FormatUint(a.Value(i), 10) }
	case *array.Int64:
		return func(i int) string { return strconv.FormatInt(a.Value(i), 10) }
	case *array.Float64:
		return func(i int) string { return strconv.FormatFloat(a.Value(i), 'f', -1, 64) }
	case *array.Float32:
		return func(i int) string { return strconv.FormatFloat(float64(a.Value(i)), 'f', -1, 32) }
	case *array.Decimal128:
		scale := a.DataType().(apache.DecimalType).GetScale()
		return func(i int) string {
			v := a.Value(i)
			return decimalText(joinWords(v.HighBits(), v.LowBits()), int(scale))
		}
	case *array.Timestamp:
		t := a.DataType().(*apache.TimestampType)
		per := int64(time.Second / t.Unit.Multiplier())
		return func(i int) string { return timeText(int64(a.Value(i)), per, t.TimeZone != "") }
	}
	return a.ValueStr
}
