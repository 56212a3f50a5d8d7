package terminal_test

import (
	"io"
	"strings"
	"testing"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
)

func TestEscaping(t *testing.T) {
	const text, want = "é\t\x1b[31m\r\u009b\u202e\xff\x7f\n", "é\t" + `\u001b[31m\u000d\u009b\u202e\xff\u007f` + "\n"
	var b strings.Builder
	w := terminal.Escaping(&b)
	if n, err := io.WriteString(w, text); n != len(text) || err != nil || b.String() != want {
		t.Errorf("wrote %d bytes, %v: %q", n, err, b.String())
	}
	if terminal.Direct(w) != &b {
		t.Error("Direct returns another writer")
	}
}
