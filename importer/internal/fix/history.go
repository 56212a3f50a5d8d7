package fix

import (
	"encoding/binary"
	"errors"
	"hash/maphash"
	"iter"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// ErrOtherValues means that a trade has the IDs of an earlier one, and not its values.
var ErrOtherValues = errors.New("an earlier report of this session, day and order has this ExecID, " +
	"but another symbol, side, price, quantity or ExecRefID")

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
// An execution is identified by its session, its trading day and its ExecID. Senders also share an ExecID between the
// sides of a cross and between legs, or restart their numbers within what looks like one day. So the order's IDs and
// a leg's symbol are part of the identity too, and it errs towards keeping a fill.
//
// Only the days in use are in memory. Others are read again from the stream and from a temporary file.
type History struct {
	*Layout
	stream Stream
	seed   maphash.Seed
	key    []byte // scratch

	days    []*tradingDay // the one that was used last is first
	daysMax int
	evicted map[Day]bool
	spill   *spill // nil if the stream yields the admitted records too
	orders  orderTotals
}

// A tradingDay has the hashes of the executions of one day.
type tradingDay struct {
	day        Day
	executions table[execution]
	stored     table[storedOrder] // by the hash of the order
	hasOlder   bool               // the stream has earlier days
}

type execution struct {
	Values uint32 // a hash; it also makes a collision of identities an error rather than a lost fill
	Stored bool
}

// NewHistory returns a history that begins with the records of a stream. If live, the caller admits only records that
// it has appended, and stream yields those too.
func NewHistory(l *Layout, stream Stream, live bool) *History {
	h := &History{Layout: l, stream: stream, seed: maphash.MakeSeed(), daysMax: 2, evicted: map[Day]bool{}}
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
	order := h.hashOrder(rec)
	identity, values := h.hashExecution(rec, order)
	h.orders.totals.prefetch(order)
	if r.MayBeOld {
		before, err := h.use(day.previous(), ts)
		if err != nil {
			return 0, err
		}
		if e := before.executions.find(identity); e != nil && e.Values == values {
			return e.verdict(), nil
		}
	}
	today, err := h.use(day, ts)
	if err != nil {
		return 0, err
	}
	e := today.executions.find(identity)
	switch {
	case e != nil && e.Values != values:
		return 0, ErrOtherValues
	case e != nil:
		return e.verdict(), nil
	case remember:
		e, _ = today.executions.put(identity)
		e.Values = values
		h.orders.add(rec, r, order, today)
	}
	return First, nil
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
	order = h.hashOrder(rec)
	identity, values := h.hashExecution(rec, order)
	e, there := d.executions.put(identity)
	if there {
		return order
	}
	*e = execution{Values: values, Stored: true}
	stored, _ := d.stored.put(order)
	stored.add(h.Layout, rec)
	return order
}

func (e *execution) verdict() Verdict {
	if e.Stored {
		return Stored
	}
	return Repeated
}

// hashOrder returns the hash of a record's session and OrderID.
func (h *History) hashOrder(rec []byte) uint64 {
	h.key = binary.LittleEndian.AppendUint64(h.key[:0], uint64(h.get(rec, &h.session)))
	h.key = append(h.key, h.order.Bytes(rec)...)
	return maphash.Bytes(h.seed, h.key)
}

// hashExecution returns the hashes of what identifies an execution within a day, and of its other values.
func (h *History) hashExecution(rec []byte, order uint64) (identity uint64, values uint32) {
	le := binary.LittleEndian
	kind, flags, sym := h.kindOf(rec), uint64(h.get(rec, &h.flags)), uint64(h.get(rec, &h.sym))
	key := le.AppendUint64(h.key[:0], uint64(h.get(rec, &h.px)))
	key = le.AppendUint64(key, uint64(h.get(rec, &h.qty)))
	key = le.AppendUint64(key, sym<<8|uint64(h.get(rec, &h.side)))
	key = append(key, h.ref.Bytes(rec)...)
	all := maphash.Bytes(h.seed, key)

	// Order events often have the ExecID 0, so their values tell them apart. Nothing is counted twice if one repeats.
	extra := all
	if kind == shapes.Execute && flags&shapes.FlagImplied != 0 {
		extra = sym
	} else if kind == shapes.Execute {
		extra = 0
	}
	key = le.AppendUint64(key[:0], order)
	key = le.AppendUint64(key, extra)
	key = le.AppendUint64(key, flags&(shapes.FlagBust|shapes.FlagCorrect)<<8|uint64(kind))
	key = append(key, h.exec.Bytes(rec)...)
	key = append(key, h.client.Bytes(rec)...)
	h.key = key
	return maphash.Bytes(h.seed, key), uint32(all)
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

// Disagreements returns the orders whose fills do not add up to their CumQty at present.
func (h *History) Disagreements() Disagreements { return h.orders.disagreements() }
