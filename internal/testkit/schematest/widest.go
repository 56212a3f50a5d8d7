package schematest

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"example.com/ledger/schema"
)

// LongName is a field name of the greatest length.
var LongName = strings.Repeat("account_", schema.LongNameMax/len("account_"))

// Parse returns the schema of fields such as "id:uuid px:i64:2". It panics if there is none.
func Parse(fields string) *schema.Schema {
	var all []schema.Field
	for text := range strings.FieldsSeq(fields) {
		f, err := schema.ParseField(text)
		if err != nil {
			panic(err)
		}
		all = append(all, f)
	}
	s, err := schema.New(schema.Nanosecond, all...)
	if err != nil {
		panic(err)
	}
	return s
}

// Widest returns a schema of schema.ColumnsMax columns with IDs, long names and padding. Its first field is the
// integer LongName.
func Widest() *schema.Schema {
	return Parse(LongName + ":u16 id:uuid client_order_id:char24 a:char64 b:char64 c:char64 d:char64 e:char64 " +
		"original_client_order_id:char64 g:char56 side:u8")
}

// IDRows returns n records from the sequence number first on, whose time is their number. Integers are below 100.
// IDs are text that packs well, random bytes or absent.
func IDRows(s *schema.Schema, rng *rand.Rand, first, n int) []byte {
	rows := make([]byte, n*s.Width())
	for i := range n {
		rec := rows[i*s.Width():][:s.Width()]
		schema.PutSeq(rec, uint64(first+i))
		schema.PutTime(rec, int64(first+i))
		for _, m := range s.Members() {
			value := m.Bytes(rec)
			switch {
			case !m.Kind.IsID():
				value[0] = byte(rng.IntN(100))
			case rng.IntN(8) == 0:
			case m.Kind == schema.UUID:
				for k := range value {
					value[k] = byte(rng.Uint32())
				}
			default:
				copy(value, fmt.Sprintf("%0*d", 1+rng.IntN(len(value)), rng.IntN(1e6)))
			}
		}
	}
	return rows
}
