package source

import (
	"bytes"
	"testing"
)

func TestIsPlainSeesEveryByte(t *testing.T) {
	text := bytes.Repeat([]byte("a"), 75)
	if !isPlain(text) {
		t.Error("ASCII is not plain")
	}
	for i := range text {
		text[i] = 0x80
		if isPlain(text) {
			t.Errorf("byte %d is not ASCII, but the text is plain", i)
		}
		text[i] = 'a'
	}
}
