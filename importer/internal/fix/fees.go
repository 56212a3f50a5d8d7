package fix

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A field of fees has money, in the currency of the fill's price. This file adds up the fees of a record:
// fee_terms.go finds them, and fee_amounts.go converts each.

// A FeeField is a field that may hold fees, and that the caller does not fill.
type FeeField struct {
	schema.Member
	Original string // its first name, by which the stream remembers it
	Tags     string // as IsFee accepts them, or "" for the remembered ones
	Default  int64  // for a report without a fee
}

// A feeMapping has the tags from which a sender's fees fill a field. The stream remembers it as a feeEntry.
type feeMapping struct{ field, sender, tags string }

// feeTags returns the newest mapping of a field for a sender, and that for any sender.
func (m *Memory) feeTags(field, sender string) (own, newest string) {
	for _, known := range m.fees {
		if known.field != field {
			continue
		}
		newest = known.tags
		if known.sender == sender {
			own = known.tags
		}
	}
	return own, newest
}

// A boundFee is a FeeField that has tags.
type boundFee struct {
	FeeField
	parser *values.Parser
	terms  map[string][]feeTerm // by sender
	stated bool                 // a report has had one of the tags
}

func (p *Mapper) bindFees(o MapperOptions) {
	for _, f := range o.Fees {
		if _, remembered := p.memory.feeTags(f.Original, ""); f.Tags != "" || remembered != "" {
			p.fees = append(p.fees, boundFee{FeeField: f, parser: o.Parser(f.Field, false), terms: map[string][]feeTerm{}})
			p.feeFields = append(p.feeFields, f.Member)
		} else if feeName.MatchString(f.Name) {
			p.unmappedFee = f.Name
		}
	}
}

// AbsentFees returns the given tags of fees that no report has had.
func (p *Mapper) AbsentFees() (tags []string) {
	for _, f := range p.fees {
		if f.Tags != "" && !f.stated {
			tags = append(tags, f.Tags)
		}
	}
	return tags
}

// termsOf returns the tags of a field for a sender, and makes the stream remember them.
func (p *Mapper) termsOf(f *boundFee, sender string) ([]feeTerm, error) {
	if terms, ok := f.terms[sender]; ok {
		return terms, nil
	}
	own, newest := p.memory.feeTags(f.Original, sender)
	tags := cmp.Or(f.Tags, own, newest)
	if tags != own {
		// The number lets a sender return to an earlier mapping, because a dictionary has each string once.
		if err := p.memory.add(feeEntry, f.Original, sender, tags, strconv.Itoa(len(p.memory.fees))); err != nil {
			return nil, err
		}
	}
	if tags != own && own != "" {
		p.Notes.add("senders whose fees have a new mapping", fmt.Sprintf("%s of %s is %s from now on, and stored "+
			"fills keep %s; to change those too, use a new stream", f.Name, sender, tags, own))
	}
	f.terms[sender] = parseFees(tags)
	return f.terms[sender], nil
}

func (p *Mapper) putFees(rec []byte, m *Message, r *Report) error {
	isFee := func(f field) bool {
		return (f.tag == commissionTag || f.tag == miscFeeAmtTag) && !isZero(m.text(f.extent))
	}
	if p.unmappedFee != "" && len(p.fees) == 0 && r.Kind == shapes.Execute && slices.ContainsFunc(m.fields, isFee) {
		p.Notes.add("fills whose fees are not stored",
			settling(fixrecord.CauseUnmapped, "", "map "+p.unmappedFee+"=12+137"))
		if err := p.memory.doubt(fixrecord.CauseUnmapped, p.symbolIn(rec), p.dayText(rec), ""); err != nil {
			return err
		}
	}
	for i := range p.fees {
		if err := p.putFee(rec, &p.fees[i], m, r); err != nil {
			return err
		}
	}
	isMultilegMemo := r.Kind == shapes.Memo && (r.Leg || r.Summary)
	switch {
	case !r.charged || !isMultilegMemo || r.TradeFlags&shapes.FlagBust != 0:
		return nil
	case r.TradeFlags&shapes.FlagCorrect != 0 || !p.holdsCopies():
		return p.leaveOutFee(rec, m, r, "is in a report of a multileg trade that does not count")
	}
	r.Flags |= fixrecord.Charged
	return p.put(rec, &p.flags, int64(r.Flags), m, execType)
}

