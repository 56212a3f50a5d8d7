package cli

import (
	"container/list"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"example.com/ledger/verify"
)

func TestHTTPConnectionsAreBounded(t *testing.T) {
	h := &httpConnections{bound: func() int { return 2 }, open: make(map[net.Conn]*list.Element)}
	connect := func(states ...http.ConnState) net.Conn {
		c, _ := net.Pipe()
		for _, state := range states {
			h.track(c, state)
		}
		return c
	}
	closed := func(c net.Conn) bool { return errors.Is(c.SetDeadline(time.Time{}), io.ErrClosedPipe) }

	busy := connect(http.StateNew, http.StateActive)
	idle := connect(http.StateNew, http.StateActive, http.StateIdle)
	probe := connect(http.StateNew, http.StateActive)
	if closed(busy) || !closed(idle) || closed(probe) {
		t.Errorf("closed: busy %v, idle %v, probe %v; want only the idle one", closed(busy), closed(idle), closed(probe))
	}
	h.track(idle, http.StateClosed)
	if late := connect(http.StateNew); !closed(late) || closed(busy) || closed(probe) {
		t.Error("while all are busy, the new connection must be the one that is closed")
	}
	h.track(busy, http.StateHijacked)
	if next := connect(http.StateNew); closed(next) || len(h.open) != 2 {
		t.Errorf("after one has left: closed %v, %d open", closed(next), len(h.open))
	}
}

func TestOnlyUnreadable(t *testing.T) {
	for want, kinds := range map[bool][][]string{
		true:  {{verify.KindRead}, {verify.KindLost, verify.KindRead}},
		false: {{}, {verify.KindLost}, {verify.KindRead, verify.KindColumn}},
	} {
		for _, list := range kinds {
			var r verify.Report
			for _, kind := range list {
				r.Problems = append(r.Problems, verify.Problem{Kind: kind})
			}
			if onlyUnreadable(&r) != want {
				t.Errorf("%v: want %v", list, want)
			}
		}
	}
}
