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
