package control

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// A Stream is a stream to be maintained: this process has it open, or asks the one that
// does. Its methods may be called from any number of goroutines.
type Stream struct {
	dir  string
	ctx  context.Context
	here *stream.Stream // nil where another process has it
}

// How long Open waits for a writer that is ending, and how often it tries.
const (
	endingTime = 2 * time.Second
	endingPoll = 10 * time.Millisecond
)

// Open opens the stream in dir for writing or, where another process has it open, finds
// that one. ctx ends requests: what a writer has begun it finishes. Errors: those of
// stream.Open, ErrUnanswered, ErrAccess, ErrUnsupported.
//
// A writer that it opens applies the stream's retention policy only in Seal.
func Open(ctx context.Context, dir string, o stream.OpenOptions) (*Stream, error) {
	o.Maintenance = true
	for began := time.Now(); ; {
		here, err := stream.Open(dir, o)
		if err == nil {
			return &Stream{dir: dir, ctx: ctx, here: here}, nil
		}
		if !errors.Is(err, stream.ErrLocked) {
			return nil, err
		}
		s := &Stream{dir: dir, ctx: ctx}
		_, aerr := s.ask(request{Do: "hello"})
		if aerr == nil {
			return s, nil
		}
		if !errors.Is(aerr, ErrUnanswered) {
			return nil, aerr
		}
		// Between the two it may have ended, or have begun and not be ready.
		if !errors.Is(aerr, errGone) || time.Since(began) > endingTime {
			return nil, fmt.Errorf("%w: %w", aerr, err)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(endingPoll):
		}
	}
}

// errGone: there is a socket, and nobody at it.
var errGone = fmt.Errorf("%w: it has ended, or is ending", ErrUnanswered)

// Here returns the stream where this process has it open, nil where another one does.
// Don't close it.
func (s *Stream) Here() *stream.Stream { return s.here }

// Seal is stream.Stream.Seal, and returns which records were sealed: [from, to).
func (s *Stream) Seal() (from, to stream.Seq, err error) {
	a, err := s.do(request{Do: "seal"})
	return a.From, a.To, err
}

// Retain is stream.Stream.Retain.
func (s *Stream) Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	a, err := s.do(request{Do: "retain", Policy: p, DryRun: dryRun})
	return a.Dropped, err
}

// Alter is stream.Stream.Alter.
func (s *Stream) Alter(c stream.Change) (stream.Info, error) {
	a, err := s.do(request{Do: "alter", Change: c})
	if err != nil || a.Info == nil {
		return stream.Info{}, err
	}
	a.Info.Dir = s.dir
	return *a.Info, nil
}

// Stats is stream.Stream.Stats, but for the errors in it.
func (s *Stream) Stats() (stream.Stats, error) {
	a, err := s.do(request{Do: "stats"})
	if err != nil || a.Stats == nil {
		return stream.Stats{}, err
	}
	return *a.Stats, nil
}

// Close closes the stream where this process has it open.
func (s *Stream) Close() error {
	if s.here != nil {
		return s.here.Close()
	}
	return nil
}

func (s *Stream) do(r request) (answer, error) {
	if s.here != nil {
		r.Version = version
		here := s.here
		if s.ctx != nil && s.ctx.Err() == nil { // one that has ended was for Open only
			here = here.WithContext(s.ctx)
		}
		return carryOut(here, r)
	}
	return s.ask(r)
}

// Writer returns the figures of a stream that another process has open, with what only
// that one knows, and which process it is. Errors: ErrUnanswered, ErrAccess,
// ErrUnsupported.
func Writer(ctx context.Context, dir string) (st stream.Stats, pid int, err error) {
	a, err := (&Stream{dir: dir, ctx: ctx}).ask(request{Do: "stats"})
	if err != nil || a.Stats == nil {
		return st, 0, err
	}
	return *a.Stats, a.PID, nil
}

// ask sends a request to the writer.
func (s *Stream) ask(r request) (a answer, err error) {
	c, err := s.dial()
	if err != nil {
		return a, err
	}
	defer c.Close()
	defer context.AfterFunc(s.ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })()
	r.Version = version
	// A writer that refuses who asks doesn't wait for the request, so sending it may fail
	// although there is an answer.
	sent := json.NewEncoder(c).Encode(r)
	if sent == nil && r.Size > 0 {
		_, sent = c.Write(r.state)
	}
	line, err := bufio.NewReader(io.LimitReader(c, answerMax)).ReadBytes('\n')
	if err != nil && sent != nil {
		err = sent
	}
	switch {
	case s.ctx.Err() != nil:
		return a, s.ctx.Err()
	case err != nil:
		return a, fmt.Errorf("%w: %w", errGone, err)
	}
	if err := json.Unmarshal(line, &a); err != nil {
		return a, fmt.Errorf("ledger: response from the writer: %w", err)
	}
	if a.Err != nil {
		return a, a.Err
	}
	return a, nil
}

// dial connects to the writer, if it is one that may answer.
func (s *Stream) dial() (*net.UnixConn, error) {
	if !supported {
		return nil, ErrUnsupported
	}
	path := filepath.Join(s.dir, Socket)
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrUnanswered
	case err != nil:
		return nil, err
	case info.Mode()&fs.ModeSocket == 0:
		return nil, fmt.Errorf("%w: %s is not a socket", ErrUnanswered, path)
	}
	short, done, err := address(path)
	if err != nil {
		return nil, err
	}
	defer done()
	at := &net.UnixAddr{Name: short, Net: "unix"}
	c, err := sockets.Open(func() (*net.UnixConn, error) { return net.DialUnix("unix", nil, at) })
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w: %w", ErrAccess, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errGone, err)
	}
	if err := trusted(c, s.dir); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// Local returns the Stream for a writer of this process. Closing the result closes the writer.
func Local(s *stream.Stream) *Stream { return &Stream{dir: s.Info().Dir, here: s} }

// Compact is stream.Stream.Compact. A pass in another process continues after ctx ends.
func (s *Stream) Compact(ctx context.Context) (stream.CompactReport, error) {
	if s.here != nil {
		return s.here.Compact(ctx)
	}
	a, err := (&Stream{dir: s.dir, ctx: ctx}).ask(request{Do: "compact"})
	return a.Compacted, err
}

// Sync is stream.Stream.Sync.
func (s *Stream) Sync() error {
	_, err := s.do(request{Do: "sync"})
	return err
}

// Keep adds checkpoints to the stream's kept.json. state has the format of that file.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) Keep(state []byte) error {
	_, err := s.do(request{Do: "keep", Size: int64(len(state)), state: state})
	return err
}

// Carry makes the stream's kept.json include the records below end.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) Carry(end stream.Seq) error {
	_, err := s.do(request{Do: "carry", End: end})
	return err
}
