package importer_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// reports returns a log with an execution report for each text, which has the tags that differ from those of a fill of
// 100 at 10. A tag without a value is left out. Report n is sent at 14:30 and n seconds.
func reports(texts ...string) string {
	var log strings.Builder
	for i, text := range texts {
		usual := fmt.Sprintf("35=8|34=%d|49=V|56=D|52=20261012-14:30:%02[1]d|17=E%[1]d|37=O|11=C|55=ACME|54=1|"+
			"150=F|31=10|32=100", i+1)
		var fields []string
		for field := range strings.SplitSeq(usual, "|") {
			tag, _, _ := strings.Cut(field, "=")
			if !strings.Contains("|"+text, "|"+tag+"=") {
				fields = append(fields, field)
			}
		}
		fields = append(fields, strings.Split(text, "|")...)
		fields = slices.DeleteFunc(fields, func(f string) bool { return f == "" || strings.HasSuffix(f, "=") })
		log.WriteString(fixlog.Message("FIX.4.4", strings.Join(fields, "|")) + "\n")
	}
	return log.String()
}

// importLogs imports logs as files, and returns the notes too.
func (s site) importLogs(r route, o importer.Options, logs ...string) (importer.Report, string, error) {
	notes := ""
	o.Preset = "fix"
	o.Note = func(text string) {
		if !strings.HasPrefix(text, "created ") {
			notes += text + "\n"
		}
	}
	for _, log := range logs {
		o.Files = append(o.Files, put(s.TempDir(), "drop.log", []byte(log)))
	}
	report, err := s.try(s.Context(), r, o)
	return report, notes, err
}

// columns returns the named fields of each record, in the order of the stream.
func (s site) columns(names string) []string {
	var lines []string
	s.stream(func(st *store.Stream) {
		d, fields := must(st.Dictionary(s.Context())), st.Schema()
		for found, err := range st.Scan(s.Context(), store.ScanRequest{}) {
			for record := range slices.Chunk(must(must(found, err).AppendRows(nil)), fields.Width()) {
				var cells []string
				for name := range strings.FieldsSeq(names) {
					m, _ := fields.Member(name)
					text, isString := d.Text(name, fields.Uint(record, m.Index))
					switch {
					case name == "ts":
						text = fmt.Sprint(schema.Time(record))
					case m.Kind.IsID():
						text = string(m.AppendID(nil, m.Bytes(record)))
					case shapes.NamesOf(name) != nil:
						text = shapes.NamesOf(name)[fields.Uint(record, m.Index)]
					case !isString:
						text = schema.TrimZeros(schema.FormatDecimal(fields.Int(record, m.Index), m.Scale))
					}
					cells = append(cells, text)
				}
				lines = append(lines, strings.Join(cells, ","))
			}
		}
	})
	return lines
}

type fixCase struct {
	name    string
	options importer.Options
	log     string
	columns string
	want    string // the records, between semicolons
	note    string // a part of the notes; "" if there are none
}

