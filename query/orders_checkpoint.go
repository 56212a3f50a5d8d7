package query

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// A checkpoint of orders keeps the records of those that are open, and not their states. So it is independent of the
// rules, and a later query comes to the same states by replaying the same records. orders_opening.go does that.

// An OrderCheckpoint has the orders that were open, or may have been, at the ends of their streams. See
// OrderOptions.From. docs/spec/format.md describes its JSON.
type OrderCheckpoint struct{ saved savedOrders }

// The versions of savedOrders. A file gets the lowest that can hold it.
const savedOrdersVersion, savedIDsVersion = 1, 2

type savedOrders struct {
	Version int          `json:"orders_version"`
	Rules   string       `json:"rules"`
	Naming  roles.Naming `json:"naming,omitempty"`
	Latest  int64        `json:"latest,string"` // the greatest time of the included records, without stray times
	// Partial means that records were missing, and LacksStarts that some order was older than the stream. With either,
	// an order that the file lacks need not be closed.
	Partial     bool        `json:"partial,omitempty"`
	LacksStarts bool        `json:"lacks_starts,omitempty"`
	Orders      []savedPart `json:"orders"` // by partition
	Fills       []savedPart `json:"fills,omitempty"`
	IDs         *savedIDs   `json:"ids,omitempty"`    // for reports and states; version 2 adds it
	IsPacked    bool        `json:"packed,omitempty"` // see PackOrders
	Checksum    uint32      `json:"checksum"`         // a CRC-32 of the JSON in which it is 0
}

// A savedPart has what one partition contributes.
type savedPart struct {
	Stream string       `json:"stream"`
	End    stream.Seq   `json:"end"`
	Last   uint32       `json:"last"`   // see ChecksumBefore
	Schema int          `json:"schema"` // the number of the version that Rows have
	Seqs   []stream.Seq `json:"seqs"`   // ascending
	Uses   string       `json:"uses"`   // a recordUse for each
	Rows   []byte       `json:"rows"`

	// Only the kept state has these. Holes has the first record and the end of each range below End that the checkpoint
	// does not include. Width is that of the records in a table.
	Holes [][2]uint64 `json:"holes,omitempty"`
	Width int         `json:"width,omitempty"`
}

func (p *savedPart) holes() (holes journal.Ranges) {
	for _, hole := range p.Holes {
		holes = append(holes, journal.Range{From: hole[0], To: hole[1]})
	}
	return journal.Union(holes)
}

// included returns the records that the checkpoint stands for.
func (p *savedPart) included() journal.Ranges { return p.holes().Gaps(0, uint64(p.End)) }

// A recordUse says why a record was saved. The greater one wins.
type recordUse = byte

const (
	asContext      recordUse = 'c' // it shows something about the stream, or its order may still come or come back
	ofContinued    recordUse = 'l' // its order has later records, which were stored when the checkpoint was saved
	asPunctualFill recordUse = 'n' // its order is open and is not newer, so a later order with its ID is another
	ofOpen         recordUse = 'o'
	ofUnsure       recordUse = 'u' // its order may have lost records
	ofContradicted recordUse = 'x' // a fill contradicts its order
)

// MarshalJSON returns the form that ParseOrderCheckpoint reads.
func (c *OrderCheckpoint) MarshalJSON() ([]byte, error) {
	saved := c.saved
	if saved.IDs != nil {
		saved.Version = savedIDsVersion
	}
	saved.Checksum = saved.checksum()
	return json.Marshal(saved)
}

func (s savedOrders) checksum() uint32 {
	s.Checksum = 0
	text, _ := json.Marshal(s) // it has only strings, bytes and integers
	return crc32.ChecksumIEEE(text)
}

// IsOrderCheckpoint reports whether a text begins as the result of OrderCheckpoint.MarshalJSON does.
func IsOrderCheckpoint(text []byte) bool {
	return bytes.Contains(text[:min(len(text), 64)], []byte(`"orders_version"`))
}

