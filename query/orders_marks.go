package query

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file keeps the marks of the records of open orders. A closed order stays closed until a record names its ID, or
// amends one of its fills.

// markSearch returns a search of the run's records. ok is false if the run does not read them all as they are.
func (r *orderRun) markSearch(name string) (s markSearch, ok bool) {
	s.links, ok = r.links()
	rules := r.Rules
	rules.Days, rules.Suspects = nil, nil
	rules.HasOpening, rules.IsOpeningWhole = false, false // an opening only hides closed orders
	s.rules = fmt.Sprintln(name, r.scope, r.q.nulls, r.own.amends, r.fills != nil && r.fills.amends)
	state := fmt.Sprintln(rules, r.own.wordRules())
	s.words = r.own.statusWords()
	if r.fills != nil {
		state, s.words = state+r.fills.wordRules(), append(s.words, r.fills.symbolWords()...)
	}
	s.state = func() (string, error) { return state, nil }
	s.bases = r.bases()
	// Other openings may leave a record of a dropped order behind, which then looks like an order of its own.
	hasWholeOrders := r.IsOpeningWhole || (r.fills == nil && r.keepsStored())
	s.survivesDrops = hasWholeOrders && r.hasAllRecords()
	if history := r.q.env.History; history != nil { // a drop may take further records of an order that has lost some
		if unsure := history.run.opening.unsurePlaces(); len(unsure) > 0 {
			s.changed = func(*savedMarks) ([]recordPlace, error) { return unsure, nil }
		}
	}
	endsEarly := r.o.Until != nil || r.q.env.pins != nil || (r.o.To != nil && *r.o.To < r.q.v.End())
	return s, ok && !endsEarly
}

// bases returns what stands for the dropped records of each snapshot, in the order of the run's links.
func (r *orderRun) bases() (all []markedBase) {
	for i, v := range r.q.snapshots() {
		all = append(all, cmp.Or(r.opening.part(orders.Origin{Stream: i}), r.q.env.History.part(v)).marked())
	}
	for i := 0; r.fills != nil && i < len(r.fills.q.snapshots()); i++ {
		all = append(all, r.opening.part(orders.Origin{Stream: i, IsFill: true}).marked())
	}
	return all
}

// wordRules describes what the stored sides, kinds and terms mean, which a dictionary may change.
func (s *orderSource) wordRules() string {
	return fmt.Sprint(s.side.Values, s.kind.Values, s.tif.Values, s.orderType.Values)
}

// statusWords describes what each stored status means.
func (s *orderSource) statusWords() (words []uint32) {
	if s.states != nil {
		for _, value := range s.states.status.Values {
			words = append(words, crc32.ChecksumIEEE(fmt.Append(nil, value)))
		}
	}
	return words
}

// symbolWords describes how each key of the fills translates to one of the orders.
func (s *orderSource) symbolWords() (words []uint32) {
	for _, column := range s.run.names[orders.OrderIDs].Scope {
		from, to := s.members[column].Name, s.run.own.members[column]
		if from == "" || s.texts[column] != nil || !hasStrings(s.strings, from) {
			continue
		}
		codes := make([]int64, 1+s.strings.Len(from))
		fillSeqs(codes, 0, nil)
		rows := &Rows{vals: slices.Repeat([][]int64{codes}, len(s.fields)), n: len(codes)}
		for code, translated := range s.recoded(rows, s.places[column], to) {
			words = append(words, uint32(hashOfID([]uint64{uint64(column), uint64(code), translated})))
		}
	}
	return words
}

