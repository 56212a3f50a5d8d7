package producer

// Ends returns the sequence number after each producer's newest batch, in no particular order.
func (t *Table) Ends() (ends []uint64) {
	for id := range t.by {
		if _, b, _ := t.Newest(id); b.Count > 0 {
			ends = append(ends, b.End())
		}
	}
	return ends
}