var fixMappings = []fixCase{
	{name: "kinds", columns: "kind flags px qty", log: reports("150=0|44=9.5|38=300|31=|32=", "", "150=1|20=0", "150=2",
		"150=5|38=400", "150=4", "150=8", "150=C", "150=3", "150=6", "150=D", "150=7", "150=2|32=0", "150=|39=1", "150=|39=4|32=0"),
		want: "new,0,9.5,300;execute,0,10,100;execute,0,10,100;execute,0,10,100;replace,0,0,400;cancel,0,0,0;reject,0,0,0;" +
			"expire,0,0,0;expire,536870912,0,0;" + // bit 29: done for the day
			"pending,0,0,0;memo,0,0,0;memo,0,0,0;memo,0,0,0;execute,0,10,100;cancel,0,0,0"},
	{name: "amendments", columns: "kind flags ref qty", log: reports("150=H|19=A", "150=G|19=B|32=50",
		"150=1|20=1|19=C|31=|32=", "150=2|20=2|19=D|32=60", "150=G|19=F|32=0", "150=3|20=2|19=G|32=0"),
		want: "execute,512,A,100;execute,256,B,50;execute,512,C,0;execute,256,D,60;execute,512,F,0;" +
			"memo,671088640,G,0", // bits 27 and 29: done for the day, and so expired
		note: "corrections with a LastQty of 0: 1"},
	{name: "status reports and other messages", columns: "exec",
		log: reports("", "150=I|17=0", "150=1|20=3|17=0", "35=D", "35=9"), want: "E1"},
	{name: "times", columns: "ts day", log: reports("60=20261012-23:59:59.5", "43=Y|122=20261011-01:00:00.000000001",
		"75=20261013|60=20261012-22:00:00.000000002000Z"),
		want: "1791849599500000000,20261012;1791680400000000001,20261011;1791842400000000002,20261013"},
	{name: "numbers", columns: "px qty", log: reports("31=-.5|32=0023.", "31=1.500000000000|32=0.001"),
		want: "-0.5,23;1.5,0.001"},
	{name: "sides", columns: "side", log: reports("54=2", "54=5", "54=3", "54=8"), want: "sell;sell;buy;none"},
	{name: "instruments", columns: "sym", log: reports("55=0700", "55=[N/A]|48=US123", "55=BRK|65=B", "55=ES|200=202612",
		"55=ESZ6|200=202612", "55=IBM|541=20261218|201=0|202=150.00"),
		want: "0700;US123;BRK B;ES 202612;ESZ6;IBM 20261218 P 150"},
	{name: "roots with digits", columns: "sym", log: reports("55=NK225|200=202612", "55=SR3|200=202703", "55=7203",
		"55=7203|200=202612|201=1|202=3000", "55=ZN1|200=202612|201=1|202=110",
		"55=ESZ6 C4500|200=202612|201=1|202=4500", "55=IBM261218C00150000|200=202612|201=1|202=150"),
		want: "NK225 202612;SR3 202703;7203;7203 202612 C 3000;ZN1 202612 C 110;ESZ6 C4500;IBM261218C00150000"},
	{name: "groups", columns: "sym px account trader", log: reports("555=2|600=A|637=1|600=B|637=2|"+
		"453=2|448=007|452=24|448=ANN|452=11", "1=X"),
		options: importer.Options{Map: []string{"account=448[452=24]", "trader=448[452=11]:char8"}},
		want:    "ACME,10,007,ANN;ACME,10,0,"},
	{name: "extra fields", columns: "fee desk account", log: reports("12=1.25", ""),
		options: importer.Options{Map: []string{"fee=12:2"}, Set: []string{"desk=LDN", "account=12"}},
		want:    "1.25,LDN,12;0,LDN,12"},
	{name: "a wider ID", columns: "exec", log: reports("17=" + strings.Repeat("x", 50)),
		options: importer.Options{Map: []string{"exec=17:char56"}}, want: strings.Repeat("x", 50)},
	{name: "rounding", columns: "px", log: reports("31=0.123456789"), options: importer.Options{Round: true},
		want: "0.12345679"},
	{name: "UTF-16", columns: "exec", log: inUTF16(reports("", "")), want: "E1;E2"},
}

var fixRepeats = []fixCase{
	{name: "resends", columns: "exec", log: reports("", "17=E1|43=Y|122=20261012-14:30:01", "17=E1|97=Y", "17=E1", "43=Y"),
		want: "E1;E5"},
	{name: "a resend after midnight", columns: "day",
		log: reports("52=20261012-23:59:59", "17=E1|97=Y|52=20261013-00:00:05"), want: "20261012"},
	{name: "one ExecID in other sessions, days and orders", columns: "session day order",
		log:  reports("17=1", "17=1|34=1|49=W", "17=1|34=2|37=P|54=2", "17=1|34=3|75=20261013|43=Y"),
		want: "V>D,20261012,O;W>D,20261012,O;V>D,20261012,P;V>D,20261013,O",
		note: "in another session or order: 1"},
	{name: "a resend with another ClOrdID", columns: "exec",
		log: reports("", "17=E1|97=Y|11=C2", "17=E1|97=Y|11="), want: "E1"},
	{name: "both sides of a cross", columns: "side", log: reports("17=1", "17=1|54=2"), want: "buy;sell"},
	{name: "orders without an OrderID", columns: "client",
		log: reports("17=1|37=NONE", "17=1|37=NONE|11=D"), want: "C;D"},
	{name: "events without ExecIDs", columns: "qty", log: reports("150=D|17=0|38=5", "150=D|17=0|38=4", "150=D|17=0|38=4"),
		want: "5;4"},
	{name: "legs", columns: "kind sym", log: reports("442=3|17=1|55=S", "442=2|17=1|55=A|14=7", "442=2|17=1|55=B"),
		want: "memo,S;execute,A;execute,B"},
	{name: "summaries", columns: "kind", log: reports("442=3", "442=2"), options: importer.Options{Multileg: "summary"},
		want: "execute;memo"},
	{name: "a summary alone", columns: "kind", log: reports("442=3"), want: "memo"},
	{name: "a summary alone beside others", columns: "kind", log: reports("442=3", "442=2", "442=3|37=P"),
		want: "memo;execute;memo"},
	{name: "a bust of the summary alone", columns: "kind", log: reports("442=3", "442=2", "442=3|150=H|19=E1"),
		want: "memo;execute;memo"},
}

