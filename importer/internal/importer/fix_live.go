package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const livePause = 200 * time.Millisecond // between attempts to reach the stream

// A Live appends the messages of running FIX sessions one by one, with the mapping of the preset fix. One goroutine
// at a time may use it.
//
// It keeps no state beside the stream. After a crash the sender repeats a report, and the History finds it among the
// stored records. Each append names the sequence number that it expects, so a record that the History has not seen
// makes it fail: one of another client, or one of our own whose outcome was unknown.
type Live struct {
	db     *store.Store
	name   string
	o      Options
	handle *liveHandle // nil after an error
}

// A liveHandle is all that depends on the open stream.
type liveHandle struct {
	im      *importer
	reader  *rowReader
	decoder *fixDecoder
	scanner *fix.Scanner // of the decoder
	stored  *storedDays
	parts   []*store.Stream
	ends    []stream.Seq // by partition: the History knows the records below
	route   func(rec []byte) int
	rec     []byte
}

// OpenLive opens or creates a stream. The options must be those of the preset fix.
func OpenLive(ctx context.Context, db *store.Store, name string, o Options) (*Live, error) {
	l := &Live{db: db, name: name, o: o}
	creator := l.newImporter()
	err := creator.inspect(ctx, nil)
	if err == nil {
		_, err = creator.ensure(ctx)
	}
	if creator.dest != nil {
		err = errors.Join(err, creator.dest.Close())
	}
	if err != nil {
		return nil, err
	}
	return l, l.open(ctx)
}

// newImporter returns an importer that goes through package store at every location.
func (l *Live) newImporter() *importer { return &importer{db: l.db, name: l.name, o: l.o} }

func (l *Live) open(ctx context.Context) error {
	h := &liveHandle{im: l.newImporter()}
	if err := h.open(ctx); err != nil {
		return errors.Join(err, h.close())
	}
	l.handle = h
	return nil
}

func (h *liveHandle) open(ctx context.Context) (err error) {
	im := h.im
	if err := im.resolve(ctx, nil); err != nil {
		return err
	}
	if im.dest == nil {
		return fmt.Errorf("%s: %w", im.name, stream.ErrNotFound)
	}
	if err := h.checkSettings(ctx); err != nil {
		return err
	}
	if h.parts, err = im.dest.Parts(ctx); err != nil {
		return err
	}
	h.ends, im.compared = im.compared, nil
	if len(h.ends) != len(h.parts) {
		return errors.New("the number of partitions has changed")
	}
	h.route = func([]byte) int { return 0 }
	if layout := im.dest.Layout(); layout.Partitions > 0 {
		if h.route, err = layout.Router(im.schema, nil); err != nil {
			return err
		}
	}
	nothing := io.NopCloser(strings.NewReader(""))
	h.reader = &rowReader{in: &input{once: true}, schema: im.schema, versions: im.versions, src: nothing, all: nothing,
		rejects: im.o.Rejects}
	if err := h.reader.begin(im.o, im.dict); err != nil {
		return err
	}
	h.decoder = h.reader.decoder.(*fixDecoder)
	h.scanner = h.decoder.scanner.(*fix.Scanner)
	h.decoder.doubts = &im.fix.doubts // the engine deals with gaps
	h.reader.protocol = &protocol{place: "message"}
	h.rec = make([]byte, im.width)
	h.stored = &storedDays{im: im, field: h.decoder.mapper.DayField()}
	im.fix.history = fix.NewHistory(h.decoder.mapper.Layout, h.stored, true)
	return nil
}

// checkSettings refuses a stream that could lose a report which the session has acknowledged.
func (h *liveHandle) checkSettings(ctx context.Context) error {
	all, err := h.im.dest.Describe(ctx)
	if err != nil {
		return err
	}
	if d := all[0].Config.Durability; d != stream.Commit && d != stream.Replicated {
		return fmt.Errorf("%w: %s has the durability %v, and a live session needs commit", stream.ErrOption, h.im.name, d)
	}
	if h.im.appendTime {
		return errAppendTime
	}
	return nil
}

func (h *liveHandle) close() error {
	if h.im.dest == nil {
		return nil
	}
	return h.im.dest.Close()
}

// Append returns nil once the record of a message is durable, or if it has none, or if Rejects has taken it. It repeats
// what fails until ctx ends, but returns the *RowError of a bad message at once. source names the message in errors.
func (l *Live) Append(ctx context.Context, source string, number int, message []byte) error {
	for {
		var err error
		if l.handle == nil {
			err = l.open(ctx)
		}
		if err == nil {
			err = l.handle.append(ctx, source, number, message)
		}
		if _, bad := errors.AsType[*RowError](err); bad || err == nil {
			return err
		}
		_ = l.Close() // err says more
		select {
		case <-ctx.Done():
			return err
		case <-time.After(livePause):
		}
	}
}

func (h *liveHandle) append(ctx context.Context, source string, number int, message []byte) error {
	im, history := h.im, h.im.fix.history
	h.stored.ctx = ctx
	h.reader.in.name = source
	h.scanner.Reset(message, number)
	if good, err := h.reader.decodeStep(h.rec); !good {
		return err
	}
	if err := im.encoder.Commit(ctx, im, h.rec); err != nil {
		return err
	}
	part := h.route(h.rec)
	for {
		verdict, err := history.Check(h.rec, &h.decoder.report)
		if errors.Is(err, fix.ErrOtherValues) {
			return h.reader.refuseConflict(err)
		}
		if err != nil || verdict != fix.First {
			return err
		}
		_, err = h.parts[part].AppendWith(ctx, h.rec, stream.AppendOptions{At: new(h.ends[part])})
		if err == nil {
			h.ends[part]++
			_, err = history.Admit(h.rec, &h.decoder.report)
			return err
		}
		if !errors.Is(err, stream.ErrSeqMismatch) {
			return err
		}
		if err := h.catchUp(ctx, part, err); err != nil {
			return err
		}
	}
}

// catchUp gives the History the records that others have appended to a partition. Without any, it returns mismatch.
func (h *liveHandle) catchUp(ctx context.Context, part int, mismatch error) error {
	result := mismatch
	scanRows(ctx, h.parts[part], store.ScanRequest{From: new(h.ends[part])}, func(rec []byte, err error) bool {
		result = err
		if err != nil {
			return false
		}
		h.im.fix.history.AddStored(rec)
		h.ends[part] = stream.Seq(schema.Seq(rec) + 1)
		return true
	})
	return result
}

// Notes returns what the user should know about the reports since the stream was last opened.
func (l *Live) Notes() []string {
	if l.handle == nil {
		return nil
	}
	return l.handle.im.fix.notes()
}

// Close closes the stream. A later Append opens it again.
func (l *Live) Close() error {
	h := l.handle
	if h == nil {
		return nil
	}
	l.handle = nil
	return h.close()
}
