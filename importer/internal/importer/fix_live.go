package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const livePause = 200 * time.Millisecond // between attempts to reach the stream

// A Live appends the messages of running FIX sessions in batches, with the mapping of the preset fix. One goroutine
// at a time may use it.
//
// It keeps no state beside the stream and a LiveMark. After a crash the sender repeats a report, and the History finds
// it among the stored records. Each append names the sequence number that it expects, so a record that the History has
// not seen makes it fail: one of another client, or one of our own whose outcome was unknown.
type Live struct {
	db     *store.Store
	name   string
	o      Options
	handle *liveHandle // nil after an error
	shared bool        // another client has appended, so each batch first reads what is new

	reconnect func(context.Context) (*store.Store, error)
	mark      LiveMark
}

// ErrLiveLacks means that a stream lacks records which a Live has stored.
var ErrLiveLacks = errors.New("the stream lacks reports that the sessions have stored")

// errBehindMark is ErrLiveLacks for the right stream.
var errBehindMark = fmt.Errorf("%w", ErrLiveLacks)

// A LiveMark says how far a stream has come. A stream that has not reached it is another one, or has lost records.
type LiveMark struct {
	Stream string       `json:"stream"` // its ID; empty if it has had no record
	Ends   []stream.Seq `json:"ends"`   // by partition
}

// LiveOptions configure a Live.
type LiveOptions struct {
	Options // of the preset fix
	// Connect opens the store, which the Live then owns. It is called again if a server refuses the credentials, as
	// one does that has restarted with a new token.
	Connect func(context.Context) (*store.Store, error)
	// Marks are those of earlier runs. The stream must have reached them all.
	Marks []LiveMark
	// MustExist refuses a missing stream even without a mark.
	MustExist bool
}

// A liveHandle is all that depends on the open stream.
type liveHandle struct {
	im     *importer
	reader *source.LiveReader
	stored *liveDays
	parts  []*store.Stream
	ends   []stream.Seq // by partition: the History knows the records below
	route  func(rec []byte) int

	// Each batch uses these again.
	rows     []byte
	reports  []liveReport // of rows
	admitted [][]byte     // by partition
}

