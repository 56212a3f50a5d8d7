package importer_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// infer imports files with these contents, without a preset, and returns the notes.
func (s site) infer(r route, o importer.Options, contents ...string) (string, error) {
	for _, content := range contents {
		path := filepath.Join(s.TempDir(), "export")
		must(0, os.WriteFile(path, []byte(content), 0o600))
		o.Files = append(o.Files, path)
	}
	var notes strings.Builder
	o.Note = func(text string) { notes.WriteString(text + "\n") }
	_, err := s.try(s.Context(), r, o)
	return notes.String(), err
}

// stored returns each record as its time and some of its fields, in the order of that text.
func (s site) stored(fields string) string {
	var lines []string
	s.stream(func(st *store.Stream) {
		d, sch := must(st.Dictionary(s.Context())), st.Schema()
		for found, err := range st.Scan(s.Context(), store.ScanRequest{}) {
			for record := range slices.Chunk(must(must(found, err).AppendRows(nil)), sch.Width()) {
				line := time.Unix(0, schema.Time(record)).UTC().Format("2006-01-02T15:04")
				for name := range strings.FieldsSeq(fields) {
					m, ok := sch.Member(name)
					if !ok {
						s.Fatalf("no field %s in %s", name, sch)
					}
					v := sch.Int(record, m.Index)
					text, isString := d.Text(name, uint64(v))
					switch {
					case m.Kind.IsID():
						text = string(m.AppendID(nil, m.Bytes(record)))
					case name == "side":
						text = shapes.Side(v).String()
					case !isString:
						text = schema.TrimZeros(string(m.AppendValue(nil, v)))
					}
					line += " " + text
				}
				lines = append(lines, line)
			}
		}
	})
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

const (
	ofTrade     = "sym side qty px"
	usualHeader = "Time,Symbol,Side,Qty,Price\n"
	tradedAt    = "2026-10-13T15:00:00Z"
	bought      = "2026-10-13T15:00 ACME buy 3 10.5"
)

func emptySite(t *testing.T) site { return site{T: t, root: t.TempDir()} }

// createWith creates the stream as its user would, with fields of their own.
func (s site) createWith(declared string, c store.Config) {
	var fields []schema.Field
	for text := range strings.FieldsSeq(declared) {
		fields = append(fields, must(schema.ParseField(text)))
	}
	c.Schema, c.Capacity, c.Durability = must(schema.New(schema.Nanosecond, fields...)), 16, stream.Os
	s.with(direct, func(db *store.Store) { must(0, db.Create(s.Context(), "s", c)) })
}

func TestInferredTables(t *testing.T) {
	for name, c := range map[string]struct{ file, fields, want, note string }{
		"average price": {file: "Placed Time,Filled Time,Symbol,Side,Status,Total Qty,Filled,Price,Avg Price\n" +
			"2026-10-12T09:00:00Z," + tradedAt + ",ACME,Buy,Cancelled,9,3,11,10.5\n" + tradedAt + ",,ACME,Buy,Cancelled,9,0,11,\n"},
		"amount decides":  {file: "Time,Symbol,Side,Qty,Price A,Price B,Total\n" + tradedAt + ",ACME,Buy,3,10.4,10.5,31.5\n"},
		"volume is money": {file: "Time,Symbol,Side,Volume,Amount,Price\n" + tradedAt + ",ACME,Buy,31.5,3,10.5\n"},
		"funding with a side": {file: "Time,Symbol,Type,Side,Qty,Price\n" + tradedAt + ",ACME,Trade,Buy,3,10.5\n" +
			tradedAt + ",ACME,Funding,Buy,3,10.6\n", note: `1 with Type "Funding"`},
		"price from amount": {file: "Time,Symbol,Side,Shares,Amount\n" + tradedAt + ",ACME,Buy,3,-20\n",
			want: "2026-10-13T15:00 ACME buy 3 6.66666667", note: "rounded to 8 decimals: 1"},
		"currency code": {file: usualHeader + tradedAt + `,BTC,Buy,0.5,"89,162.28 SEK"` + "\n",
			want: "2026-10-13T15:00 BTC buy 0.5 89162.28"},
		"zone in the header": {file: "Time (UTC+8),Symbol,Side,Qty,Price\n2026-10-13 23:00,ACME,Buy,3,10.5\n"},
		"short year":         {file: "Date(UTC),Symbol,Side,Qty,Price\n10/13/26 3:00 PM,ACME,Buy,3,10.5\n"},
		"footnotes": {file: usualHeader + tradedAt + ",ACME,Buy,3,10.5\nTotal,3\n" +
			`"Prices, as shown here, are not guaranteed"` + "\n"},
		"sections": {file: "Statement,Header,Name\nStatement,Data,Activity\nTrades,Header,Symbol,Time,Quantity,T. Price\n" +
			"Trades,Data,ACME," + tradedAt + ",-3,10.5\nTrades,SubTotal,ACME,,-3,\nFees,Header,Date,Amount\nFees,Data,2026-10-13,5\n",
			want: "2026-10-13T15:00 ACME sell 3 10.5"},
		"Windows-1252": {file: "Datum;ISIN;Typ;Antal;Kurs\n" + tradedAt + ";ACME;K\xf6p;3;10,5\n" + tradedAt + ";;Ins\xe4ttning;;\n"},
		"JSON": {file: `{"op":"pong"}` + "\n" +
			`{"data":[{"time":"` + tradedAt + `","symbol":"ACME","side":"buy","size":3,"price":"10.5"}]}`},
		"late JSON keys": {file: strings.Repeat(`{"type":"heartbeat"}`+"\n", 1100) +
			`{"type":"trade","time":"` + tradedAt + `","symbol":"ACME","side":"buy","size":3,"price":10.5,"fees":[{"x":1},{"x":2}]}`},
		"fee in percent": {file: "Time,Symbol,Side,Qty,Price,Fee %,Total Less Fee\n" + tradedAt + ",ACME,Buy,3,10.5,1,31\n",
			note: "not kept: Fee %, Total Less Fee"},
		"offset in the header": {file: "Date (+01:00),Symbol,Side,Qty,Price\n2026-10-13 16:00,ACME,Buy,3,10.5\n"},
		"labels": {file: "Time,Account,Order ID,Symbol,Side,Qty,Price,Commission\n" + tradedAt + ",007,01,ACME,Buy,3,10.5,\n",
			fields: "account order fee", want: "2026-10-13T15:00 007 01 0"},
		"quotes": {file: "timestamp,Bid Price,askPrice,Bid Size,Contract\n" + tradedAt + ",10,10.25,7,ESZ6\n",
			fields: "bid_price ask_price bid_size contract", want: "2026-10-13T15:00 10 10.25 7 ESZ6"},
		"FIX": {file: string(must(os.ReadFile("../examples/fix/broker.log")))[:316], fields: "exec",
			want: "2026-10-12T14:30 E1\n2026-10-12T14:30 E2", note: "--preset fix"},
		"Binance": {file: "7,10.5,3,31.5,1791903600000,False,True\n", note: "--preset binance-trades"},
	} {
		t.Run(name, func(t *testing.T) {
			longtest.OneIn(t, 4)
			s, o := emptySite(t), importer.Options{}
			if name == "Binance" {
				o.Symbol = "ACME"
			}
			notes, err := s.infer(direct, o, c.file)
			if err != nil || !strings.Contains(notes, c.note) {
				t.Fatalf("%v, with the notes\n%s", err, notes)
			}
			if got, want := s.stored(cmp.Or(c.fields, ofTrade)), cmp.Or(c.want, bought); got != want {
				t.Errorf("stored %s, want %s\n%s", got, want, notes)
			}
		})
	}
}

func TestUndecidedTablesStoreNothing(t *testing.T) {
	trade := tradedAt + ",ACME,Buy,3,10.5"
	for file, flags := range map[string]string{
		usualHeader + "02/03/2026 10:00,ACME,Buy,3,10.5\n04/03/2026 10:00,ACME,XQ,3,10.5": "(--map " +
			"'side=Side:{XQ=SIDE}' | --skip Side=XQ | --change Side=XQ:DIRECTION) --time-format FORMAT --tz ZONE",
		usualHeader + trade + "\n" + tradedAt + ",ACME,Buy (Ca.),3,10.5":                  "'side=Side:{Buy (Ca.)=SIDE}'",
		usualHeader + tradedAt + ",ACME,1,3,10.5":                                         "'side=Side:{1=SIDE}'",
		usualHeader + tradedAt + `,ACME,Buy,"1,000",10`:                                   "--decimal SIGN",
		usualHeader + tradedAt + ",ZN,Buy,1,110'165":                                      "(--thousands",
		usualHeader + tradedAt + ",1INCHEUR,Buy,51INCH,2":                                 "--skip Symbol=1INCHEUR",
		usualHeader + tradedAt + ",ACME,Buy,3,0.33333333333333331":                        "--round",
		"Time,Symbol,Side,Qty,Price A,Price B\n" + trade + ",10.4":                        "--map px=COLUMN",
		"Time,Symbol,Side,Qty,Limit Price\n" + trade:                                      "--map px=COLUMN",
		"Time,Symbol,Side,Filled,Price,Quantity\n" + trade + ",9":                         "--map px=COLUMN",
		"Time,Symbol,Side,Order Qty,Avg Price\n" + trade:                                  "--map qty=COLUMN",
		"Time,Symbol,Side,Amount,Price\n" + trade:                                         "--map qty=COLUMN",
		"Time,Symbol,Side,Qty,Total,Fee\n" + trade + ",1":                                 "--map px=COLUMN:per=Qty",
		"Time,Symbol,Side,Qty,Avg Price,Status\n" + trade + ",Partially filled":           "--skip 'Status=Partially filled'",
		"Time,Symbol,Side,Qty,Price,Type\n" + trade + ",trade\n" + trade + ",delivery":    "--only Type=trade,delivery",
		"Time,Symbol,Side,Qty,Price,Strike\n" + trade + ",\n" + trade + ",50":             "--map sym=Symbol:text:plus=Strike",
		"Created At,Symbol,Side,Qty,Price,Updated At\n" + trade + ",2026-10-14T09:00:00Z": "--time-column COLUMN",
		"Time,Symbol,Side,Qty,Price,Type\n" + trade + ",Fixed income":                     "--only 'Type=Fixed income'",
		"Time,Symbol,Side,Qty,Price,Is Cancelled\n" + trade + ",true":                     "--only 'Is Cancelled=true'",
		"Time,Symbol,Side,Qty,Price,Put/Call\n" + trade + ",P\n" + trade + ",C":           "--map sym=Symbol:text:plus=Put/Call",
		"Time,Product,Side,Qty,Price,Name\n" + trade + ",A\n" + trade + ",B":              "--map sym=COLUMN",
		"Time,Symbol,Side,Qty,Price,Remaining\n" + trade + ",2":                           "--map qty=COLUMN",
		usualHeader + tradedAt + ",A,Sell,2,1\n" + tradedAt + ",A,Sell,-2,1":              "--accept signs=Qty",
		"Time,Symbol,Side,Qty,Price,Fee\n" + trade + ",-1":                                "--map fee=Fee:neg:8",
		"Time,Symbol,Side,Qty,Price,Fee (BTC)\n" + trade + ",1":                           "--accept 'fee=Fee (BTC)'",
		"Time,Bid\n" + tradedAt + ",10.25\n" + tradedAt + ",1O.5":                         "--map bid=Bid:text",
		"Time,Mid\n" + tradedAt + ",10.25\n" + tradedAt + ",1O.5":                         "--map mid=Mid:text",
		"Time,NAV\n" + tradedAt + ",10.25\n" + tradedAt + ",1O.5":                         "--map nav=NAV:text",
		"Time,px\n" + tradedAt + ",10.25\n" + tradedAt + ",ten":                           "--map px=px:text",
		"\x00\x13D" + strings.Repeat("\x00", 18):                                          "--preset itch",
		"1672531436,90.54,90.56\n":                                                        "Kraken's trades",
	} {
		s := emptySite(t)
		_, err := s.infer(direct, importer.Options{}, file)
		if !errors.Is(err, importer.ErrUndecided) || !strings.Contains(lastLine(err), flags) {
			t.Errorf("%s\ngives %v\nwant a question whose last line has %s", file, err, flags)
		}
		if left := must(os.ReadDir(s.root)); len(left) > 0 {
			t.Errorf("%s\nleaves %v", file, left)
		}
	}
}

func lastLine(err error) string { return err.Error()[strings.LastIndex(err.Error(), "\n")+1:] }

// A row that may be a damaged trade must not pass for a deposit or a footnote.
func TestInferenceHidesNoBadTrade(t *testing.T) {
	const good = usualHeader + tradedAt + ",ACME,Buy,3,10.5\n" + tradedAt + ",,Deposit,,\nTotal,,,,\n"
	for _, bad := range []string{tradedAt + ",ACME,Buy,,10.5", tradedAt + ",ACME,Buy,3,", tradedAt + ",ACME,Buy,3,ten", tradedAt + ",ACME,Buy,3",
		tradedAt + ",AC", tradedAt + ",ACME,Buy,1,000,10.5", tradedAt + ",ACME,,3,10.5", tradedAt + ",ACME,Buy,-3,10.5"} {
		_, err := emptySite(t).infer(direct, importer.Options{DryRun: true}, good+bad)
		if err == nil || !strings.Contains(err.Error(), "line 5") {
			t.Errorf("%s: %v, want an error that names line 5", bad, err)
		}
	}
}

func TestStreamRemembersItsMapping(t *testing.T) {
	const header = "Time;Symbol;Side;Qty;Price A;Price B;Desk\n"
	const first = header + "13/01/2026 10:00;ACME;XQ;3;1;10,5;A\n13/01/2026 10:00;ACME;Buy;3;1;9;B\n"
	const second = header + "02/03/2026 10:00;BOLT;Kauf;1.000;1;2;A\n02/03/2026 11:00;BOLT;Dividende;5;1;1;A\n" +
		"02/03/2026 12:00;BOLT;Kauf;1;1;2;B\n"
	const want = "2026-01-13T09:00 ACME sell 3 10.5\n2026-03-02T09:00 BOLT buy 1000 2"
	for _, partitions := range longtest.Short([]int{0}, []int{0, 2}) {
		for _, routes := range routePairs(partitions) {
			s := emptySite(t)
			if partitions > 0 {
				s.createWith("sym:u32 side:u8 qty:i64 px:i64:2 import_map:u32", store.Config{Partitions: partitions, Key: "sym"})
			}
			must(s.infer(routes[0], importer.Options{Zone: "Europe/Berlin", Only: []string{"Desk=A"},
				Map: []string{"px=Price B", "side=Side:{XQ=sell}"}}, first))
			must(s.infer(routes[1], importer.Options{}, second))
			for _, r := range routes { // the whole folder again
				must(s.infer(r, importer.Options{}, first, second))
			}
			for _, row := range []string{"03/03/2026 10:00;BOLT;YQ;1;1;2;A", "03/03/2026 10:00;BOLT;Kauf;1;1;2;C",
				"03/14/2026 10:00;BOLT;Kauf;1;1;2;A", "03/03/2026 10:00;BOLT;Kauf;1;1;2.5;A"} {
				if _, err := s.infer(routes[1], importer.Options{}, header+row); err == nil {
					t.Errorf("%s was imported", row)
				}
			}
			if _, err := s.infer(routes[0], importer.Options{Zone: "UTC"}, first); err == nil {
				t.Error("another zone for an imported file was ignored")
			}
			must(s.infer(routes[0], importer.Options{}, header+"04/03/2026 10:00;;Einzahlung;;;;A"))
			if got := s.stored(ofTrade); got != want {
				t.Errorf("%d partitions, %v: stored\n%s", partitions, routes, got)
			}
		}
	}
}

// A month of purchases does not show whether a sale will have a negative quantity, or only a positive amount.
func TestPurchasesDecideNothingAboutSales(t *testing.T) {
	const start = "Time,Symbol,Qty,Price,Amount\n" + tradedAt
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, start+",ACME,3,10.5,-31.5"))
	if _, err := s.infer(direct, importer.Options{}, start+",ACME,2,12,24"); !errors.Is(err, importer.ErrUndecided) {
		t.Errorf("a sale without a sign: %v, and the stream has\n%s", err, s.stored(ofTrade))
	}
}

