package kernel

import "math"

// CachedBytes is the size up to which a table stays in a core's own cache. Beyond it, prefetching pays.
const CachedBytes = 256 << 10

// A Lane is one word of each row of a table: that of id is Rows[id*Stride]. The assembly does not
// check ids, so callers must pass only those of existing rows.
type Lane struct {
	Rows   []uint64
	Stride int
}

type rowOp uint8

const (
	rowCount rowOp = iota
	rowAdd
	rowMin
	rowMax
	rowMatch
)

// Count adds 1 to the word of each id.
func (l Lane) Count(ids []uint32) {
	for _, id := range ids[l.updateFast(rowCount, ids, nil, 0):] {
		l.Rows[int(id)*l.Stride]++
	}
}

// Add adds signed values to the words of their ids. It stops before a word would overflow, and
// returns how many values it has added.
func (l Lane) Add(ids []uint32, values []uint64) int {
	values = values[:len(ids)]
	for i := l.updateFast(rowAdd, ids, values, 0); i < len(ids); i++ {
		w, x := &l.Rows[int(ids[i])*l.Stride], values[i]
		sum := *w + x
		if int64((*w^sum)&(x^sum)) < 0 {
			return i
		}
		*w = sum
	}
	return len(ids)
}

// Min lowers the word of each id to its value xor flip, compared without sign.
func (l Lane) Min(ids []uint32, values []uint64, flip uint64) {
	values = values[:len(ids)]
	for i := l.updateFast(rowMin, ids, values, flip); i < len(ids); i++ {
		w := &l.Rows[int(ids[i])*l.Stride]
		*w = min(*w, values[i]^flip)
	}
}

// Max is the opposite of Min.
func (l Lane) Max(ids []uint32, values []uint64, flip uint64) {
	values = values[:len(ids)]
	for i := l.updateFast(rowMax, ids, values, flip); i < len(ids); i++ {
		w := &l.Rows[int(ids[i])*l.Stride]
		*w = max(*w, values[i]^flip)
	}
}

// Match returns how many of the leading ids have their value in their word, or are math.MaxUint32.
func (l Lane) Match(ids []uint32, values []uint64) int {
	values = values[:len(ids)]
	for i := l.updateFast(rowMatch, ids, values, 0); i < len(ids); i++ {
		if ids[i] != math.MaxUint32 && l.Rows[int(ids[i])*l.Stride] != values[i] {
			return i
		}
	}
	return len(ids)
}

// LookUp sets ids[i] to index[at[i]-base]-1. Positions outside of index count as its last. It reports
// whether any entry was 0. Entries must be at most 2^31.
func LookUp(ids, index []uint32, at []uint64, base uint64) (missing bool) {
	at, last := at[:len(ids)], uint64(len(index)-1)
	n, all := lookUpFast(ids, index, at, base)
	for i := n; i < len(ids); i++ {
		ids[i] = index[min(at[i]-base, last)] - 1
		all |= ids[i]
	}
	return all == math.MaxUint32
}

// Take sets dst[i] to src[at[i]]. Only the last position is checked, so they must ascend or be a permutation.
func Take[T Word](dst, src []T, at []uint32) {
	if len(at) == 0 {
		return
	}
	dst, _ = dst[:len(at)], src[at[len(at)-1]]
	for i := takeFast(dst, src, at); i < len(at); i++ {
		dst[i] = src[at[i]]
	}
}

// A Bucket is the slots of a hash table that are compared at once.
type Bucket = [4]uint64

// Nearest replaces each value by its least xor with a slot of its bucket.
func Nearest(values []uint64, buckets []*Bucket) {
	buckets = buckets[:len(values)]
	for i := nearestFast(values, buckets); i < len(values); i++ {
		b, x := buckets[i], values[i]
		values[i] = min(b[0]^x, b[1]^x, b[2]^x, b[3]^x)
	}
}
