//go:build !amd64 || purego

package segment

import "github.com/klauspost/crc32"

func checksum(b []byte) uint32 { return crc32.ChecksumIEEE(b) }
