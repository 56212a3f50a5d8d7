package textio

import (
	"bufio"
	"io"
)

// FromUTF16 returns a reader that converts r to UTF-8 if it is UTF-16, and otherwise changes nothing. It is for input
// whose line ends must stay as they are.
func FromUTF16(r io.Reader) io.Reader { return &maybeUTF16{source: r} }

type maybeUTF16 struct {
	source  io.Reader
	decoded io.Reader // nil before the first Read
}

func (m *maybeUTF16) Read(p []byte) (int, error) {
	if m.decoded != nil {
		return m.decoded.Read(p)
	}
	buffered := bufio.NewReaderSize(m.source, 16)
	m.decoded = buffered
	head, _ := buffered.Peek(4) // Read returns the error
	if order, mark := detectUTF16(head); order != nil {
		_, _ = buffered.Discard(mark) // it is buffered
		m.decoded = &utf16Reader{r: buffered, order: order}
	}
	return m.decoded.Read(p)
}
