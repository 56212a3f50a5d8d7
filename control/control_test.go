//go:build linux || darwin || freebsd

package control

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// fill makes a stream of ten records in segments of three, open for writing.
func fill(t *testing.T, dir string, o stream.Options) *stream.Stream {
	t.Helper()
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	o.Schema, o.Capacity = fields, 3
	o.Now = func() time.Time { return time.Unix(5, 0) }
	s, err := stream.Create(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() }) // most tests have closed it
	recs := make([]byte, fields.Width())
	for i := range 10 {
		schema.PutTime(recs, int64(i))
		if _, _, err := s.Append(recs); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func open(t *testing.T, dir string) *Stream {
	t.Helper()
	s, err := Open(t.Context(), dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// TestSameAnswers: a writer that is asked gives what one gets who opens the stream.
func TestSameAnswers(t *testing.T) {
	root := t.TempDir()
	writer := fill(t, filepath.Join(root, "live"), stream.Options{Control: Serve})
	if err := fill(t, filepath.Join(root, "closed"), stream.Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	asked, opened := open(t, filepath.Join(root, "live")), open(t, filepath.Join(root, "closed"))
	if asked.Here() != nil || opened.Here() == nil {
		t.Fatalf("here: %v and %v", asked.Here(), opened.Here())
	}
	capacity, retain := 5, retention.Policy{KeepRecords: 6}
	for _, step := range []struct {
		name string
		do   func(s *Stream) (any, error)
	}{
		{"retain, tried", func(s *Stream) (any, error) { return s.Retain(retention.Policy{BeforeSeq: 4}, true) }},
		{"retain", func(s *Stream) (any, error) { return s.Retain(retention.Policy{BeforeSeq: 4}, false) }},
		{"seal", func(s *Stream) (any, error) {
			from, to, err := s.Seal()
			return []stream.Seq{from, to}, err
		}},
		{"seal again", func(s *Stream) (any, error) {
			from, to, err := s.Seal()
			return []stream.Seq{from, to}, err
		}},
		{"alter", func(s *Stream) (any, error) {
			i, err := s.Alter(stream.Change{Capacity: &capacity, Retention: &retain})
			i.ID, i.Dir, i.CreatedAt = [16]byte{}, "", time.Time{}
			return i, err
		}},
		{"stats", func(s *Stream) (any, error) {
			st, err := s.Stats()
			st.SinceOpen, st.Snapshots, st.Leaked = stream.SinceOpen{}, 0, 0
			return st, err
		}},
	} {
		got, err := step.do(asked)
		want, werr := step.do(opened)
		if err != nil || werr != nil {
			t.Fatalf("%s: %v, and %v where it is closed", step.name, err, werr)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, and %+v where it is closed", step.name, got, want)
		}
	}
	if got := writer.Info().Capacity; got != capacity {
		t.Errorf("the writer's capacity is %d", got)
	}
	bad := -1
	if _, err := asked.Alter(stream.Change{Capacity: &bad}); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a capacity of -1: %v, want ErrOption", err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(filepath.Join(root, "live", Socket)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after Close the socket is there: %v", err)
	}
	if _, _, err := asked.Seal(); !errors.Is(err, ErrUnanswered) {
		t.Errorf("after Close it answers %v, want ErrUnanswered", err)
	}
}

// TestUnanswered: who has the stream open is named, where that process takes no requests.
func TestUnanswered(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	fill(t, dir, stream.Options{})
	_, err := Open(t.Context(), dir, stream.OpenOptions{})
	var locked *stream.LockedError
	if !errors.Is(err, ErrUnanswered) || !errors.Is(err, stream.ErrLocked) || !errors.As(err, &locked) {
		t.Fatalf("%v, want ErrUnanswered and a LockedError", err)
	}
	if locked.PID != 0 && locked.PID != os.Getpid() {
		t.Errorf("process %d has it, want %d", locked.PID, os.Getpid())
	}
}

// TestSocketPath: what a dead writer left is replaced, a long path is no obstacle, other
// files of that name are left alone, and links aren't followed.
func TestSocketPath(t *testing.T) {
	for _, c := range []struct {
		name  string
		put   func(path string) error // before the stream is opened
		fails bool
	}{
		{"nothing", func(string) error { return nil }, false},
		{"stale socket", leaveSocket, false},
		{"interrupted", func(path string) error { return leaveSocket(path + ".tmp") }, false},
		{"file", func(path string) error { return os.WriteFile(path, []byte("mine"), 0o600) }, true},
		{"link", func(path string) error { return os.Symlink("elsewhere", path) }, true},
		{"link, interrupted", func(path string) error { return os.Symlink("elsewhere", path+".tmp") }, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "s")
			if err := os.Mkdir(dir, 0o750); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(dir, Socket)
			if err := c.put(path); err != nil {
				t.Fatal(err)
			}
			events := make(chan stream.Event, 100)
			fill(t, dir, stream.Options{Control: Serve, OnEvent: func(e stream.Event) { events <- e }})
			if c.fails {
				if e := <-events; e.Kind != stream.EventNoControl || e.Err == nil {
					t.Errorf("event %+v, want EventNoControl", e)
				}
				return
			}
			if info, err := os.Lstat(path); err != nil || info.Mode() != fs.ModeSocket|0o600 {
				t.Errorf("the socket is %v, %v", info, err)
			}
			if _, _, err := open(t, dir).Seal(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestRemoveStale: what a dead writer left goes with the stream.
func TestRemoveStale(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	if err := fill(t, dir, stream.Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{Socket, Socket + ".tmp"} {
		if err := leaveSocket(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := stream.Remove(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory is still there: %v", err)
	}
}

func leaveSocket(path string) error {
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return err
	}
	l.SetUnlinkOnClose(false)
	return l.Close()
}

// TestLongPath: a directory may have a longer path than a socket.
func TestLongPath(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root) // where the system has no other way, the path from here is short
	dir := filepath.Join(root, strings.Repeat("d", 80), "s")
	fill(t, dir, stream.Options{Control: Serve})
	// How much of it the sealer had done already is a question of time.
	if from, to, err := open(t, dir).Seal(); from > 9 || to != 10 || err != nil {
		t.Errorf("sealed [%d, %d), %v", from, to, err)
	}
}

// TestCloseWaitsForNobody: closing the stream waits neither for those who say nothing nor
// for as many as there is room for.
func TestCloseWaitsForNobody(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := fill(t, dir, stream.Options{Control: Serve})
	ask := &Stream{dir: dir, ctx: t.Context()}
	var silent []net.Conn
	for range 2 * together {
		c, err := ask.dial()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		silent = append(silent, c)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range silent { // each is hung up on
		if n, err := io.Copy(io.Discard, c); n > 0 {
			t.Errorf("it was answered %d bytes, %v", n, err)
		}
	}
}

// TestBadRequests: what isn't a request gets an error for an answer, and harms nothing.
func TestBadRequests(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	fill(t, dir, stream.Options{Control: Serve})
	ask := &Stream{dir: dir, ctx: t.Context()}
	for _, c := range []struct{ text, want string }{
		{"hello\n", "not a request"},
		{"{}\n", "another release"},
		{`{"v":1,"do":"dance"}` + "\n", "older release"},
		{`{"v":1,"do":"retain","policy":{"max_age":"x"}}` + "\n", "not a request"},
		{strings.Repeat("x", requestMax) + "\n", "more than"},
	} {
		conn, err := ask.dial()
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, c.text) // it may not wait for the end of a long one
		answer, _ := io.ReadAll(conn)
		_ = conn.Close()
		if !strings.Contains(string(answer), c.want) {
			t.Errorf("%.40q: %q, want it to say %q", c.text, answer, c.want)
		}
	}
	if _, err := ask.Stats(); err != nil {
		t.Error(err)
	}
}

// TestRefusedEarly: an answer counts although the writer gave it, and hung up, before it had
// read the request.
func TestRefusedEarly(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	fill(t, dir, stream.Options{Control: Serve})
	ask := &Stream{dir: dir, ctx: t.Context()}
	const more = 4 << 20 // than the socket holds
	if _, err := ask.ask(request{Do: strings.Repeat("x", more)}); err == nil || !strings.Contains(err.Error(), "more than") {
		t.Errorf("%v, want it to say that the request is too long", err)
	}
}

// FuzzReadRequest: no bytes make it panic, and what it takes is no larger than it may be.
func FuzzReadRequest(f *testing.F) {
	f.Add([]byte(`{"v":1,"do":"retain","policy":{"max_bytes":1},"dry_run":true}` + "\n"))
	f.Add([]byte(`{"v":1,"do":"alter","change":{"Capacity":5}}` + "\n"))
	f.Add([]byte("\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := readRequest(bytes.NewReader(b))
		if err == nil && !bytes.Contains(b[:min(len(b), requestMax)], []byte("\n")) {
			t.Errorf("%q has no line end and is %+v", b, r)
		}
	})
}
