package proof

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// idValue returns what check.py shows for an ID.
func idValue(m schema.Member, row []byte) any {
	if text := m.AppendID(nil, m.Bytes(row)); len(text) > 0 {
		return string(text)
	}
	return nil
}

// The strings of a field that follows IDs are counted at its column, not at its place among the fields.
func TestIDs(t *testing.T) {
	longtest.SlowSequential(t)
	const records = 12
	dir, o, wide := t.TempDir(), evidence.Options{Keys: []evidence.Key{venue}}, schematest.Widest()
	s := must(stream.Create(dir, stream.Options{Schema: wide, Capacity: 8, Evidence: evidence.Serve(o)}))
	defer func() { check(s.Close()) }()
	buy := must(must(dictionary.Of(s)).Learn(dir, "side", "buy"))
	rows := schematest.IDRows(wide, rand.New(rand.NewPCG(49, 0)), 0, records)
	ref, _ := wide.Member("client_order_id")
	side, _ := wide.Member("side")
	copy(ref.Bytes(rows), "\x00\xff\né")
	check(wide.PutUint(rows, side.Index, buy))
	_, _, err := s.Append(rows)
	check(err)
	c := must(evidence.Enable(t.Context(), s, o))
	var trials []trial
	for seq := range stream.Seq(records) {
		p := must(evidence.Of(s).Prove(t.Context(), seq, c))
		trials = append(trials, trial{fmt.Sprint(seq), p.Encode(), venue, true})
	}
	stripped := must(evidence.ParseProof(trials[0].proof))
	stripped.Entries = stripped.Entries[:2]
	compare(t, append(trials, trial{"without its string", stripped.Encode(), venue, false}))
}
