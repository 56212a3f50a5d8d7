package query

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/stream"
)

// checkpointRecords is after how many records at least there is another checkpoint.
const checkpointRecords = 1 << 16

// checkpointCost limits the bytes that checkpoints copy per record. Large books get fewer checkpoints.
const checkpointCost = 32

// ErrCheckpoint means that a BookCheckpoint is malformed, or does not fit the query or the stream.
var ErrCheckpoint = errors.New("query: unusable book checkpoint")

func badCheckpoint(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrCheckpoint}, args...)...)
}

// A BookCheckpoint is the books of all instruments before a number, so that those of a
// later one needn't begin with the first record: see BookOptions. It never changes, and any
// number of queries may use it at the same time. It can be saved and loaded as JSON.
type BookCheckpoint struct {
	next   []stream.Position // in each snapshot
	last   []uint32          // ChecksumBefore of each, or 0
	scope  bookScope
	latest int64                 // the largest ts of its records
	gaps   []stream.DroppedError // that were skipped
	books  []*bookState
	texts  *savedTexts // nil if all IDs are numbers
	merged bool        // an earlier release saved it, with one book for all venues of an instrument
}

// Seq returns the number of the first record that the books don't have, in the first snapshot.
func (c *BookCheckpoint) Seq() stream.Seq {
	if len(c.next) == 0 {
		return 0
	}
	return c.next[0].Seq
}

// MatchesRequests reports whether the records were read as Requests.
func (c *BookCheckpoint) MatchesRequests() bool {
	return strings.Contains(c.scope.Options, " requests=true ")
}

// Size returns about how many bytes of memory the checkpoint takes.
func (c *BookCheckpoint) Size() int {
	return int(min(bytesOfBooks(c.books)+c.texts.bytes(), math.MaxInt))
}

// bytesOfBooks returns the size of what cloneBooks copies.
func bytesOfBooks(books []*bookState) (n int64) {
	for _, s := range books {
		n += budget.Footprint[bookState]() + s.Bytes()
	}
	return n
}

// cloneBooks copies books without what reserve can rebuild.
func cloneBooks(books []*bookState) []*bookState {
	all := make([]*bookState, len(books))
	for i, s := range books {
		c := *s
		c.sibling = nil
		c.Book = s.Clone()
		all[i] = &c
	}
	return all
}

// checkpoint returns a checkpoint of books at the replay's position.
func (r *bookReplay) checkpoint(books []*bookState) *BookCheckpoint {
	c := &BookCheckpoint{scope: r.scope, latest: r.latest, books: books, gaps: slices.Clone(r.gaps),
		texts: r.saveTexts()}
	for i, v := range r.q.snapshots() {
		c.next, c.last = append(c.next, v.Position(r.next[i])), append(c.last, 0)
	}
	return c
}

// offerCheckpoint calls OnCheckpoint after rows if a checkpoint is due and the budget has room for it.
func (r *bookReplay) offerCheckpoint(rows *Rows) error {
	for i := range rows.Len() {
		next := &r.next[rows.Stream(i)]
		r.unsaved += uint64(rows.Seq(i) + 1 - *next)
		*next = rows.Seq(i) + 1
	}
	if r.unsaved < max(checkpointRecords, r.spacing) {
		return nil
	}
	if err := r.flush(); err != nil {
		return err
	}
	size := bytesOfBooks(r.books)
	if r.spacing = uint64(size / checkpointCost); r.q.budget.Reserve(size) == nil {
		r.o.OnCheckpoint(r.checkpoint(cloneBooks(r.books)))
		r.q.budget.Release(size)
	}
	r.unsaved = 0
	return nil
}

// finish hands the books over to OnEnd.
func (r *bookReplay) finish() {
	if r.o.OnEnd == nil {
		return
	}
	for i, v := range r.q.snapshots() {
		r.next[i] = min(v.End(), r.end)
	}
	for _, s := range r.books {
		s.Shrink()
	}
	c := r.checkpoint(r.books)
	for i, v := range r.q.snapshots() {
		c.last[i] = ChecksumBefore(v, r.next[i])
	}
	r.o.OnEnd(c)
}

// resume starts the replay at a checkpoint.
func (r *bookReplay) resume(c *BookCheckpoint) error {
	if err := r.accepts(c); err != nil {
		return err
	}
	for _, gap := range c.gaps {
		if err := r.q.miss(&gap); err != nil {
			return err
		}
	}
	if err := r.q.budget.Reserve(bytesOfBooks(c.books)); err != nil {
		return err
	}
	if c.merged && r.members[ofSource].Name != "" {
		r.unresumed = new(*r.q)
	}
	if err := r.restoreTexts(c.texts); err != nil {
		return err
	}
	for _, s := range cloneBooks(c.books) {
		if !r.texts[ofSymbol].has(s.instrument) || !r.texts[ofSource].has(s.venue) {
			return badCheckpoint("it lacks the name of a symbol or a venue")
		}
		if c.scope.Where != r.scope.Where && !r.selectsBook(s) {
			continue
		}
		if r.unresumed != nil {
			s.venue = unknownVenue
		}
		if err := r.addBook(s); err != nil {
			return err
		}
	}
	for i, p := range c.next {
		r.next[i] = p.Seq
	}
	r.latest, r.scope.From, r.spacing = c.latest, c.scope.From, uint64(c.Size()/checkpointCost)
	return r.q.goOn(&Opening{Seqs: slices.Clone(r.next)})
}

// accepts returns why continuing from c would differ from a replay of all records.
func (r *bookReplay) accepts(c *BookCheckpoint) error {
	snapshots := r.q.snapshots()
	if len(c.next) == 0 || len(c.next) > len(snapshots) {
		return badCheckpoint("it covers %d streams, and the query reads %d", len(c.next), len(snapshots))
	}
	for i, p := range c.next {
		switch err, end := snapshots[i].Check(p), min(snapshots[i].End(), r.end); {
		case errors.Is(err, stream.ErrStreamChanged):
			return badCheckpoint("it belongs to another stream: %w", err)
		case err != nil:
			return badCheckpoint("the stream was rewound: %w", err)
		case p.Seq > end:
			return badCheckpoint("it includes records up to %d, but the query ends at %d", p.Seq, end)
		case c.last[i] != 0 && cmp.Or(ChecksumBefore(snapshots[i], p.Seq), c.last[i]) != c.last[i]:
			return badCheckpoint("the stream was rewound: record %d has changed", p.Seq-1)
		}
	}
	switch was, is := c.scope, r.scope; {
	case was.Options != is.Options:
		return badCheckpoint("it was created with other options: %.200q, not %q", was.Options, is.Options)
	case was.Fields != is.Fields:
		return badCheckpoint("the schema has changed: it was created with the field changes %.200q, not %q",
			was.Fields, is.Fields)
	case was.Where != is.Where && (was.Where != "" || c.merged || !r.selectsWholeBooks()):
		return badCheckpoint("it was created with another condition: %.200q, not %.200q", was.Where, is.Where)
	case was.From != is.From && is.From != c.Seq():
		return badCheckpoint("it starts at record %d, and the query at %d", was.From, is.From)
	case was.Through < is.Through:
		return badCheckpoint("it leaves out the records after ts %d", was.Through)
	case c.latest > is.Through:
		return badCheckpoint("it includes a record with ts %d, but the query ends at ts %d", c.latest, is.Through)
	}
	return nil
}
