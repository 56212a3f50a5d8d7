package producer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"example.com/ledger/internal/base/disk"
)

// The file `producers`, version 1. Little-endian.
//
//	offset size field      constraint
//	     0    4 magic      "OXLP"
//	     4    2 version    1
//	     6    2 reserved   zero
//	     8   16 id         of the stream
//	    24    8 saved      all numbered batches that begin below are accounted for
//	    32    4 producers
//	    36    4 filter     bytes of the filter of forgotten producers: 0 or 262,144
//	    40      producers  sorted by id: id 16, newest number 8, sequence number of its
//	                       newest batch 8, batches 4, zero 4; then each batch, by number:
//	                       number 8, first sequence number 8, records 8, checksum 8
//	           filter
//	            4 crc      CRC-32C of all bytes before
const (
	version   = 1
	headSize  = 40
	stateSize = 40
	// SizeMax is more than the longest file has, in bytes.
	SizeMax = headSize + ProducersMax*(stateSize+WindowMax*batchSize) + filterSize + 4
)

var (
	magic      = [4]byte{'O', 'X', 'L', 'P'}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Changed reports whether the table is another one than in the file that it was read
// from, or Saved was called for.
func (t *Table) Changed() bool { return t.changed }

// Saved is to be called when what Encode returned is on disk.
func (t *Table) Saved() { t.changed = false }

// Encode returns the file of stream id. The table has all batches that begin below upto.
func (t *Table) Encode(id [16]byte, upto uint64) []byte {
	b := make([]byte, headSize, headSize+len(t.by)*(stateSize+4*batchSize)+len(t.forgotten)+4)
	copy(b, magic[:])
	binary.LittleEndian.PutUint16(b[4:], version)
	copy(b[8:], id[:])
	binary.LittleEndian.PutUint64(b[24:], upto)
	for _, id := range slices.SortedFunc(maps.Keys(t.by),
		func(a, b ID) int { return slices.Compare(a[:], b[:]) }) {
		p := t.by[id]
		batches := p.batches[max(0, len(p.batches)-t.windowFor(id)):]
		b = append(b, id[:]...)
		b = binary.LittleEndian.AppendUint64(b, p.newest)
		b = binary.LittleEndian.AppendUint64(b, p.last)
		b = binary.LittleEndian.AppendUint64(b, uint64(len(batches)))
		b = slices.Grow(b, len(batches)*batchSize)
		for _, x := range batches {
			b = append(b, make([]byte, batchSize)...)
			x.put(b[len(b)-batchSize:])
		}
	}
	binary.LittleEndian.PutUint32(b[32:], uint32(len(t.by)))
	binary.LittleEndian.PutUint32(b[36:], uint32(len(t.forgotten)))
	b = append(b, t.forgotten...)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// Decode reads the file of stream id. The error is disk.ErrVersion for one of a later
// version, else it says what is wrong with the bytes.
func Decode(b []byte, id [16]byte) (*Table, error) {
	if len(b) < headSize+4 || [4]byte(b[:4]) != magic {
		return nil, errors.New("not a file of producers")
	}
	body := b[:len(b)-4]
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[len(body):]) {
		return nil, errors.New("checksum mismatch")
	}
	if v := binary.LittleEndian.Uint16(b[4:]); v != version {
		return nil, fmt.Errorf("%w: producers of version %d", disk.ErrVersion, v)
	}
	if [16]byte(b[8:24]) != id {
		return nil, errors.New("of another stream")
	}
	t := &Table{by: make(map[ID]*state), saved: binary.LittleEndian.Uint64(b[24:])}
	count, forgotten := binary.LittleEndian.Uint32(b[32:]), binary.LittleEndian.Uint32(b[36:])
	body = body[headSize:]
	for range count {
		if len(body) < stateSize {
			return nil, errors.New("cut short")
		}
		p := &state{newest: binary.LittleEndian.Uint64(body[16:]), last: binary.LittleEndian.Uint64(body[24:])}
		n := binary.LittleEndian.Uint64(body[32:])
		t.by[ID(body[:16])] = p
		if n > WindowMax && len(t.wide) < wideMax {
			t.wide = append(t.wide, ID(body[:16]))
		}
		if body = body[stateSize:]; n > uint64(len(body)/batchSize) {
			return nil, errors.New("cut short")
		}
		for range n {
			p.batches = append(p.batches, decodeBatch(body))
			body = body[batchSize:]
		}
	}
	if int64(forgotten) != int64(len(body)) || forgotten != 0 && forgotten != filterSize {
		return nil, fmt.Errorf("a filter of %d bytes in %d", forgotten, len(body))
	}
	if forgotten > 0 {
		t.forgotten = filter(slices.Clone(body))
	}
	return t, nil
}

// A producer may leave only as many batches unanswered as the stream remembers, and a sync or a commit is slow.
// So a few producers that fill their windows get wide ones, however many others there are.
const (
	// WideWindow is how many answers are remembered for those producers.
	WideWindow = 8192
	wideMax    = 8
	// widensFrom is the size of a group that shows its producer to be limited by its window. Every client sends as many.
	widensFrom = 256
	// wideIdle records of others must follow a producer's last batch before it loses its place. At any rate that
	// takes longer than a reconnect.
	wideIdle = 1 << 24
)

// Widens reports whether a group of so many batches earns a wide window. In a cluster, a wide group must fit into one
// command, which has two segments at most. Elsewhere, each seal writes the window, which must be the smaller part.
func Widens(batches, capacity int) bool { return batches >= widensFrom && capacity >= 4*WideWindow }

// Wide returns the producers with wide windows. The list does not change.
func (t *Table) Wide() []ID { return t.wide }

// WideInFile returns those that Decode finds again, because they have more answers than any other window.
func (t *Table) WideInFile() []ID {
	return slices.DeleteFunc(slices.Clone(t.wide), func(id ID) bool {
		return t.by[id] == nil || len(t.by[id].batches) <= WindowMax
	})
}

// SetWide names the producers with wide windows. The list must not change.
func (t *Table) SetWide(ids []ID) { t.wide = ids }

// Widen gives a known producer a wide window if there is a place, and returns all that have one.
func (t *Table) Widen(id ID) []ID {
	p := t.by[id]
	if p == nil || slices.Contains(t.wide, id) {
		return t.wide
	}
	t.wide = slices.DeleteFunc(slices.Clone(t.wide), func(other ID) bool {
		return t.by[other] == nil || t.by[other].last+wideIdle < p.last
	})
	if len(t.wide) < wideMax {
		// A table that was read from its file lacks the older ones, and must give the same answers.
		p.batches = p.batches[max(0, len(p.batches)-t.window()):]
		t.wide = append(t.wide, id)
	}
	return t.wide
}

func (t *Table) windowFor(id ID) int {
	if slices.Contains(t.wide, id) {
		return WideWindow
	}
	return t.window()
}
