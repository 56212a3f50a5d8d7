//go:build linux

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/poll"
)

// In each round, one side is killed while reports are on their way.
func TestKillsOfEitherSide(t *testing.T) {
	for _, c := range []struct {
		accepts    bool
		version    string
		partitions string
	}{{true, "FIX.4.2", ""}, {false, "FIX.4.4", "3"}, {true, "FIXT.1.1", ""}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			r := newRig(t, c.accepts)
			r.version = c.version
			if c.partitions != "" {
				ledgerctl(t, "create", r.location, "--shape", "execution", "--partitions", c.partitions, "--key", "sym")
			}
			r.startVenue()
			r.startCopy()
			r.venue.await("logon")
			for range 2 {
				r.issue(300)
				r.awaitStored(r.issued - 250)
				r.copy.kill()
				r.startCopy()
				r.holdsAll()
				r.killVenue()
				r.holdsAll()
			}
			// The engine's own log has the same executions, with every resend.
			must(0, r.copy.cmd.Process.Signal(syscall.SIGTERM))
			if code := r.copy.exitCode(); code != 0 || r.copy.count("CumQty") > 0 {
				t.Errorf("exit code %d", code)
			}
			logs := must(filepath.Glob(filepath.Join(r.dir, "log", "FIX*messages*")))
			report := ledgerctl(t, "import", r.location, logs[0], "-p", "fix", "--rejects", filepath.Join(r.dir, "cut"))
			if !strings.Contains(report, "\n1,0,0,") {
				t.Errorf("the import of the log: %s", report)
			}
		})
	}
}

// killVenue kills the venue in a burst. Like a real one, it then repeats what it may not have sent, as PossResend.
func (r *rig) killVenue() {
	first := r.issued + 1
	r.issue(300)
	r.awaitStored(first)
	r.venue.kill()
	r.startVenue()
	r.venue.await("logon")
	for n := first; n <= r.issued; n++ {
		r.send("97=Y|" + fill(n))
	}
}

// The worst moment for a kill is between the append and the count. Restoring the numbers has that effect on every report.
func TestSequenceNumbersBehindTheStream(t *testing.T) {
	r := newRig(t, true)
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.issue(20)
	r.holdsAll()
	r.copy.kill()
	numbers := must(filepath.Glob(filepath.Join(r.dir, "DESK", "*.targetseqnums")))
	must(0, os.WriteFile(numbers[0], []byte(fmt.Sprintf("%019d", 2)), 0o600))
	r.startCopy()
	r.holdsAll()
	r.copy.await("Sent ResendRequest FROM: 2")
}

// After a reset, the venue replays the day without any flag, under numbers that other reports have had.
func TestSequenceReset(t *testing.T) {
	r := newRig(t, true)
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.issue(20)
	r.holdsAll()
	r.venue.kill()
	r.startVenue("ResetOnLogon=Y")
	r.venue.await("logon")
	r.issue(10)
	for n := 1; n <= r.issued; n++ {
		r.send(fill(n))
	}
	r.holdsAll()
	r.copy.await("resetting sequence numbers")
}

func TestClusterFailover(t *testing.T) {
	r := newRig(t, false)
	var nodes []*process
	var members, addresses []string
	for i := range 3 {
		dir, node := filepath.Join(r.dir, fmt.Sprint("node", i)), fmt.Sprint("127.0.0.1:", freePort(t))
		if i == 0 {
			ledgerctl(t, "cluster", "create", dir, "--node", node)
		} else {
			ledgerctl(t, "cluster", "join", dir, "--node", node, "--member", strings.Join(members, ","))
		}
		members, addresses = append(members, node), append(addresses, fmt.Sprint("127.0.0.1:", freePort(t)))
		nodes = append(nodes, serve(t, dir, addresses[i]))
	}
	cluster := "ledger://" + strings.Join(addresses, ",")
	poll.Until(t, "three voters", func() bool {
		return strings.Count(ledgerctl(t, "cluster", "status", cluster), ",voter,up,") == 2
	})
	r.location = cluster + "/executions"
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	for round := range 2 {
		before, _, _ := strings.Cut(ledgerctl(t, "cluster", "status", cluster), ",leader,")
		leader := int(before[len(before)-1] - '1')
		r.issue(500)
		r.awaitStored(r.issued - 480)
		nodes[leader].kill()
		r.holdsAll()
		if round == 0 {
			nodes[leader] = serve(t, filepath.Join(r.dir, fmt.Sprint("node", leader)), addresses[leader])
		}
	}
}

func TestFailedAppendEndsTheSession(t *testing.T) {
	r := newRig(t, true)
	address, data := fmt.Sprint("127.0.0.1:", freePort(t)), t.TempDir()
	server := serve(t, data, address)
	r.location = "ledger://" + address + "/executions"
	r.startVenue()
	r.startCopy("--retry=2s")
	r.venue.await("logon")
	r.holdsAll()
	server.kill()
	r.issue(5)
	if code := r.copy.exitCode(); code != 1 || r.copy.count("has not advanced") != 1 {
		t.Errorf("exit code %d", code)
	}
	serve(t, data, address)
	r.startCopy()
	r.holdsAll()
}

// An import of an overlapping log into the same stream doubles nothing.
func TestAnotherWriter(t *testing.T) {
	r := newRig(t, true)
	address := fmt.Sprint("127.0.0.1:", freePort(t))
	serve(t, t.TempDir(), address)
	r.location = "ledger://" + address + "/executions"
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.holdsAll()
	log := filepath.Join(r.dir, "other.log")
	text := fixlog.Message(r.version, "35=8|34=9|49=VENUE|56=DESK|"+fill(3))
	must(0, os.WriteFile(log, []byte(text), 0o600))
	ledgerctl(t, "import", r.location, log, "-p", "fix")
	r.issue(4)
	r.holdsAll()
}

