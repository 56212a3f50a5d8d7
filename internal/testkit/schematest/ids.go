package schematest

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
)

// idPieces make texts that some format would quote, escape, trim or take for a number.
var idPieces = []string{"0", "0001", "A", "z", " ", ",", ";", `"`, "'", "=1+1", "-", "@", `\`, "é", "訂", "😀",
	"(code 7)", "null", "<b>", "ts", "1.23457E+11", "ORD-20261012"}

// WithIDs returns a schema whose fields 0, 2 and 3 are IDs, counting declared fields.
func WithIDs(t testing.TB) *schema.Schema {
	t.Helper()
	s, err := schema.New(schema.Microsecond,
		schema.Field{Name: "id", Kind: schema.UUID}, schema.Field{Name: "qty", Kind: schema.U8},
		schema.Field{Name: "client_order_id", Kind: schema.Char24}, schema.Field{Name: "sym", Kind: schema.Char8})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// RandomIDs returns n records of s that are numbered from 0, and the texts of their IDs by field. No ID is "".
// It does not use the conversions of package schema.
func RandomIDs(s *schema.Schema, seed uint64, n int) (rows []byte, texts map[string][]string) {
	r := rand.New(rand.NewPCG(seed, 0))
	rows, texts = make([]byte, n*s.Width()), map[string][]string{}
	members := s.Members()
	for i := range n {
		rec := rows[i*s.Width():]
		binary.LittleEndian.PutUint64(rec, uint64(i))
		schema.PutTime(rec, 1_790_000_000_000_000+int64(i))
		for _, m := range members {
			if m.Kind.IsID() {
				texts[m.Name] = append(texts[m.Name], randomID(r, m.Kind, m.Bytes(rec)))
			}
		}
	}
	return rows, texts
}

func randomID(r *rand.Rand, kind schema.Kind, dst []byte) (text string) {
	if r.IntN(5) == 0 {
		return ""
	}
	if kind == schema.UUID {
		binary.BigEndian.PutUint64(dst, r.Uint64())
		binary.BigEndian.PutUint64(dst[8:], r.Uint64())
		return fmt.Sprintf("%x-%x-%x-%x-%x", dst[:4], dst[4:6], dst[6:8], dst[8:10], dst[10:])
	}
	for range 1 + r.IntN(len(dst)/2) {
		if piece := idPieces[r.IntN(len(idPieces))]; len(text)+len(piece) <= len(dst) {
			text += piece
		}
	}
	copy(dst, text)
	return text
}
