package roles

import (
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// readingOf reads a schema whose fields are integers, unless they have a type.
func readingOf(t *testing.T, fields, flags, holds string) Reading {
	t.Helper()
	var list []schema.Field
	for text := range strings.FieldsSeq(fields) {
		if !strings.Contains(text, ":") {
			text += ":i64"
		}
		field, err := schema.ParseField(text)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, field)
	}
	s, err := schema.New(schema.Nanosecond, list...)
	if err != nil {
		t.Fatal(err)
	}
	stated, _ := Parse(flags)
	r := Resolve(nil, s, nil, stated)
	r.HoldsFlag = holds
	return Read(r)
}

func TestReadings(t *testing.T) {
	const fill = "sym side px qty "
	for _, c := range []struct{ fields, flags, holds, form, spare, undecided string }{
		{fields: fill, form: "fills"},
		{fields: fill + "account liquidity", form: "fills", spare: "liquidity"},
		{fields: fill + "user_id", form: "fills", spare: "user_id", undecided: "account"},
		{fields: fill + "user_id", flags: "account=user_id", form: "fills"},
		{fields: fill + "user_id", flags: "account=", form: "fills", spare: "user_id"},
		{fields: fill + "fee rebate:i64:8 id", form: "fills"},
		{fields: "account side px qty book_name", form: "fills", spare: "book_name", undecided: "sym"},
		{fields: "account side px qty reference:uuid", form: "fills", spare: "reference"},
		{fields: fill + "reference:uuid", form: "fills", spare: "reference", undecided: "account"},
		{fields: fill + "account order_id what", form: "fills", spare: "what", undecided: "kind"},
		{fields: fill + "account order_id what", holds: "fills", form: "fills", spare: "what"},
		{fields: fill + "account order_id trade_id what", form: "fills", spare: "what"},
		{fields: "sym px qty buyer seller desk", form: "fills", spare: "desk"},
		{fields: "sym px qty buyer seller buyer_order seller_order what", form: "fills", spare: "what", undecided: "kind"},
		{fields: fill + "account order_id status", form: "states"},
		{fields: fill + "account order_id exec_type", form: "states"},
		{fields: fill + "account order_id status", holds: "fills", form: "fills"},
		{fields: fill + "account order_id cum_qty last_qty", form: "reports"},
		{fields: fill + "account order_id kind", form: "events"},
		{fields: fill + "account order_id kind lasts", form: "events", spare: "lasts", undecided: "tif"},
		{fields: fill + "account order_id kind tif", form: "events"},
		{fields: fill + "order_id trade_id client", form: "fills", spare: "client", undecided: "account"},
		{fields: fill + "order_id trade_id client:char16", form: "fills"},
		{fields: fill + "taker", form: "fills", spare: "taker", undecided: "account"},
		{fields: "price size side status coin", form: "states", spare: "coin", undecided: "account sym"},
		{fields: "price qty status shop", form: "table", spare: "shop"},
		{fields: "price qty status:char8", form: "states"},
		{fields: fill + "stop_price exec_time:char40", form: "fills"},
		{fields: "sym bid_px ask_px", form: "quotes"},
		{fields: "account side kind amount", form: "table", spare: "amount"},
		{fields: "order_id status qty", holds: "table", form: "table"},
	} {
		g := readingOf(t, c.fields, c.flags, c.holds)
		spare, undecided := strings.Join(g.Spare(), " "), strings.Join(g.Undecided(), " ")
		if g.FormName() != c.form || spare != c.spare || undecided != c.undecided {
			t.Errorf("%+v: form %s, spare %q, undecided %q", c, g.FormName(), spare, undecided)
		}
	}
}

func TestLastQuantityIsTheQuantityOfReports(t *testing.T) {
	g := readingOf(t, "order_id sym side px qty last_px last_qty cum_qty", "", "")
	if price, qty := g.Field(Price), g.Field(Quantity); price != "last_px" || qty != "last_qty" {
		t.Errorf("the price is %s, and the quantity is %s", price, qty)
	}
}

func TestNoShapeRaisesAQuestion(t *testing.T) {
	forms := map[string]Form{"order": Requests, "fill": Fills, "trade": Fills, "mbo": Events, "execution": Executions}
	for _, name := range shapes.Names() {
		s, _ := shapes.ByName(name)
		g := Read(Resolve(nil, s, nil, nil))
		if err := g.Ask(askedRoles, nil); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if want, isListed := forms[name]; isListed && (g.Form != want || g.IsTable) {
			t.Errorf("%s has the form %s, want %s", name, g.FormName(), want)
		}
	}
}

func TestOneMessageHasAllOpenPoints(t *testing.T) {
	g := readingOf(t, "side px qty order_id who what", "", "")
	needed := []string{Account, Symbol, Kind}
	err := g.Ask(needed, nil)
	for _, want := range []string{"who or what", "--role account= --role symbol= --holds fills", "--role symbol=FIELD"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v lacks %q", err, want)
		}
	}
	if err := g.Ask(needed, []string{"who", "what"}); err != nil {
		t.Errorf("the keys of a query raise a question: %v", err)
	}
}

func TestRetiredKindIsAskedFor(t *testing.T) {
	h, err := readingOf(t, "sym side px qty kind", "", "").History.With(schema.Change{Retire: []string{"kind"}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	r := Resolve(h, h.Newest().Schema, nil, nil)
	if err := Read(r).Ask([]string{Kind}, nil); err == nil {
		t.Error("all records count as fills")
	}
	r.HoldsFlag = schema.HoldsFills
	if err := Read(r).Ask([]string{Kind}, nil); err != nil {
		t.Error(err)
	}
}
