package replay

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// retryPause is the time between attempts to learn whether a batch was appended.
const retryPause = 50 * time.Millisecond

// An output is the output stream. It compares the records that it already has, and appends the others.
type output struct {
	*store.Stream
	log        *slog.Logger
	appendTime bool       // the stream is known to set ts, so ts is not compared
	next       stream.Seq // the number of the next output that the state makes
	end        stream.Seq // the outputs below are stored
	warned     bool       // of outputs that are gone
	appended   bool       // this run has stored an output

	// overtaken, if not nil, returns nil if records that another instance has appended are to be compared.
	overtaken func(context.Context) error

	members []schema.Member
	added   map[string]*addedField
}

// An addedField was added to the schema after the stream's creation. A record has its default if it is older than
// the field, or comes from a program that does not know the field, so that value says nothing about the program.
type addedField struct {
	unset  []byte
	warned bool
}

func addedFields(s *store.Stream) map[string]*addedField {
	h, added := s.Versions(), map[string]*addedField{}
	for _, m := range s.Schema().Members() {
		if _, original := h.Member(h.Version(1).Stored, m.Name); original {
			continue
		}
		value, _ := h.Default(m.Name)
		unset := make([]byte, m.Kind.Size())
		copy(unset, le.AppendUint64(nil, uint64(value))) // that of an ID is 0
		added[m.Name] = &addedField{unset: unset}
	}
	return added
}

// openOutput finds the end of a stream. With writes, it also becomes its writer.
func openOutput(ctx context.Context, s *store.Stream, log *slog.Logger, writes bool) (*output, error) {
	if writes {
		// Sync reaches the writer, which first recovers the stream. Until then the end is not certain.
		if err := s.Sync(ctx); err != nil {
			return nil, fmt.Errorf("replay: %s: %w", s.Name(), err)
		}
	}
	span, err := firstSpan(ctx, s, store.ScanRequest{})
	return &output{Stream: s, log: log, next: span.End, end: span.End, members: s.Schema().Members(),
		added: addedFields(s)}, err
}

// check fails with stream.ErrRewound if the stream has lost outputs below p.
func (o *output) check(ctx context.Context, p stream.Position) error {
	if p.Stream == o.ID() && p.Seq > o.end {
		return fmt.Errorf("%s: %w", o.Name(), &stream.RewoundError{From: p.Seq, To: o.end})
	}
	return checkHistory(ctx, o.Stream, p, "output")
}

// durable makes the outputs so far survive a power loss, and returns the position after them.
func (o *output) durable(ctx context.Context) (stream.Position, error) {
	if err := o.Sync(ctx); err != nil {
		return stream.Position{}, err
	}
	return o.position(ctx, o.next)
}

// position returns the position after the outputs below end. It fails with stream.ErrRewound if some are missing.
func (o *output) position(ctx context.Context, end stream.Seq) (stream.Position, error) {
	span, err := firstSpan(ctx, o.Stream, store.ScanRequest{From: &end, To: &end})
	if err == nil && span.End < end { // this node may only be behind
		err = checkPosition(ctx, o.Stream, span.Next)
	}
	return span.Next, err
}

