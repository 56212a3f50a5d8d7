//go:build compat && unix

package compat

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

const dropCopy = "ledger-dropcopy"

var flagOrDefault = regexp.MustCompile(`  --[\w-]+|\(default [^)]+\)`)

func TestReleaseDropCopyFlags(t *testing.T) {
	t.Parallel()
	flags := func(path string) []string {
		return flagOrDefault.FindAllString(newProgram(t, path).sibling(dropCopy).run("--help"), -1)
	}
	want, got := flags(*oldPath), flags(*newPath)
	if len(want) == 0 {
		t.Fatal("the release's help has no flags")
	}
	for _, flag := range want {
		if !slices.Contains(got, flag) {
			t.Errorf("the help lacks %q", flag)
		}
	}
}

// The program names each setting that it does not know. It then exits, because the file has no session.
func TestReleaseDropCopySettings(t *testing.T) {
	t.Parallel()
	list, err := os.ReadFile("testdata/dropcopy-settings.txt")
	check(t, err)
	names := strings.Fields(string(list))
	for _, path := range []string{*oldPath, *newPath} {
		p := newProgram(t, path).sibling(dropCopy)
		p.write("all.cfg", "[DEFAULT]\n"+strings.Join(names, "=N\n")+"=N\nNoSuchSetting=N\n")
		out, err := p.command("all.cfg executions").CombinedOutput()
		named := func(name string) bool { return strings.Contains(string(out), name) }
		if !named("NoSuchSetting") || slices.ContainsFunc(names, named) {
			t.Errorf("%s: %v; want a note on NoSuchSetting alone:\n%s", p.path, err, out)
		}
	}
}

const acceptorSettings = `[DEFAULT]
ConnectionType=acceptor
SocketAcceptHost=%s
SocketAcceptPort=%s
FileStorePath=sessions
FileLogPath=logs

[SESSION]
BeginString=FIX.4.4
SenderCompID=DESK
TargetCompID=VENUE
`

// The working tree continues a session with the release's settings, sequence numbers and stream.
func TestReleaseDropCopyUpgrade(t *testing.T) {
	t.Parallel()
	p, address := newProgram(t, *oldPath), ports.Reserve(t)
	host, port, err := net.SplitHostPort(address)
	check(t, err)
	p.write("dropcopy.cfg", fmt.Sprintf(acceptorSettings, host, port))
	v := venue{t: t, address: address}
	v.session(p, "E1", "E2")
	p.path = *newPath
	v.session(p, "E2", "E3")
	p.expect("dump executions --columns exec,sym", "exec,sym\nE1,ACME\nE2,ACME\nE3,ACME\n")
}

// The working tree reads how far the release has seen the stream go, and refuses an older copy of it.
func TestReleaseDropCopyRefusesAnOlderStream(t *testing.T) {
	t.Parallel()
	p, address := newProgram(t, *oldPath), ports.Reserve(t)
	host, port, err := net.SplitHostPort(address)
	check(t, err)
	p.write("dropcopy.cfg", fmt.Sprintf(acceptorSettings, host, port))
	p.run("create executions --shape execution --capacity 64")
	p.run("backup executions older")
	v := venue{t: t, address: address}
	v.session(p, "E1")
	p.path = *newPath
	p.sibling(dropCopy).expectFailure("dropcopy.cfg older", "stream.json")
}

// Before its venue has logged on, the drop copy is unhealthy and has all its metrics.
func TestReleaseDropCopyMonitoring(t *testing.T) {
	t.Parallel()
	observe := func(path string) facts {
		p, s := newProgram(t, path).sibling(dropCopy), server{http: ports.Reserve(t)}
		host, port, err := net.SplitHostPort(ports.Reserve(t))
		check(t, err)
		p.write("dropcopy.cfg", fmt.Sprintf(acceptorSettings, host, port))
		var log strings.Builder
		cmd := p.command("--http " + s.http + " dropcopy.cfg executions")
		cmd.Stderr = &log
		check(t, cmd.Start())
		exited := make(chan error, 1)
		go func() { exited <- cmd.Wait() }()
		stop := p.stopper(cmd, exited, &log)
		for _, address := range []string{s.http, net.JoinHostPort(host, port)} {
			poll.UntilNil(t, "the drop copy listens", func() error {
				conn, err := net.Dial("tcp", address)
				if err != nil {
					return err
				}
				return conn.Close()
			})
		}
		s.request(t, "GET /healthz", "", http.StatusServiceUnavailable)
		f := facts{}
		f.addMetrics(t, s)
		stop()
		return f
	}
	want, got := observe(*oldPath), observe(*newPath)
	if len(want) == 0 {
		t.Fatal("the release has no metrics")
	}
	for fact := range want {
		if !got[fact] {
			t.Errorf("no longer holds: %s", fact)
		}
	}
}

// A venue is the sending side of a drop copy.
type venue struct {
	t              *testing.T
	address        string
	conn           net.Conn
	sent, received int // sequence numbers
}

// session runs the drop copy of p's version, from a Logon to a Logout, and reports a fill for each ExecID.
func (v *venue) session(p program, execIDs ...string) {
	var log strings.Builder
	cmd := p.sibling(dropCopy).command("dropcopy.cfg executions")
	cmd.Stderr = &log
	check(v.t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	stop := p.stopper(cmd, exited, &log)
	poll.UntilNil(v.t, "the drop copy listens", func() (err error) {
		if len(exited) > 0 {
			v.t.Fatal("the drop copy has exited")
		}
		v.conn, err = net.Dial("tcp", v.address)
		return err
	})
	defer v.conn.Close()
	check(v.t, v.conn.SetDeadline(time.Now().Add(poll.Patience)))
	in := bufio.NewReader(v.conn)
	v.send("A", "98=0|108=600|")
	v.expect(in, "A")
	for _, id := range execIDs {
		v.send("8", "55=ACME|54=1|37=O1|17="+id+"|150=F|32=1|31=10|60=20261012-14:30:00|")
	}
	v.send("1", "112=last|")
	v.expect(in, "0")
	v.send("5", "")
	v.expect(in, "5")
	stop()
}

func (v *venue) send(kind, fields string) {
	v.sent++
	body := fmt.Sprintf("35=%s|34=%d|49=VENUE|56=DESK|52=%s|%s", kind, v.sent, fixlog.Stamp(time.Now()), fields)
	_, err := fmt.Fprint(v.conn, fixlog.Message("FIX.4.4", body))
	check(v.t, err)
}

// expect requires the next message to have the given type and the next sequence number. It answers test requests.
func (v *venue) expect(in *bufio.Reader, kind string) {
	v.received++
	tags := map[string]string{}
	for tags["10"] == "" {
		field, err := in.ReadString('\x01')
		check(v.t, err)
		tag, value, _ := strings.Cut(field[:len(field)-1], "=")
		tags[tag] = value
	}
	if tags["35"] == "1" {
		v.send("0", "112="+tags["112"]+"|")
		v.expect(in, kind)
		return
	}
	if tags["35"] != kind || tags["34"] != fmt.Sprint(v.received) {
		v.t.Fatalf("got %v, want message %d of type %s", tags, v.received, kind)
	}
}
