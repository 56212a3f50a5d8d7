package fills

import (
	"context"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// Aggregates are a parsed list of aggregates, with the condition on their rows and the keys of their groups.
type Aggregates struct {
	List   []query.Agg
	Having query.GroupFilter
	Keys   []string
}

// A Summing is how some aggregates read a stream. Unlike a trading query, they take fills only for their amounts.
type Summing struct {
	Net
	Aggregates
	// Outline has what the aggregates read.
	Outline query.Outline
}

// Sum decides which records some aggregates take, or refuses a sum of records that may be no fills. It takes a plain
// table as stored.
func (s *Stream) Sum(ctx context.Context, sel Selection, a Aggregates) (*Summing, error) {
	c, err := s.choose(sel)
	if err != nil {
		return nil, err
	}
	m := &Summing{Stream: s, choice: c, Aggregates: a, Outline: query.OutlineOf(a.List, a.Having, a.Keys)}
	switch {
	case s.IsTable:
	case s.Form == roles.Reports && m.readsTrades():
		err = m.findRepeats(ctx)
	case s.Form == roles.States && m.addsQuantities() && !m.tellsStatesApart():
		err = m.checkStates(ctx)
	case s.KnowsFillKinds() && m.readsAmounts() && !m.reads(s.Field(roles.Kind)):
		m.IsFill = s.HasFillKind()
		m.only, err = m.IsFill, m.checkUnknownKinds(ctx)
	case s.Form == roles.Events && m.NeedsFills() && !m.reads(s.Field(roles.Kind)):
		err = m.takeEvents(ctx, Trades)
		m.only = m.IsFill
	}
	return m, err
}

// NeedsFills reports whether the aggregates take the prices or quantities of a stream that shows signs of trading.
func (m *Summing) NeedsFills() bool { return !m.IsTable && m.readsTrades() && !m.HasOnlyAmounts() }

// NeedsSymbol reports whether a result would be wrong if it had the prices of several symbols. The mean of a list of
// prices has a meaning outside trading too.
func (m *Summing) NeedsSymbol() bool {
	isVWAP := func(c query.Call) bool { return c.Weight != "" }
	return m.ReadsPrices() && (!m.HasOnlyAmounts() || slices.ContainsFunc(m.Outline.Calls, isVWAP))
}

// reads reports whether the filter, a key or an aggregate names one of some fields.
func (m *Summing) reads(fields ...string) bool {
	return m.choice.names(fields...) || containsAny(m.Keys, fields...) || containsAny(m.Outline.Fields, fields...)
}

func (m *Summing) readsTrades() bool {
	return containsAny(m.Outline.Fields, m.Field(roles.Price), m.Field(roles.Quantity))
}

// readsAmounts reports whether an aggregate takes a price, a quantity, or another number that may be money.
func (m *Summing) readsAmounts() bool {
	isAmount := func(name string) bool {
		f, ok := m.Schema.Member(name)
		return ok && !f.IsTime() && (f.Scale > 0 || f.Kind == schema.I64)
	}
	return m.readsTrades() || slices.ContainsFunc(m.Outline.Calls, func(c query.Call) bool {
		return slices.ContainsFunc(c.Fields, isAmount)
	})
}

func (m *Summing) isSumOfQuantity(c query.Call) bool {
	return c.IsSum && slices.Contains(c.Fields, m.Field(roles.Quantity))
}

func (m *Summing) addsQuantities() bool {
	return slices.ContainsFunc(m.Outline.Calls, m.isSumOfQuantity)
}

// tellsStatesApart reports whether the request asks about some states on purpose.
func (m *Summing) tellsStatesApart() bool {
	return containsAny(m.Keys, m.Selectors...) || containsAny(m.Outline.Fields, m.Selectors...) ||
		m.choice.lists(m.Selectors...)
}

// ReadsPrices reports whether an aggregate gives a typical or an extreme price, which is of one symbol.
func (m *Summing) ReadsPrices() bool {
	isPrice := func(name string) bool { return name == m.Field(roles.Price) || roles.Of(name) == roles.Price }
	return !m.IsTable && slices.ContainsFunc(m.Outline.Calls, func(c query.Call) bool { return isPrice(c.Typical) })
}

// WeighAbsolutely makes each VWAP weigh by the absolute quantity, so that purchases and sales do not cancel each other.
func (m *Summing) WeighAbsolutely(ctx context.Context, selected query.Pred) error {
	if m.IsTable {
		return nil
	}
	var signed []string
	for _, c := range m.Outline.Calls {
		isSigned, err := m.HasSigns(ctx, selected, c.Weight)
		if err != nil {
			return err
		}
		if isSigned {
			signed = append(signed, c.Weight)
		}
	}
	if signed != nil {
		m.List, m.Having = query.WithAbsoluteWeights(m.List, m.Having, signed)
		m.Outline = query.OutlineOf(m.List, m.Having, m.Keys)
	}
	return nil
}

// WeighsOut reports whether the absent prices in a field change no aggregate, because each has the weight 0. A query
// without nulls is three times as fast.
func (m *Summing) WeighsOut(field string) bool {
	if m.Form != roles.Reports || field != m.Field(roles.Price) || slices.Contains(m.Keys, field) {
		return false
	}
	return !slices.ContainsFunc(m.Outline.Calls, func(c query.Call) bool {
		isWeighed := c.Typical == field && c.Weight == m.Field(roles.Quantity)
		return slices.Contains(c.Fields, field) && !isWeighed
	})
}

// TakeNet applies the busts, corrections and repeats to q, unless the aggregates are about those records themselves.
func (m *Summing) TakeNet(ctx context.Context, q *query.Query, log *Log) error {
	if m.edits != nil {
		q.Amend(log.AmendmentOptions)
		return nil
	}
	if slices.Contains(m.Keys, "flags") || m.Outline.TestsAmendments {
		return nil
	}
	return m.AmendRecords(ctx, q, m.choice.Selection, log)
}

// OncePerTrade makes the aggregates of q count a trade once that is reported to both parties, if they ask for a volume
// or a VWAP. What is a party's own, such as a fee, needs both records.
func (m *Summing) OncePerTrade(ctx context.Context, q *query.Query, isJoined bool) (*query.Query, error) {
	namesTrades := m.Has(roles.Trade) || m.Form == roles.Executions
	if m.IsTable || m.Mode == query.IgnoreAmendments || !m.addsQuantities() || !namesTrades {
		return q, nil
	}
	ofTrade, ofParty, err := m.divideCalls(ctx)
	if err != nil || ofTrade == "" {
		return q, err
	}
	if ofParty == "" && !isJoined {
		once, _, err := q.OncePerTrade(ctx)
		return once, err
	}
	memory := m.Memory.Step()
	defer memory.Reset()
	_, pairs, err := m.inRange(m.choice.Records).Within(memory).By(m.Keys...).OncePerTrade(ctx)
	switch {
	case err != nil || pairs == 0:
		return q, err
	case ofParty == "":
		return nil, refuse("trades are reported to both parties, so %s would count them twice beside a join; select "+
			"one side with --where, or add the side to --by", ofTrade)
	}
	return nil, refuse("trades are reported to both parties, so they count once in %s and twice in %s; use two "+
		"queries, or add the side to --by", ofTrade, ofParty)
}

// divideCalls returns an aggregate that adds up the sizes of trades, and one that takes a value of one party. Either
// may be "".
func (m *Summing) divideCalls(ctx context.Context) (ofTrade, ofParty string, _ error) {
	shared := []string{"venue"}
	for _, role := range []string{roles.Price, roles.Quantity, roles.Symbol, roles.Trade, roles.Kind} {
		shared = append(shared, m.Field(role))
	}
	isOwn := func(field string) bool { return m.hasField(field) && !slices.Contains(shared, field) }
	isSigned, err := m.HasSigns(ctx, m.choice.Records, m.Field(roles.Quantity))
	for _, c := range m.Outline.Calls {
		isSum := m.isSumOfQuantity(c)
		isNet := isSum && isSigned && !c.IsAbsolute
		if isNet || slices.ContainsFunc(c.Fields, isOwn) {
			ofParty = c.Text
		} else if isSum {
			ofTrade = c.Text
		}
	}
	return ofTrade, ofParty, err
}

// Doubts returns the doubts that concern the result. Call it after the query has run.
func (m *Summing) Doubts(ctx context.Context, selected query.Pred, log *Log) ([]Doubt, error) {
	isOfRecords := containsAny(m.Keys, "seq", "flags", m.Field(roles.Kind), m.Field(roles.Exec))
	if m.IsTable || !m.readsTrades() || isOfRecords {
		return log.Take(), nil
	}
	readsPrice := slices.Contains(m.Outline.Fields, m.Field(roles.Price))
	return m.doubts(ctx, selected, selected, log, readsPrice)
}
