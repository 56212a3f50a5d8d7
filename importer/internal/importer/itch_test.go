package importer

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/testkit/itchfile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/marketdata"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// An itchImport is an import of one file, by default into a new stream and for 1970-01-02 in UTC.
type itchImport struct {
	source.Settings
	dir, name string
	rejects   *bytes.Buffer
	notes     string
}

func (c *itchImport) run(t *testing.T, messages ...[]byte) (Report, error) {
	t.Helper()
	if c.dir == "" {
		c.dir = filepath.Join(t.TempDir(), "s")
	}
	if c.name == "" {
		c.name = "day"
	}
	if c.name == "day" && c.Values.Date == "" {
		c.Values.Date, c.Values.Zone = "1970-01-02", "UTC"
	}
	file, path := slices.Concat(messages...), c.name
	if path != "-" {
		path = filepath.Join(t.TempDir(), c.name)
		itchCheck(t, os.WriteFile(path, file, 0o600))
	}
	c.Preset, c.Durability = "itch", new(stream.Os)
	o, err := Resolve(&c.Settings, []string{path}, bytes.NewReader(file))
	if err != nil {
		return Report{}, err
	}
	o.Dir, o.Stream.Capacity = c.dir, 4096
	o.Note = func(text string, a ...any) { c.notes += fmt.Sprintf(text, a...) + "\n" }
	if c.rejects != nil {
		o.Rejects = c.rejects
	}
	return Import(t.Context(), o)
}

