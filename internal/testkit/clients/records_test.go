//go:build unix

package clients

import (
	"fmt"
	"strconv"
	"strings"

	"example.com/ledger/schema"
)

// The schemas that an adapter must know.
const (
	orderSchema = "ns n:u64 id:char16 sym:u16:dict px:i64:2"
	// laterSchema is the second version of orderSchema.
	laterSchema = "ns n:u64 id:char16 symbol:u32:dict px:i64:2 reference_at_the_venue:uuid"
	tradeSchema = "ns trade:u64 sym:u16:dict venue:u16 px:i64:2 qty:i64 flags:u32"
	valueSchema = "us tiny:i8 octet:u8 small:i16 word:u16 medium:i32 lots:u32 large:i64 huge:u64 px:i64:2 " +
		"fine:u64:18 venue_ts:i64 id:char8 ref:uuid sym:u16:dict"
)

// gateway is the name of a producer in the form that all clients take.
const gateway = "6a7e3a7000000000000000000000000f"

// A record is the words of its values. It begins with seq if it was read, and otherwise with ts.
type record []string

func parseSchema(text string) *schema.Schema {
	words := strings.Fields(text)
	var fields []schema.Field
	for _, word := range words[1:] {
		fields = append(fields, must(schema.ParseField(strings.TrimSuffix(word, ":dict"))))
	}
	return must(schema.New(must(schema.ParseUnit(words[0])), fields...))
}

// order returns a record of orderSchema whose ts and n are n.
func order(n int, sym string) record {
	return record{strconv.Itoa(n), strconv.Itoa(n), fmt.Sprint("A-", n), sym, fmt.Sprintf("%d.25", n)}
}

// orders returns the orders from first up to end. Every 40th brings a new string.
func orders(first, end int) (all []record) {
	for n := first; n < end; n++ {
		all = append(all, order(n, fmt.Sprint("S", n/40)))
	}
	return all
}

// numbered returns records as they are read from a sequence number on.
func numbered(first int, records []record) (rows []record) {
	for i, r := range records {
		rows = append(rows, append(record{strconv.Itoa(first + i)}, r...))
	}
	return rows
}
