package query

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
)

// In most orders, each fill raises the reported total by its own quantity, and no other record changes the total. Such
// an order has no repeat, no bust and no missing fill. A screen keeps one total for each ID to find the other orders,
// the suspects. Only a replay can tell what has happened to a suspect, which may also be nothing.

// A screenedOrder is the value of an ID in the screen's table. The indexes below name its words.
type screenedOrder []uint64

const (
	screenedTotal = iota // the sum of the fills
	screenedOwner        // what the records of one order have in common, above the two flags; 0 before the first record
	screenedWords
)

// The flags in screenedOwner.
const (
	isSuspect = 1 << iota
	hasZeroEnd
	screenedFlags = iota
)

// A shard is the set of the IDs whose hashes have certain bits.
type shard struct{ mask, bits uint64 }

// shardMaskMax ends the splitting of shards, because each costs a scan.
const shardMaskMax = 1<<10 - 1

var errShardTooLarge = errors.New("query: the totals of a shard do not fit in memory")

// screen calls visit with the ID of each suspect among the records for which where holds. An ID may come twice. If the
// totals do not fit in half of the memory, screen reads the records several times, for one shard each.
func (r *orderRun) screen(ctx context.Context, where Pred, visit func(id []uint64) error) error {
	for todo := []shard{{}}; len(todo) > 0; {
		next := todo[0]
		todo = todo[1:]
		err := r.screenShard(ctx, where, next, visit)
		if !errors.Is(err, errShardTooLarge) {
			if err != nil {
				return err
			}
			continue
		}
		for part := range uint64(4) {
			todo = append(todo, shard{mask: next.mask<<2 | 3, bits: next.bits + part*(next.mask+1)})
		}
	}
	return nil
}

