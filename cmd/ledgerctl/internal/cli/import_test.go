package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// command runs the command in this process and returns its exit code and what it wrote.
func command(t *testing.T, args ...string) (code int, out, errs string) {
	t.Helper()
	in, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	var stdout, stderr bytes.Buffer
	a := &app{in: in, out: newOutput(&stdout), errs: &stderr}
	code = a.run(t.Context(), args)
	return code, stdout.String(), stderr.String()
}

// A file is a name and a content.
type file struct{ name, content string }

// importFiles writes files, imports them in order, and returns the stream's records as
// dump prints them, and what was said on standard error.
func importFiles(t *testing.T, flags string, files ...file) (records, errs string, code int) {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	for _, f := range files {
		if err := os.WriteFile(f.name, []byte(f.content), 0o640); err != nil {
			t.Fatal(err)
		}
		args := append([]string{"import", "s", f.name, "--durability", "os"}, fields(flags)...)
		var said string
		code, _, said = command(t, args...)
		errs += said
		if code != 0 {
			return "", errs, code
		}
	}
	code, records, said := command(t, "dump", filepath.Join(dir, "s"), "--format", "csv")
	if code != 0 {
		t.Fatalf("dump: %s", said)
	}
	return records, errs, code
}

// fields cuts flags at blanks that are in no single quotes.
func fields(flags string) []string {
	var out []string
	for i, part := range strings.Split(flags, "'") {
		if i%2 == 1 {
			out[len(out)-1] += part
			continue
		}
		words := strings.Fields(part)
		if i > 0 && len(words) > 0 && !strings.HasPrefix(part, " ") {
			out[len(out)-1] += words[0]
			words = words[1:]
		}
		out = append(out, words...)
		if strings.HasSuffix(part, " ") {
			out = append(out, "")
		}
	}
	return out
}

