package httpapi

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A call is one request being served.
type call struct {
	h      *Handler
	w      http.ResponseWriter
	r      *http.Request
	rc     *http.ResponseController
	route  route
	who    caller
	name   string        // of the stream; "" where the route has none
	stream *store.Stream // set if the route opens the stream
	params url.Values

	buf   bytes.Buffer // of the answer, not sent yet
	begun bool         // part of the answer was sent
	live  bool         // each part is to reach the client at once

	held   *spool // not nil while a response is held back: see hold
	resets bool   // closing the connection resets it
}

// keptQueryMax is the longest query string after which a connection stays open. Package http keeps the last request of
// an idle connection, and no budget is charged for that.
const keptQueryMax = 64 << 10

// run checks a request by its route, then calls the route's function.
func (c *call) run() error {
	if len(c.r.URL.RawQuery) > keptQueryMax {
		c.w.Header().Set("Connection", "close")
	}
	if err := new(http.CrossOriginProtection).Check(c.r); err != nil {
		return &statusError{http.StatusForbidden, "cross_origin", err}
	}
	if !c.route.open {
		var err error
		if c.who, err = c.h.authenticate(c.r); err != nil {
			return err
		}
		if rec, ok := c.w.(*recorder); ok {
			rec.principal = c.who.Name()
			rec.isPoll = c.who.session != nil && slices.Contains(polledPaths, c.route.path)
		}
	}
	if strings.ContainsAny(c.name, `/\`) {
		return fmt.Errorf("%w: %q", stream.ErrName, shorten(c.name))
	}
	if c.name != "" {
		if err := c.who.check(c.route.role, c.name); err != nil {
			return err
		}
	}
	if err := c.parseParams(); err != nil {
		return err
	}
	if c.route.opens {
		if err := c.open(); err != nil {
			return err
		}
		release, err := c.holdMemory()
		if err != nil {
			return err
		}
		defer release()
	}
	return c.route.serve(c)
}

// holdMemory charges the server for a long query string while the request runs.
func (c *call) holdMemory() (release func(), err error) {
	var conditions []string
	for name := range c.params {
		if strings.HasSuffix(name, "where") {
			conditions = append(conditions, c.params.Get(name))
		}
	}
	return c.h.registry.HoldRequest(c.who.Principal, c.stream.Schema(), len(c.r.URL.RawQuery), conditions...)
}

// open opens the stream once it is as fresh as max_staleness asks for, and reports its age in seconds.
func (c *call) open() error {
	id, err := c.expectedStream()
	if err != nil {
		return err
	}
	o := store.OpenOptions{MaxStaleness: new(store.AnyStaleness)}
	if follows, _ := c.bool("follow"); c.route.answersRows && !follows { // the route reports a bad value
		o.MaxStaleness = new(time.Duration)
	}
	if text := c.params.Get(paramStaleness.name); text != "" {
		most, err := units.ParseStaleness(text)
		if err != nil {
			return inParam(paramStaleness.name, err)
		}
		o.MaxStaleness = &most
	}
	o.Write = c.route.role == server.RoleAppend
	if c.stream, err = c.h.registry.OpenID(c.r.Context(), c.who.Principal, c.name, id, o); err != nil {
		return err
	}
	c.reportStaleness()
	return nil
}

// reportStaleness tells a reader how old a node's response may be.
func (c *call) reportStaleness() {
	switch age, known := c.h.registry.Staleness(); {
	case c.r.Method != http.MethodGet:
	case known:
		c.w.Header().Set("Ledger-Staleness", strconv.FormatFloat(age.Seconds(), 'f', 3, 64))
	case age > 0:
		c.note("this node has had no quorum since it started, so the newest records may be missing")
	}
}

// parseParams checks the query string's parameters against those of the route: one
// that would be passed over is an error.
func (c *call) parseParams() error {
	values, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		return badRequest("the query string: %w", err)
	}
	for name, list := range values {
		if !c.route.takes(name) {
			return badRequest("no parameter %.40q here; there are %s", name,
				strings.Join(c.route.names(), ", "))
		}
		if len(list) > 1 && name != paramValue.name {
			return badRequest("%s is given twice", name)
		}
	}
	c.params = values
	return c.fillWhere()
}

// fillWhere puts the values of param into where.
func (c *call) fillWhere() error {
	var values []any
	for _, text := range c.params[paramValue.name] {
		values = append(values, text)
	}
	if values == nil {
		return nil
	}
	where, err := query.Fill(c.params.Get(paramWhere.name), values...)
	if err != nil {
		return badRequest("param: %w", err)
	}
	c.params.Set(paramWhere.name, where)
	c.params.Del(paramValue.name)
	return nil
}

// uint reads a parameter that is a whole number; ok is false if it isn't given.
func (c *call) uint(name string, most uint64) (v uint64, ok bool, err error) {
	text := c.params.Get(name)
	if text == "" {
		return 0, false, nil
	}
	v, err = strconv.ParseUint(text, 10, 64)
	if err != nil || v > most {
		return 0, false, badRequest("%s: %.40q is not a whole number from 0 to %d", name, text, most)
	}
	return v, true, nil
}

// bool reads a parameter that is 1 or 0.
func (c *call) bool(name string) (bool, error) {
	switch text := c.params.Get(name); text {
	case "", "0", "false":
		return false, nil
	case "1", "true":
		return true, nil
	default:
		return false, badRequest("%s: %.40q is neither 1 nor 0", name, text)
	}
}

// list reads a parameter that is a list of names.
func (c *call) list(name string) []string {
	text := c.params.Get(name)
	if text == "" {
		return nil
	}
	return strings.Split(text, ",")
}

// A failure after the answer has begun cuts it, and who reads slower than this
// doesn't keep the server waiting.
const (
	chunkBytes   = 1 << 20 // of an answer, made without waiting for the client, and then sent
	writeTimeout = 30 * time.Second
)

// Write adds to the answer. It never fails.
func (c *call) Write(p []byte) (int, error) { return c.buf.Write(p) }

// begin sets the answer's type. Nothing is sent yet.
func (c *call) begin(contentType string) {
	c.w.Header().Set("Content-Type", contentType)
	if contentType == typeEvents {
		c.goLive()
	}
}

// goLive makes each part reach the client at once, also through nginx.
func (c *call) goLive() {
	c.live = true
	c.w.Header().Set("X-Accel-Buffering", "no")
}

// full reports whether the answer so far is to be sent.
func (c *call) full() bool { return c.buf.Len() >= chunkBytes }

// send sends the answer so far.
func (c *call) send() error {
	if c.buf.Len() == 0 {
		return nil
	}
	if err := c.checkReader(); err != nil {
		return err
	}
	return c.transmit()
}

// checkReader discards the unsent answer if the caller has lost its role. That ends a read or a verification. The
// response to a change that was made is always sent.
func (c *call) checkReader() error {
	if c.name != "" && c.route.method == http.MethodGet || c.route.role == server.RoleAdmin {
		if err := c.who.check(c.route.role, c.name); err != nil {
			c.buf.Reset()
			return err
		}
	}
	return nil
}

// transmit is send without the access check.
func (c *call) transmit() error {
	if c.held != nil {
		if held, err := c.hold(); held || err != nil {
			return err
		}
	}
	c.begun = true
	err := c.writeOut(c.buf.Bytes())
	c.buf.Reset()
	return err
}

// writeOut passes a part of the answer to the connection.
func (c *call) writeOut(part []byte) error {
	_ = c.rc.SetWriteDeadline(time.Now().Add(writeTimeout)) // a test's recorder has none
	// The connection may have more requests, whose answers others write.
	defer func() { _ = c.rc.SetWriteDeadline(time.Time{}) }()
	_, err := c.w.Write(part)
	if err == nil && c.live {
		err = c.rc.Flush()
	}
	return err
}

// Request headers that state which stream a client was written for. HTTP has no handle that could.
var (
	headerStream = param{"Ledger-Stream", "string", "refuse the request unless the stream has this ID"}
	headerSchema = param{"Ledger-Schema", "string",
		"the body's version of the schema, as in: ns px:i32:2 qty:i32; record bytes have version 1 without it"}
)

// expectedStream returns the stream ID that the request requires, or zero for any.
func (c *call) expectedStream() (id [16]byte, err error) {
	text := c.r.Header.Get(headerStream.name)
	if len(c.r.Header.Values(headerStream.name)) == 0 {
		return id, nil
	}
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(b) != len(id) || [16]byte(b) == id {
		return id, badRequest("%s: %.80q is not a stream ID of 32 hex digits", headerStream.name, text)
	}
	return [16]byte(b), nil
}
