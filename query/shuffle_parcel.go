package query

import (
	"slices"
	"sort"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/segment"
)

// A sheet has copies of records: the columns of a shuffleInput, with their stored widths.
type sheet struct {
	columns []vec
	n       int
	memory  []uint64
}

// reset empties the sheet, and makes room for some records.
func (s *sheet) reset(h *hand, records int) (err error) {
	perByte := records/wordSize + 1 // the words of a column for each byte of its width
	if need := perByte * h.width(h.in.cols); need > len(s.memory) {
		if s.memory, err = h.in.allocate(max(need, 2*len(s.memory))); err != nil {
			return err
		}
	}
	s.columns, s.n = s.columns[:0], 0
	free := s.memory
	for _, col := range h.in.cols {
		kind := h.b.col(col).kind
		s.columns = append(s.columns, vec{p: unsafe.Pointer(&free[0]), n: records, kind: kind})
		free = free[perByte*kind.Size():]
	}
	return nil
}

// allocate returns memory until the shuffle is closed. It comes in growing slabs, because large ones get huge pages.
func (in *shuffleInput) allocate(words int) (memory []uint64, err error) {
	const slabMax = 16 << 20
	if !in.x.atOnce {
		words += words / 8 // for later rounds
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.slab) < words {
		bytes := min(8*in.buffers.Used(), in.buffers.Limit()/32, slabMax)
		if in.slab, err = budget.Make[uint64](in.buffers, max(words, int(bytes/wordSize))); err != nil {
			return nil, err
		}
	}
	memory, in.slab = in.slab[:words], in.slab[words:]
	return memory, nil
}

// bytes returns the memory of the values [from, to).
func (v vec) bytes(from, to int) []byte {
	size := v.kind.Size()
	return unsafe.Slice((*byte)(v.p), v.n*size)[from*size : to*size]
}

// times returns the first column, which is ts in a shuffle by time.
func (s *sheet) times() []int64 { return signed64(words[uint64](s.columns[0]))[:s.n] }

// arrange fills s with the records of another sheet, in an order.
func (s *sheet) arrange(h *hand, from *sheet, order []uint32) error {
	if err := s.reset(h, len(order)); err != nil {
		return err
	}
	s.n = len(order)
	for c, column := range s.columns {
		takeTo(column.p, from.columns[c], order)
	}
	return nil
}

// A parcel has the selected records of a morsel, by shard.
type parcel struct {
	sheet
	morsel
	feed             *feed
	next, ends       []uint32 // of each shard: its records that are not passed on yet
	earliest, latest int64    // common times, in a shuffle by time
}

func (p *parcel) isEmpty() bool { return slices.Equal(p.next, p.ends) }

// dueEnd returns the end of a shard's records that can be passed on in this round.
func (p *parcel) dueEnd(shard int) int {
	f, next, end := p.feed, int(p.next[shard]), int(p.ends[shard])
	if !f.in.x.byTime || f.isDue(p.latest) {
		return end
	}
	times := p.times()[next:end]
	return next + sort.Search(len(times), func(i int) bool { return !f.isDue(f.in.commonTime(times[i])) })
}

// pass returns the due records of a shard.
func (p *parcel) pass(shard int) (from, to int) {
	from, to = int(p.next[shard]), p.dueEnd(shard)
	if !p.feed.in.x.atOnce {
		p.next[shard] = uint32(to)
	}
	return from, to
}

// A hand is what one worker needs for one input of a shuffle.
type hand struct {
	*worker
	in           *shuffleInput
	tray, merged sheet
	runs         []int    // where the records of each feed end in the tray
	order        []uint32 // of the tray's records
	hashes       []uint64 // scratch
	owners       []uint8  // scratch: the shard of each record
	sorter       runMerger
	out          Rows
}

