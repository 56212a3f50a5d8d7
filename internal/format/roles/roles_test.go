package roles

import (
	"strings"
	"testing"

	"example.com/ledger/schema"
)

func TestOf(t *testing.T) {
	for role, names := range usualNames {
		for _, name := range append([]string{role}, names...) {
			if got := Named(name); got != role {
				t.Errorf("%s has the role %q, want %s", name, got, role)
			}
		}
	}
	for name, want := range map[string]string{"Fill Price": Price, "Buy/Sell": Side, "OrderID": Order,
		"limit_price": "", "amount": "", "": ""} {
		if got := Named(name); got != want {
			t.Errorf("%q has the role %q, want %q", name, got, want)
		}
	}
}

func TestResolver(t *testing.T) {
	for _, c := range []struct {
		fields, stated string
		change         schema.Change
		role, want     string
		asks           bool
	}{
		{fields: "price px", role: Price, want: "px"},
		{fields: "limit_price fill_price", role: Price, want: "fill_price"},
		{fields: "price fill_price", role: Price, want: "px", asks: true},
		{fields: "px paid", stated: "price=paid", role: Price, want: "paid"},
		{fields: "price", stated: "price=elsewhere", role: Price, want: "price"},
		{fields: "ticker product", stated: "account=product", role: Symbol, want: "ticker"},
		{fields: "sym", stated: "symbol=", role: Symbol, want: ""},
		{fields: "px qty order cl_ord_id", role: Client, want: "client"},
		{fields: "px qty order_id cl_ord_id", role: Client, want: "cl_ord_id"},
		{fields: "px price", change: schema.Change{Retire: []string{"px"}}, role: Price, want: "px"},
		{fields: "px price", change: schema.Change{Rename: []schema.Rename{{From: "px", To: "p"}}}, role: Price, want: "p"},
	} {
		var fields []schema.Field
		for name := range strings.FieldsSeq(c.fields) {
			fields = append(fields, schema.Field{Name: name, Kind: schema.I64})
		}
		s, err := schema.New(schema.Nanosecond, fields...)
		if err != nil {
			t.Fatal(err)
		}
		h, err := schema.NewHistory(s).With(c.change, 0)
		if err != nil {
			t.Fatal(err)
		}
		stated, _ := Parse(c.stated)
		r := Resolve(h, h.Newest().Schema, nil, stated)
		if got, err := r.Field(c.role), r.Check(c.role); got != c.want || (err != nil) != c.asks {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for _, list := range []string{"price", "price=", "colour=red", "price=a,px=b", "price=a,"} {
		if stated, err := Parse(list); err == nil {
			t.Errorf("%q gives %v", list, stated)
		}
	}
}
