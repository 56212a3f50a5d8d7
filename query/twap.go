package query

import (
	"cmp"
	"errors"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
)

// errUnordered ends a pass that needs ascending timestamps. The caller then sorts.
var errUnordered = errors.New("query: timestamps decrease")

// A timeWeighted sums a group's values, less the smallest, times how long each one held.
type timeWeighted struct {
	least, value uint64
	first, last  int64
	hi, lo       uint64
	started      bool
}

// twap needs the records of a group in order, so it is divided by the groups' keys. Each worker has its own array,
// because neighbouring groups share cache lines.
func (r *revisit) twap() error {
	n := r.g.table.Len()
	d := r.byKeys(r.copiesOf(int64(n)*budget.Footprint[timeWeighted]()), r.g.p.keyIDs())
	all, err := budget.Make[timeWeighted](r.mem, d.workers*n)
	if err != nil {
		return err
	}
	for i := range all {
		all[i].least = r.a.extreme(r.g, uint32(i%n), 0)[0]
	}
	err = r.scanWords(d, func(worker int, ids []uint32, values, times []uint64) error {
		sums := all[worker*n:]
		for i, id := range ids {
			s, ts := &sums[id], int64(times[i])
			if !s.started {
				s.started, s.first = true, ts
			} else if ts < s.last {
				return errUnordered
			}
			hi, lo := bits.Mul64(s.value, uint64(ts-s.last))
			lo, carry := bits.Add64(s.lo, lo, 0)
			s.hi, s.lo, s.value, s.last = s.hi+hi+carry, lo, values[i]-s.least, ts
		}
		return nil
	})
	for id, s := range all[:n] {
		for i := id + n; i < len(all) && !s.started; i += n {
			s = all[i]
		}
		sum, duration := exact.Int{s.lo, s.hi}, exact.Int{uint64(s.last - s.first)}
		if s.started && s.first == s.last {
			sum, duration = exact.Int{s.value}, exact.Int{1}
		}
		sum.Add(r.a.extreme(r.g, uint32(id), 0).Times(duration))
		r.a.values[id] = quotient(sum, duration, r.a.scale, r.a.digits)
	}
	return err
}

func (a *boundAgg) twapOf(s []sample) Value {
	slices.SortFunc(s, func(x, y sample) int { return cmp.Or(cmp.Compare(x.ts, y.ts), x.arrival-y.arrival) })
	var sum, duration exact.Int
	for i := 1; i < len(s); i++ {
		held := exact.Int{uint64(s[i].ts - s[i-1].ts)}
		sum.Add(s[i-1].value.Times(held))
		duration.Add(held)
	}
	if len(s) > 0 && duration.Sign() == 0 {
		sum, duration = s[len(s)-1].value, exact.Int{1}
	}
	return quotient(sum, duration, a.scale, a.digits)
}
