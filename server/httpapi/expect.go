package httpapi

import (
	"encoding/hex"
	"fmt"
	"strings"

	"example.com/ledger/stream"
)

// Request headers that state which stream a client was written for. HTTP has no handle that could.
var (
	headerStream = param{"Ledger-Stream", "string", "refuse the request unless the stream has this ID"}
	headerSchema = param{"Ledger-Schema", "string",
		"append only if the stream has this time unit and these fields, as in: ns px:i32:2 qty:i32"}
)

// expectedStream returns the stream ID that the request requires, or zero for any.
func (c *call) expectedStream() (id [16]byte, err error) {
	text := c.r.Header.Get(headerStream.name)
	if len(c.r.Header.Values(headerStream.name)) == 0 {
		return id, nil
	}
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(b) != len(id) || [16]byte(b) == id {
		return id, badRequest("%s: %.80q is not a stream ID of 32 hex digits", headerStream.name, text)
	}
	return [16]byte(b), nil
}

// checkSchema compares the stream's schema with the one that the request requires, if any.
func (c *call) checkSchema() error {
	want := strings.Join(strings.Fields(c.r.Header.Get(headerSchema.name)), " ")
	if want == "" && len(c.r.Header.Values(headerSchema.name)) > 0 {
		return badRequest("%s is empty", headerSchema.name)
	}
	if want != "" && want != c.stream.Schema().String() {
		return fmt.Errorf("%w: %s has schema %q, expected %q", stream.ErrSchemaMismatch, c.name,
			c.stream.Schema(), shorten(want))
	}
	return nil
}
