package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func TestTierSetKeepsWhatIsNotNamed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	first, second := "file://"+filepath.ToSlash(t.TempDir()), "file://"+filepath.ToSlash(t.TempDir())
	if code, _, errs := command(t, "create", dir, "--shape", "fill", "--capacity", "16"); code != 0 {
		t.Fatal(errs)
	}
	for _, step := range []struct {
		flags string
		want  tier.Settings
	}{
		{"", tier.Settings{URL: first, TailSeconds: 5}},
		{"--tail-every 9s --keep-days 7", tier.Settings{URL: first, TailSeconds: 9, KeepDays: 7}},
		{"--compress", tier.Settings{URL: first, TailSeconds: 9, KeepDays: 7, Compress: true}},
		{"--tail-every 0 --keep-days 0", tier.Settings{URL: first, NoTails: true, Compress: true}},
		{"--compress=false --bandwidth 9", tier.Settings{URL: first, NoTails: true, Bandwidth: 9}},
		{"", tier.Settings{URL: second, TailSeconds: 5}},
	} {
		code, _, errs := command(t, append([]string{"tier", "set", dir, step.want.URL}, strings.Fields(step.flags)...)...)
		info, err := stream.ReadInfo(dir)
		if code != 0 || err != nil {
			t.Fatalf("%q: %s, %v", step.flags, errs, err)
		}
		if got, err := tier.SettingsOf(info); err != nil || got != step.want {
			t.Errorf("%q: the settings are %+v, %v", step.flags, got, err)
		}
	}
}

// No request is sent: the stream only stores these settings.
func TestTierSetKeepsTheProtectionsOfABucket(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	if code, _, errs := command(t, "create", dir, "--shape", "fill", "--capacity", "16"); code != 0 {
		t.Fatal(errs)
	}
	old := tier.Settings{URL: "s3://archive/venue", Endpoint: "http://127.0.0.1:1",
		Region: "here", PathStyle: true, SSE: "AES256", LockMode: "compliance", LockDays: 9, LegalHold: true}
	if _, err := stream.Alter(dir, stream.Change{Tier: new(old.String())}, stream.OpenOptions{}); err != nil {
		t.Fatal(err)
	}
	unlocked := old.Options
	unlocked.LockMode, unlocked.LockDays = "", 0
	for named, want := range map[string]bucket.Options{"compress": old.Options, "lock": unlocked, "endpoint": {}} {
		got := keepUnnamed(dir, tier.Settings{URL: old.URL}, func(flag string) bool { return flag == named })
		if got.Options != want {
			t.Errorf("with --%s, the options are %+v", named, got.Options)
		}
	}
}
