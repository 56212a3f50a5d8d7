// Package abi is libledger without its C types: include/ledger.h documents each function. It needs no cgo, so it is
// built, tested and checked with the rest of the module. Package engine only converts arguments and results.
package abi

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/stream"
)

// A Handle is the number by which C knows a store, stream, producer, reader or result.
type Handle int64

// handlesMax may be open at once.
const handlesMax = 1 << 16

// An object is what a Handle stands for. Each embeds a node.
type object interface {
	base() *node
	kind() string
	// close runs once, after the object's context has ended and its children are closed.
	close() error
}

// A node is an object's place among the handles.
type node struct {
	handle  Handle
	parent  *node
	ctx     context.Context // ends when the handle or a parent is closed
	cancel  context.CancelFunc
	timeout time.Duration // of calls on a server; 0 is none
	notes   *notes
	polled  atomic.Bool // a call has had the timeout 0

	children map[Handle]object // guarded by handles.mu
}

func (n *node) base() *node { return n }

// newNode returns the node of an object that is opened through n.
func (n *node) newNode() node {
	ctx, cancel := context.WithCancel(n.ctx)
	return node{parent: n, ctx: ctx, cancel: cancel, timeout: n.timeout, notes: n.notes.newChild()}
}

// call returns the context of a call that has no timeout of its own.
func (n *node) call() (context.Context, context.CancelFunc) {
	if n.timeout == 0 {
		return n.ctx, func() {}
	}
	return context.WithTimeout(n.ctx, n.timeout)
}

// within returns the context of a call with a timeout, which is none if it is negative.
func (n *node) within(timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		n.notePoll()
	}
	if timeout < 0 {
		return n.ctx, func() {}
	}
	return context.WithTimeout(n.ctx, timeout)
}

// A slot holds an open object. The handle is repeated, so that a lookup calls no method.
type slot struct {
	handle Handle
	object object
}

// handles are numbered consecutively, and a number's low bits select its slot. So a lookup takes no lock, and a stale
// number finds no later object.
var handles struct {
	slots [handlesMax]atomic.Pointer[slot]

	mu   sync.Mutex
	last Handle
	open int
}

func slotOf(h Handle) *atomic.Pointer[slot] { return &handles.slots[uint64(h)%handlesMax] }

// objectOf returns nil unless the handle is open.
func objectOf(h Handle) object {
	if s := slotOf(h).Load(); s != nil && s.handle == h {
		return s.object
	}
	return nil
}

// register gives an object its handle, or closes it.
func register(o object) (Handle, error) {
	if err := insert(o); err != nil {
		return 0, errors.Join(err, release(o))
	}
	return o.base().handle, nil
}

func insert(o object) error {
	handles.mu.Lock()
	defer handles.mu.Unlock()
	n := o.base()
	if n.parent != nil && objectOf(n.parent.handle) == nil {
		return stream.ErrClosed
	}
	if handles.open == handlesMax {
		return fmt.Errorf("%d handles are open: close readers and results after use", handlesMax)
	}
	handles.last++
	for slotOf(handles.last).Load() != nil {
		handles.last++
	}
	handles.open++
	n.handle, n.children = handles.last, map[Handle]object{}
	if n.parent != nil {
		n.parent.children[n.handle] = o
	}
	slotOf(n.handle).Store(&slot{n.handle, o})
	return nil
}

// lookup returns the object of an open handle, which must be a T.
func lookup[T object](h Handle) (o T, _ error) {
	found := objectOf(h)
	if found == nil {
		return o, errNotOpen(h)
	}
	o, ok := found.(T)
	if !ok {
		return o, fmt.Errorf("%w: %d is a %s, and this needs a %s", errHandle, h, found.kind(), o.kind())
	}
	return o, nil
}

func errNotOpen(h Handle) error { return fmt.Errorf("%w: %d is not open", errHandle, h) }

// remove takes a handle and its descendants out of the table, and returns them with children before their parents.
func remove(h Handle) ([]object, error) {
	handles.mu.Lock()
	defer handles.mu.Unlock()
	o := objectOf(h)
	if o == nil {
		return nil, errNotOpen(h)
	}
	return removeTree(o, nil), nil
}

func removeTree(o object, removed []object) []object {
	n := o.base()
	for _, child := range n.children {
		removed = removeTree(child, removed)
	}
	if n.parent != nil {
		delete(n.parent.children, n.handle)
	}
	slotOf(n.handle).Store(nil)
	handles.open--
	return append(removed, o)
}

func release(o object) error {
	n := o.base()
	n.cancel()
	defer n.notes.close()
	return o.close()
}

// Close implements ledger_close.
func Close(h Handle) error {
	removed, err := remove(h)
	if len(removed) == 1 {
		return release(removed[0])
	}
	for _, o := range removed { // first, so that no waiting call has to outlast a producer's flush
		o.base().cancel()
	}
	// Siblings close together, so that their waits for a server overlap.
	for depth := depthMax; depth >= 0; depth-- {
		var closing sync.WaitGroup
		failures := make([]error, len(removed))
		for i, o := range removed {
			if o.base().depth() == depth {
				closing.Go(func() { failures[i] = releaseOrRecover(o) })
			}
		}
		closing.Wait()
		err = errors.Join(err, errors.Join(failures...))
	}
	return err
}

// depthMax is the depth of what is opened through a stream of a store.
const depthMax = 2

func (n *node) depth() int {
	if n.parent == nil {
		return 0
	}
	return n.parent.depth() + 1
}

// releaseOrRecover is release for a goroutine, whose panic would end the host.
func releaseOrRecover(o object) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = Recovered(p)
		}
	}()
	return release(o)
}