// ParseOrderCheckpoint decodes the result of OrderCheckpoint.MarshalJSON. The error is ErrCheckpoint.
func ParseOrderCheckpoint(text []byte) (*OrderCheckpoint, error) {
	c, err := parseOrderCheckpoint(text)
	if err == nil && c.saved.IsPacked {
		return nil, fmt.Errorf("%w: it is only a part of a kept state", ErrCheckpoint)
	}
	return c, err
}

func parseOrderCheckpoint(text []byte) (*OrderCheckpoint, error) {
	var saved savedOrders
	switch err := json.Unmarshal(text, &saved); {
	case err != nil:
		return nil, fmt.Errorf("%w: it is not a file of orders: %w", ErrCheckpoint, err)
	case saved.Version < savedOrdersVersion || saved.Version > savedIDsVersion:
		return nil, fmt.Errorf("%w: it is not a file of orders, or of a later release", ErrCheckpoint)
	case saved.Checksum != saved.checksum():
		return nil, fmt.Errorf("%w: it is corrupt: its checksum does not match", ErrCheckpoint)
	}
	return &OrderCheckpoint{saved}, nil
}

// describeEnds returns a checkpoint of the run without records and without its time. Call it before an opening hides
// stored records.
func (r *orderRun) describeEnds(fills *Query) savedOrders {
	s := savedOrders{Version: savedOrdersVersion, Latest: math.MinInt64, Orders: r.endsOf(r.q)}
	if fills != nil {
		s.Fills = r.endsOf(fills)
	}
	s.Rules = r.describeRules(fills, s)
	return s
}

// describeRules returns a text with the options and the roles that decide which orders are open. The text leaves out
// the fields that were added after the records of a checkpoint, and are empty in those records.
func (r *orderRun) describeRules(fills *Query, of savedOrders) string {
	mode := cmp.Or(r.o.Amendments, new(AmendmentOptions)).Mode
	rules := fmt.Sprintf("states=%t amendments=%t; %s", r.HoldsStates, mode != IgnoreAmendments,
		describeRoles(r.q.resolverOf(of.Orders[0].Schema)))
	if fills == nil {
		return rules
	}
	rules += "; " + describeRoles(fills.resolverOf(of.Fills[0].Schema))
	for _, field := range r.o.FillFields {
		rules += " " + fills.v.Versions().Original(field)
	}
	return rules
}

// resolverOf returns the resolver for an earlier version of the schema, if every field with a role that was added since
// is 0 in the earlier records. Otherwise it returns the query's own.
func (q *Query) resolverOf(version int) roles.Resolver {
	now := q.resolver()
	if _, own := now.History.Find(q.s); version >= own {
		return now
	}
	was := roles.Resolve(now.History, now.History.Version(version).Schema, now.Dictionary, now.Stated)
	was.HoldsFlag = now.HoldsFlag
	for role, field := range now.All() {
		original := now.History.Original(field)
		isSame := was.Has(role) && now.History.Original(was.Field(role)) == original
		if !isSame && (was.Has(role) || !was.LacksEmpty(original)) {
			return now
		}
	}
	for role := range was.All() {
		if !now.Has(role) {
			return now
		}
	}
	return was
}

// describeRoles names all that decides which orders of a stream are open.
func describeRoles(r roles.Resolver) string {
	var fields []string
	for _, role := range []string{roles.Order, roles.Client, roles.Prior, roles.Kind, roles.Status, roles.Filled,
		roles.Leaves, roles.Quantity, roles.OrderQuantity, roles.Symbol} {
		if r.Has(role) {
			fields = append(fields, role+"="+r.History.Original(r.Field(role)))
		}
	}
	return fmt.Sprint(fields, r.Rules())
}

// latestIncluded returns the greatest time of the records that a checkpoint includes, or math.MinInt64. A stray time
// does not count, because it would keep every later period from using the checkpoint.
func (r *orderRun) latestIncluded(ctx context.Context, fills *Query, s *savedOrders) (int64, error) {
	latest, snapshots := int64(math.MinInt64), r.q.snapshots()[:len(s.Orders)]
	if fills != nil {
		snapshots = slices.Concat(snapshots, fills.snapshots())
	}
	for i, p := range slices.Concat(s.Orders, s.Fills) {
		v := snapshots[i]
		for _, gap := range v.Dropped() {
			if gap.From < p.End && metafile.KindOf(gap.Reason).ByRetention() {
				latest = max(latest, v.GoneUntil(gap.From))
			}
		}
		isPresent := Lt("ts", streamAPI.Snapshots().StrayFrom(v, p.End))
		for _, part := range p.included() {
			found, err := r.stored(v, stream.Seq(part.From), stream.Seq(part.To)).Where(isPresent).Run(ctx, Max("ts"))
			if err != nil {
				return 0, err
			}
			if found.Len() > 0 && !found.At(0, 0).IsNull() {
				ts, _ := found.At(0, 0).Int64()
				latest = max(latest, ts)
			}
		}
	}
	return latest, nil
}

