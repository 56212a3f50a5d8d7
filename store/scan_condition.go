package store

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A scan parses its condition again only when the condition's meaning may have changed. Parsing it for every page would
// be too slow: a condition can list 100,000 values, and a scan with Follow can wake for every record.

// bind compiles the scan's Where condition into s.filter for the snapshots in v, unless s.filter is still valid.
func (s *scanner) bind(ctx context.Context, v *report.View) error {
	needed, err := s.needsBinding(ctx, v)
	if err != nil || !needed {
		return err
	}
	r := s.request
	s.bound = s.bound[:0]
	for _, snap := range v.Snapshots {
		s.bound = append(s.bound, openingOf(snap.Position(snap.End())))
	}
	s.meanings = v.Snapshots[0].Versions().Meanings()
	if r.onMeanings != nil {
		r.onMeanings(s.meanings)
	}
	s.undecided = r.Follow && r.Where != "" && beforeFirstRecord(v)
	c := report.Condition{Where: r.Where, Since: r.Since, Until: r.Until, AllowUnknown: r.Follow,
		Versions: v.Snapshots[0].Versions()}
	var onUnknown func(report.Event)
	if r.AllowUnknown && !r.Follow {
		c.AllowUnknown = !slices.ContainsFunc(v.Snapshots, func(snap *stream.Snapshot) bool { return snap.End() > 0 })
		onUnknown = func(e report.Event) { s.note(e.Kind, e.Note) }
	}
	s.filter, s.outdated, err = c.BindNoting(ctx, v.Snapshots[0].Schema(), s.loader(), onUnknown)
	return err
}

func (s *scanner) needsBinding(ctx context.Context, v *report.View) (bool, error) {
	if s.filter == nil || s.reopened(v) || s.undecided && !beforeFirstRecord(v) {
		return true, nil
	}
	if s.meanings.Newest(v.Snapshots[0].Versions().Meanings()) != s.meanings {
		return true, nil
	}
	if s.outdated == nil {
		return false, nil
	}
	outdated, err := s.outdated(ctx)
	if err != nil {
		return false, fmt.Errorf("%w: %w", report.ErrDictionary, err)
	}
	return outdated, nil
}

// reopened reports whether a writer has restarted since Where was compiled. If so, dictionary codes may have changed.
func (s *scanner) reopened(v *report.View) bool {
	same := func(o opening, snap *stream.Snapshot) bool { return o == openingOf(snap.Position(snap.End())) }
	return s.request.Where != "" && !slices.EqualFunc(s.bound, v.Snapshots, same)
}

// beforeFirstRecord reports whether the newest schema version has no record yet. Until then, it may be unknown whether
// a field holds numbers or dictionary strings, so a condition such as side == "sell" may have to be compiled again.
func beforeFirstRecord(v *report.View) bool {
	return !slices.ContainsFunc(v.Snapshots, func(snap *stream.Snapshot) bool {
		return snap.End() > max(origin(snap), stream.Seq(snap.Versions().Newest().From))
	})
}

// loader returns the cheapest function that loads the source's dictionary.
func (s *scanner) loader() func(context.Context) (*dictionary.Dictionary, error) {
	if source, ok := s.source.(OnDemandSource); ok {
		return source.DictionaryOnDemand
	}
	return s.source.Dictionary
}
