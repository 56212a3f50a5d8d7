package tables

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	parquetgo "github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
)

// codeType returns the type that a field of that kind has in the records' files.
func codeType(k schema.Kind) (node parquetgo.Node, value func(code uint64) parquetgo.Value) {
	switch k {
	case schema.U64:
		const size = 9 // bytes of 20 digits
		return parquetgo.Decimal(0, columns.Digits(k), parquetgo.FixedLenByteArrayType(size)),
			func(code uint64) parquetgo.Value {
				return parquetgo.FixedLenByteArrayValue(binary.BigEndian.AppendUint64([]byte{0}, code))
			}
	case schema.U32, schema.I64:
		return parquetgo.Leaf(parquetgo.Int64Type),
			func(code uint64) parquetgo.Value { return parquetgo.Int64Value(int64(code)) }
	}
	return parquetgo.Leaf(parquetgo.Int32Type),
		func(code uint64) parquetgo.Value { return parquetgo.Int32Value(int32(code)) }
}

// encode returns the file with these names, sorted by code.
func (f NameFile) encode(names map[uint64]string) ([]byte, error) {
	node, value := codeType(f.Field.Kind)
	// A group sorts its columns by name, and Field.Name is a prefix of Column.
	s := parquetgo.NewSchema("names", parquetgo.Group{
		f.Field.Name: parquetgo.FieldID(node, 1), f.Column: parquetgo.FieldID(parquetgo.String(), 2)})
	var b bytes.Buffer
	w := parquetgo.NewWriter(&b, s, parquetgo.CreatedBy("ledger", "", ""), parquetgo.Compression(&parquetgo.Zstd))
	for _, code := range slices.Sorted(maps.Keys(names)) {
		row := parquetgo.Row{value(code).Level(0, 0, 0), parquetgo.ByteArrayValue([]byte(names[code])).Level(0, 0, 1)}
		if _, err := w.WriteRows([]parquetgo.Row{row}); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return b.Bytes(), err
}

// decode returns the names in Content, or nil if it is not a valid name file.
func (f NameFile) decode() (names map[uint64]string) {
	defer func() {
		if recover() != nil { // the library panics on some corrupt files
			names = nil
		}
	}()
	file, err := parquetgo.OpenFile(bytes.NewReader(f.Content), int64(len(f.Content)))
	if err != nil || len(file.Schema().Columns()) != 2 {
		return nil
	}
	node, _ := codeType(f.Field.Kind)
	code, hasCode := file.Schema().Lookup(f.Field.Name)
	if _, ok := file.Schema().Lookup(f.Column); !ok || !hasCode || code.Node.Type().Kind() != node.Type().Kind() {
		return nil // it is for another schema version
	}
	r := parquetgo.NewReader(file)
	defer r.Close()
	names, rows := make(map[uint64]string), make([]parquetgo.Row, 1)
	for range file.NumRows() {
		if n, _ := r.ReadRows(rows); n != 1 {
			return nil
		}
		code := rows[0][0].Uint64()
		if f.Field.Kind == schema.U64 {
			code = binary.BigEndian.Uint64(rows[0][0].ByteArray()[1:])
		}
		names[code] = string(rows[0][1].ByteArray())
	}
	return names
}
