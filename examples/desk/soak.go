package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"example.com/ledger/verify"
)

// programs are what a soak runs, each in a process of its own.
var programs = []string{"gateway", "matcher", "risk", "endofday"}

// A desk is the four programs at work.
type desk struct {
	dir     string
	ctx     context.Context
	cancel  context.CancelCauseFunc
	running [4]atomic.Pointer[os.Process]
	ended   [4]chan struct{} // the program has ended, and isn't started again
	asked   [4]atomic.Bool   // to end
	acked   atomic.Uint64    // the last order that the gateway has answered
	kills   [4]int
}

// soak runs the desk in dir for so long. For the first three quarters of it a program is
// killed every few seconds; in the last one nothing is, so that what grows shows. All that
// is written is checked while it is: see audit. It prints figures, or returns the first
// thing that was wrong.
func soak(ctx context.Context, out io.Writer, dir string, long time.Duration) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d := &desk{dir: dir, ctx: ctx, cancel: cancel}
	for i := range programs {
		d.ended[i] = make(chan struct{})
		go d.supervise(i)
	}
	a := newAudit(dir)
	audited := make(chan error, 1)
	go func() {
		err := a.run(ctx)
		cancel(err)
		audited <- err
	}()
	u := newUsage(d, long)
	err := d.disturb(u, long)
	if err == nil {
		err = d.end(a)
	}
	cancel(err)
	for i := range programs {
		<-d.ended[i]
	}
	if aerr := <-audited; err == nil || errors.Is(err, context.Canceled) {
		err = aerr
	}
	if err == nil {
		err = errors.Join(a.compare(), verified(dir))
	}
	u.print(out, a)
	return err
}

// supervise runs a program, and again whenever it was killed, until it is asked to end.
func (d *desk) supervise(i int) {
	defer close(d.ended[i])
	for !d.asked[i].Load() && d.ctx.Err() == nil {
		if err := d.start(i); err != nil {
			d.cancel(fmt.Errorf("%s: %w", programs[i], err))
			return
		}
	}
}

// start runs a program until it ends. A kill is no error.
func (d *desk) start(i int) error {
	cmd := exec.CommandContext(d.ctx, os.Args[0], programs[i], d.dir)
	cmd.Env = append(os.Environ(), "DESK_PROGRAM=1") // the tests' binary becomes the program
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	d.running[i].Store(cmd.Process)
	if d.asked[i].Load() { // just before it began
		_ = cmd.Process.Signal(os.Interrupt)
	}
	for s := bufio.NewScanner(out); s.Scan(); {
		if i == 0 {
			if err := d.answer(s.Text()); err != nil {
				return err
			}
		}
	}
	err = cmd.Wait()
	if cmd.ProcessState.ExitCode() > 0 {
		return fmt.Errorf("%w: %s", err, errs.String())
	}
	return nil
}

// answer takes what the gateway has answered, and checks that one that begins again knows
// of all that was answered before.
func (d *desk) answer(line string) error {
	begins, again := strings.CutPrefix(line, "begins after ")
	n, err := strconv.ParseUint(begins, 10, 64)
	if err != nil {
		return nil // a line that was cut by a kill
	}
	if again && n < d.acked.Load() {
		return fmt.Errorf("order %d was answered, and after a kill the journal ends with %d", d.acked.Load(), n)
	}
	d.acked.Store(n)
	return nil
}

// disturb kills programs, and takes down what they use, until the time is over.
func (d *desk) disturb(u *usage, long time.Duration) error {
	began := time.Now()
	every := min(long/20, 10*time.Second)
	for time.Since(began) < long {
		if err := pause(d.ctx, time.Duration(rand.Int64N(int64(2*every)))); err != nil {
			return context.Cause(d.ctx)
		}
		u.sample(time.Since(began))
		if i := rand.IntN(len(programs)); time.Since(began) < long*3/4 {
			if p := d.running[i].Load(); p != nil && p.Kill() == nil {
				d.kills[i]++
			}
		}
	}
	return nil
}

// end ends the gateway, waits until all orders have their fills, and then ends the others.
func (d *desk) end(a *audit) error {
	if err := d.awaitExposures(); err != nil {
		return err
	}
	if err := d.ask(0); err != nil {
		return err
	}
	for !a.complete(d.acked.Load()) {
		if err := pause(d.ctx, 20*time.Millisecond); err != nil {
			return context.Cause(d.ctx)
		}
	}
	for i := 1; i < len(programs); i++ {
		if err := d.ask(i); err != nil {
			return err
		}
	}
	return nil
}

// awaitExposures waits until the risk program has saved a position for each partition. A short run on a busy machine
// could otherwise end before the audit has anything to compare.
func (d *desk) awaitExposures() error {
	for {
		saved, err := loadExposures(filepath.Join(d.dir, "risk.json"))
		if err != nil || len(saved.At) == fillPartitions {
			return err
		}
		if err := pause(d.ctx, 20*time.Millisecond); err != nil {
			return context.Cause(d.ctx)
		}
	}
}

// ask asks a program to end, and waits until it has.
func (d *desk) ask(i int) error {
	d.asked[i].Store(true)
	if p := d.running[i].Load(); p != nil {
		_ = p.Signal(os.Interrupt)
	}
	select {
	case <-d.ended[i]:
		return nil
	case <-d.ctx.Done():
		return context.Cause(d.ctx)
	}
}

// verified proves each journal right, and each copy.
func verified(dir string) error {
	var errs []error
	for _, pattern := range []string{"orders", "fills/0*", "backup/orders", "backup/fills/0*"} {
		found, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, s := range found {
			r, err := verify.Stream(context.Background(), s)
			if err == nil && !r.OK {
				err = fmt.Errorf("%s: %d problems, the first: %v", s, len(r.Problems), r.Problems[0])
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
