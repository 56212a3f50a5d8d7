//go:build linux

package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

var (
	closedRange = regexp.MustCompile(`messages (\d+) to (\d+) .*: the venue (skipped|restarted)`)
	openRange   = regexp.MustCompile(`messages from (\d+) on`)
)

// isReported reports whether missing.txt covers a number. The ranges of a restart cover only earlier numbers.
func isReported(missing string, number int, earlier bool) bool {
	for _, r := range closedRange.FindAllStringSubmatch(missing, -1) {
		if must(strconv.Atoi(r[1])) <= number && number <= must(strconv.Atoi(r[2])) && (earlier || r[3] == "skipped") {
			return true
		}
	}
	r := openRange.FindStringSubmatch(missing)
	return earlier && r != nil && must(strconv.Atoi(r[1])) <= number
}

// checkInvariant examines the files of a drop copy that is not running.
func (v *fakeVenue) checkInvariant() {
	v.Helper()
	v.mu.Lock()
	defer v.mu.Unlock()
	must(0, must(stream.Open(v.location, stream.OpenOptions{})).Close()) // recovers it
	stored := map[string]bool{}
	for _, id := range v.stored() {
		if stored[id] {
			v.Fatalf("%s is stored twice", id)
		}
		stored[id] = true
	}
	unread, missing, next := v.sessionFile("ledger/"+unreadFile), v.sessionFile("ledger/"+missingFile), v.persisted()
	check := func(m sent, earlier bool) {
		if !stored[m.id] && !strings.Contains(unread, "17="+m.id+"\x01") && !isReported(missing, m.number, earlier) {
			v.Fatalf("%+v is lost, and the persisted number is %d; reported:\n%s", m, next, missing)
		}
	}
	for _, m := range v.earlier {
		check(m, true)
	}
	for _, m := range v.kept {
		if m.number < next {
			check(m, false)
		}
	}
	for _, m := range v.got {
		if claimed := numberIn(m, "369"); claimed >= next && v.earlier == nil {
			v.Fatalf("tag 369 has claimed %d, and the persisted number is %d", claimed, next)
		}
	}
}

// In each round the venue misbehaves in another way, and the drop copy is killed at a random number.
func TestMisbehavingVenue(t *testing.T) {
	for seed := range longtest.Pick[uint64](2, 4, 40) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 63))
			v := plainRig(t, seed%2 == 0).startFake()
			start := func() { v.startCopy("ResendTimeout=50ms", "EnableLastMsgSeqNumProcessed=Y") }
			burst := func() {
				for range 20 + random.IntN(150) {
					v.report([]string{"8", "8", "8", "AE", "n", "U7"}[random.IntN(6)], random.IntN(30) > 0)
				}
				v.admin("1", "112=burst")
			}
			conducts := []conduct{{resendMax: 30}, {rejectAbove: 25}, {ignores: 2}, {skips: true}, {refusesLogon: true}}
			rounds := random.Perm(len(conducts))[:longtest.Short(2, len(conducts))]
			restartIn := 1 + random.IntN(len(rounds)-1)
			for round, i := range rounds {
				v.do(func() { v.conduct = conducts[i] })
				start()
				v.awaitLogon()
				if round == restartIn {
					v.awaitAll()
					v.do(func() {
						burst()
						v.restartNumbers()
					})
					v.copy.await("gone back")
					v.awaitAll()
				}
				var goal int
				v.do(func() {
					goal = v.next + random.IntN(20)
					burst()
				})
				poll.Until(t, "progress", func() bool { return v.persisted() >= goal })
				v.do(burst)
				v.copy.kill()
				v.do(v.hangUp)
				v.checkInvariant()
				v.do(burst)
			}
			start()
			v.awaitAll()
			v.copy.await("remove the file")
			v.copy.kill()
			v.checkInvariant()
		})
	}
}

func (p *process) terminate() {
	p.t.Helper()
	must(0, p.cmd.Process.Signal(syscall.SIGTERM))
	if code := p.exitCode(); code != 0 {
		p.t.Errorf("exit code %d", code)
	}
}

// The engine reads nothing after EndTime. These fills arrive after its Logout, as those of a backlog do.
func TestBacklogAtEndTime(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, accepts := range []bool{true, false} {
		t.Run(fmt.Sprint("accepts=", accepts), func(t *testing.T) {
			const fills = 8000
			v := plainRig(t, accepts).startFake()
			v.do(func() { v.atLogout = fills })
			for day := 3 * time.Second; len(v.stored()) == 0 && day < poll.Patience; day *= 2 { // until it can log on
				v.startCopy("LogoutTimeout=60", "EndTime="+time.Now().UTC().Add(day).Format(time.TimeOnly))
				v.copy.await("Not in session")
				v.copy.terminate()
			}
			if got := len(v.stored()); got != fills || v.copy.count("missing") > 0 {
				t.Errorf("%d of %d fills", got, fills)
			}
		})
	}
}

