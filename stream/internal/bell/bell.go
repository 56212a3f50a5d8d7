// Package bell is a cross-process wakeup signal: processes sleep on a word of shared memory (a futex) until another
// process "rings" to wake them.
//
// The lowest bit of the word says that a sleeper has registered, and the other bits count the rings. A sleeper
// registers, checks its condition, and sleeps only while the word is unchanged. A ringer changes the condition, and
// then rings if the bit is set. Each side stores before it loads, so at least one side sees the other's store.
//
// A ring clears the bit. A sleeper that dies or is stopped therefore costs one ring, and never blocks a ringer. Nothing
// depends on the word's value, so garbage in the word is harmless.
package bell

import "sync/atomic"

// A Bell is an aligned word of memory that several processes have mapped.
type Bell struct{ word uint32 }

const registered = 1

// Awaited reports whether any process has called Register since the last Ring, and so may be waiting.
func (b *Bell) Awaited() bool { return atomic.LoadUint32(&b.word)&registered != 0 }

// Register asks to be woken by the next ring, and returns the ticket to pass to Sleep. If another sleeper has already
// registered, Register does not write to the word.
func (b *Bell) Register() (ticket uint32) {
	if word := atomic.LoadUint32(&b.word); word&registered != 0 {
		return word
	}
	return atomic.OrUint32(&b.word, registered) | registered
}

// Ring wakes all sleepers, including those that have registered but are not asleep yet. It never blocks.
func (b *Bell) Ring() {
	// If the swap fails, another process has rung, or has registered and is yet to check its condition.
	word := atomic.LoadUint32(&b.word)
	atomic.CompareAndSwapUint32(&b.word, word, (word|registered)+1)
	wake(&b.word)
}
