package keytable

import (
	"cmp"
	"sync"

	"example.com/ledger/internal/base/kernel"
)

// A large table waits for memory, so one scan can feed several. A Splitter sends equal keys to the same share, and
// each share has a goroutine with its own table. No key is in two tables, so they need no locks and no merging.

const (
	// SharesMax is the number of tables that one scan can keep busy.
	SharesMax = 4
	// parcelKeys is how many keys are sent at once, and parcelsPerShare how many such parcels can be on their way.
	parcelKeys      = 8 * Batch
	parcelsPerShare = 4
)

// SplitterBytes returns the most memory that a Splitter takes for its parcels.
func SplitterBytes(shares, columns int) int64 {
	return int64(shares*columns) * parcelsPerShare * parcelKeys * 8
}

// A Splitter divides keys among goroutines. Its methods belong to one goroutine.
type Splitter struct {
	hashed int
	take   func(share int, columns [][]uint64) error
	shares []*share // nil if there is one, which needs no goroutine
	wg     sync.WaitGroup

	hashes [Batch]uint64 // scratch
	places [Batch]uint32 // scratch
}

type share struct {
	filling    parcel
	full, done chan parcel
	err        error // the goroutine's, until it has ended
}

// A parcel takes keys to a goroutine, and brings its first error back.
type parcel struct {
	columns [][]uint64
	err     error
}

// NewSplitter returns a Splitter that calls take with the keys of each share. The first hashed columns decide the
// share. It must be closed.
func NewSplitter(shares, hashed int, take func(share int, columns [][]uint64) error) *Splitter {
	s := &Splitter{hashed: hashed, take: take}
	for i := 0; shares > 1 && i < shares; i++ {
		x := &share{full: make(chan parcel, parcelsPerShare), done: make(chan parcel, parcelsPerShare)}
		for range parcelsPerShare - 1 {
			x.done <- parcel{}
		}
		s.shares = append(s.shares, x)
		s.wg.Go(func() {
			for p := range x.full {
				if x.err == nil {
					x.err = take(i, p.columns)
				}
				x.done <- parcel{columns: p.columns, err: x.err}
			}
		})
	}
	return s
}

// Add passes on keys, which the caller may change afterwards. An error may be that of earlier keys.
func (s *Splitter) Add(columns [][]uint64) error {
	if s.shares == nil {
		return s.take(0, columns)
	}
	for from := 0; from < len(columns[0]); from += Batch {
		owners := s.hashes[:min(Batch, len(columns[0])-from)]
		s.chooseShares(owners, columns, from)
		for i, x := range s.shares {
			if err := x.add(columns, from, s.placesOf(owners, uint64(i))); err != nil {
				return err
			}
		}
	}
	return nil
}

// chooseShares sets the share of each key. Its hash is cheaper than that of the tables, and unrelated to it.
func (s *Splitter) chooseShares(owners []uint64, columns [][]uint64, from int) {
	copy(owners, columns[0][from:])
	for _, column := range columns[1:s.hashed] {
		kernel.Combine('+', owners, owners, column[from:])
	}
	shares := uint64(len(s.shares))
	for i, sum := range owners {
		owners[i] = sum * 0x9e3779b97f4a7c15 >> 32 * shares >> 32
	}
}

func (s *Splitter) placesOf(owners []uint64, share uint64) []uint32 {
	var mask [Batch / 64]uint64
	kernel.InRange(mask[:], owners, share, 0)
	return kernel.Select(s.places[:0], mask[:], len(owners))
}

// add copies keys into the parcel, and sends it if another batch might not fit.
func (x *share) add(columns [][]uint64, from int, places []uint32) error {
	p := &x.filling
	for len(p.columns) < len(columns) {
		p.columns = append(p.columns, make([]uint64, 0, parcelKeys))
	}
	n := len(p.columns[0])
	for c, column := range columns {
		p.columns[c] = p.columns[c][:n+len(places)]
		kernel.Take(p.columns[c][n:], column[from:], places)
	}
	if n+len(places)+Batch <= parcelKeys {
		return nil
	}
	x.full <- *p
	*p = <-x.done
	for c := range p.columns {
		p.columns[c] = p.columns[c][:0]
	}
	return p.err
}

// Close waits until all keys are taken. A second call does nothing.
func (s *Splitter) Close() (err error) {
	for _, x := range s.shares {
		if x.filling.columns != nil {
			x.full <- x.filling
		}
		close(x.full)
	}
	s.wg.Wait()
	for _, x := range s.shares {
		err = cmp.Or(err, x.err)
	}
	s.shares = nil
	return err
}
