package ctxio

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/iotest"
)

// TestReader: what a source has comes out, in pieces of any size, and its error
// after that.
func TestReader(t *testing.T) {
	text := strings.Repeat("0123456789", 20000)
	for name, wrap := range map[string]func(io.Reader) io.Reader{
		"whole": func(r io.Reader) io.Reader { return r }, "bytes": iotest.OneByteReader,
		"halves": iotest.HalfReader, "with the end": iotest.DataErrReader,
	} {
		short := text[:len(text)/10]
		s := NewReader(t.Context(),
			func() (io.ReadCloser, error) { return io.NopCloser(wrap(strings.NewReader(short))), nil })
		if err := iotest.TestReader(s, []byte(short)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	wrong := errors.New("wrong")
	s := NewReader(t.Context(), func() (io.ReadCloser, error) {
		return io.NopCloser(io.MultiReader(strings.NewReader(text), iotest.ErrReader(wrong))), nil
	})
	if got, err := io.ReadAll(s); err != wrong || string(got) != text {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	s = NewReader(t.Context(), func() (io.ReadCloser, error) { return nil, wrong })
	if _, err := s.Read(make([]byte, 1)); err != wrong {
		t.Errorf("a source that can't be opened: %v", err)
	}
}

// A closer shows when it was closed.
type closer struct {
	io.Reader
	closed chan struct{}
}

func (c closer) Close() error {
	close(c.closed)
	return nil
}

// TestReaderStops: nobody waits for a source once the context has ended, and
// the source is let go when it comes back.
func TestReaderStops(t *testing.T) {
	in, feed := io.Pipe()
	src := closer{in, make(chan struct{})}
	ctx, cancel := context.WithCancel(t.Context())
	s := NewReader(ctx, func() (io.ReadCloser, error) { return src, nil })
	go func() {
		_, _ = feed.Write([]byte("abc")) // it is read at once
		cancel()
	}()
	got, err := io.ReadAll(s)
	if err != context.Canceled || !strings.HasPrefix("abc", string(got)) {
		t.Errorf("%q, %v", got, err)
	}
	for range 2 {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	if _, err := s.Read(make([]byte, 1)); err != fs.ErrClosed {
		t.Errorf("after its end: %v", err)
	}
	feed.Close()
	<-src.closed

	ctx, cancel = context.WithCancel(t.Context())
	opened := make(chan struct{})
	s = NewReader(ctx, func() (io.ReadCloser, error) { <-opened; return nil, fs.ErrNotExist })
	cancel()
	if _, err := s.Read(make([]byte, 1)); err != context.Canceled {
		t.Errorf("a source that isn't open yet: %v", err)
	}
	close(opened)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestReaderDrains: what was written to a pipe before the context ended is read, however
// late that is.
func TestReaderDrains(t *testing.T) {
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	ctx, cancel := context.WithCancel(t.Context())
	r := NewReader(ctx, func() (io.ReadCloser, error) { return in, nil })
	text := strings.Repeat("0123456789", 2000)
	got := make([]byte, 5)
	if _, err := io.WriteString(out, text); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(r, got); err != nil {
		t.Fatal(err)
	}
	cancel()
	rest, err := io.ReadAll(r)
	if wait, stop := waiter(t.Context(), in); wait == nil {
		t.Skip("this system can't report whether a pipe has something")
	} else {
		stop()
	}
	if err != context.Canceled || string(got)+string(rest) != text {
		t.Errorf("%d of %d bytes, %v", len(got)+len(rest), len(text), err)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}
