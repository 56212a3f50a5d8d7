package printing

import (
	"fmt"
	"maps"
	"strings"

	"example.com/ledger/schema"
)

// ParseNulls reads items such as "px=0", and returns the stored value that means null, by field.
func ParseNulls(s *schema.Schema, items []string) (map[string]int64, error) {
	nulls := map[string]int64{}
	for _, item := range items {
		name, value, _ := strings.Cut(item, "=")
		m, ok := s.Member(name)
		if !ok {
			return nil, fmt.Errorf("no field %q in this stream; write field=value", name)
		}
		if m.Kind.IsID() {
			return nil, fmt.Errorf("%s is an ID, which is null only where a record has none", name)
		}
		stored, err := schema.ParseDecimal(value, m.Kind, m.Scale)
		if err != nil {
			return nil, err
		}
		if earlier, ok := nulls[name]; ok && earlier != stored {
			return nil, fmt.Errorf("%s has two null values; a field can have only one", name)
		}
		nulls[name] = stored
	}
	return nulls, nil
}

// WithDeclaredNulls adds those that a stream declares to the nulls of a flag, which override them.
func WithDeclaredNulls(nulls, declared map[string]int64) map[string]int64 {
	all := map[string]int64{}
	maps.Copy(all, declared)
	maps.Copy(all, nulls)
	return all
}
