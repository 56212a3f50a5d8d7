package index

import (
	"slices"

	"example.com/ledger/internal/format/journal"
)

// A Probe asks whether some segments have a value at all. Unlike a Lookup, it outlives its Source, and needs no proof
// for each question. So it suits a caller that notices by itself when records are replaced. It is for one goroutine.
type Probe struct {
	runs  []*run
	pairs []pair // scratch
}

// Probe returns a probe, and the records for which it knows some fields.
func (v View) Probe(fields Fields) (p *Probe, covered journal.Ranges) {
	p = new(Probe)
	for _, r := range v.runs {
		if r.Fields&fields != fields || r.damaged.Load() {
			continue
		}
		held, _ := r.proven(v.source) // an unreadable run covers nothing
		for _, s := range held {
			covered = append(covered, journal.Range{From: s.first, To: s.end})
		}
		if len(held) > 0 {
			r.noteLookup(longList) // many questions will follow
			p.runs = append(p.runs, r)
		}
	}
	return p, journal.Union(covered)
}

// MayHave reports whether a record may have the value with a Hash. After a failure, any record may.
func (p *Probe) MayHave(hash uint64) bool {
	hashes := [...]uint64{hash}
	for _, r := range slices.Backward(p.runs) {
		err := r.read(func(in *runReader) (err error) {
			p.pairs, err = in.search(p.pairs, hashes[:])
			return err
		})
		if err != nil || len(p.pairs) > 0 {
			return true
		}
	}
	return false
}

// IsOutdated reports whether a run was merged, deleted or damaged since, so that a new probe would be faster.
func (p *Probe) IsOutdated() bool {
	return slices.ContainsFunc(p.runs, func(r *run) bool {
		r.mu.RLock()
		defer r.mu.RUnlock()
		return r.released || r.damaged.Load()
	})
}
