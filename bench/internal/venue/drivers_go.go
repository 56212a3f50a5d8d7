//go:build !duckdb

package venue

// Drivers are the SQL engines that this program was built with. A program that uses one imports its driver, because
// SQLite takes long to compile and most users of this package need none.
var Drivers = []string{"sqlite"}

// memory is what a driver calls a database in memory, and divide its division of
// whole numbers.
var (
	memory = map[string]string{"sqlite": ":memory:"}
	divide = map[string]string{"sqlite": "/"}
)
