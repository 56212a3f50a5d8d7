package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/stream"
)

// Fills with equal times count as they are stored, unless they come from a statement that lists the newest first. Only
// the times around them show that. So a timeline reads the times of all stored fills, whatever the query selects, and
// judges each day by itself. Neither a filter, nor later days, nor the retention of earlier ones changes the verdict.
//
//	stored times                             fills in reverse
//	Mon 11:00 11:00 10:00 09:00              all: the day runs backwards
//	Tue 09:00 10:00 10:00, Mon 09:00 10:00   none: two files, each oldest first
//	Mon 09:00 10:00 10:00 09:30 11:00        none: one fill is late
//	Wed Wed, Tue Tue                         all, unless an imported file ends between the days
//	Mon, Tue, Wed Wed, Mon                   none: the last fill is late, because Monday has been passed
//	Mon Mon, Wed Wed, Tue Tue                none: the days ran forward, so Tuesday's file is late

// A timeline has the ranges of each snapshot that are stored newest first.
type timeline struct {
	fills   []*Query // the stored fills of each snapshot
	fields  []string // ts, and flags if some records are amendments
	symbol  string   // its field, or ""
	mem     *Budget
	minute  int64 // in the stream's unit
	courses []course
}

// A course is how time runs in one snapshot.
type course struct {
	fileEnds []stream.Seq // ascending
	days     []storedDay
	falling  []stretch // ascending
}

// A stretch is a range of records that is stored newest first.
type stretch struct {
	from, to stream.Seq
	certain  bool // even if its day mostly runs forward
}

// A storedDay has consecutive fills of one day in UTC and of one file, or stands for dropped records.
type storedDay struct {
	day        int64
	from, to   stream.Seq
	fills      int
	steps      int // changes of the time
	balance    int // steps forward minus steps back
	falls      bool
	beginsFile bool
}

// isFlat reports whether all fills have one time, as in a statement that has only dates.
func (d *storedDay) isFlat() bool { return d.steps == 0 }
func (d *storedDay) rises() bool  { return d.steps > 0 && !d.falls }

const (
	// Late records rarely make so many consecutive steps back, or so many of more than a minute.
	certainSteps, certainLongSteps = 8, 2
	// After so many steps forward, earlier steps back no longer make a late record suspect.
	recentSteps = 3
	// neighborDays is how many stored days on each side the verdict on a flat day depends on, at most.
	neighborDays = 3
	// witnessDays is how far a flat day looks in other partitions, if its own shows nothing.
	witnessDays = 7
	dayMinutes  = 24 * 60
)

func (q *Query) newTimeline(skipAmendments bool) *timeline {
	t := &timeline{fields: []string{"ts"}, mem: q.budget, minute: 60 * q.s.Unit().PerSecond(),
		courses: make([]course, len(q.snapshots()))}
	if skipAmendments { // many have the time of their trade
		t.fields = append(t.fields, "flags")
	}
	for _, v := range q.snapshots() {
		t.fills = append(t.fills, From(v).Workers(q.workers).withNames(q.env.Names).trades())
	}
	return t
}

func (t *timeline) dayOf(ts int64) int64 {
	length := dayMinutes * t.minute
	if ts%length < 0 {
		return ts/length - 1
	}
	return ts / length
}

// neverFalls reports whether the headers of the segments show that no fill from a time on is stored newest first.
func (t *timeline) neverFalls(earliest int64) bool {
	for _, q := range t.fills {
		sorted, err := TimesSorted(q.v) // an error may concern records that the query does not need
		hasInnerGap := q.v.GoneUntil(q.v.Oldest()) != math.MinInt64
		if err != nil || !sorted || hasInnerGap || q.v.GoneUntil(0) > earliest {
			return false
		}
	}
	return true
}

