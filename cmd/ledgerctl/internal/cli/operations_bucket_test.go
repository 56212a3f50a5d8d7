package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// The shipped image and unit have what a bucket needs, in lines that are not comments.
func TestOperationsFilesReachABucket(t *testing.T) {
	for file, lines := range map[string][]string{
		"Containerfile": {
			`FROM scratch\n(.*\n)*COPY --from=build \S+ /etc/ssl/certs/ca-certificates\.crt$`, // where Go looks first
			`[^#\n]*mkdir -m 1777 /image/tmp`,
			`[^#\n]*AWS_SHARED_CREDENTIALS_FILE=/etc/ledger/`,
		},
		"ledger.service": {
			`ReadWritePaths=-/mnt/archive$`,
			`EnvironmentFile=-/etc/ledger/`,
			`Environment=AWS_SHARED_CREDENTIALS_FILE=/etc/ledger/`,
			`PrivateTmp=yes$`,
		},
	} {
		text, err := os.ReadFile(filepath.Join("..", "..", "..", "..", "docs", "operations", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range lines {
			if !regexp.MustCompile(`(?m)^` + line).Match(text) {
				t.Errorf("%s has no line %s", file, line)
			}
		}
	}
}
