package rig

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// A Process is a server, or a program that takes a command on each line. An answer is a line that begins with "=".
type Process struct {
	Group *Group

	args    []string
	cmd     *exec.Cmd // nil unless it runs
	log     string    // the file that has its errors
	input   io.Writer
	answers *bufio.Scanner
}

// Start starts a process that runs until the group ends.
func (g *Group) Start(args ...string) *Process {
	p := &Process{Group: g, args: args, log: filepath.Join(g.Dir, fmt.Sprintf("%d.log", len(g.processes)))}
	g.processes = append(g.processes, p)
	p.Restart()
	return p
}

// Restart starts a process that was killed.
func (p *Process) Restart() {
	if p.Group.Err() == nil {
		p.Group.Fail(p.start())
	}
}

func (p *Process) start() error {
	log, err := os.OpenFile(p.log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := p.Group.Command(p.args...)
	cmd.Stderr = log
	p.input, err = cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p.answers = bufio.NewScanner(output)
	if err := cmd.Start(); err != nil {
		return err
	}
	p.cmd = cmd
	return nil
}

// name returns the program and its last arguments, which tell the processes of a group apart.
func (p *Process) name() string {
	return filepath.Base(p.args[0]) + " ... " + strings.Join(p.args[max(1, len(p.args)-4):], " ")
}

// Kill ends the process without warning, and waits for that.
func (p *Process) Kill() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // it may have ended
	_ = p.cmd.Wait()         // it reports the signal
	p.cmd = nil
}

// Signal sends a signal to the process.
func (p *Process) Signal(signal os.Signal) {
	if p.Group.Err() == nil {
		p.Group.Fail(p.cmd.Process.Signal(signal))
	}
}

// Ask sends a command, and returns the figure of its answer, or 0.
func (p *Process) Ask(words ...any) float64 {
	p.Tell(words...)
	return p.Answer()
}

// Tell sends a command.
func (p *Process) Tell(words ...any) {
	if p.Group.Err() == nil {
		_, _ = fmt.Fprintln(p.input, words...) // Answer finds out if the process has ended
	}
}

// Answer waits for the next answer, and returns its figure, or 0.
func (p *Process) Answer() float64 {
	if p.Group.Err() != nil {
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
		p.Group.Fail(err)
		return value
	}
	p.Group.Fail(fmt.Errorf("%s has ended:\n%s", p.name(), p.Group.Logs()))
	return 0
}
