package httpapi

import (
	"encoding/hex"
	"strings"
)

// Request headers that state which stream a client was written for. HTTP has no handle that could.
var (
	headerStream = param{"Ledger-Stream", "string", "refuse the request unless the stream has this ID"}
	headerSchema = param{"Ledger-Schema", "string",
		"the body's version of the schema, as in: ns px:i32:2 qty:i32; record bytes have version 1 without it"}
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
