package importer

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

func dbnMapRecord(version byte, extra int, id uint32, symbol string, start, end uint64) []byte {
	b, in, out := make([]byte, dbnMapSizeV1), 16, 38
	if version > 1 {
		b, in, out = make([]byte, dbnMapSizeV2), 17, 89
		b[16], b[88] = 4, 1
	}
	dbnRecordHead(b, dbnMapType, extra, id, dbnDayOne)
	copy(b[in:], "ES.FUT")
	copy(b[out:], symbol)
	le.PutUint64(b[len(b)-16:], start)
	le.PutUint64(b[len(b)-8:], end)
	return append(b, make([]byte, extra)...)
}

func TestDBNSymbols(t *testing.T) {
	const dayThree = dbnDayTwo + 86400e9
	for version := byte(1); version <= 3; version++ {
		for _, extra := range []int{0, 8} {
			order := func(id uint32, ts uint64) []byte { return dbnOrder(extra, id, ts, 1, 1, 1, 'A', 'B', 0) }
			name := func(id uint32, symbol string, start, end uint64) []byte {
				return dbnMapRecord(version, extra, id, symbol, start, end)
			}
			got, _, err := importBytes(t, "dbn-mbo", slices.Concat(dbnHead(version, extra > 0),
				order(7, dbnDayOne), order(8, dayThree), order(5, dbnDayOne),
				name(5, "ESH4", dbnNoTime, dbnNoTime), name(6, "5", 0, 0), order(5, dbnDayOne), order(6, dbnDayOne),
				name(5, "ESM4", dbnNoTime, dbnNoTime), order(5, dbnDayOne),
				name(7, "LIVE", dbnDayOne, dbnDayTwo), order(7, dbnDayOne), order(7, dbnDayTwo),
				name(4, "ONE", dbnDayOne, dbnDayTwo), name(4, "TWO", dbnDayTwo, dayThree),
				order(4, dbnDayOne), order(4, dbnDayTwo)))
			symbols := regexp.MustCompile(`sym=\S+`).FindAllString(strings.Join(got, " "), -1)
			want := "8 5 ESH4 5 ESM4 LIVE AAPL ONE TWO"
			if all := strings.ReplaceAll(strings.Join(symbols, " "), "sym=", ""); err != nil || all != "MSFT "+want {
				t.Errorf("version %d, %d more bytes: %s, %v", version, extra, all, err)
			}
		}
	}
}

func TestDBNMetadataFromIDs(t *testing.T) {
	head := dbnHead(1, false)
	head[8+50], head[8+51] = dbnInstrumentID, 1
	text := strings.NewReplacer("GOOG", "8\x00\x00\x00", "8\x00\x00\x00\x00", "GOOG\x00").Replace(string(head))
	got, _, err := importBytes(t, "dbn-trades", append([]byte(text), dbnTrade(8, dbnDayOne, 1, 1, 'A')...))
	if err != nil || !strings.Contains(got[0], "sym=GOOG") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestDBNLevels(t *testing.T) {
	steps := []struct {
		order        uint64
		px           int64
		size         uint32
		action, side byte
		flags        byte
		want         string
	}{
		{5, 101, 3, 'A', 'B', 0, "3@101 /"},
		{0, 100, 10, 'A', 'B', dbnTopOfBook, "10@100 /"},
		{0, 101, 5, 'M', 'A', dbnTopOfBook, "10@100 / 5@101"},
		{0, 99, 7, 'A', 'B', dbnTopOfBook, "7@99 / 5@101"},
		{0, 99, 1, 'T', 'B', dbnTopOfBook, "7@99 / 5@101"},
		{0, dbnNoPrice, 0, 'A', 'B', dbnTopOfBook, "/ 5@101"},
		{0, dbnNoPrice, 0, 'A', 'B', dbnTopOfBook, "/ 5@101"},
		{0, 101, 0, 'A', 'A', dbnTopOfBook, "/"},
		{0, -2, 4, 'A', 'B', dbnByPrice, "4@-2 /"},
		{0, -3, 6, 'M', 'B', dbnByPrice, "4@-2 6@-3 /"},
		{0, -2, 1, 'A', 'A', dbnByPrice, "4@-2 6@-3 / 1@-2"},
		{0, -2, 9, 'M', 'B', dbnByPrice, "9@-2 6@-3 / 1@-2"},
		{0, -3, 2, 'C', 'B', dbnByPrice, "9@-2 4@-3 / 1@-2"},
		{0, -2, 0, 'M', 'B', dbnByPrice, "4@-3 / 1@-2"},
	}
	file := dbnHead(3, false)
	for _, s := range steps {
		if s.px != dbnNoPrice {
			s.px *= 1e9
		}
		file = append(file, dbnOrder(0, 8, dbnDayOne, s.order, s.px, s.size, s.action, s.side, s.flags)...)
	}
	dir, _, err := importContent(t, "", source.Settings{Preset: "dbn-mbo"}, file)
	if err != nil {
		t.Fatal(err)
	}
	r := orFail(stream.OpenReader(dir))
	defer r.Close()
	snapshot := orFail(r.Snapshot())
	defer snapshot.Close()
	for i, s := range steps {
		book := orFail(query.From(snapshot).Seqs(0, stream.Seq(i+1)).Books(t.Context(), query.BookOptions{}))[0]
		var got []string
		for _, l := range slices.Concat(book.Bids, book.Asks) {
			got = append(got, fmt.Sprintf("%v@%v", l.Quantity, l.Price.Float64()))
		}
		if text := strings.Join(slices.Insert(got, len(book.Bids), "/"), " "); text != s.want || book.Unknown != 0 {
			t.Errorf("after record %d: %s and %d unknown orders, want %s", i, text, book.Unknown, s.want)
		}
	}
}

func TestDBNConcatenated(t *testing.T) {
	file := append(dbnHead(3, false), dbnTrade(8, dbnDayOne, 1, 1, 'A')...)
	_, _, err := importBytes(t, "dbn-trades", slices.Repeat(file, 2))
	if err == nil || !strings.Contains(err.Error(), "record 2: a second DBN file") {
		t.Error(err)
	}
}

// Only files whose records differ from those of earlier releases get another fingerprint.
func TestDBNFingerprint(t *testing.T) {
	for id, revised := range map[uint32]bool{8: false, 9: false, 5: true} {
		file := slices.Concat(dbnHead(3, false), dbnMapRecord(3, 0, 5, "ESH4", 0, 0),
			dbnOrder(0, id, dbnDayOne, 1, 1, 1, 'A', 'B', 0))
		dir, _, err := importContent(t, "", source.Settings{Preset: "dbn-mbo"}, file)
		saved := string(orFail(os.ReadFile(filepath.Join(dir, PositionFile))))
		if err != nil || strings.Contains(saved, "dbn=2") != revised ||
			!strings.Contains(saved, "kind=action({A=1,C=2,F=129,M=9,N=130,R=13,T=5})") {
			t.Errorf("instrument %d: %s, %v", id, saved, err)
		}
		if _, r, err := importContent(t, dir, source.Settings{Preset: "dbn-mbo"}, file); err != nil || r.There != 1 {
			t.Errorf("instrument %d again: %+v, %v", id, r, err)
		}
	}
}
