//go:build linux

package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/poll"
)

// A conduct is how a fakeVenue answers. The zero value follows the protocol.
type conduct struct {
	resendMax    int  // it ends a resend after this many messages
	rejectAbove  int  // it rejects a request for more
	ignores      int  // this many further requests
	skips        bool // it answers the next request with a SequenceReset
	refusesLogon bool // the next one
	atLogout     int  // fills that it sends before it answers a Logout
}

// A sent is an application message of a fakeVenue.
type sent struct {
	kind, body string
	id         string // its ExecID
	number     int
}

// A fakeVenue keeps a session with a rig's drop copy, and connects again whenever that ends.
type fakeVenue struct {
	*rig
	mu sync.Mutex
	conduct
	conn     net.Conn
	loggedOn bool
	next     int
	kept     map[int]sent
	earlier  []sent   // before the numbers were restarted
	got      [][]byte // all messages of the drop copy
}

func (r *rig) startFake() *fakeVenue {
	v := &fakeVenue{rig: r, next: 1, kept: map[int]sent{}}
	connect := func() (net.Conn, error) { return new(net.Dialer).DialContext(r.Context(), "tcp", r.address()) }
	if !r.accepts {
		l := must(new(net.ListenConfig).Listen(r.Context(), "tcp", r.address()))
		r.Cleanup(func() { _ = l.Close() })
		connect = l.Accept
	}
	go func() {
		for retry := time.Tick(50 * time.Millisecond); r.Context().Err() == nil; <-retry {
			if conn, err := connect(); err == nil {
				v.serve(conn)
			}
		}
	}()
	return v
}

func (v *fakeVenue) do(f func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	f()
}

func (v *fakeVenue) await(what string, holds func() bool) {
	v.Helper()
	poll.Until(v.T, what, func() (ok bool) {
		v.do(func() { ok = holds() })
		return ok
	})
}

func (v *fakeVenue) awaitLogon() { v.await("a Logon", func() bool { return v.loggedOn }) }

func (v *fakeVenue) serve(conn net.Conn) {
	v.do(func() {
		v.conn = conn
		if v.accepts {
			v.admin("A", "98=0|108=600")
		}
	})
	for scanner := fix.NewScanner(conn, false); ; {
		if _, err := scanner.Next(); err != nil {
			v.do(v.hangUp)
			return
		}
		v.do(func() {
			if v.conn == conn {
				v.handle(bytes.Clone(scanner.Text()))
			}
		})
	}
}

func (v *fakeVenue) hangUp() {
	if v.conn != nil {
		_ = v.conn.Close()
	}
	v.conn, v.loggedOn = nil, false
}

func (v *fakeVenue) handle(m []byte) {
	v.got = append(v.got, m)
	switch kind := headerOf(m).kind; {
	case kind == "A" && v.refusesLogon:
		v.refusesLogon = false
		v.admin("5", "58=the account is locked")
		v.hangUp()
	case kind == "A":
		if !v.accepts {
			v.admin("A", "98=0|108=600")
		}
		v.loggedOn = true
	case kind == "1":
		v.admin("0", "112="+string(valueIn(m, "112")))
	case kind == "2":
		v.resend(numberIn(m, "7"), numberIn(m, "16"), headerOf(m).number)
	case kind == "5" && v.loggedOn:
		for range v.atLogout {
			v.report("8", true)
		}
		v.admin("5", "58=goodbye")
		v.loggedOn = false
	}
}

func (v *fakeVenue) resend(from, to, request int) {
	if to == 0 || to >= v.next {
		to = v.next - 1
	}
	switch {
	case v.ignores > 0:
		v.ignores--
		return
	case v.skips:
		v.skips = false
		v.write("4", from, fmt.Sprint("36=", v.next))
		return
	case v.rejectAbove > 0 && to-from >= v.rejectAbove:
		v.admin("3", fmt.Sprintf("45=%d|58=the range is too large", request))
		return
	case v.resendMax > 0:
		to = min(to, from+v.resendMax-1)
	}
	for n := from; n <= to; n++ {
		if m, ok := v.kept[n]; ok {
			v.write(m.kind, n, resent+m.body)
		} else {
			v.write("4", n, fmt.Sprint(resent, "123=Y|36=", n+1))
		}
	}
}

func (v *fakeVenue) frame(kind string, number int, body string) string {
	header := fmt.Sprintf("35=%s|34=%d|49=VENUE|52=%s|56=DESK|", kind, number, fixlog.Stamp(time.Now()))
	return fixlog.Message(v.version, header+body)
}

func (v *fakeVenue) write(kind string, number int, body string) {
	if v.conn != nil {
		_, _ = v.conn.Write([]byte(v.frame(kind, number, body))) // serve notices a broken connection
	}
}

func (v *fakeVenue) admin(kind, body string) {
	v.write(kind, v.next, body)
	v.next++
}

// report issues a fill in a message of some type. Unless delivered, it can only be asked for.
func (v *fakeVenue) report(kind string, delivered bool) {
	v.issued++
	m := sent{kind, fill(v.issued), fmt.Sprint("E", v.issued), v.next}
	if kind == "n" {
		inner := v.frame("8", 1, m.body)
		m.body = fmt.Sprintf("212=%d|213=%s|", len(inner), inner)
	}
	v.kept[v.next] = m
	if delivered && v.loggedOn {
		v.write(kind, v.next, m.body)
	}
	v.next++
}

// restartNumbers begins at 1 without telling the drop copy.
func (v *fakeVenue) restartNumbers() {
	v.hangUp()
	for _, m := range v.kept {
		v.earlier = append(v.earlier, m)
	}
	v.next, v.kept = 1, map[int]sent{}
}

// sessionFile returns a file of the drop copy's session, or "".
func (r *rig) sessionFile(suffix string) string {
	content, _ := os.ReadFile(filepath.Join(r.dir, "DESK", r.version+"-DESK-VENUE."+suffix))
	return string(content)
}

func (r *rig) persisted() (next int) {
	_, _ = fmt.Sscan(strings.TrimLeft(r.sessionFile("targetseqnums"), "0"), &next) // 0 while there is no file
	return next
}

// awaitAll sends heartbeats until the drop copy has persisted the venue's number.
func (v *fakeVenue) awaitAll() {
	v.Helper()
	var told net.Conn
	v.await("all messages", func() bool {
		if v.loggedOn && told != v.conn {
			told = v.conn
			v.admin("0", "")
		}
		return v.loggedOn && v.persisted() == v.next
	})
}
