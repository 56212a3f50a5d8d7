// Package state is what a replicated log says, apart from the records themselves: which
// streams there are and where each one's numbers are, what producers were answered, and who
// the members are. Every node gets the same State from the same entries: there is no clock,
// no chance and no file in it.
package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Why a command did nothing. The numbers are not on disk.
var (
	ErrExists   = errors.New("state: stream exists")
	ErrNotFound = errors.New("state: no such stream")
	ErrMismatch = errors.New("state: not the next number")
	ErrBatch    = errors.New("state: not a batch of this stream")
)

// A Definition is what a new stream is: the body of command.Create.
type Definition struct {
	Name     string         `json:"name"`
	ID       string         `json:"id"` // 32 hex digits, of the proposer's choice
	Schema   *schema.Schema `json:"schema"`
	Capacity int            `json:"capacity"`
	Layout   string         `json:"layout"`
	First    uint64         `json:"first,omitempty"` // the first record's number

	// Schemas is nil unless the schema has changed. Schema is then its newest Stored.
	Schemas *schema.History `json:"schemas,omitempty"`

	Compaction stream.Compaction `json:"compaction,omitzero"`
	Meanings   *schema.Meanings  `json:"meanings,omitempty"` // as roles.State returns them
}

// A Stream is a stream as the log has it.
type Stream struct {
	Definition
	Number    uint32           `json:"number"` // from 1; never used again
	CreatedAt time.Time        `json:"created_at"`
	Next      uint64           `json:"next"`   // the number that the next record gets
	Sealed    uint64           `json:"sealed"` // that was Next when an entry last ended a segment
	Removed   bool             `json:"removed,omitempty"`
	Retention retention.Policy `json:"retention,omitzero"`
	Consumers []Consumer       `json:"consumers,omitempty"` // by name
	Sidecars  []Sidecar        `json:"sidecars,omitempty"`  // its dictionary, its kept.json, and older imports
	Dropped   []Dropped        `json:"dropped,omitempty"`   // ascending, and apart
	Tier      Tier             `json:"tier,omitzero"`
	Passes    Passes           `json:"passes,omitzero"`
	Evidence  Evidence         `json:"evidence,omitzero"`
	Carried   Carried          `json:"carried,omitzero"`
	// Declared has the fields that were declared to hold strings; in a set, only the first member has it. A leader
	// declares none below LevelCompressed. It is never changed in place.
	Declared metafile.Strings `json:"declared,omitempty"`
	// Windows are those that producers have declared for their unique keys.
	Windows []savedkeys.Window `json:"windows,omitempty"`
	// Wide has the producers with a producer.WideWindow. It is never changed in place.
	Wide []producer.ID `json:"wide,omitempty"`
	// Terms has a session for each recent term with records, up to LastTerm. It is never changed in place.
	Terms    metafile.Sessions `json:"terms,omitempty"`
	LastTerm uint64            `json:"last_term,omitempty"`
	sums

	producers producer.Table
	owners    producer.Owners
	id        [16]byte
	set       *Set // nil unless the stream is a partition
	partition int
	liveDictionary
}

// StreamID returns the stream's id.
func (s *Stream) StreamID() [16]byte { return s.id }

// Empty returns the stream as it was when it was created.
func (s *Stream) Empty() *Stream {
	h := s.Versions()
	d := s.WithVersions(h.Prefix(h.At(s.First)))
	d.Meanings = nil // they may name the fields of a later version
	return &Stream{Definition: d, Number: s.Number, CreatedAt: s.CreatedAt, Next: s.First, id: s.id,
		set: s.set, partition: s.partition}
}

// Producer returns a producer's newest number and its answer; ok is false for one that is not
// known.
func (s *Stream) Producer(id [16]byte) (number uint64, answer producer.Batch, ok bool) {
	return s.producers.Newest(id)
}

// Forgotten reports whether a producer is unknown, but may have stored batches.
func (s *Stream) Forgotten(id [16]byte) bool { return s.producers.Forgotten(id) }

// ProducersFile returns the file of the stream's producers, nil if there are none.
func (s *Stream) ProducersFile() []byte {
	if s.producers.Empty() {
		return nil
	}
	return s.producers.Encode(s.id, s.Next)
}

// A State is the state after the entry Index. It is for one goroutine at a time.
type State struct {
	Index   uint64
	Term    uint64 // of that entry
	Clock   int64  // the highest of any entry, Unix nanoseconds
	Level   uint32 // the format level: see LevelMax; 0 is 1
	Members Members
	streams []*Stream // by number, from 1
	byName  map[string]*Stream
	sets    []*Set
}

