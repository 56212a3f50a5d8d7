package client

import (
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// TestLearn: a text gets one number from the server, and is in the stream's dictionary then.
func TestLearn(t *testing.T) {
	root := newRoot(t, stream.Commit, "a")
	h := newHost(t, root, server.Options{})
	s := openWriter(t, h.dial(Options{}), "a")
	const field = "sym"
	for _, want := range []string{"[1 2 1]", "[1 2 1]"} {
		if got, err := s.learn(t.Context(), field, "BTC", "ETH", "BTC"); err != nil || fmt.Sprint(got) != want {
			t.Errorf("numbers %v, %v, want %s", got, err, want)
		}
	}
	if _, err := s.learn(t.Context(), field, "SOL", "\n"); !errors.Is(err, stream.ErrOption) {
		t.Errorf("an empty text: %v", err)
	}
	if _, err := s.learn(t.Context(), "none", "SOL"); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a field that isn't there: %v", err)
	}
	d, err := dictionarytest.Open(root + "/a")
	if err != nil || d.Len(field) != 2 {
		t.Errorf("the file has %v, %v", d.Texts(), err)
	}
}
