package compaction

import (
	"math/bits"

	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// Limits of one pass, which bound its memory: 72 MiB for the table while it grows, and 8 MiB for the
// bitmap of survivors. A pass takes its first segment whatever the size.
const (
	KeysMax    = 3 << 19
	RecordsMax = 1 << 26
)

// A Pass merges an old base and the records that follow it. Call Index with all new records, then Start,
// then KeepOld with the old base, then KeepNew with the new records again. All rows are in the pass's
// schema and in sequence order.
type Pass struct {
	rule    *Rule
	schema  *schema.Schema
	keys    keyReader
	table   *table
	probes  []probe
	first   uint64 // sequence number of the first new record
	records int    // indexed

	out       *basefile.Writer
	expired   uint64
	survivors []uint64 // one bit per new record
}

// NewPass starts a pass whose new records begin at first.
func NewPass(r *Rule, s *schema.Schema, first uint64) *Pass {
	return &Pass{rule: r, schema: s, keys: r.keyReader(s), table: newTable(), first: first}
}

// Fits reports whether n more records stay within the limits, even if all their keys are new.
func (p *Pass) Fits(n int) bool {
	return p.records == 0 || p.table.used+n <= KeysMax && p.records+n <= RecordsMax
}

func (p *Pass) probe(rows []byte) []probe {
	p.probes = p.probes[:0]
	for width := p.schema.Width(); len(rows) > 0; rows = rows[width:] {
		k := p.keys.of(rows)
		p.probes = append(p.probes, probe{key: k, hash: p.table.hash(k)})
	}
	p.table.prepare(p.probes)
	return p.probes
}

// Index takes the next new records. A few hundred at a time are fastest.
func (p *Pass) Index(rows []byte) {
	p.table.reserve(len(rows) / p.schema.Width())
	for _, k := range p.probe(rows) {
		s := p.table.find(k.key, k.hash)
		if s.position == 0 {
			s.key = k.key
			p.table.used++
		}
		p.records++
		s.position = uint32(p.records)
	}
}

// Start directs the survivors to out, whose header has the horizon and the old base's purge point.
// Tombstones below expired are omitted.
func (p *Pass) Start(out *basefile.Writer, expired uint64) {
	p.out, p.expired = out, expired
	out.Header.OldestTombstone = out.Header.Horizon
	p.survivors = make([]uint64, (p.records+63)/64)
	for _, s := range p.table.slots {
		if s.position != 0 {
			p.survivors[(s.position-1)/64] |= 1 << ((s.position - 1) % 64)
		}
	}
}

// KeepOld writes those rows of the old base whose keys have no new record.
func (p *Pass) KeepOld(rows []byte) error {
	for i, k := range p.probe(rows) {
		if k.first != 0 && p.table.find(k.key, k.hash).position != 0 {
			continue
		}
		if err := p.keep(rows[i*p.schema.Width():]); err != nil {
			return err
		}
	}
	return nil
}

// NextSurvivor returns the first new record from seq on that is the newest of its key, or the horizon.
func (p *Pass) NextSurvivor(seq uint64) uint64 {
	for at := seq - p.first; at < uint64(p.records); at = at&^63 + 64 {
		if word := p.survivors[at/64] >> (at % 64); word != 0 {
			return p.first + at + uint64(bits.TrailingZeros64(word))
		}
	}
	return p.first + uint64(p.records)
}

// KeepNew writes the survivors among consecutive new records.
func (p *Pass) KeepNew(rows []byte) error {
	width := p.schema.Width()
	for at := schema.Seq(rows) - p.first; len(rows) > 0; at, rows = at+1, rows[width:] {
		if p.survivors[at/64]>>(at%64)&1 == 0 {
			continue
		}
		if err := p.keep(rows); err != nil {
			return err
		}
	}
	return nil
}

func (p *Pass) keep(row []byte) error {
	if p.rule.IsTombstone(p.schema, row) {
		h, seq := &p.out.Header, schema.Seq(row)
		if seq < p.expired {
			h.Purge = max(h.Purge, seq+1)
			return nil
		}
		h.OldestTombstone = min(h.OldestTombstone, seq)
	}
	return p.out.Add(row)
}

// A BaseID identifies one base file of a stream. It is zero before the first pass.
type BaseID struct {
	Horizon  uint64 `json:"horizon"`
	Purge    uint64 `json:"purge"`
	Checksum uint32 `json:"checksum"`
}

// IDOf returns the ID of the base that drops.json names, which may be nil.
func IDOf(b *metafile.Base) BaseID {
	if b == nil {
		return BaseID{}
	}
	return BaseID{Horizon: b.Horizon, Purge: b.Purge, Checksum: b.Checksum}
}

// Before reports whether an earlier pass wrote b than other. Every pass raises the horizon or the purge point.
func (b BaseID) Before(other BaseID) bool {
	return b.Horizon < other.Horizon || b.Horizon == other.Horizon && b.Purge < other.Purge
}

// A Plan determines the bytes of the next base file on every replica.
type Plan struct {
	After   BaseID `json:"after"`
	Horizon uint64 `json:"horizon"`
	Expired uint64 `json:"expired"` // tombstones below are omitted
	// Nulls is a result of Rule.Nulls. The replicas must not use their own, which an alter changes at any time.
	Nulls string `json:"nulls,omitempty"`
}