func (p *Mapper) putFee(rec []byte, f *boundFee, m *Message, r *Report) error {
	terms, err := p.termsOf(f, m.habits.sender)
	if err != nil {
		return err
	}
	total, stated := new(big.Rat), false
	for _, term := range terms {
		fields, part := m.fieldsWith(term.tag)
		for _, fee := range term.find(m, fields) {
			stated = true
			amount, err := p.amountOf(fee, f, m, part)
			if reason, ok := errors.AsType[unconvertible](err); ok {
				amount, err = new(big.Rat), p.leaveOutFee(rec, m, r, string(reason))
			}
			if err != nil {
				return &Error{Tag: int(term.tag), Text: fee.amount, Err: err}
			}
			if p.hasUnsureUnit(fee, m) && r.Kind == shapes.Execute {
				if err := p.memory.doubtFees(p.symbolIn(rec), p.dayText(rec)); err != nil {
					return err
				}
			}
			if term.negated {
				amount.Neg(amount)
			}
			total.Add(total, amount)
		}
	}
	if !stated {
		return p.schema.PutBits(rec, f.Index, f.Default)
	}
	text := total.FloatString(int(f.Scale))
	if decimals, _ := total.FloatPrec(); decimals > int(f.Scale) && !p.clock.round {
		p.Notes.add("computed fees that are rounded", fmt.Sprintf("%s is stored as %s; --round accepts that, or a new "+
			"stream can give %s more decimals", total.FloatString(decimals), text, f.Name))
	}
	v, err := f.parser.Parse(text, 0)
	if err == nil {
		err = p.schema.PutBits(rec, f.Index, v)
	}
	if err != nil {
		return &Error{Tag: int(terms[0].tag), Text: text, Err: err}
	}
	f.stated, r.charged = true, r.charged || v != 0
	return nil
}

// leaveOutFee names a fee that does not count. The stream remembers its symbol and day, for positions.
func (p *Mapper) leaveOutFee(rec []byte, m *Message, r *Report, reason string) error {
	isTrade := r.Kind == shapes.Execute || r.Leg || r.Summary || m.char(execType) == 'B'
	if !isTrade || r.TradeFlags&shapes.FlagBust != 0 {
		return nil
	}
	p.Notes.addFor("fees that are left out", reason,
		fmt.Sprintf("that of %q %s; %s", m.value(execID), reason, settling(fixrecord.CauseFees, "", "")))
	return p.memory.doubtFees(p.symbolIn(rec), p.dayText(rec))
}

// doubtFees remembers that the stored fees of a symbol on a day may not be those that were charged.
func (m *Memory) doubtFees(symbol, day string) error {
	if err := m.add(fixrecord.UnconvertedEntry, symbol, ""); err != nil {
		return err
	}
	return m.add(fixrecord.UnconvertedEntry, symbol, day)
}

// The fills or legs of one report share its fees by their quantities.

// A portion is a range within 0 to 1. Its ends are rounded, and not its size, so that the portions of a fee add up.
type portion struct{ from, to *big.Rat }

// fieldsWith returns the fields in which a tag of fees counts for a report, and the portion that is the report's.
func (m *Message) fieldsWith(tag int32) ([]field, portion) {
	whole := portion{new(big.Rat), big.NewRat(1, 1)}
	g := m.group
	switch {
	case g == nil:
		return m.fields, whole
	case g.inside[tag]:
		return m.own, whole
	}
	if g.bounds == nil {
		g.bounds = []*big.Rat{new(big.Rat)}
		for i, entry := range g.entries {
			quantity := numberOf(entry.value(lastQty))
			if quantity == nil || quantity.Sign() <= 0 {
				quantity = new(big.Rat)
			}
			g.bounds = append(g.bounds, quantity.Add(quantity, g.bounds[i]))
		}
	}
	fields, outer := g.whole.fieldsWith(tag)
	bound := func(i int) *big.Rat {
		at := big.NewRat(int64(i), int64(len(g.entries)))
		if total := g.bounds[len(g.entries)]; total.Sign() > 0 {
			at.Quo(g.bounds[i], total)
		}
		at.Mul(at, new(big.Rat).Sub(outer.to, outer.from))
		return at.Add(at, outer.from)
	}
	i := slices.Index(g.entries, m)
	return fields, portion{bound(i), bound(i + 1)}
}
