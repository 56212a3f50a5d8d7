package units

import "fmt"

// Plural returns a count with its noun, such as "1 record" or "2 records".
func Plural(n uint64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