func (in *shuffleInput) hand(index int) *hand {
	if in.hands[index] == nil {
		h := &hand{worker: workerPool.Get().(*worker), in: in}
		h.reset(in.ctx, in.p)
		h.collector, h.hash.worker = h, index
		in.hands[index] = h
	}
	return in.hands[index]
}

// pack reads the morsel of a parcel.
func (h *hand) pack(p *parcel) error {
	x := h.in.x
	if err := h.tray.reset(h, p.records); err != nil {
		return err
	}
	for i := p.from; i < p.to; i++ {
		if err := h.in.part(h.worker, i); err != nil {
			return err
		}
	}
	if x.byTime && h.tray.n > 0 {
		times := h.tray.times()
		if !slices.IsSorted(times) {
			return errUnordered
		}
		p.earliest, p.latest = h.in.commonTime(times[0]), h.in.commonTime(times[len(times)-1])
	}
	if x.shards == 1 {
		p.sheet, h.tray = h.tray, p.sheet
		p.next, p.ends = []uint32{0}, []uint32{uint32(p.n)}
		return nil
	}
	h.orderByShard(p)
	return p.arrange(h, &h.tray, h.order)
}

// collect adds the selected records of the open part to the tray.
func (h *hand) collect() {
	where := h.left.beforeJoin()
	for lo, hi := h.lo, 0; lo < h.hi; lo = hi {
		hi = h.b.windowEnd(lo, h.hi)
		sel, n := h.pick(lo, hi, where)
		for c := 0; n > 0 && c < len(h.in.cols); c++ {
			to, from := h.tray.columns[c].bytes(h.tray.n, h.tray.n+n), h.b.values(h.in.cols[c])
			if sel == nil {
				copy(to, from.bytes(0, n))
			} else {
				takeTo(unsafe.Pointer(&to[0]), from, sel)
			}
		}
		h.tray.n += n
	}
}

// shardOf returns the shard of a key whose words are folded. This hash is unrelated to that of tables.
func shardOf(folded uint64, shards int) uint8 {
	return uint8(folded * idMultiplier >> 32 * uint64(shards) >> 32)
}

// orderByShard sets the order of the tray's records, and the bounds of the shards in p.
func (h *hand) orderByShard(p *parcel) {
	var places [shardsMax]uint32
	owners, shards := sized(&h.owners, h.tray.n), h.in.x.shards
	h.show(&h.tray)
	for lo := 0; lo < len(owners); lo += windowComputed {
		h.b.load(lo, min(len(owners), lo+windowComputed))
		countOwners(&places, owners[lo:], h.foldKeys(), shards)
	}
	total := uint32(0)
	for shard, n := range places[:shards] {
		places[shard], total = total, total+n
	}
	p.next = append(p.next[:0], places[:shards]...)
	order := sized(&h.order, len(owners))
	for i, shard := range owners {
		at := places[shard]
		order[at], places[shard] = uint32(i), at+1
	}
	h.order, p.ends = order, append(p.ends[:0], places[:shards]...)
}

//go:noinline
func countOwners(counts *[shardsMax]uint32, owners []uint8, folded []uint64, shards int) {
	owners = owners[:len(folded)]
	for i, key := range folded {
		shard := shardOf(key, shards)
		owners[i] = shard
		counts[shard]++
	}
}

// foldKeys returns one word for the key of each record in the window.
func (h *hand) foldKeys() []uint64 {
	own := sized(&h.hashes, h.b.n)
	clear(own)
	folded := own
	for k, col := range h.in.keys {
		values := h.b.values64(col)[:len(own)]
		switch {
		case h.in.codes != nil && h.in.codes[k] != nil:
			for i, code := range values {
				own[i] = fold(folded[i], h.in.codes[k].of(code))
			}
		case k == 0:
			folded = values
			continue
		default:
			for i, word := range values {
				own[i] = fold(folded[i], word)
			}
		}
		folded = own
	}
	return folded
}