// openSearch returns the search for open orders. whole, which may be nil, is a finished replay of all records.
func (r *orderRun) openSearch(ctx context.Context, whole *orderRun) (s markSearch, ok bool) {
	mayDoubtAny := r.isDoubted != nil && !r.q.env.ChecksFills // a named query doubts only what an amendment names
	if !r.o.Open || r.o.Events != nil || mayDoubtAny || !r.hasAllRecords() || !r.q.mayHaveMarks(ctx) {
		return s, false
	}
	s, ok = r.markSearch("open")
	if common := s.state; r.IsReports {
		s.state = func() (string, error) {
			state, _ := common() // it cannot fail
			sessions, err := r.sessionRules(ctx)
			return state + sessions, err
		}
	}
	s.mayBegin = whole != nil
	s.isFiltered = r.matches == nil && (len(r.leads) > 0 || r.isPrefiltered)
	s.changed = func(old *savedMarks) ([]recordPlace, error) {
		if r.IsReports && len(placesOf(old.marks, markUnordered)) == 0 && r.goesBackInTime(ctx, old.ends()) {
			return nil, errUnmarked
		}
		known := picksOf(len(old.prefixes), placesOf(old.marks, markAmended))
		changed := slices.DeleteFunc(r.amendedPlaces(), known.has)
		found := picksOf(len(old.prefixes), placesOf(old.marks, markFound))
		return append(changed, slices.DeleteFunc(r.opening.unsurePlaces(), found.has)...), nil
	}
	s.find = func(among picks, kept []mark) ([]mark, error) {
		if among == nil && whole != nil {
			return r.markOpen(ctx, s.links, whole, whole.among, nil)
		}
		all := *r
		all.tests, all.matches, all.alternatives, all.isDoubted = nil, nil, nil, nil
		all.own = r.own.fork(&all)
		all.own.q = r.upToEnd(r.q)
		all.isUnordered = len(placesOf(kept, markUnordered)) > 0
		var f *orderRun
		var err error
		if among != nil {
			f, err = all.replayPicked(ctx, among)
		} else if f, err = all.replayKeptOrAll(ctx); err == nil {
			among = f.among
		}
		if err != nil {
			return nil, err
		}
		defer f.mem.Reset()
		return r.markOpen(ctx, s.links, f, among, kept)
	}
	return s, ok
}

// markOpen adds the marks of f, a replay of some records, to those that are kept. It marks the records of the orders
// that may be open, and of those with an amended fill, which may open again if the amendment goes to another fill.
func (r *orderRun) markOpen(ctx context.Context, l links, f *orderRun, among picks, kept []mark) ([]mark, error) {
	if matched, strays := f.table.FillCounts(); matched == 0 && strays > 0 { // the list must tell that
		return nil, errUnmarked
	}
	amended := slices.DeleteFunc(r.amendedPlaces(), func(at recordPlace) bool { return !among.has(at) })
	seeds, n := slices.Clone(amended), len(l.snapshots())
	for first := range f.table.OpenFirsts {
		seeds = append(seeds, recordAt(first))
	}
	if len(seeds) > l.few()/2 {
		return nil, errTooManyLinked
	}
	isOfFills := func(at recordPlace) bool { return at.stream >= len(r.q.snapshots()) }
	if r.fills != nil && among != nil { // a fill may still be needed for its other order
		found := placesOf(kept, markFound)
		among = among.or(picksOf(n, found))
		seeds = append(seeds, slices.DeleteFunc(found, isOfFills)...)
		kept = slices.DeleteFunc(kept, func(m mark) bool {
			return m.kind == markFound || slices.Contains(amended, m.at)
		})
	}
	linked, err := l.among(among).to(ctx, picksOf(n, seeds), l.few())
	if f.isUnordered && len(placesOf(kept, markUnordered)) == 0 {
		kept = append(kept, mark{kind: markUnordered})
	}
	return slices.Concat(kept, marksOf(linked.places(), markFound), marksOf(amended, markAmended)), err
}

