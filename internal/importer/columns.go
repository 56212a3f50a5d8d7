package importer

import (
	"fmt"
	"slices"
	"strings"
)

// column returns the number of a column, −1 for none.
func (b *binder) column(name string) (int, error) {
	i := slices.Index(b.columns, name)
	switch {
	case name == "":
		return -1, nil
	case i < 0:
		return 0, fmt.Errorf("no column %q; it has %s", name, strings.Join(b.columns, ", "))
	case slices.Contains(b.columns[i+1:], name):
		return 0, fmt.Errorf("the column %q appears twice", name)
	}
	b.used[i] = true
	return i, nil
}
