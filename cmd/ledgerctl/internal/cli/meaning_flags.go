package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// meaningFlags are the flags of create and alter that state meanings.
type meaningFlags struct {
	roles, values, nulls []string
	holds                flagValue[string]
}

func (f *meaningFlags) add(cmd *cobra.Command) {
	f.holds = flagValue[string]{name: "what", parse: parseHolds}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.roles, "role", nil, "state a `role=field`, as in price=paid,status=state")
	flags.StringArrayVar(&f.values, "values", nil,
		"state the `words` for a field's values, as in 'side:{1=buy,0=sell}'; repeatable")
	flags.StringSliceVar(&f.nulls, "null", nil, "state that this `field=value` means absent, as in price=0")
	flags.Var(&f.holds, "holds", "`what` each record is: fills, orders for their states, or table for none")
	complete(cmd, "holds", schema.HoldsFills, schema.HoldsOrders, schema.HoldsTable)
}

func parseHolds(text string) (string, error) {
	switch text {
	case schema.HoldsFills, schema.HoldsOrders, schema.HoldsTable:
		return text, nil
	case "auto":
		return "", nil
	}
	return "", errors.New("want fills, orders or table, or auto to go by the fields")
}

func (f *meaningFlags) given() bool {
	return len(f.roles)+len(f.values)+len(f.nulls) > 0 || f.holds.set()
}

// apply returns the meanings of h with those of the flags. A flag replaces only what it names.
func (f *meaningFlags) apply(h *schema.History) (*schema.Meanings, error) {
	m := h.Meanings().Clone()
	stated := map[string]string{} // by flag and role or field
	once := func(what, value string) error {
		if earlier, ok := stated[what]; ok && earlier != value {
			return usagef("%s is given twice, with different values", what)
		}
		stated[what] = value
		return nil
	}
	for _, item := range f.roles {
		name, field, isPair := strings.Cut(item, "=")
		if !isPair {
			return nil, usagef("--role: want role=field, as in price=paid, not %.40q", item)
		}
		if role := roles.Named(name); role != "" {
			name = role
		}
		m.Roles[name] = strings.TrimSpace(field)
		if err := once("--role "+name, m.Roles[name]); err != nil {
			return nil, err
		}
	}
	for _, item := range f.values {
		field, words, err := parseValues(item)
		if err != nil {
			return nil, usagef("--values: %w", err)
		}
		m.Values[h.Original(field)] = words
		if err := once("--values "+h.Original(field), item); err != nil {
			return nil, err
		}
	}
	for _, item := range f.nulls {
		field, err := setNull(h, m, item)
		if err != nil {
			return nil, usagef("--null: %w", err)
		}
		if err := once("--null "+field, item); err != nil {
			return nil, err
		}
	}
	if f.holds.set() {
		m.Holds = f.holds.v
	}
	return m, nil
}

// parseValues reads "side:{1=buy,0=sell}". Empty braces withdraw the field's words.
func parseValues(text string) (field string, words map[string]string, _ error) {
	field, list, _ := strings.Cut(text, ":")
	list, opens := strings.CutPrefix(strings.TrimSpace(list), "{")
	list, closes := strings.CutSuffix(list, "}")
	if !opens || !closes {
		return "", nil, fmt.Errorf("want FIELD:{VALUE=WORD,...} in quotes, as in 'side:{1=buy,0=sell}', not %.60q", text)
	}
	words = map[string]string{}
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		value, word, isPair := strings.Cut(item, "=")
		value, word = strings.TrimSpace(value), strings.TrimSpace(word)
		if !isPair {
			return "", nil, fmt.Errorf("want VALUE=WORD, as in 1=buy, not %.40q", item)
		}
		if earlier, ok := words[value]; ok && earlier != word {
			return "", nil, fmt.Errorf("%.40q cannot be both %.40q and %.40q", value, earlier, word)
		}
		words[value] = word
	}
	return strings.TrimSpace(field), words, nil
}

// setNull reads "price=0" into m, and returns the field's first name. "price=" withdraws the null.
func setNull(h *schema.History, m *schema.Meanings, text string) (field string, err error) {
	name, value, isPair := strings.Cut(text, "=")
	member, exists := h.Member(h.Newest().Stored, strings.TrimSpace(name))
	field = h.Original(member.Name)
	switch {
	case !isPair:
		return "", errors.New("want field=value, as in price=0")
	case !exists:
		return "", fmt.Errorf("no field %.70q in %v", name, h.Newest().Schema)
	case value == "":
		delete(m.Null, field)
		return field, nil
	}
	m.Null[field], err = roles.ParseNull(h, member.Field, strings.TrimSpace(value))
	return field, err
}