// continuesRules reports whether orders that were saved with some rules can be continued with others.
//
// An OrderHistory reads the status and the kind only while it understands the statuses, which any append can change. It
// continues either way, because it doubts each later fill of an order that it has not saved.
func (r *orderRun) continuesRules(saved, now string) bool {
	if r.areGapsEarlier {
		saved, now = eventRoles.ReplaceAllString(saved, ""), eventRoles.ReplaceAllString(now, "")
	}
	return slices.EqualFunc(strings.Split(saved, ";"), strings.Split(now, ";"), roles.ContinuesRules)
}

// eventRoles matches the status and the kind in the result of describeRoles.
var eventRoles = lazyregexp.New(` (status|kind)=\w+`)

func (r *orderRun) endsOf(q *Query) (parts []savedPart) {
	for _, v := range q.snapshots() {
		id, end := v.Position(0).Stream, r.endOf(v)
		_, version := v.Versions().Find(q.s)
		parts = append(parts, savedPart{Stream: hex.EncodeToString(id[:]), End: end, Last: ChecksumBefore(v, end),
			Schema: version})
	}
	return parts
}

// lastTime returns the ts of the last stored record of a stream, or math.MinInt64.
func (r *orderRun) lastTime(ctx context.Context, q *Query) (int64, error) {
	latest := int64(math.MinInt64)
	for _, v := range q.snapshots() {
		last := r.stored(v, 0, v.End()).Reverse().Limit(1)
		err := last.eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
			latest = max(latest, rows.Bits(0)[0])
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	return latest, nil
}

// usesAtEnd returns the records of all open orders, whatever the run selects, and completes s except for its records.
// later is the result of earliestAfter.
func (r *orderRun) usesAtEnd(ctx context.Context, fills *Query, s *savedOrders,
	later int64, until *int64) (map[orders.Origin]recordUse, error) {
	o := OrderOptions{FillFields: r.o.FillFields, OrderDictionary: r.o.OrderDictionary, Open: true, Until: until,
		FillDictionary: r.o.FillDictionary, Withholds: r.o.Withholds, Amendments: &AmendmentOptions{
			Mode: cmp.Or(r.o.Amendments, new(AmendmentOptions)).Mode}}
	if r.o.OnMissing != nil {
		o.OnMissing = func(*stream.DroppedError) { s.Partial = true }
	}
	q := *r.q
	q.pred, q.budget = Pred{}, r.q.budget.Step()
	defer q.budget.Reset()
	all := newOrderRun(&q, &o)
	all.BySeq, all.SidesAgree, all.KeepsRecords = r.BySeq, r.SidesAgree, true
	all.opening, all.HasOpening, all.IsOpeningWhole = r.opening, r.HasOpening, r.IsOpeningWhole
	all.areGapsEarlier = r.areGapsEarlier
	if r.IsReports { // only the bust of an execution reopens an order
		all.isDoubted = o.Withholds
	}
	if err := all.bind(ctx, fills); err != nil {
		return nil, err
	}
	if err := all.keepUnsettled(ctx, later); err != nil {
		return nil, err
	}
	f, err := all.replayKeptOrAll(ctx)
	if err != nil {
		return nil, err
	}
	if r.BySeq {
		s.Naming = roles.BySeq
	} else if r.SidesAgree {
		s.Naming = roles.ByID
	}
	uses := f.usesOfOpen(s)
	return uses, f.addContext(ctx, uses, later)
}

// keepUnsettled keeps the closed orders whose requests or decisions may not all be stored yet. The two streams do not
// end at one moment, so those are the orders with an event since the earlier end, or since a later record.
func (r *orderRun) keepUnsettled(ctx context.Context, later int64) error {
	if !r.HasDecisions || r.HoldsStates {
		return nil
	}
	asked, err := r.lastTime(ctx, r.q)
	if err != nil {
		return err
	}
	answered, err := r.lastTime(ctx, r.fills.q)
	r.UnsettledSince = new(min(asked, answered, later))
	return err
}

// usesOfOpen returns the records of the orders that may be open.
func (r *orderRun) usesOfOpen(saved *savedOrders) map[orders.Origin]recordUse {
	uses := map[orders.Origin]recordUse{}
	var described Order
	for order := range r.table.OpenRecords {
		use := ofOpen
		if order.IsClosed && !order.HasEarlyFill {
			use = asContext
		}
		if order.HasGap {
			use = ofUnsure
		}
		if order.HasStray || (r.o.Withholds != nil && r.o.Withholds(r.describe(&described, order.Row))) {
			use = ofContradicted
		}
		saved.LacksStarts = saved.LacksStarts || (!order.HasStart && !order.IsClosed)
		for _, at := range order.Places {
			if at.IsFill && use == ofOpen && !order.HasEarlyFill {
				uses[at] = max(uses[at], asPunctualFill)
			} else {
				uses[at] = max(uses[at], use)
			}
		}
		for _, witness := range r.witnesses[order.Source] {
			at := orders.Origin{Place: witness}
			uses[at] = max(uses[at], asContext)
		}
	}
	return uses
}

// addContext adds a trade, which shows that the stream of orders reports those. It also adds the fills that are not
// older than the last order. The two streams do not end at one moment, so such a fill's order may be stored later.
func (r *orderRun) addContext(ctx context.Context, uses map[orders.Origin]recordUse, later int64) error {
	add := func(q *Query, isFill bool) error {
		return q.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
			for i := range rows.Len() {
				at := orders.Origin{Place: placeIn(rows, i), IsFill: isFill}
				uses[at] = max(uses[at], asContext)
			}
			return nil
		})
	}
	if r.TradesInOrders {
		if err := add(r.upToEnd(r.q).Where(r.isTradeRecord()).Reverse().Limit(1), false); err != nil {
			return err
		}
	}
	if r.fills == nil {
		return nil
	}
	latest, err := r.lastTime(ctx, r.q)
	if err != nil {
		return err
	}
	return add(From(r.fills.q.snapshots()...).Where(Ge("ts", min(latest, later))), true)
}

