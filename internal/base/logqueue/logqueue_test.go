package logqueue

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// A reader takes nothing until it is released.
type reader struct {
	released chan struct{}
	lines    []string
	err      error
}

func (r *reader) Write(p []byte) (int, error) {
	<-r.released
	r.lines = append(r.lines, string(p))
	return len(p), r.err
}

func TestStalledReader(t *testing.T) {
	const size, lost = 1024, 7
	r := &reader{released: make(chan struct{})}
	w, before := New(r), Dropped()
	w.OnDropped(func(lines uint64) { _, _ = fmt.Fprint(w, "lost ", lines) })
	var want []string
	for i := range queueBytes/size + lost {
		line := fmt.Sprintf("%*d", size, i)
		if n, err := fmt.Fprint(w, line); n != size || err != nil {
			t.Fatalf("line %d: %d, %v", i, n, err)
		}
		want = append(want, line)
	}
	w.Flush(time.Millisecond)
	if got := Dropped() - before; got != lost {
		t.Errorf("%d lines count as dropped, want %d", got, lost)
	}
	close(r.released)
	w.Flush(time.Hour)
	_, _ = fmt.Fprint(w, "later")
	w.Flush(time.Hour)
	want = append(want[:len(want)-lost], "lost 7", "later")
	if strings.Join(r.lines, "|") != strings.Join(want, "|") {
		t.Errorf("got %d lines that end with %q", len(r.lines), r.lines[len(r.lines)-2:])
	}
}

func TestFailedWriteCounts(t *testing.T) {
	r := &reader{released: make(chan struct{}), err: errors.New("broken pipe")}
	close(r.released)
	w, before := New(r), Dropped()
	_, _ = w.Write(make([]byte, 2*queueBytes)) // a line of any size fits an empty queue
	w.Flush(time.Hour)
	if got := Dropped() - before; got != 1 || len(r.lines) != 1 {
		t.Errorf("%d dropped, %d written", got, len(r.lines))
	}
}
