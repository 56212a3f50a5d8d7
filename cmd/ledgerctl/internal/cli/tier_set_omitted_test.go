package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func TestTierSetNamesWhatItTurnsOff(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	url := "file://" + filepath.ToSlash(t.TempDir())
	code, _, errs := command(t, "create", dir, "--shape", "fill", "--capacity", "16")
	if code != 0 {
		t.Fatal(errs)
	}
	for _, step := range []struct{ flags, want string }{
		{"--compress --tail-every 5s --bandwidth 1000000", ""},
		{"--compress --tail-every 9s", "--bandwidth"},
		{"", "--tail-every, --compress"},
		{"", ""},
	} {
		code, _, errs = command(t, append([]string{"tier", "set", dir, url}, strings.Fields(step.flags)...)...)
		_, warning, _ := strings.Cut(errs, "this turns off ")
		got, _, _ := strings.Cut(warning, ";")
		if code != 0 || got != step.want {
			t.Errorf("%q: exit code %d, %s; want a warning of %q", step.flags, code, errs, step.want)
		}
	}
}

func TestOmittedProtectionsOfABucket(t *testing.T) {
	old := tier.Settings{Options: bucket.Options{SSE: "AES256", LockMode: "compliance", LegalHold: true}}
	got := omittedTierFlags(old, tier.Settings{})
	if !slices.Equal(got, []string{"--sse", "--lock", "--legal-hold"}) {
		t.Errorf("omitted: %q", got)
	}
}
