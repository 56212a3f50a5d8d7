package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"example.com/ledger/verify"
)

// progressPeriod is how often the progress of a verification is sent.
const progressPeriod = 200 * time.Millisecond

// verify proves the stream right or answers with all that is wrong. One
// verification runs at a time: it reads every byte.
func (c *call) verify() error {
	format, err := c.negotiate()
	if err != nil {
		return err
	}
	if !c.h.verify.TryLock() {
		return &statusError{
			http.StatusTooManyRequests,
			"verifying",
			errors.New("another verification runs: try again when it is done"),
		}
	}
	var done, total atomic.Int64
	type result struct {
		report *verify.Report
		err    error
	}
	ended := make(chan result, 1)
	go func() {
		r, err := verify.StreamProgress(c.r.Context(), c.stream.Dir(),
			func(d, t int64) { done.Store(d); total.Store(t) })
		c.h.verify.Unlock() // before the client hears of it, who may ask again at once
		ended <- result{r, err}
	}()
	tick := time.NewTicker(progressPeriod)
	defer tick.Stop()
	if format == typeEvents {
		c.begin(typeEvents)
	}
	for {
		select {
		case r := <-ended: // also when the client has gone: then it ends early
			if r.err != nil {
				return r.err
			}
			r.report.Dir = c.name
			if format == typeJSON {
				return c.json(r.report)
			}
			b, err := json.Marshal(r.report)
			if err != nil {
				return err
			}
			return c.event("report", b)
		case <-tick.C:
			if format != typeEvents {
				continue
			}
			if err := c.event("progress", fmt.Appendf(nil, `{"done":%d,"total":%d}`, done.Load(),
				total.Load())); err != nil {
				r := <-ended // the request's context ends it
				return errors.Join(err, r.err)
			}
		}
	}
}

// event sends a server-sent event whose data is one line.
func (c *call) event(name string, data []byte) error {
	fmt.Fprintf(&c.buf, "event: %s\ndata: %s\n\n", name, data)
	if name == "error" { // it may report that access has ended
		return c.transmit()
	}
	return c.send()
}
