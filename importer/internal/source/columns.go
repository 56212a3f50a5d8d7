package source

import (
	"fmt"
	"strings"

	"example.com/ledger/internal/text/textio"
)

// column returns the number of a column, −1 for none.
func (b *binder) column(name string) (int, error) {
	if name == "" {
		return -1, nil
	}
	i, err := textio.FindColumn(b.columns, name)
	if err != nil {
		return 0, err
	}
	if i < 0 {
		return 0, fmt.Errorf("no column %q; it has %.2000s", name, strings.Join(b.columns, ", "))
	}
	b.used[i] = true
	return i, nil
}