func itchCheck(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func itchAdd(ns uint64) []byte {
	return itchfile.Message('A', 1, ns, uint64(1), "S", uint32(100), "AAA     ", uint32(12345))
}

func TestITCHRecords(t *testing.T) {
	m := func(kind byte, fields ...any) []byte { return itchfile.Message(kind, 1, 0, fields...) }
	var c itchImport
	r, err := c.run(t, itchfile.Message('D', 1, 0, uint64(5)), itchAdd(0),
		m('E', uint64(1), uint32(10), uint64(71)),
		m('C', uint64(1), uint32(20), uint64(72), "Y", uint32(20000)),
		m('C', uint64(1), uint32(30), uint64(73), "N", uint32(30000)),
		m('Q', uint64(30), "AAA     ", uint32(30000), uint64(74), "O"),
		m('Q', uint64(0), "AAA     ", uint32(0), uint64(75), "C"),
		m('U', uint64(1), uint64(2), uint32(9), uint32(40000)),
		m('X', uint64(2), uint32(4)), m('D', uint64(2)),
		m('P', uint64(0), "B", uint32(7), "AAA     ", uint32(50000), uint64(76)), m('B', uint64(71)),
		m('H', "AAA     ", "P     "), m('H', "AAA     ", "T     "), m('z', "new"),
		m('E', uint64(8), uint32(3), uint64(77)),
		m('U', uint64(8), uint64(9), uint32(6), uint32(60000)), m('E', uint64(9), uint32(6), uint64(78)))
	itchCheck(t, err)
	got := strings.NewReplacer("86400000000000 ", "", "venue_ts=", "").Replace(text(dump(t, c.dir)...))
	want := text(
		"px=1.2345 qty=100 order=1 kind=1 side=1",
		"px=1.2345 qty=10 order=1 trade=71 kind=12 side=1",
		"px=2.0000 qty=20 order=1 trade=72 kind=12 side=1",
		"px=3.0000 qty=30 order=1 trade=73 flags=8192 kind=129 side=1",
		"px=1.2345 qty=30 order=1 kind=2 side=1",
		"px=3.0000 qty=30 trade=74 flags=8 kind=5 side=2",
		"px=4.0000 qty=9 order=2 prior=1 kind=9 side=1",
		"px=4.0000 qty=4 order=2 kind=2 side=1",
		"px=4.0000 qty=5 order=2 kind=3 side=1",
		"px=5.0000 qty=7 trade=76 flags=2 kind=5 side=2",
		"trade=71 flags=512 kind=5 side=2",
		"kind=7 side=2", "kind=8 side=2",
		"qty=3 order=8 trade=77 flags=16384 kind=12 side=2",
		"px=6.0000 qty=6 order=9 prior=8 kind=9 side=2",
		"px=6.0000 qty=6 order=9 trade=78 kind=12 side=2")
	if got != want || r.Skipped != 3 {
		t.Errorf("skipped %d, got\n%swant\n%s", r.Skipped, got, want)
	}
	for _, note := range []string{"lacks the start", "lacks the end", "1 executions (3 shares)",
		"gives the symbol", "types are unknown"} {
		if !strings.Contains(c.notes, note) {
			t.Errorf("no %q in %s", note, c.notes)
		}
	}
}

// itchState returns the size of each level of the books, and the traded volume of each symbol.
func itchState(t *testing.T, dir string) map[string]uint64 {
	r, err := stream.OpenReader(dir)
	itchCheck(t, err)
	defer r.Close()
	v, err := r.Snapshot()
	itchCheck(t, err)
	defer v.Close()
	d, err := dictionary.Load(dir, r.Info().ID)
	itchCheck(t, err)
	books, err := query.From(v).Books(t.Context(), query.BookOptions{})
	itchCheck(t, err)
	state := map[string]uint64{}
	for _, b := range books {
		symbol, _ := d.Text("sym", b.Instrument)
		for side, levels := range map[byte][]query.BookLevel{'B': b.Bids, 'S': b.Asks} {
			for _, l := range levels {
				state[fmt.Sprintf("%s %c %s", symbol, side, l.Price)], _ = l.Quantity.Uint64()
			}
		}
		trades, err := query.ParseWhere(v.Schema(), fmt.Sprintf("sym == %d && kind in [5, 12]", b.Instrument))
		itchCheck(t, err)
		// The match numbers of the two days repeat, and a bust means the latest trade with its number.
		accepted := &query.AmendmentOptions{OnAmendment: func(query.Amendment) {}}
		levels, err := query.From(v).Where(trades).VolumeAtPrice(t.Context(), query.LevelOptions{Amendments: accepted})
		itchCheck(t, err)
		for _, l := range levels {
			volume, _ := l.Volume.Uint64()
			state[symbol] += volume
		}
	}
	return state
}

// Each stream gets two days, whose order and match numbers repeat.
func TestITCHAgainstModel(t *testing.T) {
	messages := longtest.Short(1000, 4000)
	for seed, c := range []itchImport{{}, {name: "-"}, {name: "day.gz"}, {Symbol: "S1,S3"},
		{Only: []string{"sym=S3,S1"}},
		{Dedupe: true, Skip: []string{"sym=S2"}}} {
		selected := func(locate uint16) bool { return seed < 3 || locate != 2 }
		want := map[string]uint64{}
		var d itchfile.Day
		for i, date := range []string{"2019-01-30", "2019-01-31"} {
			d = itchfile.Day{Seed: uint64(2*seed + i), Messages: messages, Stocks: 3, OpenMax: 150,
				ZeroPrefixes: i == 1}
			var file bytes.Buffer
			if c.name == "day.gz" {
				z := gzip.NewWriter(&file)
				itchCheck(t, d.Write(z))
				itchCheck(t, z.Close())
			} else {
				itchCheck(t, d.Write(&file))
			}
			c.Values.Date = date
			_, err := c.run(t, file.Bytes())
			itchCheck(t, err)
			if c.name != "-" {
				if r, err := c.run(t, file.Bytes()); err != nil || r.Appended != 0 {
					t.Fatalf("case %d: the same file again appended %d: %v", seed, r.Appended, err)
				}
			}
			for locate, volume := range d.Volume {
				if selected(locate) {
					want[itchfile.Symbol(locate)] += volume
				}
			}
		}
		for _, o := range d.Open {
			if price := schema.FormatDecimal(int64(o.Price), 4); selected(o.Locate) {
				want[fmt.Sprintf("%s %c %s", itchfile.Symbol(o.Locate), o.Side, price)] += uint64(o.Shares)
			}
		}
		if got := itchState(t, c.dir); !maps.Equal(got, want) {
			t.Errorf("case %d: got %v\nwant %v", seed, got, want)
		}
	}
}

// The sample has executions of orders that it never adds: 100 shares of ALC, and 1,900 of BOB.
func TestITCHSample(t *testing.T) {
	file, err := os.ReadFile(marketdata.File(t, "../more-data/ritch_ex20101224.TEST_ITCH_50"))
	itchCheck(t, err)
	var c itchImport
	_, err = c.run(t, file)
	itchCheck(t, err)
	got := map[string]int{}
	for _, r := range records(t, c.dir) {
		if kind := r.get("kind"); kind == "5" || kind == "12" {
			shares, _ := strconv.Atoi(r.get("qty"))
			got[r.get("sym")] += shares
		}
	}
	want := map[string]int{"ALC": 95_922, "BOB": 581_862, "CHAR": 58_146}
	if !maps.Equal(got, want) || !strings.Contains(c.notes, "18 executions (2000 shares)") {
		t.Errorf("got %v, and the notes %s", got, c.notes)
	}
}

func TestITCHTimes(t *testing.T) {
	on := func(date, zone string) itchImport {
		return itchImport{Values: values.Options{Date: date, Zone: zone}}
	}
	for want, c := range map[string]itchImport{
		"2019-01-30T14:30:00.000000007Z": on("2019-01-30", ""),
		"2019-03-10T13:30:00.000000007Z": on("2019-03-10", ""),
		"2019-11-03T14:30:00.000000007Z": on("2019-11-03", ""),
		"2019-01-30T08:30:00.000000007Z": on("2019-01-30", "Europe/Stockholm"),
		"2019-07-02T13:30:00.000000007Z": {name: "07022019.NASDAQ_ITCH50.gz"},
	} {
		r, err := c.run(t, itchAdd(60e9), itchfile.Message('X', 1, 34200e9, uint64(1), uint32(1)),
			itchfile.Message('D', 1, 34200e9+7, uint64(1)))
		if got := time.Unix(0, r.MaxTime).UTC().Format(time.RFC3339Nano); got != want || err != nil {
			t.Errorf("got %s, want %s: %v", got, want, err)
		}
	}
}

func TestITCHInARepeatedHour(t *testing.T) {
	for fold, want := range map[string]string{"earlier": "05:30", "later": "06:30"} {
		c := itchImport{Values: values.Options{Date: "2019-11-03", Fold: fold}}
		r, err := c.run(t, itchAdd(5400e9))
		if got := time.Unix(0, r.MaxTime).UTC().Format("15:04"); got != want || err != nil {
			t.Errorf("--fold %s: got %s, want %s: %v", fold, got, want, err)
		}
	}
}

func TestITCHOtherSchemas(t *testing.T) {
	c := itchImport{Values: values.Options{Round: true},
		Unit: new(schema.Microsecond), PxScale: new(uint8(2)), QtyScale: new(uint8(1))}
	r, err := c.run(t, itchAdd(1700))
	itchCheck(t, err)
	want := "86400000002 px=1.23 qty=100.0 order=1 venue_ts=86400000002 kind=1 side=1"
	if got := dump(t, c.dir); got[0] != want || r.Rounded != 2 {
		t.Errorf("got %q with %d rounded", got, r.Rounded)
	}
}

func TestITCHRefusals(t *testing.T) {
	flags := func(f importing.Flags) itchImport { return itchImport{Flags: f} }
	for want, c := range map[string]itchImport{
		"give the day with --date": {name: "undated"},
		`no symbol "B,C"`:          {Settings: source.Settings{Symbol: "B,C"}},
		"--map does not apply":     {Settings: source.Settings{Maps: []string{"px=a"}}},
		"--set does not apply":     {Settings: source.Settings{Sets: []string{"venue=1"}}},
		"--file-name finds":        flags(importing.Flags{FileName: "{symbol}.itch"}),
		"select symbols":           flags(importing.Flags{Only: []string{"kind=limit"}}),
		`no field "order"`:         flags(importing.Flags{Shape: "trade"}),
		"message 1: px:":           flags(importing.Flags{PxScale: new(uint8(2))}),
		"message 1: qty:":          flags(importing.Flags{QtyScale: new(uint8(18))}),
		"message 1: ts:":           flags(importing.Flags{Unit: new(schema.Microsecond)}),
		"message 2: type A: order": {},
	} {
		_, err := c.run(t, itchAdd(1), itchAdd(2))
		if err == nil || !strings.Contains(err.Error(), want) || dump(t, c.dir) != nil {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	c := itchImport{rejects: new(bytes.Buffer)}
	r, err := c.run(t, itchAdd(1), itchAdd(2), itchfile.Message('D', 1, 86400e9, uint64(1)))
	if err != nil || r.Appended != 1 || r.Rejected != 2 || !strings.Contains(c.rejects.String(), `"text":"410001`) {
		t.Errorf("%+v, %v, %s", r, err, c.rejects)
	}
}
