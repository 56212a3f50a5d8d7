package migrate

import (
	"fmt"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// meanings returns what the old stream states, for the fields of the new one that get its values.
func (c *converter) meanings(old *schema.History) (*schema.Meanings, error) {
	moved := roles.Rename(old, func(name string) string {
		was, ok := old.Member(c.from, name)
		if !ok || c.target(was.Index) < 0 {
			return ""
		}
		return c.to.MemberOf(c.target(was.Index)).Name
	})
	for i, s := range c.fields {
		name := c.to.MemberOf(i).Name
		if s.old < 0 || s.decs.up == s.decs.down {
			continue
		}
		if moved.Values[name] != nil {
			return nil, fmt.Errorf("the scale of %s cannot change, because words are stated for its values", name)
		}
		if null, ok := moved.Null[name]; ok {
			scaled, err := s.decs.signed(null)
			if err != nil {
				return nil, fmt.Errorf("the null of %s: %w", name, err)
			}
			moved.Null[name] = scaled
		}
	}
	return roles.State(schema.NewHistory(c.to), moved)
}
