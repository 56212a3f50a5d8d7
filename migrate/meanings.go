package migrate

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// A movedNull is what stands for an absent value in the old field, and in the new one.
type movedNull struct{ old, new int64 }

var errNull = errors.New("it would become the new field's null")

// meanings returns what the old stream states, for the fields of the new one that get its values. It also makes the
// converter turn each null into the new field's.
func (c *converter) meanings(old *schema.History) (*schema.Meanings, error) {
	moved := roles.Copied(old, c.from, c.to, func(name string) string {
		was, ok := old.Member(c.from, name)
		if !ok || c.target(was.Index) < 0 {
			return ""
		}
		return c.to.MemberOf(c.target(was.Index)).Name
	})
	nulls := roles.Resolve(old, c.from, nil, nil).DeclaredNulls()
	for i, s := range c.fields {
		to := c.to.MemberOf(i)
		if s.old < 0 {
			continue
		}
		if moved.Values[to.Name] != nil && s.decs.up != s.decs.down {
			return nil, fmt.Errorf("the scale of %s cannot change, because words are stated for its values", to.Name)
		}
		from := c.from.Field(s.old)
		null, hasNull := nulls[from.Name]
		if !hasNull || to.Kind.IsID() {
			continue
		}
		// The lowest value stays the lowest, whatever the size and the decimals, so that the tag null=min still fits.
		own := roles.Lowest(to.Kind)
		var err error
		if null == 0 || !roles.WasLowest(old, from.Name, null) {
			own, err = s.decs.signed(null)
		}
		if err != nil {
			return nil, fmt.Errorf("the null of %s: %w", to.Name, err)
		}
		moved.Null[to.Name], c.fields[i].null = own, &movedNull{null, own}
		c.plain = c.plain && own == null
	}
	return roles.State(schema.NewHistory(c.to), moved)
}
