// Package retention decides which sealed segments of a stream to drop.
//
//	week := retention.Policy{MaxAge: 7 * 24 * time.Hour}
//	dropped, err := s.Retain(week, false) // s is a *stream.Stream; true would be a dry run
//
// A segment is dropped whole or not at all, and the active segment is never dropped. So retention rewrites no data: the
// stream records the dropped range, and unlinks the file once no snapshot uses it.
//
// A policy is a pure function of the segments' metadata. This package opens no file and reads no clock. Its types are
// plain values, and safe for concurrent use.
//
// # The names that matter
//
//   - A [Policy] is a set of rules by time, sequence number, count, size or consumers. The zero value keeps everything.
//   - [Policy.Validate] returns [ErrPolicy] for an invalid rule.
//   - [Dropped] names a dropped range, and the rule that chose it.
//   - [example.com/ledger/stream.Stream.Retain] applies a policy once.
//   - [example.com/ledger/stream.Stream.SetRetention] stores a policy, which the writer then applies continuously.
//
// # Plumbing
//
// The engine calls [Policy.Select] with its [Segment] list and [Totals]. A program needs them only to try a policy
// without a stream.
package retention
