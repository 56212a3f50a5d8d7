package source

import (
	"errors"
	"io"
	"strings"

	"example.com/ledger/importer/internal/fix"
)

// A LiveMessage is a message of a session.
type LiveMessage struct {
	Source string // names the session in errors
	Number int    // its MsgSeqNum
	Text   []byte
	// MissingOn, a date such as 20261012, says in place of a Text that some messages will never arrive.
	MissingOn string
}

// A LiveReader makes records of the messages of running FIX sessions, one message at a time.
type LiveReader struct {
	r       *Reader
	scanner *fix.Scanner // of r
	cursor  liveCursor
	rec     []byte
}

// NewLiveReader returns a reader for the preset fix.
func NewLiveReader(c Config) (*LiveReader, error) {
	nothing := io.NopCloser(strings.NewReader(""))
	r := &Reader{in: &File{Once: true}, src: nothing, all: nothing}
	if err := r.begin(c); err != nil {
		return nil, err
	}
	l := &LiveReader{r: r, scanner: r.fixDecoder().scanner.(*fix.Scanner), rec: make([]byte, c.Schema.Width())}
	r.protocol, r.cursor = &protocol{place: "message"}, &l.cursor
	return l, nil
}

// Layout returns the places of the fields in the records.
func (l *LiveReader) Layout() *fix.Layout { return l.r.FIXLayout() }

// Begin starts a batch, whose bad messages go to rejects unless that is nil.
func (l *LiveReader) Begin(rejects io.Writer) { l.r.Rejects, l.r.rejected = rejects, 0 }

// Rejected returns how many lines the batch has set aside.
func (l *LiveReader) Rejected() int { return int(l.r.rejected) }

// Refuse sets a message aside, or returns its error.
func (l *LiveReader) Refuse(m *LiveMessage, wrong *RowError) error {
	l.point(m)
	return l.r.Refuse(wrong)
}

// point makes m the message that errors name.
func (l *LiveReader) point(m *LiveMessage) {
	l.cursor.LiveMessage = m
	l.r.in.Name = m.Source
}

// Decode calls visit for each record of a message. unread means that it may hold a trade which no record has.
func (l *LiveReader) Decode(message *LiveMessage, visit func(rec []byte, report *fix.Report)) (unread bool, _ error) {
	d := l.r.fixDecoder()
	if message.MissingOn != "" {
		return false, d.mapper.DoubtMissing(message.MissingOn)
	}
	l.point(message)
	l.scanner.Reset(message.Text, 1)
	m, err := l.scanner.Next()
	if errors.Is(err, io.EOF) {
		return false, l.r.Refuse(&RowError{Err: errNoFIX})
	}
	err = d.damaged(asRowError(err))
	if wrong, ok := errors.AsType[*RowError](err); ok {
		return false, l.r.Refuse(wrong)
	}
	if err != nil {
		return false, err
	}
	unread = d.split(m)
	d.unreadable = false
	for len(d.pending) > 0 {
		good, err := l.r.decodeStep(l.rec)
		if err != nil {
			return false, err
		}
		if good {
			visit(l.rec, &d.report)
		}
	}
	return unread || d.unreadable, d.mapper.Failure()
}

// A liveCursor is the place of a message in its session.
type liveCursor struct{ *LiveMessage }

func (c *liveCursor) row() int     { return c.Number }
func (c *liveCursor) text() []byte { return c.Text }
func (c *liveCursor) ready() bool  { return true }
