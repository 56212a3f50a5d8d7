package abi

import (
	"errors"
	"fmt"
)

// Finish implements ledger_finish.
func Finish(h Handle) (again int, _ error) {
	r, err := acquire(h)
	if err != nil {
		return 0, err
	}
	if !r.isConsumer {
		r.mu.Unlock()
		return 0, fmt.Errorf("%w: %d is not a consumer", errHandle, h)
	}
	again, err = r.commit()
	return again, errors.Join(err, Close(h))
}

// commit ends the loop, and unlocks the reader. The loop commits a step even if its context ends during the body.
func (r *openReader) commit() (again int, _ error) {
	defer r.mu.Unlock()
	r.cancel()
	whole := r.taken == r.step.Len() && r.step.err == nil && r.final == nil
	if r.state == waiting && whole {
		r.resume <- true
	}
	if !whole {
		again = r.taken
	}
	r.stop()
	return again, r.checkCommitted()
}

// checkCommitted reads the position back, because a loop that has lost its name drops its commit without an error.
func (r *openReader) checkCommitted() error {
	if r.cursor == nil {
		return nil
	}
	ctx, cancel := r.stream.call()
	defer cancel()
	parts, err := r.stream.stream.Parts(ctx)
	if err != nil {
		return err
	}
	for i, span := range r.cursor {
		consumer, err := parts[i].Consumer(ctx, r.consumer)
		if err != nil {
			return err
		}
		at, _, err := consumer.Position(ctx)
		if err != nil {
			return err
		}
		if at.Seq < span.Next.Seq {
			return fmt.Errorf("the consumer %s of %s is at %d and not at %d, so those records will come again: "+
				"it was moved, or has lost its name", r.consumer, parts[i].Name(), at.Seq, span.Next.Seq)
		}
	}
	return nil
}
