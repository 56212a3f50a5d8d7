package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
)

const idFields = " --unit us --durability os --capacity 500 " +
	"--field id:uuid --field qty:u8 --field client_order_id:char24 --field sym:char8"

// pipe runs a command with an input, requires success, and returns the output as it is.
func (w workspace) pipe(input, line string) string {
	w.Helper()
	w.write("input", []byte(input))
	in, err := os.Open("input")
	w.check(err)
	defer func() { w.check(in.Close()) }()
	var out, errs bytes.Buffer
	a := &app{in: in, out: newOutput(&out), errs: &errs}
	if code := a.run(w.Context(), strings.Fields(line)); code != 0 {
		w.Fatalf("%s: exit code %d: %s", line, code, &errs)
	}
	return out.String()
}

// wantIDs checks JSON lines against the texts of records.
func (w workspace) wantIDs(what, lines string, want map[string][]string) {
	w.Helper()
	n := 0
	for line := range strings.Lines(lines) {
		var record map[string]any
		w.check(json.Unmarshal([]byte(line), &record))
		for name, texts := range want {
			var id any
			if texts[n] != "" {
				id = texts[n]
			}
			if got, ok := record[name]; !ok || got != id {
				w.Fatalf("%s: %s of record %d is %#v, want %#v", what, name, n, got, id)
			}
		}
		n++
	}
	if n != len(want["id"]) {
		w.Fatalf("%s: %d records, want %d", what, n, len(want["id"]))
	}
}

func TestIDsRoundTrip(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	rows, want := schematest.RandomIDs(schematest.WithIDs(t), 7, 1300)
	for _, layout := range layouts {
		w.run("create " + layout + idFields + " --layout " + layout)
		w.pipe(string(rows), "append --raw "+layout)
		w.wantIDs(layout, w.pipe("", "dump --format jsonl "+layout), want)
	}
	for out, in := range map[string]string{
		"dump packed": "", "dump packed --format jsonl": "", "dump packed --raw-values": " --raw-values",
		"export packed -o - --format csv --no-escape": " --no-escape",
	} {
		w.run("create copy" + idFields)
		w.pipe(w.pipe("", out), "append copy"+in)
		w.wantIDs(out, w.pipe("", "dump copy --format jsonl"), want)
		w.check(os.RemoveAll("copy"))
	}
}

func TestIDsAcrossSchemaChanges(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --durability os --field id:char8 --field old:uuid")
	w.pipe("ts,id,old\n1s,A,\n", "append s")
	w.run("alter s --add exec:char16 --rename id=order --drop old")
	w.pipe("ts,id\n2s,B\n", "append s")
	w.pipe("ts,exec,order\n3s,E,C\n", "append s")
	if got := w.run("dump s --columns order,exec"); got != "order,exec A, B, C,E" {
		t.Errorf("got %s", got)
	}
	w.tierSays(0, "ns order:char8 exec:char16,drop old; rename id=order; add exec:char16\n", "stat s --versions")
	w.tierSays(2, "cannot have a default", "alter s --add other:char8=A")
	w.tierSays(2, "use migrate", "alter s --change order:char16")
	w.tierSays(2, "id is an ID", "append s --learn id")
	w.tierSays(2, "exec is an ID", "dump s --null exec=0")
	w.tierSays(2, "it has seq, ts, order, exec;", "dump s --columns exec.1of2")
	w.tierSays(2, "exec.1of2", "export s -o s.parquet --columns exec.1of2")
}

// idScript prints an export as JSON lines. It fails for a value that JSON lacks, such as bytes.
const idScript = `
import json, sys, polars, pyarrow.parquet
read = {"pyarrow": lambda: pyarrow.parquet.read_table("s.parquet").to_pylist(),
        "polars": lambda: polars.read_parquet("s.parquet").to_dicts(),
        "polars-ipc": lambda: polars.read_ipc("s.arrow").to_dicts()}
for row in read[sys.argv[1]]():
    print(json.dumps(row))`

func TestEnginesReadIDs(t *testing.T) {
	longtest.SlowSequential(t)
	w := newWorkspace(t)
	rows, want := schematest.RandomIDs(schematest.WithIDs(t), 8, 1300)
	w.run("create s" + idFields)
	w.pipe(string(rows), "append s --raw")
	w.run("export s -o s.parquet --columns id,client_order_id,sym --portable")
	w.run("export s -o s.arrow --columns id,client_order_id,sym")
	python := os.Getenv("PYTHON")
	for name, args := range map[string][]string{
		"duckdb":     {"duckdb", "-jsonlines", "-c", "set autoinstall_known_extensions = false; from 's.parquet'"},
		"pyarrow":    {python, "-c", idScript, "pyarrow"},
		"polars":     {python, "-c", idScript, "polars"},
		"polars-ipc": {python, "-c", idScript, "polars-ipc"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(args[0]); err != nil {
				t.Skip("duckdb is not on the PATH, or PYTHON is not set")
			}
			out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
			if bytes.Contains(out, []byte("ModuleNotFoundError")) {
				t.Skip("Python lacks Polars or PyArrow")
			}
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			workspace{t}.wantIDs(name, string(out), want)
		})
	}
}
