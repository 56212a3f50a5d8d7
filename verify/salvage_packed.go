package verify

import (
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// salvagePacked is salvageSegment for a packed file. Its size doesn't say how many records
// it has: header and footer do, each for itself. Where the columns are, the footer says, or
// else their directories.
func salvagePacked(b []byte, s *schema.Schema, m metafile.Stream, first uint64) (salvage, bool) {
	footer := len(b) - streamEntry - (1+s.NumFields())*columnEntry
	if footer <= headerSize || footer%alignment != 0 {
		return salvage{}, false
	}
	counts := []uint64{unsigned(b[16:24]), unsigned(b[footer+24:][:8])}
	for _, n := range slices.Compact(counts) {
		if n == 0 || n > uint64(len(b))*blockValues/blockEntry { // each block has an entry
			continue
		}
		r := newRebuilder(b, s, m, first, n)
		var x salvage
		try := func(stored []segment.ColumnInfo) bool {
			copy(r.new, b)
			h, ok := r.layout(segment.Packed, slices.Clone(stored))
			if ok = ok && sound(r.new, s, first); ok {
				x = salvage{r.new, h}
			}
			return ok
		}
		old, err := segment.DecodeFooter(b[footer:])
		if err == nil && old.Meta.Schema.StoredAs(s) {
			_, err = old.Locate(segment.Header{Version: 3, Count: n, FooterAt: int64(footer)})
			if err == nil && try(old.Columns) {
				return x, true
			}
		}
		g := guesser{body: b[:footer], schema: s, count: n, try: try, left: guessesMax}
		if g.guess(make([]segment.ColumnInfo, 0, columnsMax), headerSize) {
			return x, true
		}
	}
	return salvage{}, false
}

// guessesMax bounds how often a file is made again: plain values may look like a
// directory, but no honest ones do in many columns.
const guessesMax = 64

// A guesser finds out where the columns of a packed file are that has lost its footer.
type guesser struct {
	body   []byte // up to the footer
	schema *schema.Schema
	count  uint64
	try    func(stored []segment.ColumnInfo) bool
	left   int // how many more are tried
}

// guess calls try with each way in which the columns from at on may be stored, after those
// in stored, until it returns true.
func (g *guesser) guess(stored []segment.ColumnInfo, at int) bool {
	if len(stored) == 1+g.schema.NumFields() {
		packed := func(c segment.ColumnInfo) bool { return c.Packed }
		if at != len(g.body) || !slices.ContainsFunc(stored, packed) || g.left == 0 {
			return false
		}
		g.left--
		return g.try(stored)
	}
	k := columnField(g.schema, len(stored)).Kind
	if n := packedSize(g.body[at:], g.count, k); n > 0 &&
		g.guess(append(stored, segment.ColumnInfo{Packed: true, Size: int64(n)}), at+n) {
		return true
	}
	plain := (int64(g.count)*int64(k.Size()) + alignment - 1) / alignment * alignment
	return plain <= int64(len(g.body)-at) && g.guess(append(stored, segment.ColumnInfo{Size: plain}), at+int(plain))
}
