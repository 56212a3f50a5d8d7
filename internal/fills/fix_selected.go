package fills

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// This file finds the stored doubts of FIX imports that concern some selected fills.

// StoredDoubts returns those doubts for what lists net fills or orders, and adds nothing up. It leaves out the causes
// that do not matter to the result.
func (s *Stream) StoredDoubts(ctx context.Context, selected query.Pred, harmless ...string) ([]Doubt, error) {
	if s.Form != roles.Executions {
		return nil, nil
	}
	where, err := s.Filter(selected)
	if err != nil {
		return nil, err
	}
	memos := s.partOf(where, s.Field(roles.Symbol), s.present("account"), s.present("day"))
	return s.storedDoubts(ctx, selected, memos, harmless...)
}

// storedDoubts is StoredDoubts with the condition for the memos that may stand for a selected fill. That of the fills
// leaves out every memo.
func (s *Stream) storedDoubts(ctx context.Context, selected, memos query.Pred, harmless ...string) ([]Doubt, error) {
	if s.Form != roles.Executions || s.Mode == query.IgnoreAmendments {
		return nil, nil
	}
	names, err := s.Strings()
	if err != nil {
		return nil, err
	}
	m := s.ReadFIXMemory(names)
	doubts, err := s.doubtsOfMarks(ctx, m, selected, memos, harmless)
	if err != nil {
		return nil, err
	}
	for _, d := range m.Doubts {
		if d.Cause == fixrecord.CauseUnmapped || slices.Contains(harmless, d.Cause) {
			continue
		}
		found, err := s.doubtsOfEntry(ctx, m, d, selected)
		if err != nil {
			return nil, err
		}
		doubts = append(doubts, found...)
	}
	return doubts, nil
}

func (s *Stream) doubtsOfMarks(ctx context.Context, m *FIXMemory, selected, memos query.Pred,
	harmless []string) (doubts []Doubt, _ error) {
	marked, err := s.MarkedDoubts(ctx, m)
	if err != nil {
		return nil, err
	}
	for _, d := range marked {
		isHarmlessPrice := d.IsOfPrice && slices.Contains(harmless, fixrecord.CausePrices)
		isHarmlessSpread := d.HasLegs && slices.Contains(harmless, fixrecord.CauseLegs)
		if isHarmlessPrice || isHarmlessSpread {
			continue
		}
		q := s.inRange(query.And(d.Records, memos))
		if d.IsNet {
			q = s.Amended(s.inRange(query.And(d.Records, selected)))
		}
		found, err := s.doubtEach(ctx, q, func(seq stream.Seq) string { return fmt.Sprintf(d.Reason, seq) })
		if err != nil {
			return nil, err
		}
		for _, one := range found {
			one.AnySymbol = one.AnySymbol || d.HasLegs
			doubts = append(doubts, one)
		}
	}
	return doubts, nil
}

func (s *Stream) doubtsOfEntry(ctx context.Context, m *FIXMemory, d StoredDoubt, selected query.Pred) (
	doubts []Doubt, _ error) {
	codes, err := s.SymbolsOf(ctx, m, d)
	if err != nil {
		return nil, err
	}
	first, last := s.TimesOf(d)
	for _, code := range codes {
		concerned := query.And(selected, query.Between("ts", first, last))
		if code != AnyCode {
			concerned = query.And(concerned, query.Eq(s.Field(roles.Symbol), code))
		}
		isSelected, err := s.Exists(ctx, concerned)
		if err != nil {
			return nil, err
		}
		if isSelected {
			doubts = append(doubts, Doubt{Cause: d.Reason(), Symbol: code, AnySymbol: code == AnyCode, From: first, To: last})
		}
	}
	return doubts, nil
}