// write takes the next outputs, in row format.
func (o *output) write(ctx context.Context, all codeguard.Rows) error {
	rows, width := all.Bytes, o.Schema().Width()
	for len(rows) > 0 {
		n, do := min(len(rows)/width, o.BatchMax()), o.append
		if o.next < o.end {
			n, do = int(min(stream.Seq(len(rows)/width), o.end-o.next)), o.compare
		}
		err := do(ctx, codeguard.Rows{Bytes: rows[:n*width], Guard: all.Guard})
		if o.overtaken != nil && errors.Is(err, stream.ErrSeqMismatch) {
			if err = o.acceptStored(ctx, stream.Seq(n), err); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		rows = rows[n*width:]
		o.next += stream.Seq(n)
		o.end = max(o.end, o.next)
	}
	return nil
}

// acceptStored counts up to n more records as stored, or returns mismatch. An instance that froze may append once more
// after it has lost its turn, and that must not end its successor.
func (o *output) acceptStored(ctx context.Context, n stream.Seq, mismatch error) error {
	if err := o.overtaken(ctx); err != nil {
		return err
	}
	span, err := firstSpan(ctx, o.Stream, store.ScanRequest{})
	if err != nil || span.End <= o.next {
		return cmp.Or(err, mismatch)
	}
	o.end = min(span.End, o.next+n) // the inputs of later ones may not have been seen yet
	return nil
}

// append stores one batch. Its expected number makes it safe to send again when the answer is lost.
func (o *output) append(ctx context.Context, rows codeguard.Rows) error {
	for uncertain := false; ; uncertain = true {
		_, err := o.AppendGuarded(ctx, rows, stream.AppendOptions{At: new(o.next)})
		switch {
		case err == nil:
			o.appended = true
			return nil
		case errors.Is(err, store.ErrFateUnknown):
			if wait.Sleep(ctx, retryPause) == nil {
				continue
			}
		case errors.Is(err, stream.ErrSeqMismatch) && uncertain:
			return o.compare(ctx, rows)
		case errors.Is(err, stream.ErrSeqMismatch):
			err = fmt.Errorf("another instance or program has appended, or the stream has lost records: %w", err)
		}
		return fmt.Errorf("replay: append to %s at record %d: %w", o.Name(), o.next, err)
	}
}

// compare checks outputs against the stored ones, except those that retention or compaction has removed.
func (o *output) compare(ctx context.Context, made codeguard.Rows) error {
	rows, width := made.Bytes, o.Schema().Width()
	end := o.next + stream.Seq(len(rows)/width)
	if _, err := o.position(ctx, end); err != nil { // a scan would silently stop at the end of a node that is behind
		return err
	}
	var stored []byte
	for records, err := range o.Scan(ctx, store.ScanRequest{From: &o.next, To: &end, OnNote: noNotes}) {
		if err == nil {
			stored, err = records.AppendRows(stored[:0])
		}
		if removedOnPurpose(err) {
			o.warnOnce(err)
			continue
		}
		if err != nil {
			return fmt.Errorf("replay: read %s: %w", o.Name(), err)
		}
		for i, at := range records.At {
			seq := stream.Seq(records.Segment.SeqAt(int(at)))
			made := rows[int(seq-o.next)*width:][:width]
			if err := o.compareRecord(ctx, seq, stored[i*width:][:width], made); err != nil {
				return err
			}
		}
	}
	return nil
}

// removedOnPurpose reports whether err is a gap from retention or compaction. Any other gap lacks outputs for good.
func removedOnPurpose(err error) bool {
	gap, ok := errors.AsType[*stream.DroppedError](err)
	if !ok {
		return false
	}
	kind := metafile.KindOf(gap.Reason)
	return kind == metafile.DropRetained || kind == metafile.DropExpired || kind == metafile.DropCompacted
}

func (o *output) warnOnce(gone error) {
	if !o.warned {
		o.log.Warn("replay: outputs that are gone are not compared", "stream", o.Name(), "error", gone)
	}
	o.warned = true
}

// compareRecord ignores what the stream sets: seq, padding, and with AppendTime ts.
func (o *output) compareRecord(ctx context.Context, seq stream.Seq, stored, made []byte) error {
	const offTS = 8
	if bytes.Equal(stored[offTS:], made[offTS:]) {
		return nil
	}
	const differs = "%w: record %d of %s has %s %v, and the replay makes %v"
	storedTS, madeTS := int64(le.Uint64(stored[offTS:])), int64(le.Uint64(made[offTS:]))
	if storedTS != madeTS && !o.appendTime {
		config, err := describe(ctx, o.Stream)
		if err != nil {
			return err
		}
		if !config.AppendTime {
			return fmt.Errorf(differs, ErrDiverged, seq, o.Name(), "ts", storedTS, madeTS)
		}
		o.appendTime = true
	}
	for _, m := range o.members {
		if bytes.Equal(m.Bytes(stored), m.Bytes(made)) {
			continue
		}
		added := o.added[m.Name]
		if added == nil || !bytes.Equal(m.Bytes(stored), added.unset) {
			return fmt.Errorf(differs, ErrDiverged, seq, o.Name(), m.Name, o.text(m, stored), o.text(m, made))
		}
		if !added.warned {
			o.log.Warn("replay: an added field is not compared where it has its default",
				"stream", o.Name(), "field", m.Name, "record", seq)
		}
		added.warned = true
	}
	return nil
}

func (o *output) text(m schema.Member, record []byte) string {
	if m.Kind.IsID() {
		return string(m.AppendID(nil, m.Bytes(record)))
	}
	return string(m.AppendValue(nil, o.Schema().Int(record, m.Index)))
}
