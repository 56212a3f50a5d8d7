package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// processTime is how long any process may live, so that a run ends whatever happens.
const processTime = 20 * time.Minute

// A group is the processes and files of one system. It keeps the first error, after which its methods do nothing.
type group struct {
	dir       string
	env       []string
	processes []*process
	ctx       context.Context
	kill      context.CancelFunc
	err       error
}

// A process is a server, or a worker that takes commands.
type process struct {
	group   *group
	cmd     *exec.Cmd
	log     string // the file that has its errors
	input   io.Writer
	answers *bufio.Scanner
}

func (r *run) newGroup() *group {
	g := new(group)
	g.dir, g.err = os.MkdirTemp(r.dir, "")
	g.ctx, g.kill = context.WithTimeout(r.ctx, processTime)
	return g
}

// end kills the processes, removes their files, and returns the first error.
func (g *group) end() error {
	g.kill()
	for _, p := range g.processes {
		_ = p.cmd.Wait() // it was killed
	}
	g.fail(os.RemoveAll(g.dir))
	return g.err
}

func (g *group) fail(err error) {
	if g.err == nil {
		g.err = err
	}
}

func (g *group) command(args []string) *exec.Cmd {
	cmd := exec.CommandContext(g.ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Env = g.dir, append(os.Environ(), g.env...)
	return cmd
}

// finish runs a command to its end.
func (g *group) finish(args ...string) {
	if g.err != nil {
		return
	}
	if output, err := g.command(args).CombinedOutput(); err != nil {
		g.fail(fmt.Errorf("%s: %w\n%s", args[0], err, output))
	}
}

func (g *group) start(args ...string) *process {
	p := &process{group: g, cmd: g.command(args)}
	if g.err == nil {
		g.fail(p.start())
	}
	return p
}

func (p *process) start() error {
	log, err := os.CreateTemp(p.group.dir, "*.log")
	if err != nil {
		return err
	}
	defer log.Close()
	p.log, p.cmd.Stderr = log.Name(), log
	p.input, err = p.cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p.answers = bufio.NewScanner(output)
	if err := p.cmd.Start(); err != nil {
		return err
	}
	p.group.processes = append(p.group.processes, p)
	return nil
}

// ask sends a command, and returns the figure of its answer, or 0.
func (p *process) ask(words ...any) float64 {
	p.tell(words...)
	return p.answer()
}

func (p *process) tell(words ...any) {
	if p.group.err == nil {
		_, _ = fmt.Fprintln(p.input, words...) // answer finds out if the process has ended
	}
}

func (p *process) answer() float64 {
	if p.group.err != nil {
		return 0
	}
	for p.answers.Scan() {
		figure, isAnswer := strings.CutPrefix(p.answers.Text(), "=")
		if !isAnswer {
			continue
		}
		if figure == "" {
			return 0
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(figure), 64)
		p.group.fail(err)
		return value
	}
	p.group.fail(fmt.Errorf("a worker has ended:\n%s", p.group.logs()))
	return 0
}

// logs returns the end of each process's errors.
func (g *group) logs() string {
	const most = 3000
	var all strings.Builder
	for _, p := range g.processes {
		text, _ := os.ReadFile(p.log) // the failure is reported without it
		fmt.Fprintf(&all, "--- %s\n%s\n", p.cmd.Args[0], text[max(0, len(text)-most):])
	}
	return all.String()
}

// await returns when a condition holds.
func (g *group) await(what string, holds func() bool) {
	for began := time.Now(); g.err == nil && !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			g.fail(fmt.Errorf("waited a minute for %s:\n%s", what, g.logs()))
		}
	}
}

// settle writes the dirty pages of one measurement, so that the next does not pay for them.
func (g *group) settle() { g.finish("sync", "--file-system", g.dir) }
