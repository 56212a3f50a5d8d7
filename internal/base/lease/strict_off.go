//go:build !race && !invariants

package lease

// Strict enables the checks that cost time per record.
const Strict = false
