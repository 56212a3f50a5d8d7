//go:build unix

package clients

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// A process is an adapter or a server, which takes lines and responds with lines.
type process struct {
	*suite
	cmd    *exec.Cmd
	input  io.Writer
	output chan string // closed at the end
	last   string      // the last line that was written, for messages
}

// run starts a process that is killed when the scenario ends.
func (s *suite) run(command []string) *process {
	s.Helper()
	log := must(os.Create(filepath.Join(s.TempDir(), "stderr")))
	p := &process{suite: s, cmd: exec.Command(command[0], command[1:]...), output: make(chan string, 1024)}
	p.cmd.Stderr = log
	p.input = must(p.cmd.StdinPipe())
	lines := bufio.NewScanner(must(p.cmd.StdoutPipe()))
	s.check(p.cmd.Start())
	go func() {
		defer close(p.output)
		for lines.Scan() {
			p.output <- lines.Text()
		}
	}()
	s.Cleanup(func() {
		p.kill()
		said := must(os.ReadFile(log.Name()))
		if s.Failed() && len(said) > 0 {
			s.Logf("standard error of %s:\n%s", command[len(command)-1], said)
		}
		s.check(log.Close())
	})
	return p
}

// kill sends SIGKILL, and waits for the end.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	for range p.output {
	}
	_ = p.cmd.Wait() // it reports the signal
}

func (p *process) write(words ...string) {
	p.Helper()
	line := strings.Join(words, "\t")
	p.last = fmt.Sprintf("%.120q", line)
	if _, err := io.WriteString(p.input, line+"\n"); err != nil {
		p.Fatalf("%s: %v", p.last, err)
	}
}

func (p *process) read() []string {
	p.Helper()
	select {
	case line, open := <-p.output:
		if !open {
			p.Fatalf("%s: the process has ended", p.last)
		}
		return strings.Split(line, "\t")
	case <-time.After(patience()):
		p.Fatalf("%s: no response", p.last)
		return nil
	}
}
