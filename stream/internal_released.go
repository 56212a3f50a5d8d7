package stream

import "example.com/ledger/internal/format/savedkeys"

// Ledger no longer calls these methods. They stay because a release has exported them.

// Deprecated: Use AppendFor.
func (internalAPI) AppendWith(s *Stream, recs []byte, o *AppendOptions) (first, end Seq, repeated bool, err error) {
	return s.appendWith(recs, o, true)
}

// Deprecated: Use AppendUnflushedFor.
func (internalAPI) AppendUnflushed(s *Stream, recs []byte, o *AppendOptions) (first, end Seq, again bool, err error) {
	return s.appendWith(recs, o, false)
}

// Deprecated: Use MissingKeys. unsavedEnd is always 0, because records that were dropped before a uniqueness check was
// declared no longer block any producer.
func (api internalAPI) KeyGaps(snap *Snapshot, fields string, from Seq) (_ savedkeys.Gaps, unsavedEnd Seq, _ error) {
	gaps, err := api.MissingKeys(snap, fields, from)
	return gaps, 0, err
}

// Deprecated: Use KeysAfterBucket.
func (api internalAPI) AfterBucket(snap *Snapshot, after int64) (from Seq, before int64) {
	return api.KeysAfterBucket(snap, "", after)
}
