package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// succeeds runs a command line, and returns its output and its notes.
func succeeds(t *testing.T, line string) (out, notes string) {
	t.Helper()
	code, out, notes := command(t, strings.Fields(line)...)
	if code != 0 {
		t.Fatalf("%s: exit code %d: %s", line, code, notes)
	}
	return out, notes
}

// isRefused requires a command line to fail with a reason.
func isRefused(t *testing.T, line, reason string) {
	t.Helper()
	if code, _, errs := command(t, strings.Fields(line)...); code != 1 || !strings.Contains(errs, reason) {
		t.Errorf("%s: exit code %d, %s; want a refusal with %q", line, code, errs, reason)
	}
}

// prints requires the rows that a command line prints below its header, with blanks between them.
func prints(t *testing.T, line, want string) {
	t.Helper()
	out, _ := succeeds(t, line)
	if got := strings.Join(strings.Fields(out)[1:], " "); got != want {
		t.Errorf("%s:\n got %s\nwant %s", line, got, want)
	}
}

func writeInput(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

const exportedFields = " --durability os --map sym=sym:text --map px=px:2 --map venue_ts=venue_ts"

// exportedStreams creates the stream "source", and returns a function that creates a stream with another
// dictionary, scale and unit.
func exportedStreams(t *testing.T) (other func(name string)) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "ts,sym,px,venue_ts\n2024-03-04 10:00:00,AAA,12.50,0\n"+
		"2024-03-04 10:00:01,=1+1,-7.00,1970-01-20T00:00:00Z\n")
	writeInput(t, "b.csv", "ts,sym,px,venue_ts\n2024-03-01 10:00:00,=1+1,7,0\n2024-03-01 10:00:01,AAA,12,0\n")
	succeeds(t, "import source a.csv -p csv --time-column ts --unit us"+exportedFields)
	return func(name string) {
		succeeds(t, "import "+name+" b.csv -p csv --time-column ts --unit ms --px-scale 4"+exportedFields)
	}
}

func TestEveryExportComesBackOrIsRefused(t *testing.T) {
	longtest.SlowSequential(t)
	other := exportedStreams(t)
	const columns = "--columns ts,sym,px,venue_ts"
	presets := map[string]string{"csv": "csv --time-column ts", "jsonl": "jsonl --time-column ts",
		"parquet": "parquet", "arrow": "arrow", "arrows": "arrow", "seg": "segment"}
	only := map[string]string{"--portable": "parquet", "--no-escape": "csv"}
	for format, preset := range presets {
		for i, flags := range []string{"", columns, "--portable", "--no-escape", "--null px=-7", "--raw-values",
			"--raw-values " + columns} {
			if only[flags] != "" && only[flags] != format || format == "seg" && flags != "" {
				continue
			}
			name := fmt.Sprint(format, i)
			other(name)
			succeeds(t, fmt.Sprintf("export source -o %s.%s %s", name, format, flags))
			line := fmt.Sprintf("import %s %[1]s.%s -p %s", name, format, preset)
			switch raw := strings.Contains(flags, "--raw-values"); {
			case raw && strings.Contains(preset, "--time-column"):
				isRefused(t, line, "output of --raw-values")
			case raw || format == "seg":
				isRefused(t, line, "stand for strings")
			case strings.Contains(flags, "--null"):
				isRefused(t, line, "no value")
			case flags == "--no-escape":
				line += " " + flags
				fallthrough
			default:
				succeeds(t, line)
				prints(t, "dump "+name+" --from 2 --raw-values "+columns,
					"1709546400000,2,125000,0 1709546401000,1,-70000,1641600000")
				continue
			}
			prints(t, "query "+name+" --select count()", "2")
		}
	}
}

func TestRawExportKeepsPricesAndTimes(t *testing.T) {
	longtest.Slow(t)
	other := exportedStreams(t)
	for _, format := range []string{"parquet", "arrow", "arrows"} {
		succeeds(t, "export source --raw-values -o raw."+format)
		from := " raw." + format + " -p " + strings.TrimSuffix(format, "s")
		if _, notes := succeeds(t, "import new-"+format+from); !strings.Contains(notes, "has their codes") {
			t.Errorf("%s: no note about the strings: %s", format, notes)
		}
		prints(t, "dump --raw-values new-"+format,
			"0,1709546400000000,1,1250,0 1,1709546401000000,2,-700,1641600000000")

		// The time of 1970 would be one of 2022 if its size gave the unit.
		for i, flags := range []string{"", " --map px=px --map venue_ts=venue_ts", " --map px=px:e2"} {
			name := fmt.Sprint(format, i)
			other(name)
			succeeds(t, "import "+name+from+" --map sym=sym:int"+flags)
			prints(t, "dump --raw-values --from 2 "+name,
				"2,1709546400000,1,125000,0 3,1709546401000,2,-70000,1641600000")
		}
		isRefused(t, "import "+format+"0"+from+" --map sym=sym --again", "stand for strings")
	}
}

