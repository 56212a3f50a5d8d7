package importer_test

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// A dialect is how a made-up broker writes its exports.
type dialect struct {
	*rand.Rand
	header             []string
	order              []int
	sides              [2]string
	layout             string
	decimal, thousands string
	currency           string // a format
	signed             bool
}

func anyOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func newDialect(seed uint64) dialect {
	r := rand.New(rand.NewPCG(seed, 118))
	separators := anyOf(r, [2]string{".", ""}, [2]string{".", ","}, [2]string{",", "."}, [2]string{",", " "})
	header := []string{
		anyOf(r, "Time", "Trade Date", "executed_at", "Ausführungszeit"), anyOf(r, "Symbol", "ISIN", "pair"),
		anyOf(r, "Side", "Action", "Type", "Buy/Sell"), anyOf(r, "Qty", "No. of shares", "Stück", "vol", "Amount"),
		anyOf(r, "Price", "Kurs", "fillPrice"), anyOf(r, "Total", "Proceeds", "Betrag"),
		anyOf(r, "Limit Price", "Close Price", "Mark Price"), anyOf(r, "Settlement Date", "Value Date"),
	}
	return dialect{Rand: r, header: header, order: r.Perm(len(header)), signed: r.IntN(2) == 0,
		sides: anyOf(r, [2]string{"B", "S"}, [2]string{"Kauf", "Verkauf"}, [2]string{"Market buy", "Limit sell"}),
		layout: anyOf(r, "2006-01-02 15:04:05", "02/01/2006 15:04", "1/2/2006 3:04 PM", "02.01.2006 15:04",
			"20060102;150405"),
		decimal: separators[0], thousands: separators[1], currency: anyOf(r, "%s", "$%s", "%s SEK")}
}

func (d dialect) money(cents int64) string {
	whole := fmt.Sprint(cents / 100)
	for at := len(whole) - 3; at > 0; at -= 3 {
		whole = whole[:at] + d.thousands + whole[at:]
	}
	return fmt.Sprintf(d.currency, fmt.Sprintf("%s%s%02d", whole, d.decimal, cents%100))
}

// export returns a file and its trades. Only one row, which may be far from the start, has a day above 12. Others have
// the only large price and the only dividend.
func (d dialect) export(rows int, zone *time.Location) (file string, trades []string) {
	var text strings.Builder
	text.WriteString(anyOf(d.Rand, "", "\ufeff", "Statement of account\n\n"))
	w := csv.NewWriter(&text)
	w.Comma, w.UseCRLF = anyOf(d.Rand, ',', ';', '\t'), d.IntN(2) == 0
	write := func(cells ...string) {
		moved := make([]string, len(cells))
		for i, from := range d.order {
			moved[i] = cells[from]
		}
		must(0, w.Write(moved))
	}
	write(d.header...)
	lateDay, largePrice, dividend := d.IntN(rows), d.IntN(rows), d.IntN(rows)
	for i := range rows {
		at := time.Date(2026, 6, 1+d.IntN(12), 9+d.IntN(8), d.IntN(60), 0, 0, zone)
		symbol, side, qty, cents := anyOf(d.Rand, "ACME", "B", "0700"), d.IntN(2), 2+d.Int64N(90), 200+d.Int64N(9000)
		if i == lateDay {
			at = at.AddDate(0, 0, 12)
		}
		if i == largePrice {
			cents += 123456700
		}
		word, written := d.sides[side], fmt.Sprint(qty)
		if d.signed && side == 1 {
			written = "-" + written
		}
		if i == dividend {
			word = "Dividend"
		} else {
			trades = append(trades, fmt.Sprintf("%s %s %s %d %s", at.UTC().Format("2006-01-02T15:04"), symbol,
				[]string{"buy", "sell"}[side], qty, schema.TrimZeros(schema.FormatDecimal(cents, 2))))
		}
		write(at.Format(d.layout), symbol, word, written, d.money(cents), d.money(cents*qty), d.money(cents+1),
			at.AddDate(0, 1, 0).Format(d.layout))
	}
	w.Flush()
	slices.Sort(trades)
	return text.String(), trades
}

func TestInferenceOfGeneratedExports(t *testing.T) {
	longtest.Sequential(t)
	zone := must(time.LoadLocation("America/New_York"))
	for seed := range longtest.Pick[uint64](2, 60, 1000) {
		rows := 12
		if seed%5 == 4 {
			rows = 5000
		}
		d := newDialect(seed)
		file, trades := d.export(rows, zone)
		s := emptySite(t)
		o := importer.Options{Zone: zone.String(), Skip: []string{d.header[2] + "=Dividend"}} // it is priced like a trade
		notes, err := s.infer(direct, o, file)
		if err != nil {
			t.Fatalf("seed %d: %v\n%.600s", seed, err, file)
		}
		if got := s.stored(ofTrade); got != strings.Join(trades, "\n") {
			t.Fatalf("seed %d: stored\n%.600s\nfrom\n%.600s\n%s", seed, got, file, notes)
		}
	}
}