func TestBadReport(t *testing.T) {
	r := newRig(t, true)
	r.startVenue()
	r.startCopy()
	r.venue.await("logon")
	r.send(fill(1000) + "|31=0.123456789")
	r.issue(2)
	if code := r.copy.exitCode(); code != 1 || r.copy.count(", tag 31: px") != 1 || len(r.stored()) > 0 {
		t.Errorf("exit code %d", code)
	}
	rejects := filepath.Join(r.dir, "rejects.jsonl")
	r.startCopy("--rejects=" + rejects)
	r.holdsAll()
	if text := string(must(os.ReadFile(rejects))); !strings.Contains(text, "17=E1000") {
		t.Errorf("rejects: %s", text)
	}
}

// The engine would answer a report that fails its validation with a Reject, and continue without it.
func TestEngineValidation(t *testing.T) {
	r := newRig(t, true)
	r.startVenue()
	r.startCopy("ValidateFieldsHaveValues=Y")
	r.venue.await("logon")
	r.issued++
	r.send(fill(1) + "|58=")
	if code := r.copy.exitCode(); code != 1 || r.copy.count("the engine refuses message") != 1 {
		t.Errorf("exit code %d", code)
	}
	r.startCopy()
	r.holdsAll()
}

func TestPasswords(t *testing.T) {
	t.Run("acceptor", func(t *testing.T) {
		r := newRig(t, true)
		address := fmt.Sprint("127.0.0.1:", freePort(t))
		r.startCopy("--http="+address, " Password = right ")
		r.startVenue("Password=right")
		r.venue.await("logon")
		r.holdsAll()
		r.venue.kill()
		numbers := must(filepath.Glob(filepath.Join(r.dir, "DESK", "*.targetseqnums")))[0]
		r.copy.await("Disconnected")
		// The number is persisted only after the records are visible.
		r.awaitPage(address+"/metrics", http.StatusOK, "queued_messages 0\n")
		before := string(must(os.ReadFile(numbers)))
		r.startVenue("Password=wrong")
		r.venue.await("logout")
		poll.Until(t, "the refusal", func() bool { return r.copy.count("Disconnected") > 1 })
		if after := string(must(os.ReadFile(numbers))); after != before || r.venue.count("logon") > 0 {
			t.Errorf("the number goes from %s to %s", before, after)
		}
	})
	t.Run("initiator", func(t *testing.T) {
		r := newRig(t, false)
		r.startVenue()
		r.startCopy("Password=secret")
		r.venue.await("password secret")
	})
}

func TestRefusals(t *testing.T) {
	dir := t.TempDir()
	lossy := filepath.Join(dir, "lossy")
	ledgerctl(t, "create", lossy, "--shape", "execution", "--durability", "os")
	ledgerctl(t, "create", filepath.Join(dir, "fills"), "--shape", "fill")
	session := "[SESSION]\nBeginString=FIX.4.4\nSenderCompID=A\nTargetCompID=B\nSocketAcceptHost=127.0.0.1\n"
	good := session + "ConnectionType=acceptor\nFileStorePath=" + dir + "\n"
	for _, c := range []struct{ settings, stream, flag, want string }{
		{session, "new", "--round", "set ConnectionType"},
		{session + "ConnectionType=acceptor", "new", "--round", "set FileStorePath"},
		{good + strings.NewReplacer("=B", "=C", "acceptor", "initiator").Replace(good), "new", "--round", "once for each"},
		{strings.Replace(good, "SocketAcceptHost=127.0.0.1\n", "", 1), "new", "--round", "set SocketAcceptHost"},
		{"A=B\n" + good, "new", "--round", "line 1: a setting needs"},
		{good + "[DEFAULT]\n" + good, "new", "--round", "line 8: [DEFAULT] belongs"},
		{strings.Replace(good, "TargetCompID", "TargetComp", 1), "new", "--round", "set SenderCompID and"},
		{good + "Pasword=x", "lossy", "--round", `"Pasword" is unknown`},
		{good + "DynamicSessions=Y", "new", "--round", "not supported"},
		{good + "SSLProtocol=all", "new", "--round", "line 8: SSLProtocol is not a setting"},
		{good + "SocketCAFile=ca.pem", "new", "--round", "TLS, which is off"},
		{good + "SocketCAFile=ca.pem\nSocketUseSSL=Y", "new", "--round", "asks for no certificate"},
		{good + "SocketMinimumTLSVersion=TLS13\nSocketUseSSL=Y", "new", "--round", "must be TLS10"},
		{good + strings.Replace(good, "=B", "=C\nSocketUseSSL=Y", 1), "new", "--round", "the same for all acceptors"},
		{good, "lossy", "--round", "needs commit"},
		{good, "fills", "--round", "shape execution"},
		{good, "new", "--map=kind=150", "cannot be mapped"},
		{good, "new", "--retry=0s", "above 0"},
	} {
		file := filepath.Join(dir, "settings.cfg")
		must(0, os.WriteFile(file, []byte(c.settings), 0o600))
		p := start(t, os.Args[0], c.flag, file, filepath.Join(dir, c.stream))
		if p.exitCode() == 0 || p.count(c.want) != 1 {
			t.Errorf("no refusal with %q", c.want)
		}
	}
}
