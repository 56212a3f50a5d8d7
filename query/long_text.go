package query

// Parsing a list takes about a hundred times its size, and keeps almost nothing. A process parses one long text at a
// time, so that a thousand requests that arrive together need that memory once.
var longTextTurn = make(chan struct{}, 1)

const longText = 16 << 10

// takeTurn waits until a text may be lexed. Call done when its tokens are no longer needed.
func takeTurn(text string) (done func()) {
	if len(text) < longText {
		return func() {}
	}
	longTextTurn <- struct{}{}
	return func() { <-longTextTurn }
}
