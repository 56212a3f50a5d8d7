package dictfile

import "fmt"

// A dictionary never shrinks, so IDs that are unique to an order fill it for good. Writers are warned long
// before that, while a migration is still small.

// Remedy ends each message about a dictionary that grows too large.
const Remedy = "IDs that do not repeat belong in a field of the kind charN or uuid: " +
	"create the stream with one, or convert it with ledgerctl migrate --change FIELD:char40"

const (
	// GrowthFirst is the number of strings in a field at which its growth is first examined.
	GrowthFirst = 10_000
	// GrowthLarge is the number from which it is enough that one record in ten has a new string, as when
	// each order has several events. A cluster's dictionary is then about a third full.
	GrowthLarge = 8 * GrowthFirst
	// growthAlways is the number from which the records do not matter. They mislead if sequence numbers
	// started high, or if the field was added to a long stream.
	growthAlways = 15 * GrowthFirst
)

// GrowsWithRecords reports whether so many strings of a field in so many records suggest unique IDs. Symbols
// never do, and neither does a moderate number of strings that were added ahead of their records.
func GrowsWithRecords(field string, strings, records uint64) bool {
	switch {
	case field == "sym":
		return false
	case strings >= growthAlways:
		return true
	case strings < GrowthFirst/2 || strings > 2*records:
		return false
	case strings < GrowthLarge:
		return 10*strings >= 9*records
	}
	return 10*strings >= records
}

// GrowthWarning returns the warning for a field that GrowsWithRecords.
func GrowthWarning(field string, strings uint64) string {
	return fmt.Sprintf("the field %s has %d different strings, and a dictionary never shrinks; %s",
		field, strings, Remedy)
}
