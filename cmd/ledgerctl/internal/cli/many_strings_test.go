package cli

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Results print whole lines from decoded strings, except where a string needs quotes or an escape.
func TestLongResultsKeepEveryString(t *testing.T) {
	const accounts = 3000
	var input strings.Builder
	rows := csv.NewWriter(&input)
	want := [][]string{{"account", "id", "qty"}}
	_ = rows.Write([]string{"ts", "account", "id", "qty"})
	for i := range 2 * accounts {
		account, id := fmt.Sprint("A", i%accounts), fmt.Sprintf("%05d", i)
		switch i % accounts % 500 {
		case 100:
			account += `, "the first"`
		case 300:
			id += ",x"
		}
		want = append(want, []string{account, id, fmt.Sprint(-i)})
		_ = rows.Write([]string{fmt.Sprint(i+1, "s"), account, id, fmt.Sprint(-i)})
	}
	rows.Flush()

	dir := filepath.Join(t.TempDir(), "s")
	run := func(args ...string) string {
		var out, messages strings.Builder
		var runner Runner
		code := runner.Run(t.Context(), args, nil, &out, &messages)
		if err := runner.Close(); code != 0 || err != nil {
			t.Fatalf("%v: exit status %d, %v: %s", args, code, err, &messages)
		}
		return out.String()
	}
	run("create", dir, "--field=account:u32", "--field=id:char8", "--field=qty:i32", "--capacity=1024")
	file := filepath.Join(t.TempDir(), "input.csv")
	if err := os.WriteFile(file, []byte(input.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	run("append", dir, file, "--learn=account")
	byID := func(a, b []string) int { return strings.Compare(a[1], b[1]) }
	for _, args := range [][]string{
		{"dump", dir, "--columns=account,id,qty"},
		{"latest", dir, "--by=id", "--columns=account,id,qty"},
		{"query", dir, "--by=account,id", "-s", "sum(qty) as qty", "--workers=1"},
		{"query", dir, "--by=account,id", "-s", "sum(qty) as qty", "--workers=3"},
	} {
		got, err := csv.NewReader(strings.NewReader(run(args...))).ReadAll()
		if err != nil {
			t.Fatalf("%v: %v", args, err)
		}
		slices.SortFunc(got[1:], byID)
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%v: the %d rows differ from the %d that were appended", args, len(got), len(want))
		}
	}
}