func TestTextThatLooksLikeRawValues(t *testing.T) {
	exportedStreams(t)
	const flags = " -p csv --time-column ts" + exportedFields
	succeeds(t, "export source --raw-values -o raw.csv")
	isRefused(t, "import new raw.csv"+flags, "output of --raw-values")
	succeeds(t, "export source --raw-values -o raw.jsonl")
	succeeds(t, "create empty --like source") // it has no strings whose codes could be recognized
	for _, format := range []string{"csv", "jsonl"} {
		isRefused(t, "import empty raw."+format+" --time-column ts -p "+format, "output of --raw-values")
	}
	prints(t, "query empty --select count()", "0")
	for i, c := range []struct {
		rows, flags string
		isRefused   bool
	}{
		{"1,1709546400000,7203,2500,0", "", true},
		{"1,1709546400000,1,2500,0", " --time-format ms", false},
		{"1,1709546400000,7203,2500,0\n2,1709546400001,7203,2500.5,0", "", false},
		{"1,2024-03-04T10:00:00Z,1,2500,0", "", false},
	} {
		writeInput(t, "user.csv", "seq,ts,sym,px,venue_ts\n"+c.rows)
		line := fmt.Sprint("import user", i, " user.csv", flags, c.flags)
		if c.isRefused {
			isRefused(t, line, "--time-format")
			line += " --time-format ms"
		}
		succeeds(t, line)
		prints(t, fmt.Sprint("dump --raw-values --columns px --limit 1 user", i), "250000")
	}
}

func TestMappedTimeField(t *testing.T) {
	longtest.Slow(t)
	t.Chdir(t.TempDir())
	const july = "1751328000023000"
	for i, c := range []struct{ value, flags, want string }{ // want is in microseconds, or a refusal
		{"1751328000023", "", july},
		{"1751328000.023", "", july},
		{"1751328000023000000", "", july},
		{"2025-07-01T00:00:00.023Z", "", july},
		{"2025-07-01 02:00:00.023", "--tz Europe/Berlin", july},
		{"2025-07-01", "", "1751328000000000"},
		{"0", "", "0"},
		{"12345", "", "name the column's unit"},
		{"00:00:00.023", "--date 2025-07-01", july},
		{"01/07/2025 00:00:00.023", "--time-format dmy", july},
		{"1751328000023", "--time-format dmy", july},
		{"12/31/2025 10:00", "--time-format dmy", "no calendar"},
		{"1751328000023000001", "", "finer than"},
		{"2025-03-30 02:30:00", "--tz Europe/Berlin", "column v"},
	} {
		for format, text := range map[string]string{"csv": "t,v\n2025-07-02T00:00:00Z,%s\n",
			"jsonl": `{"t":"2025-07-02T00:00:00Z","v":%q}`} {
			name := fmt.Sprint(format, i)
			writeInput(t, "in", fmt.Sprintf(text, c.value))
			line := "import " + name + " in --unit us --durability os --time-column t --map venue_ts=v -p " + format
			if c.want[0] > '9' {
				isRefused(t, line+" "+c.flags, c.want)
				continue
			}
			succeeds(t, line+" "+c.flags)
			prints(t, "dump --raw-values --columns venue_ts "+name, c.want)
		}
	}
}

func TestTimeFieldsFromOtherSources(t *testing.T) {
	t.Chdir(t.TempDir())
	const dump, july = "dump --raw-values --columns venue_ts ", "1751328000023000000"
	writeInput(t, "in.csv", "t,v\n1751328001,-1\n1751328002,1751328000023\n")
	succeeds(t, "import s in.csv -p csv --time-column t --map venue_ts=v")
	prints(t, dump+"s", "-1 "+july) // one placeholder does not change the unit of the rows after it
	succeeds(t, "import s in.csv -p csv --time-column t --set venue_ts=2025-07-01T00:00:00.023Z --again")
	prints(t, dump+"s --from 3", july)

	succeeds(t, "import numbers in.csv -p csv --time-column t --map v=v")
	succeeds(t, "export numbers -o numbers.parquet")
	succeeds(t, "import typed numbers.parquet -p parquet --map venue_ts=v")
	prints(t, dump+"typed", "-1 "+july)

	writeInput(t, "XBTUSD.csv", "1751328000.023,1,2\n")
	succeeds(t, "import preset XBTUSD.csv -p kraken --map venue_ts=time")
	prints(t, dump+"preset", july)

	writeInput(t, "in.csv", "t,v\n01022024093000,1022024093000\n") // which is also a Unix time of 2002
	isRefused(t, "import short in.csv -p csv --time-column t --time-format %m%d%Y%H%M%S --map venue_ts=v",
		"leading zero")
}

func TestTimeFieldAcrossTheEdge(t *testing.T) {
	t.Chdir(t.TempDir())
	for i, pair := range [][2]string{{"946684799999", "946684800000"}, {"4102444799999", "4102444800000"}} {
		writeInput(t, "in.csv", "t,v\n1751328001,"+pair[0]+"\n1751328002,"+pair[1]+"\n")
		line := fmt.Sprintf("import s%d in.csv -p csv --time-column t --map venue_ts=v", i)
		isRefused(t, line, "name the column's unit")
		succeeds(t, line+":ms")
		prints(t, fmt.Sprint("dump --raw-values --columns venue_ts s", i), pair[0]+"000000 "+pair[1]+"000000")
	}
}
