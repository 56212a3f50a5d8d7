package importer_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/importer"
	engine "example.com/ledger/importer/internal/importer"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// labelled returns a purchase for each list of further cells. Rows at the same place of two files are the same trade.
func labelled(header string, day int, cells ...string) string {
	text := "Time,Symbol,Side,Qty,Price," + header
	for i, further := range cells {
		text += fmt.Sprintf("\n2026-10-%02dT15:00:00Z,A,Buy,%d,9.5,%s", day, i+1, further)
	}
	return text
}

func TestOtherLabelsMakeNoNewTrades(t *testing.T) {
	first := labelled("Setup", 1, "Gap", "Flag", "Gap")
	for _, later := range []string{
		labelled("Setup", 1, "Flag", "Range", "Range", "Gap"),
		labelled("Renamed", 1, "Gap", "Flag", "Gap", "Gap"),
		labelled("Setup", 1, "Gap", "Flag", "Gap", "a\x01b"),
	} {
		for _, r := range []route{direct, served} {
			s := emptySite(t)
			must(s.infer(r, importer.Options{}, first))
			if _, err := s.infer(r, importer.Options{}, later); !errors.Is(err, engine.ErrOverlap) {
				t.Errorf("%s: %s\ngives %v", r, later, err)
			}
			must(s.infer(r, importer.Options{Dedupe: true}, later))
			if got := s.columns("setup_label"); len(got) != 4 || got[0] != "Gap" {
				t.Errorf("%s: %s\ngives the labels %q", r, later, got)
			}
			_, err := s.infer(r, importer.Options{}, later)
			if err == nil || !strings.Contains(err.Error(), "--dedupe") {
				t.Errorf("%s: a further import gives %v", r, err)
			}
		}
	}
}

func TestLabelsThatAreAccountsCount(t *testing.T) {
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, labelled("Desk", 1, "K1", "K2", "K1")))
	s.stream(func(st *store.Stream) {
		meanings := &schema.Meanings{Roles: map[string]string{"account": "desk_label"}}
		must(st.Alter(s.Context(), stream.Change{Meanings: meanings}))
	})
	must(s.infer(direct, importer.Options{}, labelled("Desk", 1, "K3")))
	if _, err := s.infer(direct, importer.Options{}, labelled("Desk", 2, "K1", strings.Repeat("x", 300))); err == nil {
		t.Errorf("the accounts are %.20q", s.columns("desk_label"))
	}
}

func TestOddLabelStopsNoLaterFile(t *testing.T) {
	var baskets []string
	for i := range 200 {
		baskets = append(baskets, fmt.Sprint("BK", i/2))
	}
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, labelled("Basket", 1, baskets...)))
	for i, label := range []string{strings.Repeat("x", 25), "1.2E+11"} {
		notes := must(s.infer(direct, importer.Options{}, labelled("Basket", 2+i, label)))
		wantDoubt(t, label, notes, "columns that are not kept: Basket")
	}
}

func labelFieldsOf(t *testing.T, file string) string {
	notes := must(emptySite(t).infer(direct, importer.Options{DryRun: true}, file))
	return strings.Join(regexp.MustCompile(`is kept as \w+`).FindAllString(notes, -1), ", ")
}

func TestPersonalDataIsKeptOnlyToTellCustomersApart(t *testing.T) {
	for _, c := range []struct{ header, one, other, want string }{
		{"Comment", "Plan", "Angry after the call with my doctor", ""},
		{"Host", "192.0.2.7", "2001:db8::1", ""},
		{"Account,Holder", "U1,Ada", "U2,Bob", ""},
		{"Account,Email", "U1,ada@example.com", "U1,bob@example.com", ""},
		{"Firm", "Banco de la Plata", "Acme Global Macro Master Fund Ltd", "is kept as firm_label"},
	} {
		if got := labelFieldsOf(t, labelled(c.header, 1, c.one, c.other, c.one)); got != c.want {
			t.Errorf("%s: %q, want %q", c.header, got, c.want)
		}
	}
}

func TestLabelsOfAnotherColumnGetAnotherField(t *testing.T) {
	one, other := labelled("担当者", 1, "K1", "K2", "K1"), labelled("経路", 1, "K1", "K2", "K1")
	if field := labelFieldsOf(t, one); field == labelFieldsOf(t, other) {
		t.Errorf("each column %s", field)
	}
}
