package shapes

import (
	"fmt"
	"strings"
	"sync"

	"example.com/ledger/schema"
)

// all is every shape, in the order of Names.
var all = []struct {
	name   string
	schema func() *schema.Schema
}{
	{"fill", FillSchema},
	{"order", OrderSchema},
	{"trade", TradeSchema},
	{"mbo", OrderEventSchema},
	{"quote", QuoteSchema},
	{"execution", ExecutionSchema},
}

// Names returns the names of all shapes, as ByName takes them.
func Names() []string {
	names := make([]string, len(all))
	for i, s := range all {
		names[i] = s.name
	}
	return names
}

// ByName returns the schema of the shape with that name, and whether there is one.
func ByName(name string) (*schema.Schema, bool) {
	for _, s := range all {
		if s.name == name {
			return s.schema(), true
		}
	}
	return nil, false
}

// Scaled returns the schema of the shape with that name, with px decimals in its
// prices and qty decimals in its quantities, 0 to 18. An unknown name and
// a scale above 18 are schema.ErrSchema. The struct of the shape fits the result.
func Scaled(name string, px, qty uint8) (*schema.Schema, error) {
	s, ok := ByName(name)
	if !ok {
		return nil, fmt.Errorf("%w: shape %q is none of %s", schema.ErrSchema, name,
			strings.Join(Names(), ", "))
	}
	var fields []schema.Field
	for _, m := range s.Members() {
		fields = append(fields, m.Field)
	}
	for i := range fields {
		switch f := &fields[i]; {
		case f.Name == "px" || strings.HasSuffix(f.Name, "_px"):
			f.Scale = px
		case f.Name == "qty" || strings.HasSuffix(f.Name, "_qty"):
			f.Scale = qty
		}
	}
	return schema.New(s.Unit(), fields...)
}

// once makes a schema in nanoseconds at its first use. A field that breaks a
// rule is a mistake in this package, and panics.
func once(fields ...schema.Field) func() *schema.Schema {
	return sync.OnceValue(func() *schema.Schema {
		s, err := schema.New(schema.Nanosecond, fields...)
		if err != nil {
			panic(err)
		}
		return s
	})
}
