package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var errUnread = errors.New("the message may hold a trade that is not counted")

// A liveBatch is one attempt to store some messages. It changes the History before the stream, so its handle is
// closed if it fails.
type liveBatch struct {
	*liveHandle
	messages []LiveMessage
	shared   bool // see Live
	result   LiveResult
	rejects  bytes.Buffer // written once the attempt has succeeded
	bad      error        // of the message at result.Done, if there is one
}

// A liveReport belongs to one record of a batch.
type liveReport struct {
	fix.Report
	message int
}

func (b *liveBatch) run(ctx context.Context) error {
	b.stored.ctx, b.reader.rejects = ctx, nil
	if b.im.o.Rejects != nil {
		b.reader.rejects = &b.rejects
	}
	b.rows, b.reports, b.reader.rejected = b.rows[:0], b.reports[:0], 0
	b.result.Done = len(b.messages)
	for i := 0; i < b.result.Done; i++ {
		if err := b.stopIfBad(i, b.decode(i)); err != nil {
			return err
		}
	}
	if err := b.im.commitStrings(ctx); err != nil {
		return err
	}
	if err := b.im.encoder.Commit(ctx, b.im, b.rows); err != nil {
		return err
	}
	for part := 0; part < len(b.parts) && b.shared; part++ {
		if err := b.catchUp(ctx, part, false); err != nil {
			return err
		}
	}
	if err := b.admit(); err != nil {
		return err
	}
	for part, rows := range b.admitted {
		for chunk := range slices.Chunk(rows, b.parts[part].BatchMax()*b.im.width) {
			if err := b.append(ctx, part, chunk); err != nil {
				return err
			}
		}
	}
	b.judge.history.Appended()
	b.result.Rejected = int(b.reader.rejected)
	return nil
}

// stopIfBad ends the batch before message i if err is about that message. It returns any other error.
func (b *liveBatch) stopIfBad(i int, err error) error {
	_, bad := errors.AsType[*RowError](err)
	_, unreadable := errors.AsType[*values.LookupError](err)
	if bad && !unreadable || errors.Is(err, fix.ErrOtherRules) || errors.Is(err, fix.ErrOtherMultileg) {
		b.result.Done, b.bad = i, err
		return nil
	}
	return err
}

// point makes message i the one that the reader reads and names in errors.
func (b *liveBatch) point(i int) {
	b.cursor.LiveMessage = &b.messages[i]
	b.reader.in.name = b.messages[i].Source
}

func (b *liveBatch) decode(i int) error {
	b.point(i)
	b.scanner.Reset(b.messages[i].Text, 1)
	m, err := b.scanner.Next()
	if errors.Is(err, io.EOF) {
		return b.reader.refuse(&RowError{Err: errNoFIX})
	}
	if wrong, ok := errors.AsType[*RowError](asRowError(err)); ok {
		return b.reader.refuse(wrong)
	}
	if err != nil {
		return err
	}
	var unread bool
	b.decoder.pending, unread = b.decoder.mapper.Reports(m)
	b.decoder.unreadable = false
	for len(b.decoder.pending) > 0 {
		good, err := b.reader.decodeStep(b.rec)
		if err != nil {
			return err
		}
		if good {
			b.rows = append(b.rows, b.rec...)
			b.reports = append(b.reports, liveReport{b.decoder.report, i})
		}
	}
	if unread || b.decoder.unreadable {
		return b.keep(i)
	}
	return nil
}

// keep sets aside a message that is not wrong, but may hold a trade that no record has.
func (b *liveBatch) keep(i int) error {
	if b.reader.rejects == nil {
		b.result.Unread = append(b.result.Unread, i)
		return nil
	}
	b.point(i)
	return b.reader.refuse(&RowError{Err: errUnread})
}

// admit sorts the records that the stream lacks by partition.
func (b *liveBatch) admit() error {
	for part := range b.admitted {
		b.admitted[part] = b.admitted[part][:0]
	}
	for i := 0; i < len(b.reports) && b.reports[i].message < b.result.Done; i++ {
		rec, r := b.rows[i*b.im.width:][:b.im.width], &b.reports[i]
		verdict, err := b.judge.history.Admit(rec, &r.Report)
		if err == nil && verdict == fix.First {
			part := b.route(rec)
			b.admitted[part] = append(b.admitted[part], rec...)
		}
		switch {
		case errors.Is(err, fix.ErrOtherValues):
			b.point(r.message)
			err = b.reader.refuseConflict(err)
		case err == nil && (verdict == fix.Uncounted || r.Unclear):
			err = b.keep(r.message)
		}
		if err := b.stopIfBad(r.message, err); err != nil {
			return err
		}
	}
	return nil
}

func (b *liveBatch) append(ctx context.Context, part int, rows []byte) error {
	for {
		end := b.ends[part]
		_, refusal := b.parts[part].AppendWith(b.im.encoder.Guarded(ctx), rows, stream.AppendOptions{At: new(end)})
		if refusal == nil {
			b.ends[part] += stream.Seq(len(rows) / b.im.width)
		}
		if !errors.Is(refusal, stream.ErrSeqMismatch) {
			return refusal
		}
		b.shared = true
		if err := b.catchUp(ctx, part, true); err != nil {
			return err
		}
		if b.ends[part] == end {
			return refusal
		}
	}
}

// catchUp gives the History the records that others have appended to a partition. decided says that it has admitted
// the batch without them.
func (b *liveBatch) catchUp(ctx context.Context, part int, decided bool) (failure error) {
	scanRows(ctx, b.parts[part], store.ScanRequest{From: new(b.ends[part])}, func(rec []byte, err error) bool {
		if err == nil && decided && b.judge.history.MayHaveAdmitted(rec) {
			err = fmt.Errorf("%s: %w", b.im.name, errOvertaken)
		}
		if err != nil {
			failure = err
			return false
		}
		b.judge.history.AddStored(rec)
		b.ends[part] = stream.Seq(schema.Seq(rec) + 1)
		return true
	})
	return failure
}

// A liveCursor is the place of a message in its session.
type liveCursor struct{ *LiveMessage }

func (c *liveCursor) row() int     { return c.Number }
func (c *liveCursor) text() []byte { return c.Text }
func (c *liveCursor) ready() bool  { return true }