func TestRememberedFlagIsChangedBack(t *testing.T) {
	longtest.Slow(t)
	s := emptySite(t)
	for i, zone := range []string{"UTC", "Asia/Tokyo", "", "UTC", ""} {
		must(s.infer(direct, importer.Options{Zone: zone}, usualHeader+fmt.Sprintf("2026-01-0%d 10:00,A,Buy,1,1", i+1)))
	}
	const want = "2026-01-01T10:00 2026-01-02T01:00 2026-01-03T01:00 2026-01-04T10:00 2026-01-05T10:00"
	if got := strings.ReplaceAll(s.stored(""), "\n", " "); got != want {
		t.Errorf("stored %s", got)
	}
}

func FuzzInference(f *testing.F) {
	f.Add(usualHeader + tradedAt + ",ACME,Buy,3,10.5\nTotal,3\n")
	f.Add("Datum;Zeit;ISIN;Typ;Anzahl;Betrag;Status;Fee\n13.01.2026;10:00;X;Kauf;1.000;-2,5 EUR;offen;\n")
	f.Add("seq,ts,bid,ask,venue_ts,id\n0,1791903600,1,2,01/02/26,x\n")
	f.Add(`{"a":null}` + "\n" + `{"a":[{"time":1791903600,"side":"b","size":3,"price":1}]}`)
	f.Add(`{"a":null}` + "\n" + `{"a":[0`)
	f.Fuzz(func(t *testing.T, content string) {
		s := emptySite(t)
		notes, err := s.infer(direct, importer.Options{Zone: "UTC", DryRun: true}, content)
		if err == nil && !strings.Contains(notes, " --preset ") {
			t.Errorf("an import without its command: %s", notes)
		}
		if left := must(os.ReadDir(s.root)); len(left) > 0 {
			t.Errorf("a dry run leaves %v", left)
		}
	})
}

func TestSignsUnderUsualNames(t *testing.T) {
	for _, table := range []string{
		"Time,Symbol,Qty,Price\n" + tradedAt + ",A,3,10\n" + tradedAt + ",B,-2,10",
		usualHeader + tradedAt + ",A,Buy,3,10\n" + tradedAt + ",B,Sell,-2,10",
	} {
		s := emptySite(t)
		s.createWith("symbol:u32 direction:u8 quantity:i64 price:i64:2", store.Config{})
		must(s.infer(direct, importer.Options{}, table))
		want := fmt.Sprintf("2026-10-13T15:00 A %d 3\n2026-10-13T15:00 B %d 2", shapes.Buy, shapes.Sell)
		if got := s.stored("symbol direction quantity"); got != want {
			t.Errorf("stored\n%s\nfor\n%s", got, table)
		}
	}
}

func TestIDsWithADotAreNoMistypedDecimals(t *testing.T) {
	for _, name := range []string{"ExecID", "ClOrdID", "OrderID", "Account", "Ticker"} {
		file := "Time," + name + "\n" + tradedAt + ",1001.1\n" + tradedAt + ",1001.1.1\n"
		if _, err := emptySite(t).infer(direct, importer.Options{}, file); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
