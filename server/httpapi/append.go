package httpapi

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/remote/retry"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	bodyMax     = 16 << 20         // bytes of an append's body
	bodyTimeout = 10 * time.Second // for its first byte, and then
	bodySpeed   = 64 << 10         // bytes a second at least
)

// A fateError is one after which it isn't known whether a batch was appended.
type fateError struct{ error }

// Unwrap returns the cause.
func (e *fateError) Unwrap() error { return e.error }

// appended is the answer to an append.
type appended struct {
	Partition *int       `json:"partition,omitempty"`
	First     stream.Seq `json:"first_seq,string"`
	Count     uint64     `json:"count"`
	Durable   stream.Seq `json:"durable_seq,string"` // the records below are on disk
	Rounded   uint64     `json:"rounded,omitempty"`  // values of the body
}

// append appends the body's records as one batch.
func (c *call) append() error {
	if err := c.selectVersion(); err != nil {
		return err
	}
	o, err := c.bodyFormat()
	if err != nil {
		return err
	}
	if err := c.bodyDialect(&o); err != nil {
		return err
	}
	o.Versions = c.stream.Versions()
	o.Note, o.Sides = c.note, new(records.SideForms)
	rows, err := c.readRows(c.stream.Schema(), o)
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return &statusError{http.StatusUnprocessableEntity, "empty", errors.New("the body has no records")}
	}
	if err := c.who.check(c.route.role, c.name); err != nil { // the body may have taken minutes to arrive
		return err
	}
	if o.Sides.AreWords() {
		_ = c.stream.DeclareSides(c.r.Context()) // after a failure, a query asks
	}
	done, err := c.appendRows(rows, o)
	if errors.Is(err, stream.ErrPoisoned) || errors.Is(err, wire.ErrFateUnknown) || errors.Is(err, store.ErrPartial) {
		return &fateError{err}
	}
	if err != nil {
		return err
	}
	if o.Rounded == nil {
		return c.acknowledge(done, 0)
	}
	return c.acknowledge(done, o.Rounded.Load())
}

// acknowledge responds to an append. For a set it lists what each partition accepted.
func (c *call) acknowledge(done []store.Appended, rounded uint64) error {
	durable := map[int]stream.Seq{}
	_ = c.eachHandle(func(i int, h *server.Handle) error { // the append has succeeded in any case
		durable[i] = h.Cursors().Durable
		return nil
	})
	var list []appended
	count := uint64(0)
	for _, r := range done {
		list = append(list, appended{&r.Partition, r.First, uint64(r.End - r.First), durable[r.Partition], 0})
		count += uint64(r.End - r.First)
	}
	if c.stream.Partitions() > 0 {
		c.w.Header().Set("Ledger-Count", strconv.FormatUint(count, 10))
		all := struct {
			appended
			Partitions []appended `json:"partitions"`
		}{list[0], list}
		all.Count, all.Rounded = count, rounded
		return c.json(all)
	}
	a := list[0]
	a.Partition, a.Rounded = nil, rounded
	c.w.Header().Set("Ledger-First", strconv.FormatUint(uint64(a.First), 10))
	c.w.Header().Set("Ledger-Count", strconv.FormatUint(a.Count, 10))
	c.w.Header().Set("Ledger-Durable", strconv.FormatUint(uint64(a.Durable), 10))
	return c.json(a)
}

// appendRows appends under the conditions that the request's headers have.
func (c *call) appendRows(rows []byte, body records.Options) (_ []store.Appended, err error) {
	var o stream.AppendOptions
	if text := c.r.Header.Get("Ledger-Producer"); text != "" {
		if o.Producer, o.Number, err = parseProducer(text); err != nil {
			return nil, err
		}
	}
	if text := c.r.Header.Get("Ledger-New-Producer"); text != "" {
		if o.NewProducer = text == "true"; !o.NewProducer && text != "false" || o.Number == 0 {
			return nil, badRequest("Ledger-New-Producer: %.40q: want true or false, with Ledger-Producer", text)
		}
	}
	if text := c.r.Header.Get("Ledger-First"); text != "" {
		seq, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, badRequest("Ledger-First: %.40q is not a sequence number", text)
		}
		o.At = (*stream.Seq)(&seq)
	}
	ctx := c.r.Context()
	encoder, _ := body.Texts.(*records.Encoder)
	if encoder != nil {
		if err := encoder.Commit(ctx, c.stream, rows); err != nil {
			return nil, err
		}
	}
	if !body.Raw {
		return retry.Append(ctx, c.h.registry.Store(c.who.Principal), c.stream, encoder.Guarded(rows), o)
	}
	return c.stream.AppendGuarded(ctx, encoder.Guarded(rows), o)
}

// parseProducer reads ID/NUMBER: the id is 32 hex digits, with or without the
// dashes of a UUID.
func parseProducer(text string) (id stream.ProducerID, number uint64, err error) {
	name, digits, ok := strings.Cut(text, "/")
	b, err := hex.DecodeString(strings.ReplaceAll(name, "-", ""))
	if ok && err == nil && len(b) == len(id) {
		copy(id[:], b)
		if number, err = strconv.ParseUint(digits, 10, 64); err == nil && number > 0 {
			return id, number, nil
		}
	}
	return id, 0, badRequest("Ledger-Producer: %.80q is not a UUID, a slash and a number from 1", text)
}

// bodyFormat returns how the body is to be read.
func (c *call) bodyFormat() (o records.Options, err error) {
	if c.r.Header.Get("Content-Encoding") != "" {
		return o, &statusError{
			http.StatusUnsupportedMediaType,
			"content_encoding",
			errors.New("send the body without Content-Encoding"),
		}
	}
	switch t, _, _ := mime.ParseMediaType(c.r.Header.Get("Content-Type")); t {
	case typeCSV, typeLines, typeJSON:
		return c.textOptions()
	case typeRows:
		return records.Options{Raw: true}, c.refuseParams(slices.Concat(dialectParams, valueParams()))
	default:
		return o, &statusError{http.StatusUnsupportedMediaType, "content_type",
			fmt.Errorf("Content-Type is %.80q; want %s, %s or %s", t, typeCSV, typeLines, typeRows)}
	}
}

// readRows reads the body's records.
func (c *call) readRows(s *schema.Schema, o records.Options) ([]byte, error) {
	size := min(max(0, c.r.ContentLength), bodyMax)
	_ = c.rc.SetReadDeadline(time.Now().Add(bodyTimeout + time.Duration(size)*time.Second/bodySpeed))
	defer func() { _ = c.rc.SetReadDeadline(time.Time{}) }()
	o.Size = size
	src, err := records.New(http.MaxBytesReader(c.w, c.r.Body, bodyMax), s, o)
	if err != nil {
		return nil, bodyError(err)
	}
	var rows []byte
	for rec := make([]byte, s.Width()); ; {
		err := src.Next(rec)
		if err == io.EOF {
			return rows, nil
		}
		if err != nil {
			return nil, bodyError(err)
		}
		rows = append(rows, rec...)
	}
}

// bodyError tells a body that didn't come from one that is wrong.
func bodyError(err error) error {
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return err
	}
	if failure, ok := errors.AsType[*values.LookupError](err); ok {
		return failure
	}
	if line, ok := errors.AsType[*records.LineError](err); ok {
		return inParams(line)
	}
	return &statusError{http.StatusRequestTimeout, "body", fmt.Errorf("the body didn't arrive: %w", err)}
}
