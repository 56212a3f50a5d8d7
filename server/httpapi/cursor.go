package httpapi

import (
	"encoding/hex"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"

	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A cursor's text has one item per partition, joined by "_". In an event's ID an item is
// STREAM.LINEAGE.SEQ. For a page of records, .END.HASH follows, where HASH identifies the condition.
// LINEAGE is followed by ~SESSION if the position has one. On a compacted stream an item may end
// with -HORIZON.

// formatCursor returns the text of a page's cursor, or of an event's ID if hash is nil.
func formatCursor(cursor store.Cursor, hash *uint32) string {
	items := make([]string, len(cursor))
	for i, span := range cursor {
		history := fmt.Sprintf("%x", span.Next.Lineage)
		if span.Next.Session != 0 {
			history += fmt.Sprintf("~%x", span.Next.Session)
		}
		if items[i] = fmt.Sprintf("%x.%s.%d", span.Next.Stream, history, span.Next.Seq); hash != nil {
			items[i] += fmt.Sprintf(".%d.%x", span.End, *hash)
		}
		if span.Horizon != 0 {
			items[i] += fmt.Sprintf("-%d", span.Horizon)
		}
	}
	return strings.Join(items, "_")
}

// parseCursor is the inverse of formatCursor.
func parseCursor(text string) (cursor store.Cursor, hash *uint32, err error) {
	bad := badRequest("%.80q is no place in a stream that this API gave", text)
	for item := range strings.SplitSeq(text, "_") {
		item, suffix, compacted := strings.Cut(item, "-")
		horizon, err := strconv.ParseUint(suffix, 10, 64)
		if compacted && err != nil {
			return nil, nil, bad
		}
		parts := strings.Split(item, ".")
		id, err := hex.DecodeString(parts[0])
		if err != nil || len(id) != 16 || len(parts) != 3 && len(parts) != 5 || len(cursor) == partition.Max {
			return nil, nil, bad
		}
		var session uint64
		if lineage, hexSession, found := strings.Cut(parts[1], "~"); found {
			parts[1] = lineage
			if session, err = strconv.ParseUint(hexSession, 16, 64); err != nil {
				return nil, nil, bad
			}
		}
		var numbers [4]uint64
		for i, part := range parts[1:] {
			if numbers[i], err = strconv.ParseUint(part, []int{16, 10, 10, 16}[i], 64); err != nil {
				return nil, nil, bad
			}
		}
		if len(parts) == 5 {
			hash = new(uint32(numbers[3]))
		}
		next := stream.Position{Stream: [16]byte(id), Lineage: numbers[0], Seq: stream.Seq(numbers[1]), Session: session}
		cursor = append(cursor, store.Span{Next: next, End: stream.Seq(numbers[2]), Horizon: stream.Seq(horizon)})
	}
	return cursor, hash, nil
}

// conditionHash identifies a request's condition, however it is spelled. Clients keep cursors
// across upgrades, so the input of the hash must not change.
func (c *call) conditionHash(r store.ScanRequest) (*uint32, error) {
	var terms []query.Pred
	if r.Where != "" {
		condition := report.Condition{Where: r.Where, AllowUnknown: r.Follow, Versions: c.stream.Versions()}
		holds, _, err := condition.Bind(c.r.Context(), c.stream.Schema(), c.stream.DictionaryOnDemand)
		if err != nil {
			return nil, err
		}
		terms = append(terms, holds)
	}
	if r.Since != nil {
		terms = append(terms, query.Ge("ts", *r.Since))
	}
	if r.Until != nil {
		terms = append(terms, query.Lt("ts", *r.Until))
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(query.And(terms...).String())) // a hash never fails
	if r.Amendments == "apply" {
		_, _ = h.Write([]byte(r.Amendments))
	}
	if r.Reverse {
		_, _ = h.Write([]byte("reverse"))
	}
	return new(h.Sum32()), nil
}
