package wirecall

import (
	"context"

	"example.com/ledger/store"
)

// Traits say how an operation is sent, and on which streams it runs.
type Traits uint8

// The traits. A client repeats every operation after a lost connection.
const (
	Reads   Traits = 1 << iota // the request has the client's staleness bound
	Changes                    // a retry can fail because the first attempt succeeded
	OnSets                     // it also runs on a whole set, not only on a plain stream or one partition
)

// A Call is a request that a server has received.
type Call struct {
	Request
	Redact   func(string) string // removes what a client must not see from a message
	Progress func(done, total int64)
}

// A Handler is the server's side of an operation. Its stream checks roles and limits.
type Handler struct {
	Traits Traits
	Serve  func(context.Context, *store.Stream, Call) (any, error)
}

// Handlers has every Op by its name. It does not change after initialization.
var Handlers = map[string]Handler{}

// An Op is an operation on a stream whose value is a T. An Op[any] has no value.
type Op[T any] struct {
	Name   string
	traits Traits
}

func define[T any](name string, t Traits, serve func(context.Context, *store.Stream, Call) (T, error)) Op[T] {
	Handlers[name] = Handler{t, func(ctx context.Context, s *store.Stream, c Call) (any, error) {
		return serve(ctx, s, c)
	}}
	return Op[T]{name, t}
}

// A Sender names its stream in a request, sends it until it has an outcome, and decodes the value.
type Sender interface {
	Send(ctx context.Context, r Request, t Traits, value any) error
}

// Send runs the operation at a server, with the arguments in r.
func (o Op[T]) Send(ctx context.Context, to Sender, r Request) (value T, err error) {
	r.Op = o.Name
	err = to.Send(ctx, r, o.traits, &value)
	return value, err
}

// A Log has the methods of a client's store.Log that only send an operation.
type Log struct{ To Sender }

// A Driver has the methods of a client's store.Driver that only send an operation.
type Driver struct{ To Sender }
