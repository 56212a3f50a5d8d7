package query

import (
	"encoding/binary"
	"hash/crc32"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// tradingFields are the fields that books and positions find by their names.
var tradingFields = []string{
	"px", "qty", "order", "kind", "side", "sym", "prior", "client", "trade", "flags", "venue", "taker_acct", "maker_acct",
}

// FieldChanges lists the fields that books and positions find by name, and that a snapshot has gained or
// lost since version 1 of its schema, as in "+venue -flags". A saved state can be continued only while
// this stays the same, because the earlier records would now count differently.
func FieldChanges(v *stream.Snapshot) string { return FieldChangesIn(v.Versions(), v.Schema()) }

// FieldChangesIn is FieldChanges for one version of a history.
func FieldChangesIn(h *schema.History, s *schema.Schema) string {
	first := h.Version(1).Schema
	var changes []string
	for _, name := range tradingFields {
		had := hasField(first, name)
		switch has := hasField(s, name); {
		case has && !had:
			changes = append(changes, "+"+name)
		case had && !has:
			changes = append(changes, "-"+name)
		}
	}
	return strings.Join(changes, " ")
}

// ChecksumBefore returns a checksum of the record before next, or 0 if it cannot be read. Saved with
// a state, it reveals a rewound history where lineages do not, as in a downloaded copy. It covers the
// record as it is stored, so a change of the schema does not affect it.
func ChecksumBefore(v *stream.Snapshot, next stream.Seq) uint32 {
	if next == 0 || next > v.End() {
		return 0
	}
	for b, err := range v.Range(next-1, next) {
		if err != nil {
			return 0
		}
		g := b.Segment().Stored()
		rec, err := g.Record(nil, 0)
		if err != nil {
			return 0
		}
		var values []byte
		for id := colTime; id < g.Schema().NumFields(); id++ {
			values = binary.AppendVarint(values, storedBits(g.Schema(), rec, id))
		}
		return crc32.ChecksumIEEE(values)
	}
	return 0
}
