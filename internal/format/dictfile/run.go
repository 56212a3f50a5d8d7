package dictfile

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

var le = binary.LittleEndian

// A runInfo locates a run in its file.
type runInfo struct {
	At    int64  `json:"at"`
	Size  int64  `json:"size"` // without the checksums
	Count int    `json:"count"`
	Seed  uint32 `json:"seed"` // of the hash and the checksums; never below seedMin, so that sizes are repeatable
}

const seedMin = 1e9

func (r runInfo) slots() int64  { return int64(r.Count)*3/2 + 1 }
func (r runInfo) slotAt() int64 { return 4 * (int64(r.Count) + 1) }
func (r runInfo) dataAt() int64 { return r.slotAt() + 4*r.slots() }
func (r runInfo) blocks() int64 { return (r.Size + blockSize - 1) / blockSize }
func (r runInfo) end() int64    { return r.At + r.Size + 4*r.blocks() }

// home returns the first slot in which a string is looked for, and the string's tag, which is never 0.
func (r runInfo) home(text string) (slot int64, tag byte) {
	h := uint64(r.Seed)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 0x9e3779b97f4a7c15
		h ^= h >> 32
	}
	return int64(uint64(uint32(h)) * uint64(r.slots()) >> 32), byte(h) | 1
}

// next returns the slot that is probed after another.
func (r runInfo) next(slot int64) int64 {
	if slot+1 == r.slots() {
		return 0
	}
	return slot + 1
}

// A run is a Source in a file: offsets, a hash table and entries, with a checksum for each block.
type run struct {
	runInfo
	file *input
	tags []byte // of each slot's string, in a run that this process wrote; they spare most reads of the body

	body   atomic.Pointer[[]byte] // set once all of it has been verified
	failed atomic.Pointer[error]
	mu     sync.Mutex
	cache  map[int64][]byte // verified blocks, until body is set
}

// appendRun appends a run of the entries to b, which starts at offset base of the file.
func appendRun(b []byte, base int64, entries []Entry) ([]byte, *run) {
	r := &run{At: base + int64(len(b)), Count: len(entries), Seed: seedMin + rand.Uint32N(3e9)}
	size := r.dataAt()
	for _, e := range entries {
		size += int64(3 + len(e.Text) + len(e.Tick))
	}
	body := make([]byte, r.dataAt(), size)
	slots := body[r.slotAt():]
	r.tags = make([]byte, r.slots())
	for i, e := range entries {
		slot, tag := r.home(e.Text)
		for r.tags[slot] != 0 {
			slot = r.next(slot)
		}
		r.tags[slot] = tag
		le.PutUint32(slots[4*slot:], uint32(i+1))
	}
	for i, e := range entries {
		le.PutUint32(body[4*i:], uint32(len(body)))
		body = binary.AppendUvarint(append(body, e.PxScale, e.QtyScale), uint64(len(e.Tick)))
		body = append(append(body, e.Tick...), e.Text...)
	}
	le.PutUint32(body[4*len(entries):], uint32(len(body)))
	r.Size = int64(len(body))
	r.body.Store(&body)
	b = append(slices.Grow(b, int(r.end()-r.At)+blockSize), body...) // with room for a usual root
	for i := range r.blocks() {
		b = le.AppendUint32(b, r.checksum(i, body[i*blockSize:min((i+1)*blockSize, r.Size)]))
	}
	return b, r
}

// Len implements Source.
func (r *run) Len() int { return r.Count }

// Entry implements Source.
func (r *run) Entry(index int) Entry {
	if bounds := r.read(4*int64(index), 8); bounds != nil {
		if from, to := int64(le.Uint32(bounds)), int64(le.Uint32(bounds[4:])); from <= to && to <= r.Size {
			if e, ok := decodeEntry(r.read(from, to-from)); ok {
				return e
			}
		}
	}
	r.fail(r.file.corrupt(r.At, "a malformed entry"))
	return Entry{}
}

// decodeEntry returns strings that share b, which must never change.
func decodeEntry(b []byte) (Entry, bool) {
	if len(b) < 3 {
		return Entry{}, false
	}
	tick, n := binary.Uvarint(b[2:])
	if n <= 0 || tick > uint64(len(b)-2-n) {
		return Entry{}, false
	}
	s := unsafe.String(&b[0], len(b))[2+n:]
	return Entry{Text: s[tick:], PxScale: b[0], QtyScale: b[1], Tick: s[:tick]}, true
}

// Find implements Source.
func (r *run) Find(text string) (int, bool) {
	slot, tag := r.home(text)
	for range r.slots() {
		for r.tags != nil && r.tags[slot] != tag {
			if r.tags[slot] == 0 {
				return 0, false
			}
			slot = r.next(slot)
		}
		b := r.read(r.slotAt()+4*slot, 4)
		if b == nil || le.Uint32(b) == 0 {
			break
		}
		index := int64(le.Uint32(b)) - 1
		if index >= int64(r.Count) {
			r.fail(r.file.corrupt(r.At, "a malformed hash table"))
			break
		}
		if r.Entry(int(index)).Text == text && r.Err() == nil {
			return int(index), true
		}
		slot = r.next(slot)
	}
	return 0, false
}

// wellFormed reports whether every lookup in body stays within its bounds.
func (r *run) wellFormed(body []byte) bool {
	for i := range r.Count {
		from, to := int64(le.Uint32(body[4*i:])), int64(le.Uint32(body[4*i+4:]))
		if from > to || to > r.Size {
			return false
		}
		if _, ok := decodeEntry(body[from:to]); !ok {
			return false
		}
	}
	for at, end := r.slotAt(), r.dataAt(); at < end; at += 4 {
		if int64(le.Uint32(body[at:])) > int64(r.Count) {
			return false
		}
	}
	return true
}

// Err implements Source.
func (r *run) Err() error {
	if err := r.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (r *run) fail(err error) { r.failed.CompareAndSwap(nil, &err) }
