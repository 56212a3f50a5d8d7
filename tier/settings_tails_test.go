package tier

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"example.com/ledger/stream"
)

// A stream that has no tail uploads must not get them when its settings are decoded and stored again.
func TestNewSettingsUploadTails(t *testing.T) {
	t.Parallel()
	url := "file://" + filepath.ToSlash(t.TempDir())
	for s, want := range map[Settings]int{{URL: url}: 5, {URL: url, TailSeconds: 9}: 9, {URL: url, NoTails: true}: 0} {
		got, err := SettingsOf(stream.Info{Tier: s.String()})
		if err != nil || got.TailSeconds != want || got.String() != s.String() {
			t.Errorf("%+v is stored as %+v, %v", s, got, err)
		}
		var decoded Settings
		if err := json.Unmarshal([]byte(s.String()), &decoded); err != nil || decoded != got {
			t.Errorf("%+v is decoded as %+v, %v", s, decoded, err)
		}
	}
}
