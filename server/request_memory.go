package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/wire"
)

// A request holds its text and its lists of values for as long as it runs, and a tail runs for days. That memory has
// a budget apart from that of queries, so that idle tails cannot starve them. It is charged by an estimate, before
// anything is parsed.
const (
	requestsMemory  = 128 << 20
	principalMemory = 96 << 20
	textCopies      = 3   // as it arrived, decoded, and with its times resolved
	numberBytes     = 48  // for a number or a string in a list
	idBytes         = 128 // for an ID, which has up to 64 bytes and an entry in the index's lookup
)

// pauseTime is how long a reader may take no data while it holds memory that is scarce.
const pauseTime = 30 * time.Second

var errPaused = fmt.Errorf("%w: the reader has paused for %v with memory that others need", wire.ErrOverloaded, pauseTime)

// HoldRequest charges a scan or query of size bytes until release is called. A short one is free.
func (r *Registry) HoldRequest(who *Principal, s *schema.Schema, size int,
	conditions ...string) (release func(), err error) {
	if size <= expressionMax {
		return func() {}, nil
	}
	perValue := numberBytes
	for i := range s.NumFields() {
		if s.MemberOf(i).Kind.IsID() {
			perValue = idBytes
		}
	}
	bytes := int64(textCopies * size)
	for _, text := range conditions {
		if len(text) > conditionMax {
			return nil, fmt.Errorf("%w: where has more than %d bytes", ErrExpression, conditionMax)
		}
		bytes += int64(perValue * strings.Count(text, ","))
	}
	release, err = r.requests.Hold(who.Name(), bytes)
	if err != nil { // as ErrExpression, it makes a Go client download the records and filter them itself
		return nil, fmt.Errorf("%w for long conditions and arguments: %w", ErrExpression, err)
	}
	return release, nil
}

// scarce reports whether a paused call must give up what it holds. Paused readers then leave room for one query of
// the largest size, and for half of each budget.
func (r *response) scarce() bool {
	registry := r.conn.server.registry
	limit := registry.memory.Limit()
	free := limit - registry.memory.Used()
	return r.holdsTables && free < max(limit/2, registry.o.QueryMemory) || r.holdsText && registry.requests.Scarce()
}

// awaitCredit waits until the client takes more. A scan that it ends can be resumed at its cursor.
func (r *response) awaitCredit() error {
	if !r.holdsTables && !r.holdsText || !r.flow.exhausted() {
		return r.flow.await(r.ctx)
	}
	for {
		ctx, cancel := context.WithTimeoutCause(r.ctx, pauseTime, errPaused)
		err := r.flow.await(ctx)
		cancel()
		if err == nil || r.ctx.Err() != nil || r.scarce() {
			return err
		}
	}
}

// holdMemory charges the call's request, and notes what a pause would keep from others.
func (x *call) holdMemory(s *schema.Schema) (release func(), err error) {
	conditions := []string{x.Scan.Where}
	for name, text := range x.Query.Args {
		if strings.HasSuffix(name, "where") {
			conditions = append(conditions, text)
		}
	}
	x.holdsText = x.size > expressionMax
	x.holdsTables = x.Scan.Amendments == "apply" || x.Query.Name != "" && !x.Query.Follows()
	return x.conn.server.registry.HoldRequest(x.conn.who, s, x.size, conditions...)
}
