package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/base/wording"
)

const (
	// outageNoteAfter is longer than a failover or a restart, which need no warning.
	outageNoteAfter = 3 * time.Second
	// failureLifetime is longer than the time between two attempts at one address.
	failureLifetime = 20 * time.Second
)

// An outage has the reason for each address at which the client cannot connect. It is by address, because
// followers may keep accepting a client that cannot reach the leader.
type outage struct {
	mu       sync.Mutex
	failures map[string]dialFailure
	noted    time.Time
}

type dialFailure struct {
	err         error
	first, last time.Time
}

// record notes the result of an attempt, and reports whether a warning is due.
func (o *outage) record(address string, err error) (due bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil {
		delete(o.failures, address)
		return false
	}
	f, now := o.failures[address], time.Now()
	if now.Sub(f.last) > failureLifetime {
		f.first = now
	}
	o.failures[address] = dialFailure{err: err, first: f.first, last: now}
	due = now.Sub(f.first) >= outageNoteAfter && now.Sub(o.noted) >= outageNoteEvery
	if due {
		o.noted = now
	}
	return due
}

// reasons describes the recent failures, if there are any.
func (o *outage) reasons() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []string
	for address, f := range o.failures {
		if time.Since(f.last) <= failureLifetime {
			reason := wording.ReplaceAll(f.err, "ledger: ", "", "\n", ": ")
			all = append(all, fmt.Sprintf("cannot connect to %s: %s", address, reason))
		}
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

// An outageError is a deadline that has passed while the client could not connect.
type outageError struct{ error }

func (e outageError) Unwrap() error { return e.error }

// Timeout and Temporary keep it a net.Error, as the context's error is.
func (outageError) Timeout() bool   { return true }
func (outageError) Temporary() bool { return true }

// explain adds to a missed deadline why the client cannot connect.
func (c *Client) explain(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	reasons := c.outage.reasons()
	if reasons == "" {
		return err
	}
	return outageError{fmt.Errorf("%w: %s", err, reasons)}
}

// inform passes on a note that is no warning. It does not reach slog's default logger.
func (c *Client) inform(text string) {
	if c.o.OnNote != nil {
		c.o.OnNote(text)
	} else if c.o.Logger != nil {
		c.log.Info(text)
	}
}

// warn is the one path of the client's warnings.
func (c *Client) warn(text string) {
	switch {
	case c.o.OnNote != nil:
		c.o.OnNote(text)
	case c.o.Logger != nil:
		c.log.Warn(text)
	default:
		slog.Warn("ledger: " + text)
	}
}
