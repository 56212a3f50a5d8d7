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
	s := open(t, h.dial(Options{}), "a")
	const field = "sym"
	for _, want := range []string{"[1 2 1]", "[1 2 1]"} {
		if got, err := s.Learn(t.Context(), field, "BTC", "ETH", "BTC"); err != nil || fmt.Sprint(got) != want {
			t.Errorf("numbers %v, %v, want %s", got, err, want)
		}
	}
	if _, err := s.Learn(t.Context(), field, "SOL", "\n"); !errors.Is(err, stream.ErrOption) {
		t.Errorf("an empty text: %v", err)
	}
	if _, err := s.Learn(t.Context(), "none", "SOL"); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a field that isn't there: %v", err)
	}
	d, err := dictionarytest.Open(root + "/a")
	if err != nil || d.Len(field) != 2 {
		t.Errorf("the file has %v, %v", d.Texts(), err)
	}
}

// TestRepeat: a program that begins with the batch that it sent last finds out whether it was that.
func TestRepeat(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Commit, "a"), server.Options{})
	as := StreamOptions{Producer: stream.ProducerID{7}, Repeat: true, Takeover: true}
	begin := func() *Stream {
		s, err := h.dial(Options{}).OpenWith(t.Context(), "a", as)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for range 2 { // at first there is no newest batch
		s := begin()
		if at, _, err := s.Append(t.Context(), rows(s.Schema(), 1, 2)); err != nil || at != 0 {
			t.Errorf("the batch is at %d, %v, want 0", at, err)
		}
	}
	s := begin()
	if _, _, err := s.Append(t.Context(), rows(s.Schema(), 9, 2)); !errors.Is(err, stream.ErrProducer) {
		t.Errorf("another batch in its place: %v", err)
	}
}
