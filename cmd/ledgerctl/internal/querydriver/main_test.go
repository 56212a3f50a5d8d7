package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cmd/ledgerctl/internal/cli"
)

func TestServeContinuesAfterFailure(t *testing.T) {
	dir, result := filepath.Join(t.TempDir(), "s"), filepath.Join(t.TempDir(), "out.csv")
	var in, out bytes.Buffer
	for _, args := range [][]string{
		{"create", dir, "--shape", "fill"}, {"query", dir, "-s", "sum(unknown)"}, {"query", dir, "-s", "count()"},
	} {
		if err := json.NewEncoder(&in).Encode(request{Args: args, Stdout: result}); err != nil {
			t.Fatal(err)
		}
	}
	var runner cli.Runner
	if err, closed := serve(&runner, &in, &out), runner.Close(); err != nil || closed != nil {
		t.Fatal(err, closed)
	}
	if r := strings.Split(out.String(), "\n"); r[0] != `""` || !strings.Contains(r[1], "unknown") || r[2] != `""` {
		t.Errorf("replies: %q", r)
	}
	if got, err := os.ReadFile(result); err != nil || string(got) != "count\n0\n" {
		t.Errorf("result: %q, %v", got, err)
	}
}
