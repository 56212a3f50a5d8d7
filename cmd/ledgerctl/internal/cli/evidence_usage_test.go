package cli

import (
	"os"
	"strings"
	"testing"
)

func TestAnchorWithinAStreamIsRefused(t *testing.T) {
	w := newSigned(t, "")
	w.run("create set --field sym:u16 --partitions 2 --key sym")
	w.check(os.Mkdir("s/anchor", 0o700))
	w.check(os.Mkdir("s-anchor", 0o700))
	for _, dir := range []string{"s", "s/anchor", "set"} {
		w.exits(2, "is within the stream", "evidence checkpoint s --key venue.key --anchor "+dir)
	}
	w.run("evidence checkpoint s --key venue.key --anchor s-anchor")
}

func TestWrongKeyIsReportedOnce(t *testing.T) {
	w := newSigned(t, "")
	w.run("evidence keygen other")
	for _, name := range []string{"init", "checkpoint"} {
		code, _, errs := command(t, "evidence", name, "s", "--key", "other.key")
		if code != 1 || strings.Count(errs, "no authorized signing key") != 1 {
			t.Errorf("%s: exit code %d:\n%s", name, code, errs)
		}
	}
}
