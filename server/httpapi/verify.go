package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"example.com/ledger/partition"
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
	var done, total atomic.Int64
	type result struct {
		report verification
		err    error
	}
	ended := make(chan result, 1)
	go func() {
		all, err := c.stream.Verify(c.r.Context(), func(d, t int64) { done.Store(d); total.Store(t) })
		var v verification
		if err == nil {
			v, err = c.verifyEvidence(c.joinReports(all))
		}
		if err == nil {
			err = c.keepVerification(v, all)
		}
		ended <- result{v, err}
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
			if format == typeJSON {
				return c.json(r.report)
			}
			return c.event("report", r.report)
		case <-tick.C:
			if format != typeEvents {
				continue
			}
			if err := c.event("progress", map[string]int64{"done": done.Load(), "total": total.Load()}); err != nil {
				r := <-ended // the request's context ends it
				return errors.Join(err, r.err)
			}
		}
	}
}

// joinReports adds up the reports of all partitions.
func (c *call) joinReports(all []*verify.Report) *verify.Report {
	sum := &verify.Report{Dir: c.name, OK: true, Problems: []verify.Problem{}}
	for i, r := range all {
		prefix := ""
		if c.stream.Partitions() > 0 {
			prefix = partition.Dir("", i) + "/"
		}
		for _, p := range r.Problems {
			p.File = prefix + p.File
			sum.Problems = append(sum.Problems, p)
		}
		for _, n := range r.Notes {
			n.File = prefix + n.File
			sum.Notes = append(sum.Notes, n)
		}
		sum.OK, sum.Segments, sum.Journals = sum.OK && r.OK, sum.Segments+r.Segments, sum.Journals+r.Journals
		sum.Records, sum.Bytes = sum.Records+r.Records, sum.Bytes+r.Bytes
	}
	return sum
}

// event sends a server-sent event whose data is v as one line of JSON.
func (c *call) event(name string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	fmt.Fprintf(&c.buf, "event: %s\ndata: %s\n\n", name, data)
	if name == "error" { // it may report that access has ended
		return c.transmit()
	}
	return c.send()
}
