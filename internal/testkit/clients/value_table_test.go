//go:build unix

package clients

import (
	"encoding/json"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

type goSpellings struct {
	TS   int64
	Side string `ledger:"side,u8,scale=0"`
	Kind string `ledger:"kind,u8,scale=0"`
	Px   string `ledger:"px,scale=2"`
	ID   string `ledger:"id,char8"`
	Sym  string `ledger:"sym,dict=u16"`
}

func (s *goSpellings) member(field string) *string {
	name, _, _ := strings.Cut(field, ":")
	return map[string]*string{"side": &s.Side, "kind": &s.Kind, "px": &s.Px, "id": &s.ID, "sym": &s.Sym}[name]
}

// TestValueTable gives a struct the rows that the scenario "values" leaves out.
func TestValueTable(t *testing.T) {
	ctx := t.Context()
	db := must(connect.Open(ctx, t.TempDir(), connect.Options{}))
	defer func() { mustSucceed(db.Close()) }()
	// Ensure creates no stream for such words, but opens one.
	spellings := parseSchema("ns side:u8 kind:u8 px:i64:2 id:char8 sym:u16:dict")
	mustSucceed(db.Create(ctx, "s", store.Config{Schema: spellings, Durability: stream.Os}))
	typed := must(store.Ensure[goSpellings](ctx, db, "s", store.Config{Durability: stream.Os}))
	const at = 1_791_815_400e9
	for _, v := range vectors("values.tsv") {
		if len(v) < 5 || v[0] == "venue_ts:i64" { // a time in Go is no text
			continue
		}
		value := goSpellings{TS: at, Side: "0", Kind: "0", Px: "0"}
		*value.member(v[0]) = must(url.PathUnescape(v[1]))
		got, want := "refused", v[3]
		if _, err := typed.Append(ctx, []goSpellings{value}); err == nil {
			for read, err := range typed.Scan(ctx, store.ScanRequest{Last: new(uint64(1))}) {
				value = must(read, err)[0]
			}
			got = *value.member(v[0])
		}
		if v[2] == "refused" || slices.Contains(strings.Fields(v[len(v)-1]), "go") {
			want = "refused"
		}
		if got != want || value.TS != at {
			t.Errorf("go differs: %q gives %s at %d", v, got, value.TS)
		}
	}
}

// The commands that run the table. $COPY has the clients in Java and Python, and Go takes its changes from $OVERLAY.
const (
	tableInPython = `go build -overlay "$OVERLAY" -o "$COPY" ./cmd/ledgerctl && cd "$COPY/python/tests" &&
		LEDGERCTL="$COPY/ledgerctl" PYTHONPATH=../src ${PYTHON:-python3} -m unittest test_value_table -k test_`
	tableInJava = `${MAVEN:-mvn -B -ntp} -q -f "$COPY/java/pom.xml" -pl client,kafka test -Dtest=ValueTableTest ` +
		`-Dsurefire.failIfNoSpecifiedTests=false`
	tableInGo = `go test -vet=off -overlay "$OVERLAY" -run '^TestValueTable$' `
)

// plantedValues has a difference for each door: a text that its file has once, and what replaces it.
var plantedValues = []struct{ door, command, file, old, new string }{
	{"ledgerctl", tableInPython + "ledgerctl", "cmd/ledgerctl/main.go",
		"func main() {", `func main() { if os.Args[1] == "append" { os.Args = append(os.Args, "--round") };`},
	{"http", tableInPython + "http", "server/httpapi/append_values.go",
		"o.Texts = encoder", "o.Texts, o.Rules.Round = encoder, true"},
	{"python", tableInPython + "python", "python/src/ledger_client/_named_codes.py", "text.lower()", "text"},
	{"go", tableInGo + "./internal/testkit/clients", "store/internal/structs/encode.go",
		"ParseExactField(text, schema.Field{Name: c.Name, Kind: c.Kind, Scale: c.decimals})",
		"ParseExact(text, c.Kind, c.decimals)"},
	{"c", tableInGo + "./libledger/internal/abi", "libledger/internal/abi/values.go",
		"ParseExactField(text, m.Field)", "ParseExactField(text, schema.Field{Kind: m.Kind, Scale: m.Scale})"},
	{"java", tableInJava, "java/client/src/main/java/com/example/ledger/Codes.java",
		"name.toLowerCase(Locale.ROOT)", "name"},
	{"kafka", tableInJava, "java/kafka/src/main/java/com/example/ledger/kafka/Times.java",
		"stated == null ? detect(count) : stated", "stated"},
}

// TestPlantedValues checks that each difference can be planted. With -plant, it also sees the table find each.
func TestPlantedValues(t *testing.T) {
	for _, p := range plantedValues {
		t.Run(p.door, func(t *testing.T) {
			source := sourceOf(p.file)
			if strings.Count(source, p.old) != 1 {
				t.Fatalf("%s does not have once: %s", p.file, p.old)
			}
			if !*plant {
				return
			}
			out := runChanged(t, p.command, p.file, strings.Replace(source, p.old, p.new, 1))
			if !strings.Contains(out, p.door+" differs: ") {
				t.Errorf("the table does not find the difference:\n%s", out)
			}
		})
	}
}

// runChanged returns the output of a command that runs with another source of one file.
func runChanged(t *testing.T, command, file, source string) string {
	dir := t.TempDir()
	for _, tree := range []string{"java", "python", "internal/testkit/clients/testdata"} {
		mustSucceed(os.CopyFS(filepath.Join(dir, tree), os.DirFS(filepath.Join(root, tree))))
	}
	changed, overlay := filepath.Join(dir, file), filepath.Join(dir, "overlay.json")
	mustSucceed(os.MkdirAll(filepath.Dir(changed), 0o700))
	mustSucceed(os.WriteFile(changed, []byte(source), 0o600))
	replaced := map[string]any{"Replace": map[string]string{file: changed}}
	mustSucceed(os.WriteFile(overlay, must(json.Marshal(replaced)), 0o600))
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "COPY="+dir, "OVERLAY="+overlay)
	out, _ := cmd.CombinedOutput() // the output decides
	return string(out)
}
