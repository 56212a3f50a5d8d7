package httpapi

import (
	"bytes"
	"errors"
	"net/http"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// limitJSON is how many records an answer in JSON has where no limit is given: who
// wants them all takes another format, or goes on from next.
const limitJSON = 1000

// lastMax bounds the parameter last.
const lastMax = 100_000

func recordParams() []report.Param {
	return append(scanargs.Params(), report.Param{Name: "tz", Help: "time zone of dates and times in the request"})
}

// scanParams returns the options of a scan, with what is special about them in HTTP.
func scanParams() (params []param) {
	special := map[string]string{"limit": ", 0 for all; without it 1000 in JSON, else all", "follow": ", in JSON lines"}
	for _, p := range recordParams() {
		p.Help += special[p.Name]
		params = append(params, paramOf(p))
	}
	return params
}

// records answers with the records of a range.
func (c *call) records() error {
	out, err := c.newDownload()
	if err != nil {
		return err
	}
	defer func() { out.done() }()
	out.trailers = out.format != typeJSON
	p := &page{output: out}
	defer func() { _ = p.sender.wait() }() // only after an error, which counts instead
	if err := p.parse(); err != nil {
		return err
	}
	p.request.PageRecords = p.useWorkers
	for step, err := range c.stream.Scan(out.ctx, p.request) {
		if err := p.take(step, err); err != nil {
			return err
		}
	}
	if err := p.sender.wait(); err != nil {
		return err
	}
	if err := p.sink.close(); err != nil {
		return err
	}
	return out.finish(p.next)
}

// A page is one response of records.
type page struct {
	*output
	request store.ScanRequest
	hash    *uint32 // of the condition
	sink    sink    // nil until the scan has its range
	next    string  // the cursor, if records remain
	sender  pageSender
}

// useWorkers lets the workers of the scan's slot format text, and returns how many records fill about two chunks.
func (p *page) useWorkers(workers int) (records int) {
	const most, cellBytes = 4, 24 // a slow client keeps the buffers of each worker
	t, isText := p.sink.(*textSink)
	if !isText || p.follow {
		return 0
	}
	t.p.SetWorkers(min(workers, most))
	if workers == 1 {
		return 0
	}
	if p.format != typeCSV { // the names take as much again
		return chunkBytes / cellBytes / len(t.p.Head())
	}
	return 2 * chunkBytes / cellBytes / len(t.p.Head())
}

func (p *page) parse() (err error) {
	r := &p.request
	if *r, err = scanargs.Parse(p.args(recordParams()), p.stream.Schema().Unit()); err != nil {
		return err
	}
	r.OnNote, r.Checkpoints = p.noteEarly, true
	last, _, err := p.uint("last", lastMax)
	if last == 0 {
		r.Last = nil
	}
	if last == 0 && p.params.Get("limit") == "" && p.format == typeJSON {
		r.Limit = limitJSON
	}
	if r.Reverse && r.Amendments == store.AmendmentsApply && p.params.Get("next") != "" {
		return badRequest("net records in reverse cannot be read in pages: give limit=0 in place of next")
	}
	if err != nil || p.params.Get("next") == "" {
		return err
	}
	if r.From != nil || r.To != nil {
		return badRequest("next has a range of its own: leave out from and to")
	}
	r.Resume, p.hash, err = parseCursor(p.params.Get("next"))
	return err
}

// start checks the scan's range while a status can still be sent. A start that the client named must
// exist, or a reader that was away for too long would not notice what it missed.
func (p *page) start(cursor store.Cursor) error {
	hash, err := p.conditionHash(p.request)
	if err != nil {
		return err
	}
	if p.request.Resume != nil && (p.hash == nil || *p.hash != *hash) {
		return badRequest("next belongs to a request with another condition")
	}
	p.hash = hash
	gaps, err := p.knownGaps(cursor, p.request.Since)
	if err != nil {
		return err
	}
	named := len(cursor) == 1 && !p.request.Reverse && (p.request.From != nil || p.request.Resume != nil)
	if named && len(gaps) > 0 && gaps[0].From == cursor[0].Next.Seq && p.params.Get("partial") == "" {
		return &gaps[0].DroppedError
	}
	fitsOnePart := p.request.Limit > 0 && p.request.Limit <= limitJSON // it may end before the gap
	for i := range gaps {
		if p.refuses(&gaps[i].DroppedError) && !fitsOnePart {
			return lacking(&gaps[i].DroppedError)
		}
	}
	if p.request.Limit == 0 {
		p.listGaps(headerGaps, gaps)
	}
	p.sink, err = p.newSink(p.format)
	return err
}

// staleIfBehind makes the error retryable if another node's cursor is ahead of this node.
func (p *page) staleIfBehind(err error) error {
	if p.request.Resume != nil && errors.Is(err, stream.ErrRange) &&
		errors.Is(p.h.registry.Ready(p.ctx), wire.ErrStale) {
		return &statusError{http.StatusServiceUnavailable, "stale", err}
	}
	return err
}

// take adds one step of the scan to the response, which is sent at checkpoints.
func (p *page) take(step store.Records, err error) error {
	started := p.sink != nil
	switch gap, dropped := errors.AsType[*stream.DroppedError](err); {
	case dropped:
		return p.gap(gap)
	case errors.Is(err, report.ErrUndecided) && !p.strict:
		p.noteEarly(err.Error())
		return nil
	case err != nil:
		return p.staleIfBehind(err)
	case step.Len() > 0:
		return disk.Guard(func() error { return p.sink.write(step) })
	case !started:
		err = p.start(step.Cursor)
	}
	if p.next = ""; err == nil && step.Cursor.Remaining() > 0 {
		p.next = formatCursor(step.Cursor, p.hash)
	}
	if err != nil || !p.follow && !started {
		return err
	}
	if err := p.sendPage(); err != nil || !p.follow || p.next != "" {
		return err
	}
	return wait.Sleep(p.ctx, followPeriod)
}

// noteEarly adds a warning to the headers, unless those have been sent.
func (p *page) noteEarly(text string) {
	if !p.begun {
		p.note(text)
	}
}

// sendPage sends the response so far. Between the first page and the last, it does not wait for the client.
func (p *page) sendPage() error {
	mayOverlap := p.begun && !p.follow && p.held == nil && p.next != ""
	if mayOverlap {
		return p.sender.start(p.call)
	}
	if err := p.sender.wait(); err != nil {
		return err
	}
	return p.flush()
}

// A pageSender sends a page of a long response while the next page is scanned and formatted. At most one page is on its
// way, so a slow client still holds the scan back. The zero value is ready.
type pageSender struct {
	page   bytes.Buffer
	result chan error // of the page that is on its way; nil if there is none
}

// start takes the call's buffer, and sends that on another goroutine. The response must have begun, and nothing may
// touch its ResponseWriter until wait has returned.
func (s *pageSender) start(c *call) error {
	if err := s.wait(); err != nil {
		return err
	}
	if err := c.checkReader(); err != nil {
		return err
	}
	s.page.Reset()
	s.page, c.buf = c.buf, s.page
	result := make(chan error, 1)
	s.result = result
	go func() { result <- c.writeOut(s.page.Bytes()) }()
	return nil
}

// wait returns when no page is on its way.
func (s *pageSender) wait() error {
	if s.result == nil {
		return nil
	}
	err := <-s.result
	s.result = nil
	return err
}
