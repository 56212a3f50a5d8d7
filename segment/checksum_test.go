package segment

import (
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

func TestChecksumMatchesStandardLibrary(t *testing.T) {
	data := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(data)
	for n := 0; n < len(data)-64; n += 1 + n/4096*997 {
		b := data[n%61:][:n]
		if got, want := checksum(b), crc32.ChecksumIEEE(b); got != want {
			t.Fatalf("%d bytes: %08x, want %08x", n, got, want)
		}
		if got, want := new(summer).update(uint32(n), b), crc32.Update(uint32(n), crc32.IEEETable, b); got != want {
			t.Fatalf("%d further bytes: %08x, want %08x", n, got, want)
		}
	}
}
