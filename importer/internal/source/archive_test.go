package source

import "testing"

// TestIsForeign: what is next to the data in an archive is told by its name.
func TestIsForeign(t *testing.T) {
	for name, want := range map[string]bool{
		"BTCUSDT-trades-2026-01.csv": false, "trades": false, "a/b/trades.txt": false,
		"CHECKSUM": true, "SHA256SUMS": true, "x.csv.CHECKSUM": true, "README": true, "__MACOSX/._a.csv": true,
		".DS_Store": true, "licence.pdf": true,
	} {
		if got := isForeign(name, ""); got != want {
			t.Errorf("%s: foreign is %v", name, got)
		}
	}
}
