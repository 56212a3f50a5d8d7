package cli

import (
	"strings"

	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// warnOfOmitted names what tier set is about to turn off. The command replaces all settings, so a user who only means
// to add one would otherwise lose a lock or the tail uploads without noticing.
func (a *app) warnOfOmitted(dir string, next tier.Settings) error {
	if next.URL == "" {
		return nil
	}
	return readTierDir(dir, nil, func(r *stream.Reader) error {
		old, _ := tier.SettingsOf(r.Info()) // missing or invalid settings must remain replaceable
		flags := omittedTierFlags(old, next)
		if len(flags) > 0 {
			a.warnTier("this turns off %s; tier set replaces all settings, so repeat those that you want to keep",
				strings.Join(flags, ", "))
		}
		return nil
	})
}

// omittedTierFlags leaves out --keep-days, because omitting that is the way to take an expiry back.
func omittedTierFlags(old, next tier.Settings) (flags []string) {
	for _, setting := range []struct {
		flag    string
		was, is bool
	}{
		{"--sse", old.SSE != "", next.SSE != ""},
		{"--lock", old.LockMode != "", next.LockMode != ""},
		{"--legal-hold", old.LegalHold, next.LegalHold},
		{"--bandwidth", old.Bandwidth != 0, next.Bandwidth != 0},
		{"--tail-every", old.TailSeconds != 0, next.TailSeconds != 0},
		{"--compress", old.Compress, next.Compress},
	} {
		if setting.was && !setting.is {
			flags = append(flags, setting.flag)
		}
	}
	return flags
}
