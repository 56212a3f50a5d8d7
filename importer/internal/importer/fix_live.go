package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const livePause = 200 * time.Millisecond // between attempts to reach the stream

// A Live appends the messages of running FIX sessions in batches, with the mapping of the preset fix. One goroutine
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
	shared bool        // another client has appended, so each batch first reads what is new
}

// A liveHandle is all that depends on the open stream.
type liveHandle struct {
	im      *importer
	reader  *rowReader
	decoder *fixDecoder
	scanner *fix.Scanner // of the decoder
	cursor  liveCursor
	judge   *fixJudge
	stored  *liveDays
	parts   []*store.Stream
	ends    []stream.Seq // by partition: the History knows the records below
	route   func(rec []byte) int

	// Each batch uses these again.
	rec, rows []byte
	reports   []liveReport // of rows
	admitted  [][]byte     // by partition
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
	h.reader.protocol, h.reader.cursor = &protocol{place: "message"}, &h.cursor
	h.rec, h.admitted = make([]byte, im.width), make([][]byte, len(h.parts))
	h.stored = &liveDays{storedDays{im: im, layout: h.decoder.mapper.Layout}, map[uint32]string{}}
	h.judge = im.judge.(*fixJudge)
	h.judge.history = fix.NewHistory(h.decoder.mapper.Layout, h.stored, true)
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

// A LiveMessage is a message of a session.
type LiveMessage struct {
	Source string // names the session in errors
	Number int    // its MsgSeqNum
	Text   []byte
}

// A LiveResult says what Append has done.
type LiveResult struct {
	// Done is how many of the messages, from the first, are durable, have no record, or are set aside.
	Done int
	// Rejected is how many lines Options.Rejects has got.
	Rejected int
	// Unread are the indexes of messages that may hold trades which are not counted. The caller must keep them.
	// Options.Rejects takes them instead.
	Unread []int
}

// Append stores messages. It repeats what fails until ctx ends, but returns the error of a bad message at once, with
// the result for those before it.
func (l *Live) Append(ctx context.Context, messages []LiveMessage) (LiveResult, error) {
	for {
		var err error
		if l.handle == nil {
			err = l.open(ctx)
		}
		b := &liveBatch{liveHandle: l.handle, messages: messages}
		if err == nil {
			b.shared = l.shared
			err = b.run(ctx)
			l.shared = b.shared
		}
		if err == nil && b.rejects.Len() > 0 {
			if _, err := l.o.Rejects.Write(b.rejects.Bytes()); err != nil {
				return LiveResult{}, fmt.Errorf("rejects: %w", err)
			}
		}
		if err == nil {
			return b.result, b.bad
		}
		_ = l.Close() // err says more
		select {
		case <-ctx.Done():
			return LiveResult{}, err
		case <-time.After(livePause):
		}
	}
}

// liveDays is the fix.Stream of a Live, whose History has final codes and not those of the importer's dictionary.
type liveDays struct {
	storedDays
	sessions map[uint32]string
}

// Session implements fix.Stream.
func (s *liveDays) Session(code uint32) string {
	if _, known := s.sessions[code]; !known {
		if d, err := s.im.dest.DictionaryOnDemand(s.ctx); err == nil { // otherwise the append fails too
			s.sessions[code], _ = d.Text(s.im.versions.current("session"), uint64(code))
		}
	}
	return s.sessions[code]
}

// Notes returns what the user should know about the reports since the stream was last opened.
func (l *Live) Notes() []string {
	if l.handle == nil {
		return nil
	}
	notes := l.handle.judge.warnings()
	if lines := l.handle.judge.doubts.InstrumentNotes(); lines != nil {
		notes = append(notes, strings.Join(lines, "\n"))
	}
	return notes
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
