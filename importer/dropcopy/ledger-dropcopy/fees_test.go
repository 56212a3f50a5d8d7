//go:build linux

package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/fixlog"
)

// An import has given the stream its mapping. The fee of the second fill comes only in a repeat.
func TestRememberedFees(t *testing.T) {
	r := newRig(t, true)
	nth := func(n int) string { // fill of one symbol
		return strings.Replace(fill(3*n), fmt.Sprint("|14=", 3*n), fmt.Sprint("|14=", n), 1)
	}
	log := filepath.Join(r.dir, "first.log")
	first := fixlog.Message("FIX.4.4", "35=8|34=1|49=VENUE|56=DESK|52=20261012-14:30:00|12=1|"+nth(1))
	must(0, os.WriteFile(log, []byte(first), 0o600))
	ledgerctl(t, "import", r.location, log, "-p", "fix", "--map", "fee=12:2", "--durability", "commit")
	r.startCopy()
	p := r.logOn(must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address())))
	p.write("8", 2, nth(2))
	p.write("8", 3, "97=Y|"+nth(2)+"|12=0.05|13=2")
	p.write("8", 4, nth(3)+"|12=0.25|13=1")
	r.awaitStored(4)
	got := ledgerctl(t, "positions", r.location, "--day", "2026-10-12", "--fees", "fee")
	if !strings.Contains(got, ",3,1.75,1.75,") {
		t.Errorf("want 3 trades with fees of 1.75: %s", got)
	}
}

// The session goes on after a repeat with another fee and a fill without a price, and the stream keeps both doubts.
func TestDoubtsAreStored(t *testing.T) {
	r := newRig(t, true)
	r.startCopy("--map=fee=12:2")
	p := r.logOn(must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address())))
	const report = "60=20261012-14:30:00|37=O|150=F|54=1|32=1|55=X|"
	p.write("8", 2, report+"17=A|31=5|12=1")
	p.write("8", 3, "97=Y|"+report+"17=A|31=5|12=2")
	p.write("8", 4, report+"17=B")
	r.awaitStored(2)
	got := ledgerctl(t, "positions", r.location, "--fees", "fee", "--partial")
	if !strings.Contains(got, "X,2,,") || !strings.Contains(got, "no sure price") || !strings.Contains(got, "accept fees") {
		t.Errorf("want a quantity of 2 without a cost and fees: %s", got)
	}
}

func TestRejectedAndMissingMessagesAreDoubts(t *testing.T) {
	r := newRig(t, true)
	r.startCopy("--rejects=" + filepath.Join(r.dir, "rejects.json"))
	p := r.logOn(must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address())))
	const report = "60=20261012-14:30:00|37=O|150=F|54=1|32=1|55=X|"
	p.write("8", 2, report+"17=A|31=five")
	p.write("4", 3, "36=9")
	p.write("8", 9, report+"17=B|31=5")
	r.awaitStored(1)
	got := ledgerctl(t, "positions", r.location, "--day", "2026-10-12", "--partial")
	hasCauses := strings.Contains(got, "accept rejected") && strings.Contains(got, "accept missing")
	if !strings.Contains(got, "X,,") || !hasCauses {
		t.Errorf("want no quantity, for both causes: %s", got)
	}
}
