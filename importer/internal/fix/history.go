package fix

import (
	"cmp"
	"errors"
	"hash/maphash"
	"iter"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// ErrOtherValues means that a trade has the IDs of an earlier one, and not its values.
var ErrOtherValues = errors.New("an earlier report of this session, day and order has this ExecID, " +
	"but another symbol, price, quantity or ExecRefID")

// A Stream has the records that were stored before a History began.
type Stream interface {
	// Day yields the records of Layout.DayFilter, each valid until the next. ts is the time of a report of that day.
	Day(day Day, ts int64) iter.Seq2[[]byte, error]
	// HasBefore reports whether there is a record from before a day.
	HasBefore(day Day) (bool, error)
	// Session returns the name of a session's code, or "".
	Session(code uint32) string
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

	days    []*tradingDay // the one that was used last is first
	daysMax int
	evicted map[Day]bool
	spill   *spill // nil if the stream yields the admitted records too
	orders  orderTotals

	doubts    Doubts
	uncounted statusTally // of the evicted days
}

// A tradingDay has the hashes of the executions of one day.
type tradingDay struct {
	day        Day
	executions table[execution]
	stored     table[storedOrder] // by the hash of the order
	samples    table[uint64]      // the orders of the first fills
	hasOlder   bool               // the stream has earlier days
	hasUnsure  bool               // one of the fills may belong to another day
	changed    bool               // a record has been admitted

	trades    trades
	loaded    int32                // how many of the trades came from the stream
	routes    map[uint32]*routes   // by session
	previous  map[uint32]Day       // by session: its trading day before this one
	spilled   table[struct{}]      // the OrderIDs with fills whose quantity was lost when the day was evicted
	late      table[execution]     // stored resends of the next days
	uncounted map[uint64]uncounted // by order
}

type execution struct {
	Values uint32 // a hash; it also makes a collision of identities an error rather than a lost fill
	Stored bool
	Late   bool // it has flagLate
}

// NewHistory returns a history that begins with the records of a stream. If live, stream also yields the admitted
// records once Appended is called.
func NewHistory(l *Layout, stream Stream, live bool) *History {
	h := &History{stream: stream, daysMax: 2, evicted: map[Day]bool{}}
	h.hasher = hasher{Layout: l, seed: maphash.MakeSeed()}
	h.orders.Layout = l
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

// Admit decides about a record that a Mapper has made with r, and may change it: see Report.Copy. After ErrOtherValues
// it can be called again.
func (h *History) Admit(rec []byte, r *Report) (Verdict, error) {
	hashed := h.hash(rec)
	h.orders.totals.prefetch(hashed.order)
	today, err := h.use(Day(h.get(rec, &h.day)), schema.Time(rec))
	if err != nil {
		return 0, err
	}
	today.trades.prefetch(&hashed)
	if r.Kind == shapes.Memo && (r.Leg || r.Summary) {
		asTrade := h.hashAs(rec, shapes.Execute, uint64(r.TradeFlags))
		if e := today.executions.find(asTrade.identity); e != nil && e.Stored {
			return 0, ErrOtherMultileg
		}
	}
	e := today.executions.find(hashed.identity)
	if e == nil || e.Values != hashed.values {
		other, err := h.onOtherDay(today, rec, r, &hashed)
		if err != nil {
			return 0, err
		}
		e = cmp.Or(other, e)
	}
	switch {
	case e != nil && r.Status && !r.Counts:
		return Skipped, nil
	case e != nil && e.Values != hashed.values:
		return 0, ErrOtherValues
	case e != nil:
		return e.verdict(), nil
	case r.Status:
		if verdict := h.judgeStatus(today, rec, r, &hashed); verdict != First {
			return verdict, nil
		}
	}
	e, _ = today.executions.put(hashed.identity)
	e.Values, e.Late = hashed.values, r.Flags&flagLate != 0
	today.changed = true
	if r.Kind == shapes.Execute && r.Flags&amendmentFlags == 0 {
		h.addFill(today, rec, r, &hashed)
	}
	h.orders.add(rec, r, hashed.order, today)
	return First, nil
}

// MayHaveAdmitted reports whether a record that someone else has appended may be of an execution that the History
// has admitted.
func (h *History) MayHaveAdmitted(rec []byte) bool {
	hashed, day := h.hash(rec), Day(h.get(rec, &h.day))
	for _, d := range h.days {
		if e := d.executions.find(hashed.identity); e != nil && !e.Stored {
			return true
		}
		if d.day != day || !h.isFill(rec) {
			continue
		}
		t := h.tradeOf(rec, &hashed)
		if !d.trades.uniform(&t) && h.originalOf(d, t, &Report{Timed: true, habits: &habits{}}, true) != nil {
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
	order := h.addStored(h.days[i], rec)
	h.pairStored(h.days[i], from)
	if total := h.orders.totals.find(order); total != nil {
		total.ignored = true // the record has no CumQty, and the day's load may have counted it
	}
}

// addStored adds a record of the stream to its day, unless that has it, and returns the hash of its order.
func (h *History) addStored(d *tradingDay, rec []byte) (order uint64) {
	hashed := h.hash(rec)
	if Day(h.get(rec, &h.day)) != d.day {
		e, _ := d.late.put(hashed.identity)
		*e = execution{Values: hashed.values, Stored: true}
		return hashed.order
	}
	e, there := d.executions.put(hashed.identity)
	if there {
		return hashed.order
	}
	*e = execution{Values: hashed.values, Stored: true}
	stored, _ := d.stored.put(hashed.order)
	stored.add(h.Layout, rec)
	if h.isFill(rec) {
		t := h.tradeOf(rec, &hashed)
		d.sample(t)
		d.trades.add(t, idOf(&h.exec, rec))
	} else if h.isCopy(rec) {
		t := h.tradeOf(rec, &hashed)
		t.isCopy = true
		d.trades.add(t, idOf(&h.prior, rec))
	}
	return hashed.order
}

func (e *execution) verdict() Verdict {
	if e.Stored {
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
		if d.executions.used == 0 && d != h.days[0] {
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
	if d.executions.used == 0 && len(d.uncounted) == 0 {
		return nil
	}
	h.tallyStatus(&h.uncounted, d)
	h.orders.forget(d.day)
	if h.spill == nil {
		return nil
	}
	h.evicted[d.day] = true
	return h.spill.write(d)
}

func (h *History) load(day Day, ts int64) (*tradingDay, error) {
	d := &tradingDay{day: day, routes: map[uint32]*routes{}, previous: map[uint32]Day{},
		uncounted: map[uint64]uncounted{}}
	for rec, err := range h.stream.Day(day, ts) {
		if err != nil {
			return nil, err
		}
		h.addStored(d, rec)
	}
	var err error
	d.hasOlder, err = h.stream.HasBefore(day)
	d.loaded = d.trades.count
	if err == nil && h.spill != nil {
		err = h.spill.read(d)
	}
	h.pairStored(d, 0)
	return d, err
}

// Notes returns what the user should know about the reports so far.
func (h *History) Notes() []string {
	return slices.Concat(h.doubts.Notes(), h.statusNotes(), h.orders.notes())
}