var fixNotes = []fixCase{
	{name: "a gap", log: reports("", "34=5"), note: `"V>D" lacks 2 to 4 before line 2`},
	{name: "a late fill", log: reports("14=100", "14=300|39=2", "14=200|43=Y|122=20261012-14:30:01.5")},
	{name: "amended fills", log: reports("14=100", "150=G|19=E1|32=40|14=40", "14=140", "150=H|19=E2|14=100", "14=200")},
	{name: "a new OrderID", log: reports("14=100", "150=5|37=P|41=C|14=100", "37=P|14=200")},
	{name: "an OrderID of the day before", log: reports("14=100", "14=100|75=20261013", "14=200|75=20261014")},
	{name: "a resend before its original", note: "on another day: 1",
		log: reports("97=Y|60=20261013-00:00:05", "17=E1|60=20261012-23:59:59")},
	{name: "a replay after midnight", log: reports("52=20261012-23:59:59", "17=E1|52=20261013-00:00:05"),
		note: "another day: 1"},
	{name: "a tag that no report has", log: reports(""), options: importer.Options{Map: []string{"market=3000:text"}},
		note: "no execution report has the tag 3000"},
	{name: "trade capture", log: reports("", "35=AE"), note: `"copies V>D,V>D by values"`},
	{name: "a clearing hold", log: reports("150=J"), note: "not the ExecType of a trade: 1"},
	{name: "two instruments", log: reports("48=1", "48=2"), note: `"ignore 48"`},
}

func inUTF16(text string) string {
	b := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		b = append(b, byte(unit), byte(unit>>8))
	}
	return string(b)
}

func TestFIXReports(t *testing.T) {
	for _, c := range slices.Concat(fixMappings, fixRepeats, fixNotes) {
		t.Run(c.name, func(t *testing.T) {
			longtest.OneIn(t, 8)
			s := site{T: t, root: t.TempDir()}
			if len(c.options.Map) == 0 { // mappings change the schema
				s.shrinkIfShort()
			}
			_, notes, err := s.importLogs(direct, c.options, c.log)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(s.columns(c.columns), ";"); c.want != "" && got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
				t.Errorf("notes: %q, want %q", notes, c.note)
			}
		})
	}
}

func TestFIXBadReports(t *testing.T) {
	longtest.Slow(t)
	for text, tag := range map[string]string{
		"31=|150=G|19=E1": "31", "32=": "32", "17=": "17", "55=": "55", "54=": "54", "54=Z": "54", "150=H": "19", "150=|32=": "150",
		"31=1.123456789": "31", "32=100000000000": "32", "32=-5": "32", "31=1,5": "31", "20=7": "20", "32=1|32=2": "32",
		"60=20261012-25:00:00": "60", "60=20260230-10:00:00": "60", "52=": "52", "75=2026-10-12": "75",
		"60=20261012-10:00:00.0000000001": "60", "37=" + strings.Repeat("x", 41): "37", "17=E1|31=11": "17",
		"150=D|20=2|19=E1|32=": "32",
	} {
		s, log := site{T: t, root: t.TempDir()}, reports("", text, "")
		s.shrinkIfShort()
		report, _, err := s.importLogs(direct, importer.Options{}, log)
		if err == nil || !strings.Contains(err.Error(), "line 2, tag "+tag) || report.Appended > 0 {
			t.Errorf("%s: %+v, %v; want an error about tag %s", text, report, err, tag)
		}
		if errors.Is(err, importer.ErrConflict) != (text == "17=E1|31=11") {
			t.Errorf("%s: %v", text, err)
		}
		var rejects bytes.Buffer
		report, _, err = s.importLogs(direct, importer.Options{Rejects: &rejects}, log)
		if err != nil || report.Appended != 2 || !strings.Contains(rejects.String(), `"row":2,"column":"`+tag+`"`) {
			t.Errorf("%s with rejects: %+v, %v, %s", text, report, err, &rejects)
		}
	}
}

func TestFIXRefusedOptions(t *testing.T) {
	s := site{T: t, root: t.TempDir()}
	for _, o := range []importer.Options{
		{Symbol: "A"}, {Date: "2026-10-12"}, {Zone: "Asia/Tokyo"}, {Key: []string{"exec"}}, {TimeColumn: "52"},
		{Multileg: "both"}, {Map: []string{"kind=150"}}, {Map: []string{"market=LastMkt"}}, {SignedQty: true},
		{Map: []string{"a=1", "b=2", "c=3"}}, {Map: []string{"exec="}},
	} {
		if _, _, err := s.importLogs(direct, o, reports("")); !errors.Is(err, stream.ErrOption) {
			t.Errorf("%+v: %v", o, err)
		}
	}
	if _, _, err := s.importLogs(direct, importer.Options{}, "time,px\n1,2\n"); err == nil {
		t.Error("CSV is read as FIX")
	}
	s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", store.Config{Schema: trades})) })
	if _, _, err := s.importLogs(direct, importer.Options{}, reports("")); !errors.Is(err, schema.ErrSchema) {
		t.Errorf("into another shape: %v", err)
	}
}

