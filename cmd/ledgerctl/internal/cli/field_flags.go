package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/schema"
)

// fieldFlags are the flags of alter and migrate that change fields.
type fieldFlags struct{ add, drop, rename, change []string }

// register adds the flags. The commands differ in what --drop and --change can do.
func (f *fieldFlags) register(cmd *cobra.Command, dropUsage, changeUsage string) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.add, "add", nil,
		"add a `field`, as in fee:i64:8, or with a default, as in fee:i64:8=0.5 (0)")
	flags.StringArrayVar(&f.drop, "drop", nil, dropUsage)
	flags.StringArrayVar(&f.rename, "rename", nil, "rename a field, as in `old=new`")
	flags.StringArrayVar(&f.change, "change", nil, changeUsage)
	for _, name := range []string{"drop", "rename", "change"} {
		completeWith(cmd, name, completeColumns)
	}
}

// parse returns what the flags ask for. Widen has every --change, whether it widens or not.
func (f *fieldFlags) parse() (schema.Change, error) {
	c := schema.Change{Retire: f.drop}
	for _, text := range f.change {
		field, err := schema.ParseField(text)
		if err != nil {
			return c, usagef("--change: %w", err)
		}
		c.Widen = append(c.Widen, field)
	}
	for _, text := range f.rename {
		from, to, ok := strings.Cut(text, "=")
		if !ok {
			return c, usagef("--rename: want old=new")
		}
		c.Rename = append(c.Rename, schema.Rename{From: from, To: to})
	}
	for _, text := range f.add {
		field, err := parseNewField(text)
		if err != nil {
			return c, usagef("--add: %w", err)
		}
		c.Add = append(c.Add, field)
	}
	return c, nil
}

func parseNewField(text string) (n schema.NewField, err error) {
	text, value, given := strings.Cut(text, "=")
	n.Field, err = schema.ParseField(text)
	if err != nil || !given {
		return n, err
	}
	if n.Field.Kind.IsID() {
		return n, fmt.Errorf("%v cannot have a default: records without it have no ID", n.Field)
	}
	n.Default, err = schema.ParseDecimal(value, n.Field.Kind, n.Field.Scale)
	return n, err
}

// spellChange returns the flags that ask for a change, without their dashes.
func spellChange(c schema.Change) (words []string) {
	for _, f := range c.Widen {
		words = append(words, "change "+f.String())
	}
	for _, name := range c.Retire {
		words = append(words, "drop "+name)
	}
	for _, r := range c.Rename {
		words = append(words, "rename "+r.From+"="+r.To)
	}
	for _, n := range c.Add {
		add := "add " + n.Field.String()
		if !n.Field.Kind.IsID() {
			add += "=" + string(n.Field.AppendValue(nil, n.Default))
		}
		words = append(words, add)
	}
	return words
}