func (r *orderRun) copyRecords(fills *Query, s *savedOrders, uses map[orders.Origin]recordUse) (err error) {
	places := slices.SortedFunc(maps.Keys(uses), func(a, b orders.Origin) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, at := range places {
		q, parts := r.q, s.Orders
		if at.IsFill {
			q, parts = fills, s.Fills
		}
		if at.Stream >= len(parts) {
			return fmt.Errorf("%w: another partition amends a fill of an open order; save the whole set", ErrInvalid)
		}
		p := &parts[at.Stream]
		p.Seqs = append(p.Seqs, stream.Seq(r.opening.part(at).original(at.Seq)))
		if p.Rows, err = q.snapshots()[at.Stream].Get(p.Rows, stream.Seq(at.Seq)); err != nil {
			return err
		}
	}
	for _, parts := range []struct {
		list   []savedPart
		isFill bool
	}{{s.Orders, false}, {s.Fills, true}} {
		for i := range parts.list {
			parts.list[i].Uses = usesIn(places, uses, i, parts.isFill)
			if err := r.q.budget.Reserve(savedRowFactor * int64(len(parts.list[i].Rows))); err != nil {
				return err
			}
		}
	}
	return nil
}

// savedRowFactor is the memory of a saved row, with its JSON, in multiples of its size.
const savedRowFactor = 4

func usesIn(places []orders.Origin, uses map[orders.Origin]recordUse, partition int, isFill bool) string {
	var own []recordUse
	for _, at := range places {
		if at.Stream == partition && at.IsFill == isFill {
			own = append(own, uses[at])
		}
	}
	return string(own)
}
