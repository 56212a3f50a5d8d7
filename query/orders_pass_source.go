package query

import (
	"iter"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/internal/trading/plain"
)

// A passSource reads one stream for an orderPass, and remembers the orders of each record.
type passSource struct {
	*orderSource
	numbers []recordNumbers // by snapshot

	// These describe the current batch.
	batch    *Rows
	columns  eventColumns
	scopes   [rowsWindow]uint64
	ids      [][rowsWindow]uint64 // the hashes of each of names
	taken    []plain.Number       // the orders of each row in turn
	recorded int                  // the rows whose orders are in numbers
}

// newPassSource returns a source whose records have up to width orders each.
func newPassSource(of *orderSource, width int) *passSource {
	s := &passSource{orderSource: of.fork(of.run), ids: make([][rowsWindow]uint64, len(of.names))}
	s.numbers = slices.Repeat([]recordNumbers{{width: uint32(width)}}, len(of.q.snapshots()))
	s.fields, s.onMissing = slices.Clone(s.fields), nil
	if of == of.run.fills { // a source knows by its run that it has the fills
		s.run = new(*of.run)
		s.run.fills = s.orderSource
	}
	if at := s.places[ofPrice]; at != 0 {
		leaveUnread(s.fields, at)
	}
	if s.states != nil {
		leaveUnread(s.fields, 0, s.states.lastPxAt) // 0 is ts
	}
	return s
}

// load makes some rows the current batch.
func (s *passSource) load(rows *Rows) (err error) {
	if s.hasGap { // a replay of some records would not see which orders the gap concerns
		return errNotPlain
	}
	if s.columns, err = s.readColumns(rows, s.states.columns()...); err != nil {
		return err
	}
	if s.orderSource == s.run.fills {
		s.recodeKeys(rows, &s.columns)
	}
	s.batch, s.recorded = rows, 0
	clear(sized(&s.taken, rows.n*int(s.numbers[0].width)))
	clear(s.scopes[:rows.n])
	addColumnHashes(s.scopes[:rows.n], &s.columns, s.run.names[orders.OrderIDs].Scope...)
	for i, name := range s.names {
		hashes := s.ids[i][:rows.n]
		clear(hashes)
		name.addHashes(hashes, rows)
	}
	return nil
}

// hashedIDColumns are the hashes of a batch of the stream of orders.
type hashedIDColumns struct{ scopes, orders, clients, priors *[rowsWindow]uint64 }

func (s *passSource) hashedIDs() hashedIDColumns {
	return hashedIDColumns{&s.scopes, &s.ids[0], &s.ids[1], &s.ids[2]}
}

func (c hashedIDColumns) read(to *plain.IDs, i int) {
	to.Scope, to.Order, to.Client, to.Prior = c.scopes[i], c.orders[i], c.clients[i], c.priors[i]
}

// A scaler converts quantities to the decimals of the result.
type scaler struct{ factor, most int64 }

func scalerOf(factor int64) scaler { return scaler{factor, math.MaxInt64 / max(1, factor)} }

// scale converts a quantity to the decimals of the replay. It returns -1 for a quantity that a replay refuses.
func (s scaler) scale(quantity int64) int64 {
	if uint64(quantity) > uint64(s.most) {
		return -1
	}
	return quantity * s.factor
}

// recordUpTo remembers the orders of the batch's rows before end.
func (s *passSource) recordUpTo(mem *Budget, end int) error {
	rows, width := s.batch, int(s.numbers[0].width)
	areConsecutive := len(rows.seqs) == 0 && rows.from == nil
	for s.recorded < end {
		from, to := s.recorded, s.recorded+1
		if areConsecutive {
			to = end
		}
		numbers := &s.numbers[rows.Stream(from)]
		if err := numbers.add(mem, uint64(rows.Seq(from)), s.taken[from*width:to*width]); err != nil {
			return err
		}
		s.recorded = to
	}
	return nil
}

// recordNumbers has the orders of the records of one snapshot.
type recordNumbers struct {
	list      budget.PagedList[plain.Number]
	count     uint32
	width     uint32 // the elements of list for each record
	stretches []numberedStretch
}

// A numberedStretch has the records from first to end, whose orders are in recordNumbers.list from at on.
type numberedStretch struct {
	first, end uint64
	at         uint32
}

// add takes the orders of consecutive records, which follow all earlier ones.
func (n *recordNumbers) add(mem *Budget, first uint64, numbers []plain.Number) error {
	if err := n.list.Extend(mem, int(n.count)+len(numbers)); err != nil {
		return err
	}
	if len(n.stretches) == 0 || n.stretches[len(n.stretches)-1].end != first {
		if err := budget.Append(mem, &n.stretches, numberedStretch{first, first, n.count}); err != nil {
			return err
		}
	}
	n.stretches[len(n.stretches)-1].end += uint64(uint32(len(numbers)) / n.width)
	for i, number := range numbers {
		*n.list.At(n.count + uint32(i)) = number
	}
	n.count += uint32(len(numbers))
	return nil
}

// find returns where the orders of a record begin in list.
func (n *recordNumbers) find(seq uint64) (at uint32, found bool) {
	i := sort.Search(len(n.stretches), func(i int) bool { return n.stretches[i].end > seq })
	if i == len(n.stretches) || seq < n.stretches[i].first {
		return 0, false
	}
	return n.stretches[i].at + uint32(seq-n.stretches[i].first)*n.width, true
}

// keptBy yields the records with an order that a settled pass keeps.
func (n *recordNumbers) keptBy(p *plain.Pass) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for _, s := range n.stretches {
			for seq, at := s.first, s.at; seq < s.end; seq++ {
				isKept := false
				for end := at + n.width; at < end; at++ {
					isKept = isKept || p.IsKept(*n.list.At(at))
				}
				if isKept && !yield(seq) {
					return
				}
			}
		}
	}
}