// A log that was imported with rejects is completed by a second import that skips the checks.
func TestFIXAgain(t *testing.T) {
	longtest.Slow(t)
	for _, r := range []route{direct, served} {
		s, log := site{T: t, root: t.TempDir()}, strings.Replace(reports("", "1=SECRET"), "SECRET", "***", 1)
		if _, _, err := s.importLogs(r, importer.Options{}, log); !strings.Contains(fmt.Sprint(err), "--skip-checks") {
			t.Errorf("a masked log: %v", err)
		}
		for _, o := range []importer.Options{{Rejects: new(bytes.Buffer)}, {SkipChecks: true, Again: true}} {
			if report, _, err := s.importLogs(r, o, log); err != nil || report.Appended != 1 {
				t.Errorf("%s: %+v, %v", r, report, err)
			}
		}
	}
}

func TestFIXFilesWithoutMessages(t *testing.T) {
	longtest.Slow(t)
	for _, r := range []route{direct, served} {
		s := site{T: t, root: t.TempDir()}
		_, _, err := s.importLogs(r, importer.Options{}, "", "logon\n")
		if !strings.Contains(fmt.Sprint(err), "no FIX message") {
			t.Errorf("%s: %v", r, err)
		}
		report, notes, err := s.importLogs(r, importer.Options{}, "", reports(""), "logon\n", "")
		if err != nil || report.Appended != 1 || !strings.Contains(notes, "it has no FIX message") {
			t.Errorf("%s: %+v, %q, %v", r, report, notes, err)
		}
	}
}

func TestFIXCountsMultilegInOneWay(t *testing.T) {
	for first, second := range map[string]string{"legs": "summary", "summary": "legs"} {
		s, log := site{T: t, root: t.TempDir()}, reports("442=3|55=S", "442=2|55=A")
		if _, _, err := s.importLogs(direct, importer.Options{Multileg: first}, log); err != nil {
			t.Fatal(err)
		}
		o := importer.Options{Multileg: second, Again: true, Rejects: new(bytes.Buffer)}
		report, _, err := s.importLogs(direct, o, log)
		if !strings.Contains(fmt.Sprint(err), "use the same --multileg") || report.Appended > 0 {
			t.Errorf("%s after %s: %+v, %v", second, first, report, err)
		}
	}
}

// A live feed appends between any two steps of an import, so starting again would never help.
func TestFIXImportBesideALiveFeed(t *testing.T) {
	var old []string
	for range 50 {
		old = append(old, "37=OLD")
	}
	s, fed := site{T: t, root: t.TempDir()}, 0
	s.with(served, func(db *store.Store) {
		c := store.Config{Schema: shapes.ExecutionSchema(), Capacity: 4, Durability: stream.Os}
		must(0, db.Create(t.Context(), "s", c))
		importLog := func(db *store.Store, log string) importer.Report {
			o := importer.Options{Preset: "fix", Files: []string{put(t.TempDir(), "drop.log", []byte(log))}}
			return must(importer.Import(t.Context(), db, "s", o))
		}
		feed := func() {
			fed++
			importLog(db, reports(fmt.Sprint("17=LIVE", fed)))
		}
		feed()
		steps := 0
		busy := store.New(hookedBackend{db.Backend(), hooks{after: func() {
			if steps++; steps%2 == 1 {
				feed()
			}
		}}})
		if report := importLog(busy, reports(old...)); report.Appended != 50 {
			t.Errorf("%+v", report)
		}
	})
	if stored := s.columns("exec"); fed < 5 || len(stored) != 50+fed {
		t.Errorf("%d records after %d live ones", len(stored), fed)
	}
}

// FuzzFIXReports requires that whatever is imported once is recognized in another file.
func FuzzFIXReports(f *testing.F) {
	for _, c := range slices.Concat(fixMappings[:4], fixRepeats[:2]) {
		f.Add(c.log)
	}
	for _, c := range senderHabits[:longtest.Short(1, 8)] {
		f.Add(c.log)
	}
	f.Fuzz(func(t *testing.T, log string) {
		s := site{T: t, root: t.TempDir()}
		s.shrinkIfShort()
		o := importer.Options{SkipChecks: true, Rejects: new(bytes.Buffer)}
		if _, _, err := s.importLogs(direct, o, log); err != nil {
			return
		}
		if report, _, err := s.importLogs(direct, o, log+"\x00\x00"); err == nil && report.Appended > 0 {
			t.Errorf("the second import: %+v", report)
		}
	})
}
