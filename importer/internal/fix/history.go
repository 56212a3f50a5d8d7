package fix

import (
	"cmp"
	"hash/maphash"
	"iter"
	"slices"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Stream has the records that were stored before a History began.
type Stream interface {
	// Day yields the records of Layout.DayFilter, each valid until the next. ts is the time of a report of that day.
	Day(day Day, ts int64) iter.Seq2[[]byte, error]
	// HasBefore reports whether there is a record from before a day.
	HasBefore(day Day) (bool, error)
	// Session returns the name of a session's code, or "".
	Session(code uint32) string
	// Symbol returns the name of a symbol's code, or "".
	Symbol(code uint32) string
}

// A Verdict reports whether a report is the first of its execution.
type Verdict uint8

// The verdicts.
const (
	First     Verdict = iota
	Repeated          // the History has admitted it before
	Stored            // the stream has it
	Skipped           // it is a status report that shows nothing new
	Uncounted         // it is a status report that shows fills which do not count
)

// A History admits each execution once, however it is repeated: by a resend, in another log or in the stream.
// Sequence numbers and flags cannot decide that, because a resend may be the only copy, and a second log has none.
//
// Only the days in use are in memory. Others are read again from the stream and from a temporary file.
type History struct {
	hasher
	stream Stream
	perDay int64 // units of time

	days    []*tradingDay // the one that was used last is first
	daysMax int
	evicted map[Day]bool
	spill   *spill // nil if the stream yields the admitted records too
	orders  orderTotals

	pairings pairings         // of the rules
	links    map[uint64]*link // by two sessions

	notes   Notes
	failure error // of the Memory, while a record is admitted
}

// A tradingDay has the hashes of the executions of one day.
type tradingDay struct {
	day         Day
	executions  executions
	records     hashtable.Table[struct{}]    // hashes of the stored ones, which a live History may be given twice
	stored      hashtable.Table[storedOrder] // by the hash of the order
	views       hashtable.Table[orderView]   // see History.viewOf
	ended       hashtable.Table[struct{}]    // see History.addToView
	samples     hashtable.Table[sampled]     // the first fills
	hasOlder    bool                         // the stream has earlier days
	hasUnsure   bool                         // one of the fills may belong to another day
	hasUnpriced bool                         // a stored fill has fixrecord.Unpriced
	changed     bool                         // a record has been admitted

	firstSides hashtable.Table[shapes.Side] // by trade: see isSecondParty

	trades   trades
	loaded   int32                     // how many of the trades came from the stream
	routes   map[uint32]*routes        // by session
	previous map[uint32]Day            // by session: its trading day before this one
	spilled  hashtable.Table[struct{}] // the OrderIDs with fills whose quantity was lost when the day was evicted
	late     executions                // stored resends of the next days
	multileg map[multilegPart]*bool    // whether it has a trade that counts
	unproven hashtable.Table[struct{}] // the lots and ExecIDs of the stored copies that lack proof
}

// NewHistory returns a history that begins with the records of a stream. If live, stream also yields the admitted
// records once Appended is called.
func NewHistory(l *Layout, stream Stream, live bool) *History {
	h := &History{stream: stream, daysMax: 2, evicted: map[Day]bool{}, links: map[uint64]*link{}}
	h.hasher = hasher{Layout: l, seed: maphash.MakeSeed()}
	h.orders.Layout, h.perDay = l, secondsPerDay*l.schema.Unit().PerSecond()
	if !live {
		h.spill = &spill{}
	}
	return h
}

// Close removes the temporary file.
func (h *History) Close() error {
	if h.spill == nil {
		return nil
	}
	return h.spill.close()
}

// Admit decides about a record that a Mapper has made with r, and may change it: see Report.Change and StateOnly.
// After ErrOtherValues it can be called again.
func (h *History) Admit(rec []byte, r *Report) (Verdict, error) {
	h.failure = nil
	verdict, err := h.admit(rec, r)
	mayAddState := r.Status || r.exceedsFills
	if err == nil && verdict != First && mayAddState {
		r.exceedsFills = r.exceedsFills || verdict == Uncounted
		r.StateOnly = h.admitState(h.days[0], rec, r)
	}
	if r.StateOnly {
		r.Unclear, verdict = verdict == Uncounted, First // the memo lacks those fills
	}
	return verdict, cmp.Or(err, h.failure)
}

// admit is Admit for the execution in a report. It leaves the record's day in the first place.
func (h *History) admit(rec []byte, r *Report) (Verdict, error) {
	h.pairings = r.habits.pairings
	hashed := h.hash(rec)
	h.orders.totals.Prefetch(hashed.order)
	today, err := h.use(Day(h.get(rec, &h.day)), schema.Time(rec))
	if err != nil {
		return 0, err
	}
	today.executions.first.Prefetch(hashed.identity)
	today.trades.prefetch(&hashed)
	if r.Kind == shapes.Memo && (r.Leg || r.Summary) {
		asTrade := h.hashAs(rec, shapes.Execute, uint64(r.TradeFlags))
		if e := today.executions.oldest(asTrade.identity); e != nil && e.stored {
			return 0, ErrOtherMultileg
		}
	}
	isSecond := h.isSecondParty(today, rec, r)
	var e execution
	h.describe(&e, rec, r, &hashed)
	if h.givesPrice(today, rec, r, &e) {
		return h.amend(today, rec, r, Change{set: shapes.FlagCorrect}), nil
	}
	known, err := h.findRepeated(today, rec, r, &e, hashed.order)
	switch {
	case err != nil:
		return 0, err
	case known != nil && r.Status && !r.Counts:
		return Skipped, nil
	case known != nil && h.keepsFee(today, rec, r, &hashed, known):
		return First, nil
	case known != nil:
		return h.admitAgain(today, rec, r, &hashed, known)
	case r.Status:
		if verdict := h.judgeStatus(today, rec, r, &hashed, &e); verdict != First {
			return verdict, nil
		}
	}
	h.add(today, rec, r, &hashed, &e)
	if isSecond {
		h.markSecondParty(rec, r)
	}
	return First, nil
}

// admitAgain is admit for a report of a known execution.
func (h *History) admitAgain(d *tradingDay, rec []byte, r *Report, hashed *hashes, known *execution) (Verdict, error) {
	if known.stored && d.unproven.Find(hashed.lot^hashed.exec) != nil {
		h.notes.add(storedCopies, "they stay memos; "+settling(fixrecord.CauseRepeats, "", ""))
		h.doubtDay(rec, r, fixrecord.CauseRepeats)
	}
	if !known.stored {
		return Repeated, nil
	}
	amendment, err := h.settlement(d, rec, r, hashed)
	if amendment == nil {
		return Stored, err
	}
	r.exceedsFills = false
	return h.amend(d, rec, r, *amendment), nil
}

// add keeps a report that is the first of its execution.
func (h *History) add(today *tradingDay, rec []byte, r *Report, hashed *hashes, e *execution) {
	if r.sharesID && h.mayRepeat(today, rec, r, e) {
		r.mayBeDuplicate = true
	}
	e.doubted = r.mayBeDuplicate
	today.executions.add(e)
	today.changed = true
	if r.Kind == shapes.Execute && r.Flags&amendmentFlags == 0 {
		h.addFill(today, rec, r, hashed, e)
	}
	if r.sharesID && r.Change == nil {
		h.noteSharedID(today, rec, r, hashed.order)
	}
	if r.mayBeDuplicate && h.isFill(rec) {
		h.mark(rec, r, fixrecord.Duplicate)
	}
	if (r.Leg || r.Summary) && !r.Status {
		h.doubtMultileg(today, rec, r, hashed.order)
	}
	h.orders.add(rec, r, hashed.order, today)
	h.addToView(today, rec, hashed.order)
}

// MayHaveAdmitted reports whether a record that someone else has appended may be of an execution that the History
// has admitted.
func (h *History) MayHaveAdmitted(rec []byte) bool {
	hashed, day := h.hash(rec), Day(h.get(rec, &h.day))
	for _, d := range h.days {
		e := d.executions.oldest(hashed.identity)
		if e != nil && (!e.stored || d.executions.isShared(hashed.identity)) {
			return true
		}
		if d.day != day || !h.isFill(rec) {
			continue
		}
		stored := h.executionOf(rec, &hashed)
		s := copySearch{History: h, day: d, fill: h.tradeOf(rec, &hashed, &stored),
			report: &Report{Timed: true, habits: &habits{}}, hasRoom: true}
		if !d.trades.uniform(&s.fill) && s.original() != nil {
			return true
		}
	}
	return h.evicted[day]
}

// Appended says that the stream of a live History has all admitted records. Until then no day with such a record may
// leave memory.
func (h *History) Appended() {
	for _, d := range h.days {
		d.changed = false
	}
}

// AddStored adds a record that someone else has appended to the stream of a live History.
func (h *History) AddStored(rec []byte) {
	day := Day(h.get(rec, &h.day))
	i := slices.IndexFunc(h.days, func(d *tradingDay) bool { return d.day == day })
	if i < 0 { // load will find it
		return
	}
	from := h.days[i].trades.count
	h.addStored(h.days[i], rec)
	h.pairStored(h.days[i], from)
}

// addStored adds a record of the stream to its day, unless that has it.
func (h *History) addStored(d *tradingDay, rec []byte) {
	hashed := h.hash(rec)
	if h.spill == nil {
		if _, there := d.records.Put(maphash.Bytes(h.seed, rec)); there {
			return
		}
	}
	e := h.executionOf(rec, &hashed)
	e.stored = true
	if Day(h.get(rec, &h.day)) != d.day {
		d.late.add(&e)
		return
	}
	if h.addStoredFee(d, rec, &e) {
		return
	}
	d.executions.add(&e)
	stored, _ := d.stored.Put(hashed.order)
	stored.add(h.Layout, rec)
	h.addToView(d, rec, hashed.order)
	if h.isFill(rec) {
		t := h.tradeOf(rec, &hashed, &e)
		t.isMarked = e.doubted
		d.hasUnpriced = d.hasUnpriced || e.unpriced
		d.sample(&t)
		d.trades.add(t, idOf(&h.exec, rec))
	} else if h.isCopy(rec) {
		t := h.tradeOf(rec, &hashed, &e)
		t.isCopy = true
		d.trades.add(t, idOf(&h.prior, rec))
	} else if h.hasMark(rec, fixrecord.Doubted|shapes.FlagBust) {
		h.addWithdrawal(d, rec, &hashed, &e)
	}
}

func (e *execution) verdict() Verdict {
	if e.stored {
		return Stored
	}
	return Repeated
}

// use returns a day, and reads it if it is not in memory.
func (h *History) use(day Day, ts int64) (*tradingDay, error) {
	if len(h.days) > 0 && h.days[0].day == day {
		return h.days[0], nil
	}
	if i := slices.IndexFunc(h.days, func(d *tradingDay) bool { return d.day == day }); i >= 0 {
		d := h.days[i]
		copy(h.days[1:], h.days[:i])
		h.days[0] = d
		return d, nil
	}
	if err := h.makeRoom(day); err != nil {
		return nil, err
	}
	d, err := h.load(day, ts)
	if err != nil {
		return nil, err
	}
	h.days = slices.Insert(h.days, 0, d)
	return d, nil
}

// makeRoom frees the days that were not used for longest. Empty days cost nothing, so a few more of them stay.
func (h *History) makeRoom(next Day) error {
	if h.evicted[next] { // the log mixes more days than there is room for
		h.daysMax++
	}
	full, empty := 1, 0
	for _, d := range slices.Clone(h.days) {
		var stays bool
		if d.executions.count == 0 && d != h.days[0] {
			empty++
			stays = empty <= resendDays
		} else {
			full++
			stays = full <= h.daysMax || h.spill == nil && d.changed
		}
		if stays {
			continue
		}
		if err := h.evict(d); err != nil {
			return err
		}
	}
	return nil
}

func (h *History) evict(d *tradingDay) error {
	h.days = slices.DeleteFunc(h.days, func(other *tradingDay) bool { return other == d })
	if d.executions.count == 0 {
		return nil
	}
	h.orders.forget(d.day)
	if h.spill == nil {
		return nil
	}
	h.evicted[d.day] = true
	return h.spill.write(d)
}

func (h *History) load(day Day, ts int64) (*tradingDay, error) {
	d := &tradingDay{day: day, routes: map[uint32]*routes{}, previous: map[uint32]Day{},
		multileg: map[multilegPart]*bool{}}
	for rec, err := range h.stream.Day(day, ts) {
		if err != nil {
			return nil, err
		}
		h.addStored(d, rec)
	}
	var err error
	d.hasOlder, err = h.stream.HasBefore(day)
	d.loaded = d.trades.count
	h.pairStored(d, 0)
	if err == nil && h.spill != nil {
		err = h.spill.read(d)
	}
	return d, err
}

// Notes returns what the user should know about the reports so far.
func (h *History) Notes() []string { return h.notes.Texts() }
