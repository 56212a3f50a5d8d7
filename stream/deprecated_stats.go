package stream

import "encoding/json"

// UnmarshalJSON decodes Stats field by field, then sets the deprecated counters from
// SinceOpen. A struct that embeds Stats inherits this method, so to decode other fields
// alongside Stats, give it a named field.
func (st *Stats) UnmarshalJSON(b []byte) error {
	type fields Stats // without this method
	err := json.Unmarshal(b, (*fields)(st))
	st.copyCounters()
	return err
}

// copyCounters sets the deprecated counters, which shadow those of SinceOpen.
func (st *Stats) copyCounters() {
	c := st.SinceOpen
	st.Appends, st.Appended, st.Syncs, st.Waits = c.Appends, c.Appended, c.Syncs, c.Waits
	st.Rolls, st.Seals, st.SealErrors = c.Rolls, c.Seals, c.SealErrors
}
