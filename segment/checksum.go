package segment

// checksum returns the IEEE CRC-32 of b.
func checksum(b []byte) uint32 { return new(summer).update(0, b) }
