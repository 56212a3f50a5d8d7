//go:build !amd64 || purego

package producer

// update is crc64.Update with the ECMA polynomial.
func update(sum uint64, p []byte) uint64 { return updateLanes(sum, p) }
