package tier

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// hideOriginal makes a copy look like one on another machine.
func hideOriginal(t *testing.T, copied string) {
	t.Helper()
	for _, name := range []string{metafile.TierLocation, metafile.TierOrigin} {
		mark := filepath.Join(copied, metafile.Tier, name)
		if b, err := os.ReadFile(mark); err == nil {
			noError(t, os.WriteFile(mark, append(bytes.TrimSpace(b), "-elsewhere\n"...), 0o600))
		}
	}
}

// TestOnlyAProvenCopyLosesItsUploads takes a directory to a new place in each way, before and after its first upload.
func TestOnlyAProvenCopyLosesItsUploads(t *testing.T) {
	for name, c := range map[string]struct {
		relocate        func(*keptStream) string
		refused, warned bool
	}{
		"a copy beside the original": {relocate: (*keptStream).copyBeside, refused: true},
		"a copy on another machine":  {relocate: (*keptStream).copyDir, warned: true},
		"a rename": {relocate: func(k *keptStream) string {
			dest := filepath.Join(filepath.Dir(k.dir), "renamed")
			noError(k.t, os.Rename(k.dir, dest))
			return dest
		}},
		"a copy beside an original that was renamed": {refused: true, relocate: func(k *keptStream) string {
			dest := filepath.Join(filepath.Dir(k.dir), "renamed")
			noError(k.t, os.Rename(k.dir, dest))
			k.dir = dest
			k.tier(dest).markFirstLocation() // as each upload does
			return k.copyBeside()
		}},
		"a symbolic link": {relocate: func(k *keptStream) string {
			dest := filepath.Join(k.t.TempDir(), "fills")
			noError(k.t, os.Symlink(k.dir, dest))
			return dest
		}},
		"a move to another disk": {warned: true, relocate: func(k *keptStream) string {
			dest := k.copyBeside()
			noError(k.t, os.RemoveAll(k.dir))
			return dest
		}},
	} {
		for _, uploaded := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				k := newKeptStream(t, segment.Columns)
				k.add(1)
				k.tier(k.dir).markFirstLocation() // as tier set does
				if uploaded {
					noError(t, errorOf(k.serve(k.dir)))
				}
				relocated := c.relocate(k)
				original := k.dir
				k.dir = relocated
				k.add(0)
				var log strings.Builder
				tier := openTier(t, k.dir, k.m, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
				_, err := tier.Upload(t.Context())
				if errors.Is(err, ErrFenced) != c.refused || (err != nil && !c.refused) {
					t.Fatalf("the upload gives %v", err)
				}
				if strings.Contains(log.String(), "may be a copy") != c.warned {
					t.Errorf("the log has %q", log.String())
				}
				if !c.refused {
					return
				}
				if _, err := tier.Expire(t.Context(), ExpireOptions{Before: 1 << 62}); uploaded && !errors.Is(err, ErrFenced) {
					t.Errorf("the copy's expiry gives %v", err)
				}
				noError(t, errorOf(k.serve(original)), tier.Adopt(t.Context()), errorOf(tier.Upload(t.Context())))
				if _, err := k.tier(original).Upload(t.Context()); !errors.Is(err, ErrFenced) {
					t.Errorf("after the copy's adoption, the original's upload gives %v", err)
				}
			})
		}
	}
}
