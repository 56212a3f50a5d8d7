//go:build unix

package clients

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/store"
)

// An echo is a state that repeats each input.
type echo[T any] struct{ last string }

func (e *echo[T]) MarshalBinary() ([]byte, error) { return []byte(e.last), nil }

func (e *echo[T]) UnmarshalBinary(state []byte) error {
	e.last = string(state)
	return nil
}

func (e *echo[T]) Apply(in *T, out []T) []T {
	e.last = toWords([]T{*in})[0][2]
	return append(out, *in)
}

type replayStep struct {
	last     string // the number of the last input
	takeover uint64
}

type drillReplay struct {
	*cell
	cancel   func()
	steps    chan replayStep // closed when the run has ended
	err      error
	takeover uint64 // the last that was seen
	isNew    bool   // this run has not shown its own yet
}

func newReplay(c *cell) program {
	c.reads, c.streams = true, append(c.streams, c.name+"-out")
	for _, name := range c.streams {
		c.create(name, "")
	}
	return &drillReplay{cell: c}
}

func (p *drillReplay) start() error {
	ctx, cancel := context.WithCancel(p.Context())
	p.cancel, p.steps, p.isNew = cancel, make(chan replayStep, 1024), true
	p.told = p.told || p.restarts // its snapshots go back with the records
	if p.mustBeTold {
		p.takeover = 0 // and so does this count
	}
	run := runEcho[goOrder]
	if p.schemaText == laterSchema {
		run = runEcho[goLaterOrder]
	}
	db := must(p.connect())
	go func() {
		defer close(p.steps)
		defer db.Close()
		p.err = run(ctx, db, p)
	}()
	return nil
}

func runEcho[T any](ctx context.Context, db *store.Store, p *drillReplay) error {
	in, inErr := store.Ensure[T](ctx, db, p.streams[0], store.Config{})
	out, outErr := store.Ensure[T](ctx, db, p.streams[1], store.Config{})
	snapshots, err := replay.EnsureSnapshots(ctx, db, p.name+"-state")
	if err := cmp.Or(inErr, outErr, err); err != nil {
		return err
	}
	state := new(echo[T])
	o := replay.Options{Snapshots: snapshots, Every: 2, Follow: true, Standby: true,
		Logger: slog.New(slog.DiscardHandler)}
	o.OnStep = func(at replay.Progress) error {
		p.steps <- replayStep{state.last, at.Takeover}
		return nil
	}
	return replay.Run(ctx, in, out, state, o)
}

func (p *drillReplay) work() error {
	for {
		select {
		case step, running := <-p.steps:
			if !running {
				return p.err
			}
			if p.isNew && step.takeover <= p.takeover {
				return fmt.Errorf("the takeover %d follows %d", step.takeover, p.takeover)
			}
			p.takeover, p.isNew = step.takeover, false
			if step.last == fmt.Sprint(len(p.strings)-1) {
				return p.checkConsumers()
			}
		case <-time.After(patience()):
			return errStalled
		}
	}
}

// checkConsumers fails if the input has more than one hold and one count.
func (p *drillReplay) checkConsumers() error {
	if list := p.ctl("consumers", p.url(p.streams[0]), "--format jsonl"); strings.Count(list, "\n") != 2 {
		return fmt.Errorf("the input has these consumers: %s", list)
	}
	return nil
}

func (p *drillReplay) try() {} // it follows its input all the time

func (p *drillReplay) stop() {
	p.cancel()
	for range p.steps {
	}
}