// Stream returns the stream of that name, or nil.
func (s *State) Stream(name string) *Stream { return s.byName[name] }

// Streams returns all streams by their numbers, those that were removed, too: a number is never
// given again. The slice is not to be changed.
func (s *State) Streams() []*Stream { return s.streams }

// An Outcome is what a command comes to. With neither Err nor Again the files are to follow.
type Outcome struct {
	Kind       command.Kind
	Stream     *Stream
	First, End uint64    // of the records
	Again      bool      // the command was applied before; a batch gets its first answer
	Newest     uint64    // the producer's newest number, where Err is one of package producer
	Remembered int       // the size of the producer's window, after a group
	Numbers    []uint64  // of the texts of command.Learn
	Field      string    // of command.Learn
	Changed    []uint64  // the codes of that field that are new or have other details
	Moves      uint64    // how often the position of command.Consumer's was set
	Created    []*Stream // the new streams
	IsAdvance  bool      // see KeptPiece
	Err        error
}

// Tick begins an entry: its clock never makes the state's go back.
func (s *State) Tick(clock int64) { s.Clock = max(s.Clock, clock) }

// Do carries out a command.
func (s *State) Do(c command.Command) Outcome {
	if level := levelOf(c); s.Level < level {
		return Outcome{Kind: c.Kind, Err: fmt.Errorf("%w: command %d needs level %d", ErrLevel, c.Kind, level)}
	}
	switch c.Kind {
	case command.CreateSet:
		o := s.createSet(c.Body)
		o.Kind = c.Kind
		return o
	case command.Create:
		return s.create(c)
	case command.Level:
		return s.raise(c.Body)
	case command.Mark:
		return Outcome{Kind: c.Kind}
	case command.Member:
		return Outcome{Kind: c.Kind, Err: s.Members.Move(c.Body)}
	case command.Keys:
		return Outcome{Kind: c.Kind, Err: s.Members.setKeys(c.Body)}
	}
	if c.Stream == 0 || uint64(c.Stream) > uint64(len(s.streams)) {
		return Outcome{Kind: c.Kind, Err: fmt.Errorf("%w: number %d", ErrNotFound, c.Stream)}
	}
	st := s.streams[c.Stream-1]
	if st.Removed {
		return Outcome{Kind: c.Kind, Err: fmt.Errorf("%w: %s was removed", ErrNotFound, st.Name)}
	}
	if err := cmp.Or(st.refuseOnCompacted(c), st.requireAudit(c)); err != nil {
		return Outcome{Kind: c.Kind, Stream: st, Err: err}
	}
	return s.change(st, c)
}

// change applies a command to an existing stream.
func (s *State) change(st *Stream, c command.Command) Outcome {
	o := Outcome{First: st.Next, End: st.Next}
	switch c.Kind {
	case command.Append:
		first := st.Next
		o = st.append(c, s.Level)
		s.noteTerm(st, first)
	case command.Seal:
		st.Sealed = st.Next
	case command.Policy:
		var p retention.Policy
		if o.Err = json.Unmarshal(c.Body, &p); o.Err == nil {
			st.Retention = p
		}
	case command.Drop:
		var d Dropped
		if o.Err = json.Unmarshal(c.Body, &d); o.Err == nil {
			o.Err = st.mayDrop(d)
		}
		if o.Err == nil {
			st.drop(d.From, d.To)
			d.At = s.Clock
			st.Dropped = mergeDrop(st.Dropped, d)
		}
	case command.Declare:
		o.Err = st.declareWindow(c.Body)
	case command.Carry:
		o = st.carry(c.Body)
	case command.Alter:
		o.Err = st.alter(c.Body)
	case command.AlterSchema:
		o = st.alterSchema(c.Body, s.Level)
	case command.Consumer:
		o = st.consume(s.Clock, c.Body)
	case command.Learn, command.Intern:
		o = st.Group()[0].learn(c)
	case command.GrowSet:
		o = s.grow(st, c.Body)
	case command.Claim:
		o = st.claim(c.Body)
	case command.Release:
		o.Err = st.release(s.Members, c.Body)
	case command.SetTier:
		o.Err = st.setTier(c.Body)
	case command.Uploaded, command.Expire:
		o.Err = st.advance(c)
	case command.Compact:
		o = st.startPass(s.Clock, c.Body)
	case command.Compacted:
		o = st.reportPass(s.Members, c.Body)
	case command.Evidence:
		o.Err = st.addFrame(c.Body)
	case command.Sums:
		o.Err = st.report(s.Members, c.Body)
	case command.Remove, command.RemoveSet:
		o.Err = s.remove(st, c.Kind)
	}
	o.Kind, o.Stream = c.Kind, st
	return o
}

