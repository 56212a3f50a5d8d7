//go:build unix

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// output runs a command, and puts its standard error into the error.
func output(cmd *exec.Cmd) (string, error) {
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		return string(out), fmt.Errorf("%w: %s", err, &errs)
	}
	return string(out), nil
}

// duckDB returns an engine that runs setup first. It never downloads an extension, and loads conda-forge's httpfs,
// which has no signature.
func duckDB(t *testing.T, env []string, token, setup string) engine {
	t.Helper()
	return func(sql string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "duckdb", "-unsigned", "-init", os.DevNull, "-bail", "-list", "-noheader")
		cmd.Env = slices.Concat(env, []string{"LEDGER_TOKEN=" + token, "TZ=Asia/Tokyo", "http_proxy=", "HTTP_PROXY="})
		cmd.Stdin = strings.NewReader("set autoinstall_known_extensions = false;\n" +
			".output " + os.DevNull + "\n" + setup + "\n.output\n" + sql + "\n")
		return output(cmd)
	}
}

func TestDuckDBRecipe(t *testing.T) {
	longtest.SlowSequential(t)
	t.Parallel()
	if _, err := duckDB(t, os.Environ(), "", "")("load httpfs;"); err != nil {
		t.Skipf("it needs duckdb with the extension httpfs: %v", err)
	}
	r := startRecipeServer(t)
	defer r.stop()
	setup := strings.ReplaceAll(readPage(t, "examples/duckdb/deals.sql"), "127.0.0.1:7480", r.address)
	example := r.blocks("DuckDB")[0]
	duck := duckDB(t, r.env, r.token, setup)
	r.checkRecords(t, duck)
	if got, err := duck(example); err != nil || !strings.HasSuffix(got, "\nACME|0.0000\n") {
		t.Errorf("%s: %v: %.200s", example, err, got)
	}

	r.requests.Store(0)
	duck.prints(t, "select count(*) from deals a join deals b using (seq);", "5005\n")
	if n := r.requests.Load(); n != 2 {
		t.Errorf("%d requests, want one for the view's definition and one for the self-join", n)
	}

	// No cache hides what is appended between two queries of one session.
	script := filepath.Join(t.TempDir(), "append.sh")
	appendOne := `printf 'ts,id,sym,px,qty\n2026-10-14T13:00:00Z,Y,ACME,1,1\n' | ledgerctl append >&2 ` + r.url + "deals"
	if err := os.WriteFile(script, []byte(appendOne), 0o600); err != nil {
		t.Fatal(err)
	}
	duck.prints(t, countDeals+"\n.shell sh "+script+"\n"+countDeals, "5005\n5006\n")

	// The first response is for the view's definition, and the second for the query.
	r.cutIn.Store(2)
	duck.fails(t, countDeals, "partial file")
	duckDB(t, r.env, "wrong", setup).fails(t, countDeals, "401")
	r.makeGap()
	duck.fails(t, countDeals, "410")
}
