package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
)

// Serve returns a value for stream.OpenOptions.Evidence. The writer then signs a checkpoint after each seal,
// at each interval and when it closes, and anchors those of the last two. It records alterations and retention
// in the audit log. Failures are a stream.EventEvidence and appear in Stats; appends never wait for any of this.
func Serve(o Options) func(*stream.Stream, func(), func(error)) (stream.Evidence, error) {
	return func(s *stream.Stream, signed func(), failed func(error)) (stream.Evidence, error) {
		if len(o.Keys) == 0 {
			return nil, fmt.Errorf("%w: none was given", ErrKey)
		}
		l, err := open(s, o, Host{Writer: true})
		if err != nil {
			return nil, err
		}
		return run(l, s, signed, failed), nil
	}
}

// Of returns the Log with which Serve signs an open stream, or nil.
func Of(s *stream.Stream) *Log {
	if service, ok := s.Evidence().(*Service); ok {
		return service.log
	}
	return nil
}

// A Service signs a stream's checkpoints in the background. It implements stream.Evidence.
type Service struct {
	log    *Log
	writer *stream.Stream // nil if Close signs nothing
	signed func()
	failed func(error)

	sealed chan struct{}
	ctx    context.Context // ends when Close begins
	stop   context.CancelFunc
	work   sync.WaitGroup

	mu       sync.Mutex
	failures uint64
	errs     [2]error // the last results of signing and of anchoring
}

const (
	signing = iota
	anchoring
)

func run(l *Log, writer *stream.Stream, signed func(), failed func(error)) *Service {
	ctx, stop := context.WithCancel(context.Background())
	s := &Service{log: l, writer: writer, signed: signed, failed: failed, sealed: make(chan struct{}, 1),
		ctx: ctx, stop: stop}
	due := make(chan Checkpoint, 1)
	s.work.Go(func() { s.keepSigning(ctx, due) })
	s.work.Go(func() {
		for c := range due {
			s.note(ctx, anchoring, l.publish(ctx, c))
		}
	})
	return s
}

// keepSigning sends the checkpoints that should be anchored to due, replacing one that still waits there.
func (s *Service) keepSigning(ctx context.Context, due chan Checkpoint) {
	defer close(due)
	interval := cmp.Or(s.log.o.Interval, IntervalDefault)
	ticks := time.NewTicker(interval)
	defer ticks.Stop()
	for anchor := true; ; {
		sealed, retry := s.sealed, (<-chan time.Time)(nil)
		c, err := s.log.sign(ctx, nil)
		if s.note(ctx, signing, err); err != nil {
			sealed, retry = nil, time.After(retryPause)
			if s.writer != nil && errors.Is(err, stream.ErrNoSpace) {
				s.signed() // retention may use the stream's reserve
			}
		} else {
			if anchor {
				select {
				case <-due:
				default:
				}
				due <- c
			}
			if anchor = false; s.signed != nil {
				s.signed()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-sealed:
		case <-retry:
		case <-ticks.C:
			anchor = true
		}
	}
}

// retryPause follows a failure to sign, during which seals do not start another attempt.
const retryPause = 10 * time.Second

// note keeps a result for Stats, and reports a failure unless it repeats the last one.
func (s *Service) note(ctx context.Context, step int, err error) {
	if ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	old := s.errs[step]
	if s.errs[step] = err; err != nil {
		s.failures++
	}
	s.mu.Unlock()
	if err != nil && s.failed != nil && (old == nil || old.Error() != err.Error()) {
		s.failed(err)
	}
}

// Begin implements stream.Evidence. A wait for an anchor or a bucket ends with ctx, and does not hold up Close.
func (s *Service) Begin(ctx context.Context, a stream.Action) (func(error), error) {
	ctx, cancel := wait.LimitOnce(ctx, s.ctx, patience/2, errClosing)
	defer cancel()
	done, err := s.log.Begin(ctx, a)
	if err != nil && errors.Is(context.Cause(ctx), errClosing) {
		return nil, fmt.Errorf("%w: %w", stream.ErrClosed, errClosing)
	}
	return done, err
}

// Sealed implements stream.Evidence.
func (s *Service) Sealed() {
	select {
	case s.sealed <- struct{}{}:
	default:
	}
}

// Stats implements stream.Evidence.
func (s *Service) Stats() (st stream.EvidenceStats) {
	if figures := s.log.figures.Load(); figures != nil {
		st = *figures
	}
	if warning := s.log.warning.Load(); warning != nil {
		st.Warning = *warning
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st.Anchors, st.Failures = len(s.log.o.Anchors), s.failures
	if err := errors.Join(s.errs[:]...); err != nil {
		st.Error, st.Tampered = err.Error(), errors.Is(err, ErrTampered)
	}
	return st
}

// Close implements stream.Evidence.
func (s *Service) Close() error {
	s.stop()
	s.work.Wait()
	if s.writer == nil {
		return nil
	}
	if err := s.writer.Sync(); err != nil {
		return nil // Close of the stream reports it
	}
	s.signed()
	ctx, cancel := wait.Limit(context.Background(), patience, errClosing)
	defer cancel()
	_, err := s.log.Checkpoint(ctx)
	if err != nil && ctx.Err() != nil {
		return s.log.named(fmt.Errorf("%w: no response within %v, and %w", ErrAnchor, patience, errClosing))
	}
	return err
}
