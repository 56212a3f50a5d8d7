package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file compares the fills of each order with the totals that its reports state, for the queries that add up
// fills. A screen finds the suspects, and the replay of Orders examines those in batches that fit in memory.

// suspectBytes is the memory that a batch allows for the replay of one suspect.
const suspectBytes = 8192

// A FillDoubt is an order whose stored fills are not known to be those that have happened.
type FillDoubt struct {
	Order   string      `json:"order"`
	Reason  string      `json:"reason"` // such as the note of the order
	Account uint64      `json:"account"`
	Symbol  uint64      `json:"symbol"`
	Side    shapes.Side `json:"side"`
	// From and To are the times of the order's first and last record. From is math.MinInt64 if the start is missing.
	From int64 `json:"from,string"`
	To   int64 `json:"to,string"`
	// Lacking is the quantity of the missing fills. It is null if the fills have another fault, or if the query's
	// condition may exclude the missing ones.
	Lacking Value `json:"-"`
	// MayPrecede means that the missing fills may be older than the stream.
	MayPrecede bool `json:"-"`

	// These let OrderHistory.Save find the order.
	id    string
	first orders.Place
}

// Note describes the doubt.
func (d FillDoubt) Note() string { return d.Reason + " in order " + d.Order }

// NetReports returns a function that makes a query of the same snapshots count a repeated report once, and apply
// busts. Such a query would otherwise search for them itself. Its condition must not be wider than that of q.
func (q *Query) NetReports(ctx context.Context) (func(*Query), error) {
	edits, err := q.oneBudget().findReportEdits(ctx)
	return func(other *Query) { other.env.reports = edits }, err
}

// forTotals returns a query of all records of q's snapshots, with the roles that a comparison with totals needs.
func (q *Query) forTotals() *Query {
	all := From(q.snapshots()...).Workers(q.workers).Within(q.budget)
	all.env = Environment{Names: q.env.Names, Roles: q.env.Roles, Holds: q.env.Holds, Others: q.env.Others,
		History: q.env.History, isUnmarked: q.env.isUnmarked}
	if !all.holdsExecutions() && !all.resolver().HoldsStates() { // the totals are enough, whatever the statuses mean
		all.env.Roles = roles.Stated{}
		maps.Copy(all.env.Roles, q.env.Roles)
		all.env.Roles[roles.Status], all.env.Roles[roles.Kind] = "", ""
	}
	return all
}

// newCheck prepares a run on all records of q's snapshots, and returns the condition of q too. Of that condition, only
// an upper bound on seq hides records from the run. Dropped records are skipped: the caller's own query reports them.
func (q *Query) newCheck(ctx context.Context) (*orderRun, *tree, error) {
	p, err := q.recordPlan()
	if err != nil {
		return nil, nil, err
	}
	all := q.env.History.continued(q.forTotals())
	o := &OrderOptions{OrderDictionary: q.env.Names, OnMissing: func(*stream.DroppedError) {},
		Amendments: &AmendmentOptions{Mode: IgnoreAmendments}} // each batch finds the amendments of its own orders
	if _, to := p.seqs(); to < math.MaxUint64 && q.several == nil {
		o.To = new(stream.Seq(to))
	}
	r := newOrderRun(all, o)
	r.isCheck = true
	return r, p.where, r.openSources(ctx, nil)
}

// FillDoubts returns the orders whose fills disagree with their totals, among those with a record that q may select.
// Only executions and states with fills have such totals.
func (q *Query) FillDoubts(ctx context.Context) (doubts []FillDoubt, err error) {
	q = q.oneBudget()
	defer q.budget.Reset()
	if !q.hasRole(roles.Order) || !q.hasRole(roles.Quantity) {
		return nil, nil
	}
	edits := q.env.reports
	if edits == nil && q.holdsLastFills() {
		if edits, err = q.findReportEdits(ctx); err != nil {
			return nil, err
		}
	}
	if !q.holdsExecutions() && (edits == nil || len(edits.doubted) == 0) {
		return nil, nil
	}
	r, where, err := q.newCheck(ctx)
	if err != nil {
		return nil, err
	}
	list := r.newDoubtList(where)
	if r.IsReports {
		concerned := And(r.concerns.pred(), Ge("ts", list.since))
		if r.mayHaveTotals(ctx, concerned) {
			r.among = r.markedSuspects(ctx, where)
			err = r.examineSuspects(ctx, concerned, list.add)
		}
		if err == nil && len(list.found) > 0 {
			err = r.confirm(ctx, list)
		}
	} else {
		err = r.examine(ctx, slices.Collect(maps.Keys(edits.doubted)), list.add)
	}
	return slices.SortedFunc(maps.Values(list.found), func(a, b FillDoubt) int {
		return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.Order, b.Order), cmp.Compare(a.Account, b.Account))
	}), err
}