// judge finds the stretches that have fills between two times. fileEnds may be nil.
func (t *timeline) judge(ctx context.Context, earliest, latest int64, fileEnds func(snapshot int) []stream.Seq) error {
	if t.neverFalls(earliest) {
		return nil
	}
	for i := 0; i < len(t.courses) && fileEnds != nil; i++ {
		t.courses[i].fileEnds = slices.Sorted(slices.Values(fileEnds(i)))
	}
	if err := t.readAll(ctx, earliest, latest); err != nil {
		return err
	}
	if len(t.courses) > 1 && t.hasOpenDay() {
		margin := (witnessDays + 1) * dayMinutes * t.minute
		earliest = max(earliest, math.MinInt64+margin) - margin
		latest = min(latest, math.MaxInt64-margin) + margin
		if err := t.readAll(ctx, earliest, latest); err != nil {
			return err
		}
		t.askOtherPartitions()
	}
	for i := range t.courses {
		if err := t.courses[i].addFlatDays(t.mem); err != nil {
			return err
		}
		if err := t.spareGroupedFiles(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

// readAll reads the days that have records between two times, and the neighbors that they depend on.
func (t *timeline) readAll(ctx context.Context, earliest, latest int64) error {
	for i, q := range t.fills {
		c := &t.courses[i]
		c.days, c.falling = c.days[:0], c.falling[:0]
		first, found, err := firstSeq(ctx, From(q.v).Where(Between("ts", earliest, latest)))
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		last, _, err := firstSeq(ctx, From(q.v).Where(Between("ts", earliest, latest)).Reverse())
		if err != nil {
			return err
		}
		before, after := *q, *q
		from, err := t.reach(ctx, before.Where(Le("seq", first)).Reverse(), 0)
		if err != nil {
			return err
		}
		to, err := t.reach(ctx, after.Where(Ge("seq", last)), q.v.End())
		if err != nil {
			return err
		}
		reader := dayReader{timeline: t, course: c}
		if err := reader.read(ctx, *q, from, to); err != nil {
			return err
		}
		c.judgeFlatDays()
	}
	return nil
}

func firstSeq(ctx context.Context, q *Query) (seq stream.Seq, found bool, err error) {
	err = q.Limit(1).eachRows(ctx, []string{"ts"}, func(r *Rows) error {
		seq, found = r.Seq(0), true
		return nil
	})
	return seq, found, err
}

func (t *timeline) isAmendment(r *Rows, i int) bool {
	return len(t.fields) > 1 && r.vals[1][i]&amendmentBits != 0
}

// reach walks away from the days in question, and returns the first fill that cannot matter to them, or else end.
// Nothing beyond a day with several times does.
func (t *timeline) reach(ctx context.Context, q *Query, end stream.Seq) (stream.Seq, error) {
	var last int64
	days, hasSteps := 0, false
	for r, err := range q.storedRows(ctx, t.fields...) {
		if err != nil {
			return 0, err
		}
		for i, ts := range r.Bits(0) {
			switch {
			case t.isAmendment(r, i):
				continue
			case days > 0 && t.dayOf(ts) == t.dayOf(last):
				hasSteps = hasSteps || ts != last
			case hasSteps, days > neighborDays:
				return r.Seq(i), nil
			default:
				days++
			}
			last = ts
		}
	}
	return end, nil
}

// A dayReader divides fills into days, and judges those that have several times.
type dayReader struct {
	*timeline
	*course
	today    storedDay  // it has no fills before the first one and after a gap
	midnight int64      // at its start
	fileEnd  stream.Seq // of its file
	last     int64
	tied     int // fills with the time last
	recent   int // the day's balance, but never below -recentSteps
	suspects int // the day's first stretch in falling

	// Of the fills since the last step forward.
	descent        stream.Seq
	back, longBack int
}

func (d *dayReader) read(ctx context.Context, q Query, from, to stream.Seq) error {
	var failed error
	q.Seqs(from, to).OnMissing(func(gap *stream.DroppedError) { failed = cmp.Or(failed, d.addGap(q.v, gap)) })
	err := q.withHistory().eachRows(ctx, d.fields, func(r *Rows) error {
		for i, ts := range r.Bits(0) {
			if d.isAmendment(r, i) {
				continue
			}
			if err := d.add(r.Seq(i), ts); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil || failed != nil {
		return cmp.Or(err, failed)
	}
	return d.endDay()
}

// nextFileEnd returns the first end of a file from a sequence number on.
func (c *course) nextFileEnd(from stream.Seq) stream.Seq {
	i, _ := slices.BinarySearch(c.fileEnds, from)
	if i == len(c.fileEnds) {
		return math.MaxUint64
	}
	return c.fileEnds[i]
}

// addGap lets the latest time of dropped records stand for them, so that their neighbors keep their verdict.
func (d *dayReader) addGap(v *stream.Snapshot, gap *stream.DroppedError) error {
	latest := v.GoneUntil(gap.From)
	withinToday := d.today.fills > 0 && d.dayOf(latest) == d.today.day
	if latest == math.MinInt64 || withinToday {
		return nil
	}
	if err := d.endDay(); err != nil {
		return err
	}
	return d.keep(storedDay{day: d.dayOf(latest), from: gap.From, to: gap.To})
}

func (d *dayReader) keep(day storedDay) (err error) {
	if n := len(d.days); n > 0 {
		day.beginsFile = d.nextFileEnd(d.days[n-1].to) <= day.from
	}
	if d.days, err = budget.Grow(d.mem, d.days, 1); err != nil {
		return err
	}
	d.days = append(d.days, day)
	return nil
}

func (d *dayReader) add(seq stream.Seq, ts int64) (err error) {
	today := &d.today
	isToday := uint64(ts-d.midnight) < uint64(dayMinutes*d.minute)
	switch {
	case today.fills == 0 || !isToday || seq >= d.fileEnd:
		err = d.endDay()
		*today = storedDay{day: d.dayOf(ts), from: seq}
		d.midnight, d.fileEnd = today.day*dayMinutes*d.minute, d.nextFileEnd(seq+1)
		d.descent, d.recent, d.suspects, d.tied = seq, 0, len(d.falling), 0
	case ts > d.last:
		if d.back > 0 {
			err = d.endDescent()
		}
		d.descent, d.tied = seq, 0
		d.recent++
		today.steps++
		today.balance++
	case ts < d.last:
		d.recent, d.tied = max(d.recent-1, -recentSteps), 0
		d.back++
		if d.last-ts > d.minute {
			d.longBack++
		}
		today.steps++
		today.balance--
	}
	d.last, today.to = ts, seq+1
	d.tied++
	today.fills++
	return err
}

// endDescent notes the fills since the last step forward, if they may be stored newest first.
func (d *dayReader) endDescent() (err error) {
	s := stretch{d.descent, d.today.to, d.back >= certainSteps || d.longBack >= certainLongSteps}
	isSuspect := d.back > 0 && (s.certain || d.recent < 0)
	d.back, d.longBack = 0, 0
	if !isSuspect {
		return nil
	}
	if d.falling, err = budget.Grow(d.mem, d.falling, 1); err != nil {
		return err
	}
	d.falling = append(d.falling, s)
	return nil
}

func (d *dayReader) endDay() error {
	today := d.today
	if today.fills == 0 {
		return nil
	}
	// One fill that is slightly older than several before it is late, and says nothing about those.
	hasOneLateFill := today.steps == 1 && d.longBack == 0 && d.tied == 1 && today.fills > 2
	today.falls = today.balance < 0 && !hasOneLateFill
	if err := d.endDescent(); err != nil {
		return err
	}
	if !today.falls {
		certain := slices.DeleteFunc(d.falling[d.suspects:], func(s stretch) bool { return !s.certain })
		d.falling = d.falling[:d.suspects+len(certain)]
	}
	d.today = storedDay{}
	return d.keep(today)
}

// stepsBack reports whether day i is followed by an earlier one that may be of the same statement.
func (c *course) stepsBack(i int) bool {
	if i < 0 || i+1 >= len(c.days) {
		return false
	}
	this, next := &c.days[i], &c.days[i+1]
	return next.day < this.day && !next.beginsFile && !this.rises() && !next.rises()
}

// listsNewestFirst is stepsBack, unless the earlier day only has late fills.
func (c *course) listsNewestFirst(i int) bool {
	if !c.stepsBack(i) {
		return false
	}
	this, next := &c.days[i], &c.days[i+1]
	if !this.isFlat() || !next.isFlat() || c.stepsBack(i-1) || c.stepsBack(i+1) {
		return true
	}
	if i == 0 || this.beginsFile {
		return true
	}
	previous := &c.days[i-1]
	if previous.isFlat() && c.stepsBack(i-2) { // another such statement
		return true
	}
	wasPassed := next.day <= previous.day
	ranForward := previous.fills > 0 && !previous.falls
	return !wasPassed && !ranForward
}

func (c *course) judgeFlatDays() {
	for i := range c.days {
		if c.days[i].isFlat() {
			c.days[i].falls = c.listsNewestFirst(i-1) || c.listsNewestFirst(i)
		}
	}
}

// isOpen reports whether the order of a day's fills matters, and its own partition does not show it.
func (d *storedDay) isOpen() bool { return d.isFlat() && !d.falls && d.fills > 1 }

func (t *timeline) hasOpenDay() bool {
	return slices.ContainsFunc(t.courses, func(c course) bool {
		return slices.ContainsFunc(c.days, func(d storedDay) bool { return d.isOpen() })
	})
}

// askOtherPartitions judges the open days by the others of the set, over which a statement is spread. Later days count
// only if the earlier ones show nothing.
func (t *timeline) askOtherPartitions() {
	votes := map[int64]int{} // by day: below 0 for newest first
	for _, c := range t.courses {
		for _, d := range c.days {
			if d.falls {
				votes[d.day]--
			} else if d.rises() {
				votes[d.day]++
			}
		}
	}
	for _, c := range t.courses {
		for i := range c.days {
			d := &c.days[i]
			earlier, later := votes[d.day], 0
			for n := range int64(witnessDays) {
				earlier += votes[d.day-1-n]
				later += votes[d.day+1+n]
			}
			if d.isOpen() {
				d.falls = cmp.Or(votes[d.day], earlier, later) < 0
			}
		}
	}
}

// addFlatDays completes falling.
func (c *course) addFlatDays(mem *Budget) (err error) {
	for _, d := range c.days {
		if !d.isFlat() || !d.falls || d.fills == 0 {
			continue
		}
		if c.falling, err = budget.Grow(mem, c.falling, 1); err != nil {
			return err
		}
		c.falling = append(c.falling, stretch{from: d.from, to: d.to})
	}
	slices.SortFunc(c.falling, func(x, y stretch) int { return cmp.Compare(x.from, y.from) })
	return nil
}

// anyFalling reports whether some records are stored newest first.
func (t *timeline) anyFalling() bool {
	return slices.ContainsFunc(t.courses, func(c course) bool { return len(c.falling) > 0 })
}

// rank orders the records of a snapshot that have equal times. It is seq, but mirrored within a stretch.
func (t *timeline) rank(snapshot int, seq stream.Seq) (rank stream.Seq, falling bool) {
	list := t.courses[snapshot].falling
	i := sort.Search(len(list), func(i int) bool { return list[i].to > seq })
	if i == len(list) || list[i].from > seq {
		return seq, false
	}
	return list[i].from + (list[i].to - 1 - seq), true
}
