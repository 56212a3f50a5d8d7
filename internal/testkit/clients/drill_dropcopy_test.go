//go:build unix

package clients

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/ports"
)

// A drillDropCopy is the program ledger-dropcopy, and the venue that reports to it.
type drillDropCopy struct {
	*cell
	cmd    *exec.Cmd
	said   strings.Builder
	exited chan struct{}
	conn   net.Conn
	sent   []string // the bodies of reports by message number, from 1; empty for other messages
}

func newDropCopy(c *cell) program {
	c.ctl("create", c.url(c.name), "--shape execution --capacity 64", c.withKey(c.createFlags))
	return &drillDropCopy{cell: c}
}

func (p *drillDropCopy) start() error {
	address := ports.Reserve(p)
	settings := fmt.Sprintf("[DEFAULT]\nConnectionType=acceptor\nSocketAcceptHost=127.0.0.1\nSocketAcceptPort=%s\n"+
		"FileStorePath=%s.sessions\nFileLogPath=%[2]s.logs\n[SESSION]\nBeginString=FIX.4.4\nSenderCompID=DESK\n"+
		"TargetCompID=VENUE\n", strings.TrimPrefix(address, "127.0.0.1:"), p.name)
	mustSucceed(os.WriteFile(p.path(p.name+".cfg"), []byte(settings), 0o600))
	p.cmd = p.command("ledger-dropcopy", "--retry 2s", p.name+".cfg", p.url(p.streams[0]))
	p.said.Reset()
	p.cmd.Stderr, p.exited, p.conn = &p.said, make(chan struct{}), nil
	mustSucceed(p.cmd.Start())
	go func() {
		_ = p.cmd.Wait() // it has said why
		close(p.exited)
	}()
	return persist(func() (bool, error) { return p.logOn(address), p.awaitExit() })
}

// logOn reports whether the program has accepted a session. One that is still starting may not.
func (p *drillDropCopy) logOn(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	p.conn, p.sent = conn, append(p.sent, "")
	p.write("A", len(p.sent), "98=0|108=3600")
	mustSucceed(conn.SetReadDeadline(time.Now().Add(patience())))
	if _, err = conn.Read(make([]byte, 1)); err != nil {
		_ = conn.Close() // it has failed
	}
	return err == nil
}

// awaitExit waits a moment, and returns the last words of a program that has ended.
func (p *drillDropCopy) awaitExit() error {
	select {
	case <-p.exited:
		return errors.New(strings.Join(strings.Fields(p.said.String()), " "))
	case <-time.After(150 * time.Millisecond):
		return nil
	}
}

func (p *drillDropCopy) write(kind string, number int, body string) {
	now := time.Now().UTC().Format("20060102-15:04:05")
	text := fixlog.Message("FIX.4.4", fmt.Sprintf("35=%s|34=%d|49=VENUE|52=%s|56=DESK|%s", kind, number, now, body))
	_, _ = io.WriteString(p.conn, strings.TrimSuffix(text, "\n")) // awaitExit notices the end
}

// resend answers a request for messages, if one has arrived.
func (p *drillDropCopy) resend() {
	const again = "43=Y|122=20200101-00:00:00|"
	mustSucceed(p.conn.SetReadDeadline(time.Now().Add(20 * time.Millisecond)))
	received, _ := io.ReadAll(p.conn) // it ends at the deadline
	request := regexp.MustCompile("\x017=(\\d+)\x01").FindStringSubmatch(string(received))
	if request == nil {
		return
	}
	for number := must(strconv.Atoi(request[1])); number <= len(p.sent); number++ {
		if body := p.sent[number-1]; body != "" {
			p.write("8", number, again+body)
		} else {
			p.write("4", number, fmt.Sprint(again, "123=Y|36=", number+1))
		}
	}
}

func (p *drillDropCopy) report() {
	for _, n := range p.due() {
		p.strings[n] = cmp.Or(p.strings[n], "NONE") // a report must have one
		body := fmt.Sprintf("17=%d|37=O%[1]d|11=C%[1]d|55=%s|54=1|150=F|31=10|32=1|14=1|60=%s", n, p.strings[n],
			timeOf(n).Format("20060102-15:04:05"))
		p.sent = append(p.sent, body)
		p.write("8", len(p.sent), body)
		p.done[n] = true
	}
}

func (p *drillDropCopy) try() {
	p.issue()
	p.report()
}

func (p *drillDropCopy) work() error {
	p.report()
	err := persist(func() (bool, error) {
		p.resend()
		if err := p.awaitExit(); err != nil {
			return false, err
		}
		p.showBucket(true) // for the dump
		counts, last := p.stored(), len(p.strings)-1
		for n := last - roundSize + 1; n <= last; n++ {
			if counts[n] == 0 && !p.gone[n] {
				return false, nil
			}
		}
		return true, nil
	})
	if err == errStalled {
		p.stop()
		p.Log(p.said.String())
	}
	return err
}

func (p *drillDropCopy) importLogs() {
	logs := must(filepath.Glob(p.path(p.name + ".logs/FIX*.messages.current.log")))
	if p.mustBeTold { // a migration has lost nothing
		p.ctl("import", p.url(p.streams[0]), logs[0], "--preset fix")
	}
	mustSucceed(os.Remove(p.path(p.name + ".sessions/FIX.4.4-DESK-VENUE.ledger/stream.json")))
}

func (p *drillDropCopy) stop() {
	if p.conn != nil {
		_ = p.conn.Close() // the venue has nothing to flush
	}
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have ended
	<-p.exited
}
