//go:build unix

package compat

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
)

// frozenCatalogued has the stream orders, whose first 260 segments have two records each. A group of the catalogue
// lists 256 of them. The index covers client_order_id and px in all sealed segments.
const frozenCatalogued = "c68f28e3-catalogued"

const frozenGroup = "orders/catalogue/00000000000000000000.group"

func segmentOfOrders(first uint64) string { return fmt.Sprintf("orders/%020d.seg", first) }

// corrupt inverts the bytes [from, to) of a file.
func (p program) corrupt(name string, from, to int) {
	b := []byte(p.read(name))
	for i := from; i < to; i++ {
		b[i] ^= 0xff
	}
	p.write(name, string(b))
}

// bindGroup gives the frozen group the file IDs of the unpacked segments, as if the stream had never moved. It follows
// docs/spec/format.md, and changes nothing but those IDs and the digest.
func (p program) bindGroup() {
	const prefixSize, headerSize, entrySize = 24, 64, 80
	le := binary.LittleEndian
	group := []byte(p.read(frozenGroup))
	segments, fields := int(le.Uint16(group[20:])), int(le.Uint16(group[22:]))
	for i := range segments {
		entry := group[prefixSize+i*entrySize:]
		name := segmentOfOrders(le.Uint64(entry[8:]))
		file, err := disk.OS().Stat(filepath.Join(p.dir, name))
		check(p.t, err)
		le.PutUint64(entry[headerSize+8:], file.ID)
	}
	digestAt := prefixSize + segments*entrySize + fields*4
	digest := crc32.Checksum(group[:digestAt], crc32.MakeTable(crc32.Castagnoli))
	le.PutUint32(group[digestAt:], digest)
	p.write(frozenGroup, string(group))
}

// A query succeeds beside a segment with a corrupt header only if the catalogue saves it from opening that segment.
func TestFrozenLocalCatalogue(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, frozenCatalogued)
	p.remove("orders/index")
	p.corrupt(segmentOfOrders(10), 0, 64)
	const byBounds = "dump orders --columns seq --where px==100.01" // that segment has 103.70 and 104.07
	// Until the group is bound, its entries are those of other files.
	p.expectFailure(byBounds, "00000000000000000010.seg")
	p.bindGroup()
	p.expect(byBounds, "seq\n473\n")
	p.expectTable("stat orders", "records,segments\n700,263\n")
}

// A lookup succeeds beside a segment with corrupt columns only if the index rules that segment out. Its bounds do not.
func TestFrozenIndex(t *testing.T) {
	longtest.SlowSequential(t)
	t.Run("run 1", func(t *testing.T) { expectIndex(unpack(t, frozenCatalogued)) })
	t.Run("run 2", func(t *testing.T) { expectIndex(unpack(t, "d7064b245-catalogued")) })
}

func expectIndex(p program) {
	p.expectTable("stat orders", "indexed_records\n648\n")
	p.corrupt(segmentOfOrders(10), 64, 9*64) // eight columns, each padded to 64 bytes
	lookups := map[string]string{`client_order_id=="ORDER-20"`: "seq\n20\n", "px==103.71": "seq\n483\n"}
	for filter, want := range lookups {
		p.expect("dump orders --columns seq --where "+filter, want)
	}
	p.remove("orders/index")
	for filter := range lookups {
		p.expectFailure("dump orders --columns seq --where "+filter, "00000000000000000010.seg")
	}
}

// A copy's catalogue is stale. The catalogue of a stream that has stayed in place is not.
func TestFrozenCatalogueAndIndexContinue(t *testing.T) {
	longtest.SlowSequential(t)
	for _, place := range []string{"copied", "in place"} {
		t.Run(place, func(t *testing.T) {
			p := unpack(t, frozenCatalogued)
			if place == "in place" {
				p.bindGroup()
			}
			p.expectOrderIDs("orders", 0, stored)
			p.appendRecords("orders --defaults --batch 50", stored, extended)
			p.run("seal orders")
			p.run("index orders")
			p.expectTable("stat orders", "indexed_records\n1000\n")
			p.expectRecords("orders", 0, extended)
			p.run("verify orders")

			// The frozen settings still include px, so the index rules out a new segment too.
			const lookup = "dump orders --columns seq --where px==103.71"
			p.corrupt(segmentOfOrders(712), 64, 1024)
			p.expect(lookup, "seq\n483\n983\n")
			p.remove("orders/index")
			p.expectFailure(lookup, "00000000000000000712.seg")
		})
	}
}