func (s *State) remove(target *Stream, kind command.Kind) error {
	if target.set != nil && kind != command.RemoveSet {
		return fmt.Errorf("%w: a single partition cannot be removed; remove the set %s",
			stream.ErrOption, target.set.Name)
	}
	for _, st := range target.Group() {
		st.Removed, st.producers, st.sums, st.Consumers, st.Sidecars = true, producer.Table{}, sums{}, nil, nil
		st.liveDictionary = liveDictionary{}
		st.owners, st.Evidence, st.Carried = producer.Owners{}, Evidence{}, Carried{}
		delete(s.byName, st.Name)
	}
	return nil
}

// Dropped is the body of command.Drop: the sealed segments in [From, To), whose ends are the
// same on all nodes.
type Dropped struct {
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
	Reason string `json:"reason"`
	At     int64  `json:"at,omitempty"` // Unix nanoseconds, by the log
	// Tier is the generation of the bucket that has the records, or 0 if they are deleted.
	Tier uint64 `json:"tier,omitempty"`
}

// mergeDrop adds a range to others, and makes one of those that touch each other, unless only one
// of them is in a bucket.
func mergeDrop(all []Dropped, d Dropped) []Dropped {
	var apart []Dropped
	for _, x := range all {
		if x.To < d.From || x.From > d.To || (x.Tier == 0) != (d.Tier == 0) {
			apart = append(apart, x)
			continue
		}
		d.From, d.To = min(d.From, x.From), max(d.To, x.To)
	}
	i, _ := slices.BinarySearchFunc(apart, d.From, func(x Dropped, from uint64) int { return cmp.Compare(x.From, from) })
	return slices.Insert(apart, i, d)
}

// BatchMax is how many records a batch may have.
func (s *Stream) BatchMax() int { return 2 * s.Capacity }

func (s *Stream) append(c command.Command, level uint32) Outcome {
	sent := s.SchemaOf(c.Version)
	if sent == nil {
		return Outcome{Err: fmt.Errorf("%w: no schema version %d", ErrBatch, int(c.Version.Index)+1)}
	}
	width := sent.Width()
	n, whole := uint64(len(c.Body)/width), len(c.Body)%width == 0
	if c.Packed {
		var count int
		_, count, whole = packed.Rows(c.Body, width)
		n = uint64(count)
	}
	if n == 0 || !whole || n > uint64(s.BatchMax()) || s.Next > math.MaxUint64/2 {
		return Outcome{Err: fmt.Errorf("%w: %d bytes", ErrBatch, len(c.Body))}
	}
	if c.Group != nil {
		return s.appendGroup(c, sent, n, level)
	}
	e := producer.Entry{ID: c.Producer, Batch: producer.Batch{Number: c.Number, First: s.Next, Count: n, Sum: c.Sum}}
	if c.Number != 0 {
		old, again, newest, err := s.checkProducer(c, e)
		if again || err != nil {
			return Outcome{First: old.First, End: old.End(), Again: again, Newest: newest, Err: err}
		}
	}
	if err := s.checkRouting(c, sent); err != nil { // after the duplicate check, so that a retry survives GrowSet
		return Outcome{Err: err}
	}
	if c.HasAt && c.At != s.Next {
		return Outcome{First: s.Next, Err: ErrMismatch}
	}
	if c.Number != 0 {
		s.addBatch(e)
	}
	s.Next += n
	return Outcome{First: e.First, End: s.Next}
}

