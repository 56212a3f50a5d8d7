package state

// levelTerms adds Stream.Terms.
const levelTerms = 14

// noteTerm begins a session if the records from first on are the stream's first of this term. Nodes that have all
// returned to disk images elect a leader, so what they append then is never in a session that a reader has seen.
func (s *State) noteTerm(st *Stream, first uint64) {
	// Term is that of the previous entry, but each leader begins with an empty one.
	if s.Level >= levelTerms && st.Next > first && st.LastTerm != s.Term {
		st.Terms, st.LastTerm = st.Terms.BeginAt(first, s.Clock), s.Term
	}
}
