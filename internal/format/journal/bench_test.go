package journal

import (
	"encoding/binary"
	"fmt"
	"testing"

	"example.com/ledger/internal/base/packed"
)

// BenchmarkPack packs a batch of fills as a Commit stream's journal has them.
func BenchmarkPack(b *testing.B) {
	for _, n := range []int{128, 1024, 4096} {
		b.Run(fmt.Sprintf("records=%d", n), func(b *testing.B) {
			recs := make([]byte, n*40)
			for i := range n {
				rec := recs[i*40:]
				binary.LittleEndian.PutUint64(rec, uint64(i))
				binary.LittleEndian.PutUint64(rec[8:], 1e18+uint64(i)*900)
				binary.LittleEndian.PutUint32(rec[16:], 60000+uint32(i*i%500))
				binary.LittleEndian.PutUint32(rec[20:], uint32(i*i%1000))
				binary.LittleEndian.PutUint64(rec[24:], uint64(i)*0x9e3779b97f4a7c15&0xfffff000fffff)
				binary.LittleEndian.PutUint32(rec[32:], uint32(i%64|i&1<<16))
			}
			var p packed.RowPacker
			size := 0
			for b.Loop() {
				size = len(p.Pack(recs, 40))
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/record")
			b.ReportMetric(float64(size)/float64(n), "B/record")
		})
	}
}
