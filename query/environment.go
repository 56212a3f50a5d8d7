package query

import "example.com/ledger/stream"

// An Environment is what a query needs to know besides its snapshots, if it is to answer as a named query does.
type Environment struct {
	// Names are the strings of the stream, for its sides and kinds and for what a correction omits.
	Names Dictionary
	// Roles override the stream's own, by the role's standard name. "" means that no field has the role.
	Roles map[string]string
	// Holds overrides the stream's schema.Meanings.Holds, unless it is "".
	Holds string
	// ChecksFills means that the caller selects the fills, and withholds what is in doubt. Trading queries then take
	// all records that the condition selects, and return their results without a check.
	ChecksFills bool

	// Others are the other partitions of the query's one partition, whose amendments apply too. OthersOpened has the
	// end of each when the query's Opening was saved, or is shorter.
	Others       []*stream.Snapshot
	OthersOpened []stream.Seq
	// FileEnds tells Positions where imported files end, if it asks. The times across such an end show no direction.
	FileEnds func(snapshot int) []stream.Seq

	// OnUnselected gets each amendment that the query examines and does not select, if Unselected holds for the
	// amendment or its trade.
	Unselected   *Filter
	OnUnselected func(Amendment)
	// History, if not nil, has the dropped records of the orders that an Opening has left open.
	History *OrderHistory
	// Head, if not nil, lets Positions continue from the positions that an earlier query has left.
	Head *Head
	// OnOutdated, if not nil, takes the place of ErrOpeningLate and ErrOpeningAmended. The position of such a record is
	// then wrong. Several workers may call it at once.
	OnOutdated func(Outdated)
	// OnLostFee gets each memo whose fee Positions can give to no fill.
	OnLostFee func(stream.Seq)

	pins    []stream.Seq // see Query.Pin
	reports *reportEdits // see Query.NetReports

	isUnmarked bool // the query neither uses nor leaves marks
}

// Environment returns the query's own, which the caller may change until the query runs.
func (q *Query) Environment() *Environment { return &q.env }

// Pin hides the records of each snapshot from its element of ends on, amendments too. Those of Environment.Others
// follow the query's own. A snapshot without an element is hidden entirely.
func (q *Query) Pin(ends []stream.Seq) *Query {
	q.env.pins = make([]stream.Seq, len(q.snapshots())+len(q.env.Others))
	copy(q.env.pins, ends)
	if q.several == nil {
		q.Where(Lt("seq", q.env.pins[0]))
	}
	return q
}

// WatchAmendments makes q examine all amendments from these sequence numbers on, even those of other trades.
func (q *Query) WatchAmendments(from []stream.Seq) *Query {
	q.watched = from
	return q
}

// A Head declares that a query asks for the present positions of the whole history, by time. The caller has an opening
// that stands for all gaps.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Head struct {
	// Rules has all that decides the positions, besides the records, the meanings and the PositionOptions.
	Rules string
	// Selects holds for the positions that the query's condition selects. It is nil if those are all.
	Selects func(account, instrument uint64) bool
	// Since is the time from which the query selects the fills. The opening has the earlier ones.
	Since int64
	// RunsForward means that the caller knows that all fills with equal times count as they are stored.
	RunsForward bool
	// IsRefused reports whether the caller has met a cause to refuse the result.
	IsRefused func() bool
}
