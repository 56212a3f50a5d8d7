package syntax

import (
	"sync"
	"time"
)

// Parsing a list takes about a hundred times its size, and keeps almost nothing. A process parses one long text at a
// time, so that a thousand requests that arrive together need that memory once.
var longTextTurn = make(chan struct{}, 1)

// LongText is the length in bytes from which a text must wait for its turn.
const LongText = 16 << 10

// turnTime ends a turn that is not given back. The parser asks for strings, and a dictionary may have to wait for a
// server or a bucket that is down. That must not stop the conditions of all other streams.
const turnTime = time.Second

// TakeTurn waits until a text may be lexed. Call done when its tokens are no longer needed.
func TakeTurn(text string) (done func()) {
	if len(text) < LongText {
		return func() {}
	}
	longTextTurn <- struct{}{}
	end := sync.OnceFunc(func() { <-longTextTurn })
	timer := time.AfterFunc(turnTime, end)
	return func() {
		timer.Stop()
		end()
	}
}
