package fix

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A field of fees has money, in the currency of the fill's price. This file finds the fees that belong to a record, and
// fee_amounts.go converts each.

// The tags of fees.
const (
	commissionTag, commTypeTag, commCurrencyTag    = 12, 13, 479
	miscFeeAmtTag, miscFeeBasisTag, miscFeeCurrTag = 137, 891, 138
)

// A feeTerm is one tag of a sum such as 12+137[139=4] or -12.
type feeTerm struct {
	selector
	negated bool
}

var (
	feeTermText = regexp.MustCompile(`^\+?(-?)(\d+(?:\[[^\]]*\])?)`)
	feeName     = regexp.MustCompile(`(^|_)(fees?|comm|commissions?|rebate|tax)$`)
)

// parseFees returns nil for a text that is no such sum.
func parseFees(text string) (terms []feeTerm) {
	for text != "" {
		match := feeTermText.FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		s, ok := parseSelector(match[2])
		if !ok {
			return nil
		}
		terms, text = append(terms, feeTerm{s, match[1] == "-"}), text[len(match[0]):]
	}
	return terms
}

// IsFee reports whether a mapping of tags to a decimal field is one of fees.
func IsFee(field, tags string) bool {
	return !HasField(field) && slices.ContainsFunc(parseFees(tags), func(t feeTerm) bool {
		return t.tag == commissionTag || t.tag == miscFeeAmtTag || t.negated || feeName.MatchString(field)
	})
}

// A FeeField is a field that may hold fees, and that the caller does not fill.
type FeeField struct {
	schema.Member
	Original string // its first name, by which the stream remembers it
	Tags     string // as IsFee accepts them, or "" for the remembered ones
	Default  int64  // for a report without a fee
}

// A feeMapping is a feeEntry.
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
		p.Doubts.add("senders whose fees have a new mapping", fmt.Sprintf("%s of %s is %s from now on, and stored "+
			"fills keep %s; to change those too, use a new stream", f.Name, sender, tags, own))
	}
	f.terms[sender] = parseFees(tags)
	return f.terms[sender], nil
}

func (p *Mapper) putFees(rec []byte, m *Message, r *Report) error {
	isFee := func(f field) bool { return f.tag == commissionTag || f.tag == miscFeeAmtTag }
	if p.unmappedFee != "" && len(p.fees) == 0 && r.Kind == shapes.Execute && slices.ContainsFunc(m.fields, isFee) {
		p.Doubts.add("fills whose fees are not stored", "import the logs with --again, and "+
			advice("", "map "+p.unmappedFee+"=12+137"))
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
		p.Doubts.add("computed fees that are rounded", fmt.Sprintf("%s is stored as %s; --round accepts that, or a new "+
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

// leaveOutFee names a fee that does not count. The stream remembers its symbol and day, so that positions can warn too.
func (p *Mapper) leaveOutFee(rec []byte, m *Message, r *Report, reason string) error {
	isTrade := r.Kind == shapes.Execute || r.Leg || r.Summary || m.char(execType) == 'B'
	if !isTrade || r.TradeFlags&shapes.FlagBust != 0 {
		return nil
	}
	p.Doubts.addFor("fees that are left out", reason,
		fmt.Sprintf("that of %q %s; book them separately", m.value(execID), reason))
	name := p.symbolOf(uint64(p.get(rec, &p.sym)))
	if err := p.memory.add(unconvertedEntry, name, ""); err != nil {
		return err
	}
	return p.memory.add(unconvertedEntry, name, fmt.Sprint(p.get(rec, &p.day)))
}

// find returns the fees of a term among some fields. Each entry of a group is one.
func (t feeTerm) find(m *Message, fields []field) (fees []statedFee) {
	index := func(within []field, tag int32) int {
		return slices.IndexFunc(within, func(f field) bool { return f.tag == tag })
	}
	for i, f := range fields {
		if f.tag != t.tag || f.end == f.start {
			continue
		}
		entry := fields[i+1:]
		if next := index(entry, t.tag); next >= 0 {
			entry = entry[:next]
		}
		if t.tag == commissionTag { // it is in no group, so its type may precede it
			entry = slices.Concat(entry, fields[:i])
		}
		value := func(tag int32) string {
			if at := index(entry, tag); at >= 0 {
				return string(m.text(entry[at].extent))
			}
			return ""
		}
		fee := statedFee{amount: strings.TrimSpace(string(m.text(f.extent))), basis: absoluteFee}
		switch t.tag {
		case commissionTag:
			fee.basis, fee.currency = commTypes[value(commTypeTag)], value(commCurrencyTag)
		case miscFeeAmtTag:
			fee.basis, fee.currency = miscFeeBases[value(miscFeeBasisTag)], value(miscFeeCurrTag)
		}
		isRepeatedTag := t.tag != miscFeeAmtTag && slices.Contains(fees, fee)
		if !isRepeatedTag && (t.qualifier == 0 || value(t.qualifier) == t.wanted) {
			fees = append(fees, fee)
		}
	}
	return fees
}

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

// feesOf returns a hash of those fees of a record that count, or 0 if it has none.
func (l *Layout) feesOf(rec []byte) uint32 {
	if l.kindOf(rec) == shapes.Memo && l.get(rec, &l.flags)&(shapes.FlagReplay|fixrecord.Charged) == 0 {
		return 0
	}
	var hash uint64
	for i := range l.feeFields {
		hash = (hash ^ hash>>29 ^ uint64(l.get(rec, &l.feeFields[i]))) * spread
	}
	return uint32(hash>>32 | min(hash, 1))
}

// keepsFee reports whether a repeat is stored as a memo, because it has the fee that its execution has lacked.
func (h *History) keepsFee(d *tradingDay, rec []byte, r *Report, hashed *hashes, known *execution) bool {
	fees := h.feesOf(rec)
	if !r.charged || fees == known.fees || r.Status {
		return false
	}
	if known.fees != 0 || !r.sharesID || !h.holdsCopies() {
		h.doubts.add("repeats with another fee than their stored report", fmt.Sprintf("that of %q is left out; if it "+
			"is right, book the difference separately, or use a new stream", idOf(&h.exec, rec)))
		return false
	}
	if h.isFill(rec) {
		t := h.tradeOf(rec, hashed, known)
		fill := h.find(d, byExec, t, 0, t.sharesChannel)
		if fill == nil {
			return false
		}
		r.Copy = &Copy{of: string(d.trades.id(fill)), flags: shapes.FlagReplay | fixrecord.Confirms | fixrecord.Charged}
		r.Copy.Apply(h.Layout, rec)
	} else if r.Flags&fixrecord.Charged == 0 {
		if r.Flags&shapes.FlagCorrect != 0 {
			h.doubts.add("corrections whose fee is not stored", "import the logs into a new stream")
		}
		return false
	}
	known.fees, d.changed = fees, true
	return true
}

// addStoredFee is addStored for a memo of keepsFee, which is no execution of its own. It reports whether rec is one.
func (h *History) addStoredFee(d *tradingDay, rec []byte, e *execution) bool {
	if h.get(rec, &h.flags)&fixrecord.Charged == 0 || h.kindOf(rec) != shapes.Memo {
		return false
	}
	var best *execution
	for _, i := range d.executions.candidates(e) {
		known := d.executions.at(i)
		isBetter := best == nil || (known.ts == e.ts && best.ts != e.ts)
		if known.values == e.values && known.fees == 0 && isBetter {
			best = known
		}
	}
	if best != nil {
		best.fees = e.fees
	}
	return best != nil || h.isCopy(rec)
}