func (s *State) create(c command.Command) Outcome {
	var d Definition
	err := json.Unmarshal(c.Body, &d)
	if err == nil {
		err = d.Check()
	}
	if err != nil {
		return Outcome{Kind: c.Kind, Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	if err := s.fits(d); err != nil {
		return Outcome{Kind: c.Kind, Err: err}
	}
	if old := s.Lookup(d.Name); old != nil {
		return Outcome{Kind: c.Kind, Stream: old, Again: old.ID == d.ID, Err: existsUnless(old.ID == d.ID)}
	}
	st := s.newStream(d)
	return Outcome{Kind: c.Kind, Stream: st, First: d.First, End: d.First, Created: []*Stream{st}}
}

func (s *State) newStream(d Definition) *Stream {
	st := &Stream{Definition: d, Number: uint32(len(s.streams)) + 1, Next: d.First,
		CreatedAt: time.Unix(0, s.Clock).UTC()}
	s.add(st)
	return st
}

func existsUnless(same bool) error {
	if same {
		return nil
	}
	return ErrExists
}

func (s *State) add(st *Stream) {
	st.id, _ = metafile.ParseID(st.ID) // it was checked
	if s.byName == nil {
		s.byName = make(map[string]*Stream)
	}
	s.streams = append(s.streams, st)
	if !st.Removed {
		s.byName[st.Name] = st
	}
}

// Check returns an error for a definition that no stream can have. It is the same on all
// machines.
func (d Definition) Check() error {
	_, idErr := metafile.ParseID(d.ID)
	_, layoutErr := segment.ParseLayout(d.Layout)
	err := errors.Join(metafile.CheckName(d.Name), idErr, layoutErr)
	switch {
	case err != nil:
		return err
	case d.Schema == nil || d.Schema.Width() == 0:
		return errors.New("no schema")
	case d.First > 1<<62:
		return fmt.Errorf("first number %d is too high", d.First)
	}
	if err := streamdir.CheckCapacity(d.Capacity, d.Schema.Width()); err != nil {
		return err
	}
	return d.checkVersions()
}

// checkStored is Check for an existing stream, which may be a partition.
func (d Definition) checkStored() error {
	d.Name, _, _ = partition.SplitName(d.Name)
	return d.Check()
}

// A saved State is a checkpoint's JSON.
type saved struct {
	Version int           `json:"version"`
	Index   uint64        `json:"index"`
	Term    uint64        `json:"term"`
	Clock   int64         `json:"clock"`
	Level   uint32        `json:"level,omitempty"`
	Members Members       `json:"members"`
	Streams []savedStream `json:"streams"`
	Sets    []*Set        `json:"sets,omitempty"`
}

type savedStream struct {
	Stream
	Producers []byte `json:"producers,omitempty"`
	Sums      []byte `json:"sums,omitempty"`

	Owners producer.SavedOwners `json:"owners,omitzero"`
}

// Versions of a checkpoint. The second has a stream with IDs or long names: a release without them fails to
// parse the schema before it looks at the level, and would call the file corrupt.
const (
	version         = 1
	versionExtended = 2
)

// Encode returns the state as a checkpoint's bytes, the same on every node.
func (s *State) Encode() ([]byte, error) {
	out := saved{Version: version, Index: s.Index, Term: s.Term, Clock: s.Clock, Level: s.Level, Members: s.Members,
		Streams: make([]savedStream, len(s.streams)), Sets: s.sets}
	for i, st := range s.streams {
		if err := st.saveDictionary(); err != nil {
			return nil, err
		}
		if metafile.Extended(st.Versions()) {
			out.Version = versionExtended
		}
		out.Streams[i].Stream, out.Streams[i].Sums = *st, st.encode()
		out.Streams[i].Producers, out.Streams[i].Owners = st.ProducersFile(), st.owners.Save()
	}
	return metafile.EncodeSidecar(out)
}

// Decode reads what Encode wrote. Errors: stream.ErrCorrupt, stream.ErrVersion. path is for
// them only.
func Decode(path string, b []byte) (*State, error) {
	var in saved
	if err := metafile.DecodeSidecarUpTo(versionExtended, path, b, &in); err != nil {
		return nil, err
	}
	s := &State{Index: in.Index, Term: in.Term, Clock: in.Clock, Level: in.Level, Members: in.Members}
	for i := range in.Streams {
		st := in.Streams[i].Stream
		if err := st.checkStored(); err != nil || st.Number != uint32(i)+1 || s.byName[st.Name] != nil {
			return nil, fmt.Errorf("%s: stream %d, %q: %w", path, st.Number, st.Name, errors.Join(errBad, err))
		}
		s.add(&st)
		if err := st.decode(in.Streams[i].Sums); err != nil {
			return nil, fmt.Errorf("%s: stream %s: %w", path, st.Name, err)
		}
		if b := in.Streams[i].Producers; len(b) > 0 {
			t, err := producer.Decode(b, st.id)
			if err != nil {
				return nil, fmt.Errorf("%s: producers of %s: %w", path, st.Name, err)
			}
			st.producers = *t
			st.producers.SetWide(st.Wide)
		}
		owners, err := in.Streams[i].Owners.Load()
		if err != nil {
			return nil, fmt.Errorf("%s: stream %s: %w: %w", path, st.Name, errBad, err)
		}
		st.owners = *owners
	}
	s.sets = in.Sets
	if err := s.linkAll(); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, errBad, err)
	}
	return s, nil
}

var errBad = errors.New("not a valid stream")