// OpenLive opens a stream, or creates it unless it must exist or a mark says that it has had records.
func OpenLive(ctx context.Context, name string, o LiveOptions) (*Live, error) {
	db, err := o.Connect(ctx)
	if err != nil {
		return nil, err
	}
	l := &Live{db: db, name: name, o: o.Options, reconnect: o.Connect}
	marks := slices.DeleteFunc(slices.Clone(o.Marks), func(m LiveMark) bool { return m.Stream == "" })
	if len(marks) == 0 && !o.MustExist {
		err = l.create(ctx)
	}
	if err == nil {
		err = l.open(ctx, marks...)
	}
	if errors.Is(err, errBehindMark) && l.recoverStream(ctx) == nil {
		err = l.open(ctx, marks...)
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return l, nil
}

// recoverStream opens the stream for writing. After a power loss, a reader sees its last records only then.
func (l *Live) recoverStream(ctx context.Context) error {
	s, err := l.db.Open(ctx, l.name, store.OpenOptions{})
	if err != nil {
		return err
	}
	return errors.Join(s.Sync(ctx), s.Close())
}

func (l *Live) create(ctx context.Context) error {
	creator := l.newImporter()
	err := creator.inspect(ctx, nil)
	if err == nil {
		_, err = creator.ensure(ctx)
	}
	if creator.dest != nil {
		err = errors.Join(err, creator.dest.Close())
	}
	return err
}

// newImporter returns an importer that goes through package store at every location.
func (l *Live) newImporter() *importer { return &importer{db: l.db, name: l.name, o: l.o} }

// open opens the stream, which must have reached the marks.
func (l *Live) open(ctx context.Context, marks ...LiveMark) error {
	h := &liveHandle{im: l.newImporter()}
	err := h.open(ctx)
	if errors.Is(err, stream.ErrNotFound) {
		err = fmt.Errorf("%w: %s does not exist", ErrLiveLacks, l.name)
	}
	for _, mark := range marks {
		if err == nil && mark.Stream != "" {
			err = h.checkReached(mark)
		}
	}
	if err != nil {
		return errors.Join(err, h.close())
	}
	l.handle, l.mark = h, h.mark()
	return nil
}

// Mark returns how far the stream has come. It covers all messages that Append has reported as done.
func (l *Live) Mark() LiveMark { return l.mark }

func (h *liveHandle) mark() LiveMark {
	if !slices.ContainsFunc(h.ends, func(end stream.Seq) bool { return end > 0 }) {
		return LiveMark{}
	}
	return LiveMark{Stream: fmt.Sprintf("%x", h.parts[0].ID()), Ends: slices.Clone(h.ends)}
}

func (h *liveHandle) checkReached(mark LiveMark) error {
	if id := fmt.Sprintf("%x", h.parts[0].ID()); id != mark.Stream {
		return fmt.Errorf("%w: %s has the ID %s, and they were stored in %s", ErrLiveLacks, h.im.name, id, mark.Stream)
	}
	for part, end := range mark.Ends {
		if part >= len(h.ends) {
			return fmt.Errorf("%w: %s has had %d partitions", ErrLiveLacks, h.im.name, len(mark.Ends))
		}
		if h.ends[part] < end {
			return fmt.Errorf("%w: %s ends at record %d, and has had %d", errBehindMark, h.parts[part].Name(),
				h.ends[part], end)
		}
	}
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
	if h.reader, err = source.NewLiveReader(im.reading()); err != nil {
		return err
	}
	h.admitted = make([][]byte, len(h.parts))
	h.stored = &liveDays{storedDays{im: im, layout: h.reader.Layout()}, map[liveCode]string{}}
	im.judge.history = fix.NewHistory(h.reader.Layout(), h.stored, true)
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
func (l *Live) Append(ctx context.Context, messages []source.LiveMessage) (LiveResult, error) {
	for {
		var err error
		if l.handle == nil {
			err = l.open(ctx, l.mark)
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
			l.mark = l.handle.mark()
			return b.result, b.bad
		}
		_ = l.closeStream() // err says more
		if errors.Is(err, wire.ErrUnauthorized) {
			l.connectAgain(ctx)
		}
		if wait.Sleep(ctx, livePause) != nil {
			return LiveResult{}, err
		}
	}
}

// connectAgain replaces the store. If that fails, the next attempt fails as the last one has, and tries it again.
func (l *Live) connectAgain(ctx context.Context) {
	if db, err := l.reconnect(ctx); err == nil {
		_ = l.db.Close() // its server has ended the connection
		l.db = db
	}
}

// liveDays is the fix.Stream of a Live, whose History has final codes and not those of the importer's dictionary.
type liveDays struct {
	storedDays
	names map[liveCode]string
}

type liveCode struct {
	field string
	code  uint32
}

// Session implements fix.Stream.
func (s *liveDays) Session(code uint32) string { return s.name(liveCode{"session", code}) }

// Symbol implements fix.Stream.
func (s *liveDays) Symbol(code uint32) string { return s.name(liveCode{"sym", code}) }

func (s *liveDays) name(c liveCode) string {
	if _, known := s.names[c]; !known {
		if d, err := s.im.dest.DictionaryOnDemand(s.ctx); err == nil { // otherwise the append fails too
			s.names[c], _ = d.Text(s.im.versions.Current(c.field), uint64(c.code))
		}
	}
	return s.names[c]
}

// Notes returns what the user should know about the reports since the stream was last opened.
func (l *Live) Notes() []string {
	if l.handle == nil {
		return nil
	}
	return l.handle.im.judge.notes()
}

// Close closes the stream and its store.
func (l *Live) Close() error { return errors.Join(l.closeStream(), l.db.Close()) }

// closeStream makes the next Append open the stream again.
func (l *Live) closeStream() error {
	h := l.handle
	if h == nil {
		return nil
	}
	l.handle = nil
	return h.close()
}