// amendedPlaces returns the fills that have a bust or a correction, and the amendments that were reported to the
// caller. It numbers the snapshots as the links of the run do.
func (r *orderRun) amendedPlaces() []recordPlace {
	places := slices.Clone(r.own.reported)
	for at := range r.own.amended {
		places = append(places, recordAt(at))
	}
	places = slices.DeleteFunc(places, func(at recordPlace) bool { return at.stream >= len(r.q.snapshots()) })
	if r.fills != nil {
		for at := range r.fills.amended {
			if at.Stream < len(r.fills.q.snapshots()) {
				places = append(places, recordPlace{len(r.q.snapshots()) + at.Stream, stream.Seq(at.Seq)})
			}
		}
	}
	return places
}

// sessionRules describes what closes FIX orders without naming them: the days of their sessions, and the amendments
// of fills that another session has copied.
func (r *orderRun) sessionRules(ctx context.Context) (string, error) {
	sessions, err := r.upToEnd(r.q).By(r.own.members[ofSource].Name).Run(ctx, Count())
	if err != nil {
		return "", err
	}
	var text []byte
	for i := range sessions.Len() {
		session, _ := sessions.At(i, 0).Int64()
		if err := r.learnDays(ctx, session); err != nil {
			return "", err
		}
		text = fmt.Appendln(text, session, r.Days[session].SecondTraded, r.Days[session].HasOnlyFills)
	}
	if len(r.own.amended) == 0 {
		return string(text), nil
	}
	hasCopies, err := r.hasCopiedFills(ctx)
	if hasCopies {
		var amendments []recordPlace
		for net := range maps.Values(r.own.amended) {
			amendments = append(amendments, recordAt(net.Place))
		}
		text = fmt.Appendln(text, picksOf(len(r.q.snapshots())+len(r.q.env.Others), amendments))
	}
	return string(text), err
}

// hasCopiedFills reports whether some execution repeats a fill of another session.
func (r *orderRun) hasCopiedFills(ctx context.Context) (bool, error) {
	isReplay, err := ParseWhere(r.q.s, fmt.Sprintf("%s & %d != 0", r.q.role("flags").Name, shapes.FlagReplay))
	if err != nil {
		return false, err
	}
	return r.hasRecord(ctx, And(oneOf(r.q.codes(roles.Kind), uint8(shapes.Memo)), isReplay))
}

// goesBackInTime reports whether a report from some ends on is much older than those before it, as in the log of an
// earlier day. A replay of all reports then goes by time, which changes the order of its rows.
func (r *orderRun) goesBackInTime(ctx context.Context, ends []stream.Seq) bool {
	const slack = 1024 // records; a replay forgets only older orders
	for i, v := range r.q.snapshots() {
		var before int64
		if ends[i] <= v.Oldest()+slack {
			continue
		}
		if From(v).Where(Ge("seq", ends[i]-slack)).firstTime(ctx, &before) != nil {
			return true
		}
		isOlder, err := From(v).Where(And(Ge("seq", ends[i]), Lt("ts", before))).selectsAny(ctx)
		if isOlder || err != nil {
			return true
		}
	}
	return false
}

// replayMarked returns a finished run that has all open orders, or nil if there are no marks of those.
func (r *orderRun) replayMarked(ctx context.Context) *orderRun {
	s, ok := r.openSearch(ctx, nil)
	if !ok {
		return nil
	}
	marks, ok := r.q.marks(ctx, s)
	if !ok {
		return nil
	}
	marked := *r
	marked.isUnordered = len(placesOf(marks, markUnordered)) > 0
	f, err := marked.replayPicked(ctx, picksOf(len(s.snapshots()), placesOf(marks, markFound)))
	if err != nil {
		return nil
	}
	f.table.ForgetStrays()
	return f
}

// beginOpenMarks keeps the marks of a finished replay of all records, unless a filter has left some of those out.
func (r *orderRun) beginOpenMarks(ctx context.Context, whole *orderRun) {
	if r.matches != nil || r.isPrefiltered {
		return
	}
	if s, ok := r.openSearch(ctx, whole); ok {
		r.q.marks(ctx, s)
	}
}
