package tidy

import (
	"bytes"
	"strings"
	"testing"
)

// A second place that applies busts would soon disagree with package fills.
func TestOnlyPackageFillsAmends(t *testing.T) {
	sources(t, func(path string, content []byte) {
		isAbove := strings.HasPrefix(path, "report/") || strings.HasPrefix(path, "store/")
		if isAbove && !strings.HasSuffix(path, "_test.go") && bytes.Contains(content, []byte(".Amend(")) {
			t.Errorf("%s calls Amend; ask package internal/fills", path)
		}
	})
}