// markedSuspects returns the executions that are linked to the suspects, or nil if there are no marks of those.
func (r *orderRun) markedSuspects(ctx context.Context, where *tree) picks {
	s, ok := r.markSearch("suspects")
	if !ok || !r.q.mayHaveMarks(ctx) || s.tailOf(ctx, where).isSmall {
		return nil
	}
	since, _ := where.times()
	s.mayBegin = r.concerns == always && since == math.MinInt64
	s.isFiltered = r.q.selectsOwners(r.concerns) && since == math.MinInt64
	s.find = func(among picks, kept []mark) ([]mark, error) {
		narrow, c := *r, orders.NewCandidates()
		narrow.among = among
		err := narrow.screen(ctx, Pred{}, func(id []uint64) error {
			if !isZero(id) { // no doubt is about an order without an ID
				c.Names[orders.OrderIDs][orders.Key(id)] = true
			}
			if c.Len() > s.few()/linkedShare {
				return errTooManyLinked
			}
			return nil
		})
		if err != nil || c.Len() == 0 {
			return kept, err
		}
		linked, err := s.among(among).toSelected(ctx, r.own.naming(c), s.few())
		return append(kept, marksOf(linked.places(), markFound)...), err
	}
	marks, ok := r.q.marks(ctx, s)
	if !ok {
		return nil
	}
	return picksOf(len(r.q.snapshots()), placesOf(marks, markFound))
}

// mayHaveTotals reports whether an execution for which where holds may state what its order has filled. Those of a
// statement or a program do not, and this search takes a tenth of the time of a screen.
func (r *orderRun) mayHaveTotals(ctx context.Context, where Pred) bool {
	flags, ref := r.q.role("flags").Name, r.q.role("ref")
	isPlain, errPlain := ParseWhere(r.q.s, fmt.Sprintf("%s & %d == 0", flags, amendmentBits))
	// The bounds of most segments decide the first comparison.
	saysFilled, errFilled := ParseWhere(r.q.s, fmt.Sprintf("%s >= %d && %[1]s & %[2]d != 0", flags, fixrecord.Filled))
	if errPlain != nil || errFilled != nil || !ref.Kind.IsID() { // a field was retired
		return true
	}
	hasRef := leaf(ref.Index, schema.U64, set{{1, math.MaxUint64}}).pred() // the screen too tests only the first word
	hasTotals := Or(And(hasRef, isPlain), saysFilled)
	q := r.upToEnd(r.q).Where(And(where, hasTotals)).OnMissing(func(*stream.DroppedError) {})
	// The loop ends at the first match, because Limit would keep the search on one thread. The screen reports an error.
	for _, _ = range q.storedRows(ctx, "seq") {
		return true
	}
	return false
}

// An examiner gets the replay of some suspects, whose orders are not settled yet. sought has their IDs. Of other
// orders, the replay may have only some records.
type examiner func(replay *orderRun, sought map[string]bool) error

// examineSuspects replays the suspects among the records for which where holds.
func (r *orderRun) examineSuspects(ctx context.Context, where Pred, visit examiner) error {
	var batch []string
	size := int(max(1, r.mem.Limit()/suspectBytes))
	err := r.screen(ctx, where, func(id []uint64) error {
		batch = append(batch, orders.Key(id))
		if len(batch) < size {
			return nil
		}
		full := batch
		batch = nil
		return r.examine(ctx, full, visit)
	})
	if err != nil {
		return err
	}
	return r.examine(ctx, batch, visit)
}

// examine replays the orders with some IDs, in several passes if they do not fit in memory.
func (r *orderRun) examine(ctx context.Context, ids []string, visit examiner) error {
	if len(ids) == 0 {
		return nil
	}
	err := r.examineAtOnce(ctx, ids, visit)
	if !errors.Is(err, ErrMemory) || len(ids) == 1 {
		return err
	}
	if err := r.examine(ctx, ids[:len(ids)/2], visit); err != nil {
		return err
	}
	return r.examine(ctx, ids[len(ids)/2:], visit)
}

// examineAtOnce repeats the replay for as long as it reveals further IDs of the suspects, as a replacement does.
func (r *orderRun) examineAtOnce(ctx context.Context, ids []string, visit examiner) error {
	c := orders.NewCandidates()
	for _, id := range ids {
		c.Names[orders.OrderIDs][id] = true
	}
	suspects := maps.Clone(c.Names[orders.OrderIDs])
	for search := 1; ; search++ {
		f, err := r.pass(ctx, func(f *orderRun) error { return f.limitTo(ctx, c) })
		isComplete := false
		if err == nil {
			leavesRest := r.IsReports && search == searchesMax // to orderRun.confirm
			isComplete = leavesRest || !f.table.AddFurtherIDs(c, suspects)
			if isComplete {
				err = visit(f, suspects)
			}
		}
		f.mem.Reset()
		if isComplete || err != nil {
			return err
		}
	}
}

// limitTo prepares a pass for the records with the IDs of c.
func (r *orderRun) limitTo(ctx context.Context, c *orders.Candidates) error {
	r.table.KeepsHistory, r.table.Edits = true, new(orders.Edits)
	if err := r.mem.Reserve(int64(c.Len()) * soughtBytes); err != nil {
		return err
	}
	named := r.own.naming(c)
	if err := r.findConcerned(ctx, named); err != nil {
		return err
	}
	r.own.q.Within(r.mem).Where(named)
	err := r.own.findAmendments(ctx, nil)
	r.own.q.pick(r.among, 0) // only now, because a bound on seq would hide the later amendments
	return err
}
