package stream

import (
	"math"
)

// A program on another machine has a consumer open over many requests, and each of them opens it
// here. What it has heard of the consumer comes with them: how often its position had been set.

// unheard is the number of moves of a consumer that isn't there, or that a program hasn't heard of.
const unheard = math.MaxUint64

// consumerHeard is OpenConsumer for a program that last heard of the consumer when moves returned
// that: Commit is refused as if it had been open since.
func consumerHeard(dir, name string, moves uint64) (*Consumer, error) {
	c, err := OpenConsumer(dir, name)
	if err == nil && moves != unheard {
		c.known, c.c.Moves = true, min(c.c.Moves, moves)
	}
	return c, err
}

// moves returns how often the position was set, not committed; unheard if there is no such consumer.
func (c *Consumer) moves() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.known {
		return unheard
	}
	return c.c.Moves
}
