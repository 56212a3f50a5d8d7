package httpapi

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/arrow"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/formula"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/segment"
	"example.com/ledger/store"
)

// A sink writes records into an answer in one of the formats.
type sink interface {
	write(store.Records) error
	close() error
}

// newSink begins the answer.
func (c *call) newSink(format string) (sink, error) {
	if format == typeArrow {
		return c.newArrowSink()
	}
	t, err := c.newTextSink()
	if err == nil {
		t.w, err = c.listing(format, t.p.Head())
	}
	return t, err
}

// A textSink writes records as the command line prints them.
type textSink struct {
	c *call
	p *printing.Records
	w listing.Writer // set by the caller
}

func (c *call) newTextSink() (t *textSink, err error) {
	t = &textSink{c: c}
	raw, err := c.bool("raw")
	if err != nil {
		return nil, err
	}
	o := printing.RecordOptions{Columns: c.list("columns"), Raw: raw, Partitioned: c.stream.Partitions() > 0,
		Versions: c.stream.Versions()}
	if t.p, err = printing.NewRecords(c.stream.Schema(), o); err != nil {
		return nil, inParam("columns", err)
	}
	return t, t.loadDictionary()
}

func (t *textSink) loadDictionary() error {
	return t.p.LoadDictionary(t.c.r.Context(), t.c.stream.DictionaryOnDemand)
}

func (t *textSink) write(r store.Records) error {
	if t.c.live { // new records may have new strings, and follow an alter
		if err := t.loadDictionary(); err != nil {
			return err
		}
		t.p.Refresh(t.c.stream.Versions())
	}
	return t.p.Print(r.Segment, r.At, r.Partitions, t.w)
}

func (t *textSink) close() error { return t.w.Close() }

// listing begins an answer of rows. With num=1 exact numbers are numbers in JSON,
// too, for clients that take the loss.
func (c *call) listing(format string, head []listing.Column) (listing.Writer, error) {
	num, err := c.bool("num")
	if err != nil {
		return nil, err
	}
	escape := formula.Harmful
	if none, err := c.bool("no_escape"); err != nil {
		return nil, err
	} else if none {
		escape = formula.None
	}
	for i := range head {
		if num && head[i].Kind == listing.Exact {
			head[i].Kind = listing.Number
		}
	}
	c.begin(format)
	switch format {
	case typeCSV:
		c.begin(typeCSV + "; charset=utf-8; header=present")
		return listing.NewCSV(c, head, escape), nil
	case typeLines:
		return listing.New(c, listing.JSONL, head), nil
	}
	id := c.stream.ID()
	c.buf.WriteString(`{"stream":`)
	c.buf.Write(listing.AppendJSONString(nil, []byte(c.name)))
	c.buf.WriteString(`,"id":"` + hex.EncodeToString(id[:]) + `","rows":`)
	return listing.New(c, listing.JSON, head), nil
}

// endEnvelope ends an answer in JSON. next is "" if it has all that was asked for.
func (c *call) endEnvelope(gaps []report.Gap, next string) {
	c.buf.WriteString(`,"gaps":[`)
	for i, g := range gaps {
		if i > 0 {
			c.buf.WriteByte(',')
		}
		c.buf.Write(gapJSON(g))
	}
	c.buf.WriteString(`],"next":`)
	if next == "" {
		c.buf.WriteString("null,\"complete\":true}\n")
		return
	}
	c.buf.WriteString(`"` + next + "\",\"complete\":false}\n")
}

func gapJSON(g report.Gap) []byte {
	reason := listing.AppendJSONString(nil, []byte(g.Reason))
	b := fmt.Appendf(nil, `{"from":"%d","to":"%d","reason":%s`, g.From, g.To, reason)
	if g.Prefix {
		b = append(b, `,"prefix":true`...)
	}
	if g.OfFills {
		b = append(b, `,"of_fills":true`...)
	}
	if !g.WholeFrom.IsZero() {
		b = fmt.Appendf(b, `,"whole_from":%q`, g.WholeFrom.Format(time.RFC3339Nano))
	}
	if !g.TotalsFrom.IsZero() {
		b = fmt.Appendf(b, `,"totals_from":%q`, g.TotalsFrom.Format(time.RFC3339Nano))
	}
	return append(b, '}')
}

// An arrowSink writes an Arrow IPC stream.
type arrowSink struct {
	c *arrow.Converter
	w *ipc.Writer
}

func (c *call) newArrowSink() (sink, error) {
	if c.stream.Partitions() > 0 {
		return nil, badRequest("Arrow has no column for the partition: name one, as in %s", partition.Name(c.name, 0))
	}
	raw, err := c.bool("raw")
	if err != nil {
		return nil, err
	}
	o := arrow.Options{Columns: c.list("columns"), Raw: raw,
		Meanings: roles.Exported(c.stream.Versions(), c.stream.Schema())}
	if !raw {
		d, err := c.stream.Dictionary(c.r.Context())
		if err != nil {
			return nil, err
		}
		o.Texts, o.MarkCodes = codetext.EscapeAll(d.Texts()), true
		o.Nulls = roles.Resolve(c.stream.Versions(), c.stream.Schema(), nil, nil).Nulls()
	}
	convert, err := arrow.NewConverter(c.stream.Schema(), o)
	if errors.Is(err, segment.ErrField) {
		return nil, inParam("columns", err)
	}
	if err != nil {
		return nil, err
	}
	c.begin(typeArrow)
	return &arrowSink{convert, ipc.NewWriter(c, ipc.WithSchema(convert.Schema()))}, nil
}

func (a *arrowSink) write(r store.Records) error {
	b, err := a.c.Copy(r.Segment, slices.Clip(r.At))
	if err != nil {
		return err
	}
	defer b.Release()
	return a.w.Write(b)
}

// close ends the stream; a stream without records has its schema all the same.
func (a *arrowSink) close() error { return a.w.Close() }
