package query

import (
	"context"
	"maps"
	"slices"
)

// This file tells which positions a record belongs to, and which records a position has.

// keyFields returns the fields of the taker, the maker and the instrument. The taker's stands in for an absent one.
func (p *positionRun) keyFields() [3]string {
	fields := [3]string{p.fields[3], p.fields[3], p.fields[3]}
	if p.empty.maker >= 0 {
		fields[1] = p.fields[p.empty.maker]
	}
	if p.empty.instrument >= 0 {
		fields[2] = p.fields[p.empty.instrument]
	}
	return fields
}

// appendKeys appends the positions that a record may change, given its values of keyFields.
func (a *accounts) appendKeys(keys []holdingKey, taker, maker, instrument int64) []holdingKey {
	if a.instrument < 0 {
		instrument = 0
	}
	keys = append(keys, holdingKey{uint64(taker & a.takerMask), uint64(instrument)})
	if a.maker < 0 {
		return keys
	}
	if a.makerCodes != nil {
		maker = int64(a.makerCodes.of(uint64(maker)))
	}
	return append(keys, holdingKey{uint64(maker), uint64(instrument)})
}

// keysOf returns the positions that a record may change. rec may be nil.
func (p *positionRun) keysOf(rec []byte) []holdingKey {
	if rec == nil {
		return nil
	}
	var values [3]int64
	for i, name := range p.keyFields() {
		field, _ := p.q.s.Index(name)
		values[i] = storedBits(p.q.s, rec, field)
	}
	return p.empty.appendKeys(nil, values[0], values[1], values[2])
}

// eachKey visits the positions that each record of q may change.
func (p *positionRun) eachKey(ctx context.Context, q *Query, visit func(at recordPlace, ts int64, key holdingKey) error) error {
	fields := p.keyFields()
	var keys []holdingKey
	return q.eachRows(ctx, append(fields[:], "ts"), func(rows *Rows) error {
		for i, ts := range rows.Bits(len(fields)) {
			keys = p.empty.appendKeys(keys[:0], rows.vals[0][i], rows.vals[1][i], rows.vals[2][i])
			for _, key := range keys {
				if err := visit(recordPlace{rows.Stream(i), rows.Seq(i)}, ts, key); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// presentKey returns a saved key with the number that its account has now.
func (a *accounts) presentKey(key holdingKey) holdingKey {
	if a.makerOnly(key[0]) {
		key[0] = a.makerCodes.of(key[0] - MakerAccounts)
	}
	return key
}

// mayHaveKeys holds for all fills of some positions, and for those of other pairs of their accounts and instruments.
func (p *positionRun) mayHaveKeys(keys map[holdingKey]bool) Pred {
	a, fields := &p.empty, p.keyFields()
	accounts, instruments := map[uint64]bool{}, map[uint64]bool{}
	for key := range keys {
		accounts[key[0]], instruments[key[1]] = true, true
	}
	hasOneOf := func(field string, values []uint64) Pred {
		m, _ := p.q.s.Member(field)
		if _, hasNull := p.all.nulls[field]; hasNull { // no comparison holds for a null
			return And()
		}
		return inStored(field, m.Kind.Signed(), values)
	}
	ofAccounts, ofInstruments := And(), And()
	if a.takerMask != 0 {
		ofAccounts = hasOneOf(fields[0], slices.Collect(maps.Keys(accounts)))
	}
	if a.maker >= 0 {
		makers := slices.Collect(maps.Keys(accounts))
		for code, account := range a.makerCodes {
			if accounts[account] {
				makers = append(makers, uint64(code))
			}
		}
		ofAccounts = Or(ofAccounts, hasOneOf(fields[1], makers))
	}
	if a.instrument >= 0 {
		ofInstruments = hasOneOf(fields[2], slices.Collect(maps.Keys(instruments)))
	}
	return And(ofAccounts, ofInstruments)
}