// TestImportKinds: files of the kinds that other programs read wrong. Each value is
// right, or the import ends with an error that says what is missing.
func TestImportKinds(t *testing.T) {
	longtest.SlowSequential(t)
	const csv = "-p csv --time-column time "
	for _, c := range []struct {
		name, flags string
		files       []file
		want        string // records from ts on, with semicolons between
		say         string // in the error, where there is one
	}{
		{"an hour that clocks show twice", csv + "--tz America/New_York --map px=price",
			[]file{{"a.csv", "time,price\n2024-11-03 00:30:00,1\n2024-11-03 01:00:00,2\n2024-11-03 01:30:00,3\n2024-11-03 01:00:00,4\n2024-11-03 01:30:00,5\n2024-11-03 02:00:00,6\n"}},
			"2024-11-03T04:30:00.000000000Z,1;2024-11-03T05:00:00.000000000Z,2;2024-11-03T05:30:00.000000000Z,3;2024-11-03T06:00:00.000000000Z,4;2024-11-03T06:30:00.000000000Z,5;2024-11-03T07:00:00.000000000Z,6", ""},
		{"the same hour once", csv + "--tz America/New_York --map px=price",
			[]file{{"a.csv", "time,price\n2024-11-03 00:30:00,1\n2024-11-03 01:00:00,2\n2024-11-03 02:00:00,6\n"}}, "", "--fold earlier or later"},
		{"a pair that begins with a digit", "-p kraken",
			[]file{{"1INCHUSD.csv", "1700000000,1.5,2\n"}, {"DOT.SUSD.csv", "1700000001,1.5,2\n"}},
			"2023-11-14T22:13:20.000000000Z,1.5,2,0,0,0,0,2023-11-14T22:13:20.000000000Z,0,0,0,1INCHUSD,0,2;2023-11-14T22:13:21.000000000Z,1.5,2,0,0,0,0,2023-11-14T22:13:21.000000000Z,0,0,0,DOT.SUSD,0,2", ""},
		{"a name without a pair", "-p kraken", []file{{"trades.csv", "1700000000,1.5,2\n"}}, "", "--symbol"},
		{"a pair in other letters", "-p binance-trades", []file{{"币安人生USDT-trades-2025-10-20.csv",
			"1,1.5,2,3,1760918400000000,True,True\n"}},
			"2025-10-20T00:00:00.000000000Z,1.5,2,1,0,0,0,2025-10-20T00:00:00.000000000Z,0,0,0,币安人生USDT,0,1", ""},
		{"bare digits for a side", csv + "--map px=price --map side=side:side",
			[]file{{"a.csv", "time,price,side\n2024-01-01T00:00:10Z,10,1\n"}}, "", "{1=buy,2=sell}"},
		{"digits for a side, by a table", csv + "--map px=price --map side=side:{1=buy,2=sell}",
			[]file{{"a.csv", "time,price,side\n2024-01-01T00:00:10Z,10,1\n2024-01-01T00:00:10Z,10,2\n"}},
			"2024-01-01T00:00:10.000000000Z,10,0;2024-01-01T00:00:10.000000000Z,10,1", ""},
		{"digits that are a time of day", csv + "--map px=price",
			[]file{{"a.csv", "time,price\n103000123,1\n"}}, "", `"103000123"`},
		{"the same, with a pattern", csv +
			"--map px=price --time-format %H%M%S%f --date 2024-01-02", []file{{"a.csv",
			"time,price\n103000123,1\n"}},
			"2024-01-02T10:30:00.123000000Z,1", ""},
		{"one symbol for all rows", csv + "--map px=price:2 --symbol AAA",
			[]file{{"a.csv", "time,price,size\n2024-01-02T00:00:00Z,1.50,3\n"}},
			"2024-01-02T00:00:00.000000000Z,1.5,AAA", ""},
		{"a constant", csv + "--map px=price:2 --set sym=600519 --set venue=3 --set side=none",
			[]file{{"a.csv", "time,price,size\n2024-01-02T00:00:00Z,1.50,3\n"}},
			"2024-01-02T00:00:00.000000000Z,1.5,600519,3,2", ""},
		{"symbol and day from the name",
			"-p csv --time-column t --map px=p --file-name {symbol}_{date}*",
			[]file{{"BTC-USD_2024-01-02_x.csv", "t,p\n09:30:00,3\n"}},
			"2024-01-02T09:30:00.000000000Z,3,BTC-USD", ""},
		{"empty cells", csv + "--map px=price:1 --map cond=cond:text --map id=id --empty cond= --empty id=0", []file{{"a.csv", "time,price,cond,id\n2024-01-02T14:30:00Z,10.5,,\n2024-01-02T14:30:01Z,10.6,T,77\n"}},
			"2024-01-02T14:30:00.000000000Z,10.5,0,0;2024-01-02T14:30:01.000000000Z,10.6,T,77", ""},
		{"a path", "-p jsonl --time-column data.T --map px=data.p:1 --map s=stream:text",
			[]file{{"a.jsonl", `{"stream":"x@trade","data":{"T":1700000000000,"p":"1.5","q":"2"}}` + "\n"}},
			"2023-11-14T22:13:20.000000000Z,1.5,x@trade", ""},
		{"a list of rows", "-p jsonl --time-column data[].T --map px=data[].p:1 --map sym=topic:text --only topic=A", []file{{"a.jsonl",
			`{"topic":"A","data":[{"T":1700000000000,"p":"1.5"},{"T":1700000001000,"p":2}]}` +
				"\n" + `{"topic":"pong"}` + "\n" +
				`{"topic":"B","data":[{"T":1700000000000,"p":"1.5"}]}` + "\n"}},
			"2023-11-14T22:13:20.000000000Z,1.5,A;2023-11-14T22:13:21.000000000Z,2.0,A", ""},
		{"exponents", "-p jsonl --time-column t --map px=p:8 --map qty=q",
			[]file{{"a.jsonl", `{"t":1700000000000,"p":1e-08,"q":5}` + "\n" +
				`{"t":1700000001000,"p":0.00000012,"q":1e3}` + "\n"}},
			"2023-11-14T22:13:20.000000000Z,0.00000001,5;2023-11-14T22:13:21.000000000Z,0.00000012,1000", ""},
		{"an exponent too fine", "-p jsonl --time-column t --map px=p:8",
			[]file{{"a.jsonl", `{"t":1700000000000,"p":1e-09}` + "\n"}}, "", "more than 8 decimals"},
		{"bytes that aren't UTF-8", "-p jsonl --time-column t --map s=s:text",
			[]file{{"a.jsonl", "{\"t\":1700000000000,\"s\":\"\xff\"}\n"}}, "", "UTF-8"},
		{"points at the edges", csv + "--map px=price:1",
			[]file{{"a.csv", "time,price\n2024-01-02T00:00:00Z,.5\n2024-01-02T00:00:01Z,5.\n"}},
			"2024-01-02T00:00:00.000000000Z,0.5;2024-01-02T00:00:01.000000000Z,5.0", ""},
		{"a broker's report", "-p csv --skip-lines 2 --time-column Time --date-column Date --map sym=Symbol:text --map side=Side:side --map qty=Quantity --map px=Price:2 --thousands , --currency --skip Date=Total",
			[]file{{"a.csv", "Trades of 2024\n\nDate,Time,Symbol,Side,Quantity,Price\n31/12/2024,14:30:05,ACME,B,\"1,000\",\"$12.50\"\nTotal,,,,\"1,000\",\n"}},
			"2024-12-31T14:30:05.000000000Z,ACME,0,1000,12.5", ""},
		{"a download that overlaps", "-p binance-trades --symbol A --dedupe",
			[]file{{"a.csv", "1,100,1,100,1722988800000,true\n2,101,1,101,1722988801000,true\n"},
				{"b.csv", "2,101,1,101,1722988801000,true\n3,102,1,102,1722988802000,true\n"}},
			"2024-08-07T00:00:00.000000000Z,100,1,1,0,0,0,2024-08-07T00:00:00.000000000Z,0,0,0,A,0,1;2024-08-07T00:00:01.000000000Z,101,1,2,0,0,0,2024-08-07T00:00:01.000000000Z,0,0,0,A,0,1;" +
				"2024-08-07T00:00:02.000000000Z,102,1,3,0,0,0,2024-08-07T00:00:02.000000000Z,0,0,0,A,0,1", ""},
		{"a decimal comma", csv + "--map px=price:2 --decimal , --thousands . --delimiter ;",
			[]file{{"a.csv", "time;price\n31.12.2024 16:05;1.234,5\n"}},
			"2024-12-31T16:05:00.000000000Z,1234.50", ""},
		{"a decimal comma taken for thousands", csv +
			"--map px=price:2 --thousands , --delimiter ;",
			[]file{{"a.csv", "time;price\n31.12.2024 16:05;1,5\n"}}, "", "not thousands"},
		{"a tab", csv + `--map px=price --delimiter \t`,
			[]file{{"a.csv", "time\tprice\n2024.12.31 16:05:00\t15\n"}},
			"2024-12-31T16:05:00.000000000Z,15", ""},
		{"a value too large", "-p binance-trades",
			[]file{{"BTTCUSDT-trades-2024-01-01.csv",
				"1,0.00000060,98765432109.00000000,59259.25926540,1700000000000,True,True\n"}}, "",
			"--qty-scale"},
		{"a UUID in two halves", "-p csv --time-column t --map id=i:uuid",
			[]file{{"a.csv", "t,i\n1700000000000,00000000-0000-0001-0000-00000000000a\n"}},
			"2023-11-14T22:13:20.000000000Z,1,10", ""},
		{"a shape without a side", "-p csv --time-column t --map px=p --map qty=q --shape trade",
			[]file{{"a.csv", "t,p,q\n1700000000000,1,2\n"}}, "", "--set side=none"},
		{"UTF-16", "-p csv --time-column t --map px=p",
			[]file{{"a.csv", "\xff\xfe" + strings.Join(strings.Split("t,p\n1700000000,2\n", ""), "\x00") + "\x00"}},
			"2023-11-14T22:13:20.000000000Z,2", ""},
		{"a text in composed and in decomposed Unicode", csv + "--map sym=s:text",
			[]file{{"a.csv", "time,s\n2024-01-02T00:00:00Z,B\u00dc\n2024-01-02T00:00:00Z,BU\u0308\n"}},
			"2024-01-02T00:00:00.000000000Z,B\u00dc;2024-01-02T00:00:00.000000000Z,B\u00dc", ""},
		{"an empty file", csv + "--map px=price", []file{{"a.csv", ""}}, "", "a.csv: it is empty"},
		{"an empty file without a header", "-p kraken", []file{{"XBTUSD.csv", "\n"}}, "", "it is empty"},
		{"an empty file of objects", "-p jsonl --time-column t --map px=p",
			[]file{{"a.jsonl", ""}}, "", "it is empty"},
		{"titles alone", csv + "--map px=price --skip-lines 3", []file{{"a.csv", "a\nb\n"}}, "",
			"--skip-lines"},
		{"semicolons", csv + "--map px=price", []file{{"a.csv", "time;price\n1700000000;2\n"}},
			"2023-11-14T22:13:20.000000000Z,2", ""},
		{"two delimiters", csv + "--map px=price", []file{{"a.csv", "time,price,a;time;price\n"}}, "", "--delimiter"},
		{"semicolons without a header", "-p kraken", []file{{"XBTUSD.csv", "1700000000;1.5;2\n"}},
			"2023-11-14T22:13:20.000000000Z,1.5,2,0,0,0,0,2023-11-14T22:13:20.000000000Z,0,0,0,XBTUSD,0,2", ""},
		{"the same, with the flag", "-p kraken --delimiter ;",
			[]file{{"XBTUSD.csv", "1700000000;1.5;2\n"}},
			"2023-11-14T22:13:20.000000000Z,1.5,2,0,0,0,0,2023-11-14T22:13:20.000000000Z,0,0,0,XBTUSD,0,2", ""},
		{"lines that end with CR", csv + "--map px=price",
			[]file{{"a.csv", "time,price\r2024-01-02T00:00:00Z,1\r"}}, "2024-01-02T00:00:00.000000000Z,1", ""},
		{"a day for times that have one", csv + "--map px=price --date 2024-01-02",
			[]file{{"a.csv", "time,price\n2024-01-02T00:00:00Z,1\n"}}, "", "--date does not apply"},
		{"a zone for times that have one", csv + "--map px=price --tz Asia/Tokyo",
			[]file{{"a.csv", "time,price\n2024-01-02T00:00:00Z,1\n"}}, "", "--tz does not apply"},
		{"a zone for times since 1970", csv + "--map px=price --tz Asia/Tokyo",
			[]file{{"a.csv", "time,price\n1700000000,1\n"}}, "", "--tz does not apply"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, errs, code := importFiles(t, c.flags, c.files...)
			if c.say != "" {
				if code == 0 || !strings.Contains(errs, c.say) {
					t.Errorf("exit code %d, %s\nwant …%s", code, errs, c.say)
				}
				return
			}
			var rows []string
			for _, line := range strings.Split(strings.TrimSpace(got), "\n")[1:] {
				_, row, _ := strings.Cut(line, ",")
				rows = append(rows, row)
			}
			if code != 0 || strings.Join(rows, ";") != c.want {
				t.Errorf("got  %s\nwant %s\n%s", strings.Join(rows, ";"), c.want, errs)
			}
		})
	}
}
