package segment

import (
	"example.com/ledger/schema"
)

// FromRecords is like FromRows, but the sequence numbers need not be consecutive, as after a filter. SeqAt reads each
// record's own number. The result is for printing and export: First, RowOf and conditions on seq do not apply to it.
func FromRecords(s *schema.Schema, rows []byte) Segment {
	seg := FromRows(s, 0, rows)
	seg.sparse = true
	return seg
}
