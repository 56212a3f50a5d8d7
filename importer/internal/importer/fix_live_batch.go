package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/importer/internal/source"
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
	messages []source.LiveMessage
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
	var rejects io.Writer
	if b.im.o.Rejects != nil {
		rejects = &b.rejects
	}
	b.reader.Begin(rejects)
	b.stored.ctx, b.rows, b.reports = ctx, b.rows[:0], b.reports[:0]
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
	if b.im.judge.hasNewEntries() { // the doubts of the History
		if err := b.im.commitStrings(ctx); err != nil {
			return err
		}
	}
	for part, rows := range b.admitted {
		for chunk := range slices.Chunk(rows, b.parts[part].BatchMax()*b.im.width) {
			if err := b.append(ctx, part, chunk); err != nil {
				return err
			}
		}
	}
	b.im.judge.history.Appended()
	b.result.Rejected = b.reader.Rejected()
	return nil
}

// stopIfBad ends the batch before message i if err is about that message. It returns any other error.
func (b *liveBatch) stopIfBad(i int, err error) error {
	_, bad := errors.AsType[*source.RowError](err)
	_, unreadable := errors.AsType[*values.LookupError](err)
	if bad && !unreadable || errors.Is(err, fix.ErrOtherRules) || errors.Is(err, fix.ErrOtherMultileg) {
		b.result.Done, b.bad = i, err
		return nil
	}
	return err
}

func (b *liveBatch) decode(i int) error {
	unread, err := b.reader.Decode(&b.messages[i], func(rec []byte, report *fix.Report) {
		b.rows = append(b.rows, rec...)
		b.reports = append(b.reports, liveReport{*report, i})
	})
	if err != nil || !unread {
		return err
	}
	return b.keep(i)
}

// keep sets aside a message that is not wrong, but may hold a trade that no record has.
func (b *liveBatch) keep(i int) error {
	if b.im.o.Rejects == nil {
		b.result.Unread = append(b.result.Unread, i)
		return nil
	}
	return b.reader.Refuse(&b.messages[i], &source.RowError{Err: errUnread})
}

// admit sorts the records that the stream lacks by partition.
func (b *liveBatch) admit() error {
	for part := range b.admitted {
		b.admitted[part] = b.admitted[part][:0]
	}
	for i := 0; i < len(b.reports) && b.reports[i].message < b.result.Done; i++ {
		rec, r := b.rows[i*b.im.width:][:b.im.width], &b.reports[i]
		verdict, err := b.im.judge.history.Admit(rec, &r.Report)
		if err == nil && verdict == fix.First {
			part := b.route(rec)
			b.admitted[part] = append(b.admitted[part], rec...)
		}
		switch {
		case errors.Is(err, fix.ErrOtherValues):
			err = b.reader.Refuse(&b.messages[r.message], conflictOf(err))
			if err == nil {
				err = b.im.judge.history.DoubtRejected(rec, &r.Report)
			}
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
		_, refusal := b.parts[part].AppendGuarded(ctx, b.im.encoder.Guarded(rows), stream.AppendOptions{At: new(end)})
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
		if err == nil && decided && b.im.judge.history.MayHaveAdmitted(rec) {
			err = fmt.Errorf("%s: %w", b.im.name, errOvertaken)
		}
		if err != nil {
			failure = err
			return false
		}
		b.im.judge.history.AddStored(rec)
		b.ends[part] = stream.Seq(schema.Seq(rec) + 1)
		return true
	})
	return failure
}