func (r *orderRun) screenShard(ctx context.Context, where Pred, part shard, visit func(id []uint64) error) error {
	mem := budget.New(r.q.budget, r.q.budget.Limit()/2)
	defer mem.Reset()
	x := r.newScreen(part, mem)
	x.source.q.Where(where).pick(r.among, 0)
	for rows, err := range x.source.rows(ctx, x.source.fields...) {
		if err == nil {
			err = x.take(rows, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// A totalsScreen is one scan for suspects.
type totalsScreen struct {
	shard
	source       *orderSource
	order, prior nameColumn
	totals       *keytable.Table // by the hash of an ID and its scope
	owners       []uint64        // of states: a hash of the account, the symbol and the side in each row of the batch

	// These have an element for each row of the batch that is in the shard.
	hashes []uint64
	places []int
	ids    [rowsWindow]uint32
}

func (r *orderRun) newScreen(part shard, mem *Budget) *totalsScreen {
	s := r.own.fork(r)
	x := &totalsScreen{shard: part, source: s, order: s.names[0], prior: s.names[2]}
	x.totals = keytable.New(1, make([]uint64, screenedWords), mem)
	unused := []nameColumn{s.names[1]}
	if r.IsReports {
		unused, x.prior = s.names[1:], nameColumn{}
	}
	s.fields, s.names, s.onMissing = slices.Clone(s.fields), nil, nil
	for _, column := range unused {
		for word := range column.words {
			leaveUnread(s.fields, column.at+word)
		}
	}
	leaveUnread(s.fields, 0, s.places[ofPrice]) // 0 is ts, and stands for a field that the stream lacks
	if r.IsReports {
		leaveUnread(s.fields, s.places[ofAccount], s.places[ofSymbol])
	} else if s.states != nil {
		leaveUnread(s.fields, s.states.lastPxAt)
	}
	return x
}

// leaveUnread replaces some fields of a scan by seq, which is not read from a file. The others keep their places.
func leaveUnread(fields []string, places ...int) {
	for _, place := range places {
		fields[place] = "seq"
	}
}

func (x *totalsScreen) take(rows *Rows, visit func(id []uint64) error) error {
	s := x.source
	numbers, err := s.readNumbers(rows)
	if err != nil {
		return err
	}
	if err := x.findTotals(rows, &numbers); err != nil {
		return err
	}
	s.states.begin(rows)
	var e orders.Event
	var suspects [][]uint64
	for k := x.followPlain(0, rows, &numbers); k < len(x.places); k = x.followPlain(k+1, rows, &numbers) {
		order, i := screenedOrder(x.totals.Value(x.ids[k])), x.places[k]
		if order[screenedOwner]&isSuspect != 0 {
			continue
		}
		isRegular, err := x.follow(order, &e, rows, &numbers, i)
		if err != nil {
			return err
		}
		if isRegular {
			continue
		}
		order[screenedOwner] |= isSuspect
		id := make([]uint64, s.run.names[orders.OrderIDs].Words)
		for word := range x.order.words {
			id[word] = uint64(rows.vals[x.order.at+word][i])
		}
		suspects = append(suspects, id)
	}
	for _, id := range suspects { // only now, because visit may start a replay, which uses the buffers of the source
		if err := visit(id); err != nil {
			return err
		}
	}
	return nil
}

// findTotals selects the rows of the shard, and finds their orders in the table.
func (x *totalsScreen) findTotals(rows *Rows, numbers *[orderNumbers][]int64) error {
	hashes := sized(&x.hashes, rows.n)
	clear(hashes)
	addColumnHashes(hashes, numbers, x.source.run.names[orders.OrderIDs].Scope...)
	x.order.addHashes(hashes, rows)
	if !x.source.run.IsReports {
		clear(sized(&x.owners, rows.n))
		addColumnHashes(x.owners[:rows.n], numbers, ofAccount, ofSymbol, ofSide)
	}
	x.places = x.places[:0]
	for i, hash := range hashes {
		if hash>>32&x.mask == x.bits {
			hashes[len(x.places)] = hash
			x.places = append(x.places, i)
		}
	}
	n := len(x.places)
	err := x.totals.Insert([][]uint64{hashes[:n]}, x.ids[:n])
	if errors.Is(err, ErrMemory) && x.mask < shardMaskMax {
		return errShardTooLarge
	}
	return err
}

// followPlain adds the rows of the shard from the kth on, for as long as their stored values show that their orders
// stay regular, whatever their other fields are. It returns the place of the first row that is left to follow.
func (x *totalsScreen) followPlain(k int, rows *Rows, v *[orderNumbers][]int64) int {
	states := x.source.states
	if states == nil && x.source.run.IsReports {
		return x.followPlainReports(k, rows, v)
	}
	if states == nil || states.filled.at == 0 || states.lastQty.at == 0 {
		return k
	}
	totals, fills := rows.Bits(states.filled.at), rows.Bits(states.lastQty.at)
	most := uint64(math.MaxInt64 / max(states.filled.factor, states.lastQty.factor))
	null := *cmp.Or(rows.nulls[states.filled.at], new(int64(-1)))
	values, stride := x.totals.Rows(), x.totals.Stride()
	for ; k < len(x.places); k++ {
		i, order := x.places[k], (*[screenedWords]uint64)(values[int(x.ids[k])*stride+1:])
		total, owner := uint64(totals[i]*states.filled.factor), x.ownerOf(i)<<screenedFlags
		areAmounts := uint64(totals[i]|fills[i]) <= most && totals[i] != null
		isNext := total == order[screenedTotal]+uint64(fills[i]*states.lastQty.factor)
		isOfOwner := order[screenedOwner] == 0 || order[screenedOwner] == owner
		if !areAmounts || !isNext || !isOfOwner || x.prior.isSet(rows, i) {
			break
		}
		order[screenedTotal], order[screenedOwner] = total, owner
	}
	return k
}

// followPlainReports adds up the execution reports from position k on, as long as each CumQty is the sum of its order's
// fills. It returns the position of the first other report.
func (x *totalsScreen) followPlainReports(k int, rows *Rows, v *[orderNumbers][]int64) int {
	s := x.source
	ref, quantities := s.usualRefs(rows), scalerOf(s.qtyFactor)
	values, stride := x.totals.Rows(), x.totals.Stride()
	for ; k < len(x.places); k++ {
		i, order := x.places[k], (*[screenedWords]uint64)(values[int(x.ids[k])*stride+1:])
		cumQty, isUsual := fixrecord.UsualCumQty(uint64(ref[0][i]), uint64(ref[1][i]), s.run.qtyScale)
		qty, total, owner := quantities.scale(v[ofQuantity][i]), order[screenedTotal], uint64(v[ofDay][i])<<screenedFlags
		if v[ofKind][i] == int64(shapes.Execute) {
			total += uint64(qty)
		}
		isOfDay := order[screenedOwner] == owner || order[screenedOwner]|order[screenedTotal] == 0
		hasFlags := v[ofFlags][i]&(amendmentBits|fixrecord.Filled) != 0
		if !isUsual || qty < 0 || uint64(cumQty) != total || !isOfDay || hasFlags {
			break
		}
		order[screenedTotal], order[screenedOwner] = total, owner
	}
	return k
}

// ownerOf returns a hash of the account, the symbol and the side in a row. It is never 0.
func (x *totalsScreen) ownerOf(i int) uint64 { return x.owners[i] | 1 }

// follow adds row i to its order, and reports whether the order is still regular. e is scratch space.
func (x *totalsScreen) follow(order screenedOrder, e *orders.Event, rows *Rows, v *[orderNumbers][]int64,
	i int) (bool, error) {
	s := x.source
	e.Seq, e.Qty, e.Flags, e.Totals = uint64(rows.Seq(i)), v[ofQuantity][i], uint32(v[ofFlags][i]), fixrecord.Totals{}
	e.Kind = shapes.Kind(v[ofKind][i])
	if err := s.scaleQuantity(e); err != nil {
		return false, err
	}
	if s.ref.words > 0 && rows.vals[s.ref.at][i] != 0 {
		var ref [idSizeMax]byte
		s.readRef(&ref, rows, i)
		e.CumQty = fixrecord.KeptCumQty(ref[:], s.run.qtyScale)
	}
	if s.states != nil {
		if err := s.states.read(e, rows, i, &s.run.Rules); err != nil {
			return false, err
		}
	}
	if s.run.IsReports {
		return order.followExecution(e, uint64(v[ofDay][i])), nil
	}
	return !x.prior.isSet(rows, i) && order.followState(e, x.ownerOf(i)), nil
}

// followState adds a state with its fill. owner is a hash of the account, the symbol and the side.
func (o screenedOrder) followState(e *orders.Event, owner uint64) bool {
	r, total, before := e.Report, int64(o[screenedTotal]), o[screenedOwner]
	o[screenedOwner] = owner << screenedFlags
	if before != 0 && before != o[screenedOwner] { // the owner has changed, or a record follows an end with 0
		return false
	}
	mayOmitTotal := r.Status == roles.StatusCancelled && r.Filled == 0 && r.LastFill.Qty == 0
	if mayOmitTotal && total > 0 {
		o[screenedOwner] |= hasZeroEnd
		return total < e.Qty // the cancellation of a filled order can be a bust
	}
	o[screenedTotal] = uint64(r.Filled)
	return r.LastFill.Qty >= 0 && r.Filled == total+r.LastFill.Qty && r.Filled != orders.Unreported
}

// followExecution adds an execution report of a trading day.
func (o screenedOrder) followExecution(e *orders.Event, day uint64) bool {
	isOtherDay := o[screenedOwner] != day<<screenedFlags
	o[screenedOwner] = day << screenedFlags
	isEntry := e.Kind == shapes.New || e.Kind == shapes.Pending
	if isOtherDay && isEntry && e.CumQty == 0 { // many venues use the IDs again each day
		o[screenedTotal] = 0
	}
	if e.Kind == shapes.Execute && e.Flags&amendmentBits == 0 {
		o[screenedTotal] += uint64(e.Qty)
	}
	total := int64(o[screenedTotal])
	if e.CumQty > 0 {
		return e.CumQty == total
	}
	saysFilled := e.Kind != shapes.Execute && e.Flags&fixrecord.Filled != 0
	return !saysFilled || total == e.Qty
}

// findSuspects lets a replay of states forget the single fills of all orders but the suspects.
func (r *orderRun) findSuspects(ctx context.Context) error {
	const wordsMax = 1 << 16
	changesIDs := r.own.names[2].words > 0 // an order can then become a suspect under a later ID
	if !r.HasLastFills || r.FillsApart || r.o.Events != nil || changesIDs {
		return nil
	}
	set, err := budget.Make[uint64](r.mem, int(max(1, min(r.mem.Limit()/256, wordsMax))))
	if err != nil {
		return err
	}
	r.Suspects = set
	return r.screen(ctx, Pred{}, func(id []uint64) error {
		r.Suspects.Add(id)
		return nil
	})
}
