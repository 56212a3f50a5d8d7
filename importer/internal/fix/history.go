package fix

import (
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
	// Day yields the records of a trading day, each valid until the next. ts is the time of a report of that day.
	Day(day Day, ts int64) iter.Seq2[[]byte, error]
	// HasBefore reports whether there is a record from before a day.
	HasBefore(day Day) (bool, error)
}

// A Verdict reports whether a report is the first of its execution.
type Verdict uint8

// The verdicts.
const (
	First    Verdict = iota
	Repeated         // the History has admitted it before
	Stored           // the stream has it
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
	twins   twins
}

// A tradingDay has the hashes of the executions of one day.
type tradingDay struct {
	day        Day
	executions table[execution]
	stored     table[storedOrder] // by the hash of the order
	samples    table[uint64]      // the orders of the first fills
	hasOlder   bool               // the stream has earlier days
	hasUnsure  bool               // one of the fills may belong to another day
}

type execution struct {
	Values uint32 // a hash; it also makes a collision of identities an error rather than a lost fill
	Stored bool
}

// NewHistory returns a history that begins with the records of a stream. If live, the caller admits only records that
// it has appended, and stream yields those too.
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

// Admit decides about a record that a Mapper has made with r. After ErrOtherValues it can be called again.
func (h *History) Admit(rec []byte, r *Report) (Verdict, error) { return h.decide(rec, r, true) }

// Check is Admit for a caller that does not know yet whether it can store the record. It remembers nothing.
func (h *History) Check(rec []byte, r *Report) (Verdict, error) { return h.decide(rec, r, false) }

func (h *History) decide(rec []byte, r *Report, remember bool) (Verdict, error) {
	day, ts := Day(h.get(rec, &h.day)), schema.Time(rec)
	hashed := h.hash(rec)
	h.orders.totals.prefetch(hashed.order)
	if r.MayBeOld {
		before, err := h.use(day.previous(), ts)
		if err != nil {
			return 0, err
		}
		if e := before.executions.find(hashed.identity); e != nil && e.Values == hashed.values {
			return e.verdict(), nil
		}
	}
	today, err := h.use(day, ts)
	if err != nil {
		return 0, err
	}
	if r.Kind == shapes.Memo && (r.Leg || r.Summary) {
		asTrade := h.hashAs(rec, shapes.Execute, uint64(r.TradeFlags))
		if e := today.executions.find(asTrade.identity); e != nil && e.Stored {
			return 0, ErrOtherMultileg
		}
	}
	e := today.executions.find(hashed.identity)
	switch {
	case e != nil && e.Values != hashed.values:
		return 0, ErrOtherValues
	case e != nil:
		return e.verdict(), nil
	case remember:
		e, _ = today.executions.put(hashed.identity)
		e.Values = hashed.values
		h.orders.add(rec, r, hashed.order, today)
		if r.Kind == shapes.Execute {
			h.twins.see(hashed, r, h.days)
		}
	}
	return First, nil
}

// MayHaveAdmitted reports whether a record that someone else has appended may be of an execution that the History
// has admitted.
func (h *History) MayHaveAdmitted(rec []byte) bool {
	identity := h.hash(rec).identity
	for _, d := range h.days {
		if e := d.executions.find(identity); e != nil && !e.Stored {
			return true
		}
	}
	return h.evicted[Day(h.get(rec, &h.day))]
}

// AddStored adds a record that someone else has appended to the stream of a live History.
func (h *History) AddStored(rec []byte) {
	day := Day(h.get(rec, &h.day))
	i := slices.IndexFunc(h.days, func(d *tradingDay) bool { return d.day == day })
	if i < 0 { // load will find it
		return
	}
	order := h.addStored(h.days[i], rec)
	if total := h.orders.totals.find(order); total != nil {
		total.ignored = true // the record has no CumQty, and the day's load may have counted it
	}
}

// addStored adds a record of the stream to its day, unless that has it, and returns the hash of its order.
func (h *History) addStored(d *tradingDay, rec []byte) (order uint64) {
	hashed := h.hash(rec)
	e, there := d.executions.put(hashed.identity)
	if there {
		return hashed.order
	}
	*e = execution{Values: hashed.values, Stored: true}
	stored, _ := d.stored.put(hashed.order)
	stored.add(h.Layout, rec)
	if h.isFill(rec) {
		d.sample(hashed)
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
	if h.evicted[day] && h.spill != nil { // the log mixes more days than there is room for
		h.daysMax++
	}
	if len(h.days) >= h.daysMax {
		if err := h.evict(); err != nil {
			return nil, err
		}
	}
	d, err := h.load(day, ts)
	if err != nil {
		return nil, err
	}
	h.days = slices.Insert(h.days, 0, d)
	return d, nil
}

// evict frees the day that was not used for longest.
func (h *History) evict() error {
	last := len(h.days) - 1
	d := h.days[last]
	h.days = slices.Delete(h.days, last, last+1)
	h.orders.forget(d.day)
	if h.spill == nil {
		return nil
	}
	h.evicted[d.day] = true
	return h.spill.write(d)
}

func (h *History) load(day Day, ts int64) (*tradingDay, error) {
	d := &tradingDay{day: day}
	for rec, err := range h.stream.Day(day, ts) {
		if err != nil {
			return nil, err
		}
		h.addStored(d, rec)
	}
	var err error
	d.hasOlder, err = h.stream.HasBefore(day)
	if err != nil || h.spill == nil {
		return d, err
	}
	return d, h.spill.read(d)
}

// Notes returns what the user should know about the reports so far.
func (h *History) Notes() []string { return append(h.twins.notes(), h.orders.notes()...) }