// awaitPage waits until a page of --http has a status and a text.
func (r *rig) awaitPage(page string, code int, want string) {
	r.Helper()
	poll.Until(r.T, want, func() bool {
		request := must(http.NewRequestWithContext(r.Context(), "GET", "http://"+page, nil))
		response := must(http.DefaultClient.Do(request))
		defer response.Body.Close()
		return response.StatusCode == code && strings.Contains(string(must(io.ReadAll(response.Body))), want)
	})
}

func TestGapThatStaysOpen(t *testing.T) {
	v := plainRig(t, true).startFake()
	address := fmt.Sprint("127.0.0.1:", freePort(t))
	v.startCopy("--http="+address, "ResendTimeout=50ms", "--rejects="+filepath.Join(v.dir, "rejects"))
	v.awaitAll()
	v.awaitPage(address+"/healthz", http.StatusOK, "logged on: true")
	v.do(func() {
		v.ignores = 1 << 30
		v.report("U7", true)
		v.report("8", false)
		v.report("8", true)
	})
	v.awaitStored(1)
	v.awaitPage(address+"/healthz", http.StatusServiceUnavailable, "open gaps: 1")
	v.awaitPage(address+"/metrics", http.StatusOK, "ledger_dropcopy_rejects_total 1\n")

	second := start(t, os.Args[0], filepath.Join(v.dir, "DESK.cfg"), v.location+"2")
	if second.exitCode() != 1 || second.count("another process") != 1 {
		t.Error("a second process runs")
	}
	v.copy.kill()
	v.do(func() { v.ignores = 0 })
	v.startCopy("--http=" + address)
	v.copy.await("are missing; the next Logon")
	v.awaitStored(2)
	v.awaitPage(address+"/metrics", http.StatusOK, `open_gaps{session="FIX.4.4:DESK->VENUE"} 0`)
}

// The venue's new numbers have passed the expected one. Only its request for our first message shows the restart.
func TestRestartThatPassesTheExpectedNumber(t *testing.T) {
	v := plainRig(t, true).startFake()
	v.startCopy()
	v.awaitAll()
	v.do(func() {
		v.restartNumbers()
		for range 30 {
			v.report("8", false)
		}
	})
	v.awaitLogon()
	v.do(func() { v.admin("2", "7=1|16=0") })
	v.awaitStored(30)
}

func TestLogonFields(t *testing.T) {
	v := plainRig(t, false).startFake()
	v.do(func() { v.refusesLogon = true })
	v.startCopy("Password=hidden", "LogonTag=9406=Y", "LogonTag1=57=DROP", "EnableNextExpectedMsgSeqNum=Y",
		"LogonCommand=sed -n s/^34=/96=signed-/p")
	v.copy.await("the account is locked")
	v.awaitAll()
	v.do(func() {
		for tag, want := range map[string]string{"9406": "Y", "57": "DROP", "789": "1", "95": "8", "96": "signed-1"} {
			if got := string(valueIn(v.got[0], tag)); got != want {
				t.Errorf("tag %s is %q, want %q", tag, got, want)
			}
		}
		v.admin("2", "7=1|16=0") // the stored Logons must be readable
	})
	v.await("a gap fill", func() bool {
		return slices.ContainsFunc(v.got, func(m []byte) bool { return headerOf(m).kind == "4" })
	})
	v.copy.terminate()
	for _, path := range must(filepath.Glob(filepath.Join(v.dir, "*", "*"))) {
		content, _ := os.ReadFile(path) // some are directories
		if strings.Contains(string(content), "hidden") && must(os.Stat(path)).Mode()&0o077 != 0 {
			t.Errorf("others can read the password in %s", path)
		}
	}
	if v.copy.count("hidden") > 0 {
		t.Error("the password is printed")
	}
}

func TestHandshakesTimeOut(t *testing.T) {
	t.Parallel()
	t.Run("initiator", func(t *testing.T) {
		r := plainRig(t, false)
		mute := must(new(net.ListenConfig).Listen(t.Context(), "tcp", r.address()))
		defer mute.Close()
		r.startCopy("SocketUseSSL=Y", "SocketTimeout=200ms")
		r.copy.await("TLS handshake")
		r.copy.terminate()
	})
	t.Run("acceptor", func(t *testing.T) {
		r := plainRig(t, true)
		r.startCopy("LogonTimeout=1")
		mute := must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address()))
		defer mute.Close()
		r.copy.await("has sent no Logon")
	})
}