// show makes the worker's block read a sheet as if it were a segment. All its windows have the same rank, so first and
// last go by arrival.
func (h *hand) show(s *sheet) {
	b := h.b
	b.g, b.part, b.blocks, b.size, b.copied = segment.Segment{}, nil, nil, b.most, true
	for i, col := range h.in.cols {
		c := b.col(col)
		c.from, c.stored = segment.Values{}, s.columns[i].bytes(0, s.n)
	}
	for i := range b.cols {
		c := &b.cols[i]
		c.largest = float64(magnitude(domain(c.kind), c.kind.Signed()))
	}
}

// unpack shows a shard's due records of some feeds, and returns their number.
func (h *hand) unpack(shard int, feeds ...*feed) (int, error) {
	n := 0
	for _, f := range feeds {
		for _, p := range f.parcels {
			n += p.dueEnd(shard) - int(p.next[shard])
		}
	}
	if err := h.tray.reset(h, n); err != nil || n == 0 {
		return 0, err
	}
	h.runs = h.runs[:0]
	for _, f := range feeds {
		for _, p := range f.parcels {
			from, to := p.pass(shard)
			for c, column := range p.columns {
				copy(h.tray.columns[c].bytes(h.tray.n, n), column.bytes(from, to))
			}
			h.tray.n += to - from
		}
		h.runs = append(h.runs, h.tray.n)
	}
	if len(feeds) == 1 {
		h.show(&h.tray)
		return n, nil
	}
	h.order = sized(&h.order, n)
	if err := h.sorter.merge(h.in.buffers, h.order, words[uint64](h.tray.columns[0]), h.runs); err != nil {
		return 0, err
	}
	if err := h.merged.arrange(h, &h.tray, h.order); err != nil {
		return 0, err
	}
	h.show(&h.merged)
	return n, nil
}

// eachRun is unpack for a caller that can take the records in several runs. With few shards, those of a parcel are
// many enough to need no copy.
func (h *hand) eachRun(shard int, feeds []*feed, visit func(from, to int) error) error {
	const fewShards = 32
	if len(feeds) > 1 || h.in.x.shards > fewShards {
		n, err := h.unpack(shard, feeds...)
		if err != nil {
			return err
		}
		return visit(0, n)
	}
	for _, p := range feeds[0].parcels {
		h.show(&p.sheet)
		if err := visit(p.pass(shard)); err != nil {
			return err
		}
	}
	return nil
}

// rows returns the first of the shown records [from, to). It knows neither their numbers nor their snapshots.
func (h *hand) rows(from, to int) *Rows {
	h.b.load(from, min(to, from+rowsWindow))
	if h.out.vals == nil {
		h.out = h.in.pattern
		h.out.vals = make([][]int64, len(h.out.ids))
	}
	h.out.n = h.b.n
	for c, col := range h.out.ids {
		h.out.vals[c] = signed64(h.b.values64(col))
	}
	return &h.out
}

// locateRows adds the numbers and the snapshots to the last result of rows. The input must have the column seq.
func (h *hand) locateRows() {
	h.out.seqs, h.out.from = h.b.values64(colSeq), h.out.from[:0]
	for i := 0; len(h.runs) > 1 && i < h.b.n; i++ {
		h.out.from = append(h.out.from, uint32(sort.SearchInts(h.runs, int(h.order[h.b.lo+i])+1)))
	}
}

// aggregate adds to g the records of eachRun for which where holds.
func (h *hand) aggregate(g *groups, where *tree, shard int, feeds ...*feed) error {
	h.hash.groups = g
	err := h.eachRun(shard, feeds, func(from, to int) error { return h.hash.add(from, to, where, h.p.cut != nil, 0) })
	if h.b.over {
		return errParallel
	}
	return err
}

// aggregateEach is aggregate for one snapshot after another.
func (h *hand) aggregateEach(g *groups, shard int) error {
	for i, f := range h.in.feeds {
		g.snapshot = uint32(i)
		if err := h.aggregate(g, always, shard, f); err != nil {
			return err
		}
	}
	return nil
}
