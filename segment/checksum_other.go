//go:build !amd64 || purego

package segment

import "github.com/klauspost/crc32"

type summer struct{}

func (*summer) update(crc uint32, b []byte) uint32 { return crc32.Update(crc, crc32.IEEETable, b) }
