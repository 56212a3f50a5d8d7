package state

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Set is a partition set. Its members are streams named by partition.Name. The first member
// holds the dictionary for all of them.
type Set struct {
	Name       string   `json:"name"`
	ID         string   `json:"id"`            // 32 hex digits
	Key        string   `json:"key,omitempty"` // "" if the application routes the records
	Partitions int      `json:"partitions"`
	Before     []int    `json:"before,omitempty"` // earlier partition counts, oldest first
	Streams    []uint32 `json:"streams"`          // the members' numbers, by partition

	members []*Stream
	routes  map[command.Version]func(record []byte) int // made on demand
	rows    []byte                                      // buffer for unpacking a batch
}

// NewSet is the body of command.CreateSet. The Definition has the set's name and ID, and the
// settings of every member.
type NewSet struct {
	Definition
	Partitions int    `json:"partitions"`
	Key        string `json:"key,omitempty"`
}

// Growth is the body of command.GrowSet.
type Growth struct {
	Partitions int    `json:"partitions"`
	Seed       string `json:"seed"` // the new members' IDs derive from it
}

// Sets returns all sets, including removed ones. The caller must not change the slice.
func (s *State) Sets() []*Set { return s.sets }

// Lookup returns the stream with that name, or the first member of the set with that name, or nil.
func (s *State) Lookup(name string) *Stream {
	if st := s.byName[name]; st != nil {
		return st
	}
	return s.byName[partition.Name(name, 0)]
}

// Set returns the set that the stream belongs to, or nil.
func (s *Stream) Set() *Set { return s.set }

// Group returns the members of the stream's set, or only the stream if it belongs to none.
func (s *Stream) Group() []*Stream {
	if s.set == nil {
		return []*Stream{s}
	}
	return s.set.members
}

// Members returns the set's streams by partition. The caller must not change the slice.
func (x *Set) Members() []*Stream { return x.members }

// Removed reports whether the set was removed.
func (x *Set) Removed() bool { return x.members[0].Removed }

// Layout returns the content of the set's partitions.json.
func (x *Set) Layout() partition.Layout {
	id, _ := metafile.ParseID(x.ID) // Check has validated it
	return partition.Layout{ID: id, Partitions: x.Partitions, Before: slices.Clone(x.Before), Key: x.Key}
}

// Check validates a set whose members have the schema versions h. Errors: stream.ErrOption, partition.ErrKey.
func (x *Set) Check(h *schema.History) error {
	_, err := metafile.ParseID(x.ID)
	if err = errors.Join(err, metafile.CheckName(x.Name)); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	last := 0
	for _, n := range append(slices.Clone(x.Before), x.Partitions) {
		if n <= last || n > partition.Max {
			return fmt.Errorf("%w: the partition count must be above %d and at most %d, got %d",
				stream.ErrOption, last, partition.Max, n)
		}
		last = n
	}
	if x.Key != "" {
		_, err = x.Layout().RouterIn(h, h.Newest().Schema, nil)
	}
	return err
}

// link connects a set and the streams that it lists.
func (s *State) link(x *Set) error {
	if len(x.Streams) == 0 || len(x.Streams) != x.Partitions {
		return fmt.Errorf("set %s has %d streams for %d partitions", x.Name, len(x.Streams), x.Partitions)
	}
	x.members = nil
	for i, number := range x.Streams {
		name := partition.Name(x.Name, i)
		if number == 0 || uint64(number) > uint64(len(s.streams)) || s.streams[number-1].Name != name {
			return fmt.Errorf("stream %d is not %s", number, name)
		}
		st := s.streams[number-1]
		st.set, st.partition = x, i
		x.members = append(x.members, st)
	}
	x.routes = map[command.Version]func([]byte) int{}
	return x.Check(x.members[0].Versions())
}

// linkAll connects the sets and streams of a decoded checkpoint.
func (s *State) linkAll() error {
	for _, x := range s.sets {
		if x == nil {
			return errors.New("a set is null")
		}
		if err := s.link(x); err != nil {
			return err
		}
	}
	for _, st := range s.streams {
		if _, _, member := partition.SplitName(st.Name); member && st.set == nil {
			return fmt.Errorf("%s belongs to no set", st.Name)
		}
	}
	return nil
}

// AdoptSet adds a set whose members were added with Adopt. dictionary replaces the members' own
// dictionaries; it has the first member's ID, or is nil.
func (s *State) AdoptSet(x *Set, dictionary []byte) error {
	for i := range x.Partitions {
		st := s.byName[partition.Name(x.Name, i)]
		if st == nil {
			return fmt.Errorf("%w: %s", ErrNotFound, partition.Name(x.Name, i))
		}
		st.setDictionary(dictionary)
		x.Streams, dictionary = append(x.Streams, st.Number), nil
	}
	s.sets = append(s.sets, x)
	return s.link(x)
}

func (s *State) createSet(body []byte) Outcome {
	var d NewSet
	err := json.Unmarshal(body, &d)
	if err == nil {
		err = d.Check()
	}
	if err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	if err := d.fieldsFit(s.Level); err != nil {
		return Outcome{Err: err}
	}
	x := &Set{Name: d.Name, ID: d.ID, Key: d.Key, Partitions: d.Partitions}
	if err := x.Check(d.Versions()); err != nil {
		return Outcome{Err: err}
	}
	if old := s.Lookup(d.Name); old != nil {
		same := old.set != nil && old.set.ID == d.ID
		return Outcome{Stream: old, Again: same, Err: existsUnless(same)}
	}
	s.sets = append(s.sets, x)
	created := s.addMembers(x, d.Definition, d.ID)
	return Outcome{Stream: created[0], Created: created, Err: s.link(x)}
}

// addMembers creates the streams that a set lacks, with the settings of d.
func (s *State) addMembers(x *Set, d Definition, seed string) (created []*Stream) {
	for i := len(x.Streams); i < x.Partitions; i++ {
		d.Name, d.ID = partition.Name(x.Name, i), metafile.FormatID(memberID(seed, i))
		st := s.newStream(d)
		x.Streams, created = append(x.Streams, st.Number), append(created, st)
	}
	return created
}

func memberID(seed string, index int) [16]byte {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%d", seed, index))
	return [16]byte(sum[:16])
}

// grow adds members to the set of first. They inherit its settings and consumer holds.
func (s *State) grow(first *Stream, body []byte) Outcome {
	var g Growth
	if err := json.Unmarshal(body, &g); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	x := first.set
	if x == nil {
		return Outcome{Err: fmt.Errorf("%w: not a partition set", stream.ErrOption)}
	}
	grown := *x
	grown.Before, grown.Partitions = append(slices.Clone(x.Before), x.Partitions), g.Partitions
	h := first.Versions().EndingAt(0)
	err := grown.Check(h)
	for i := x.Partitions; err == nil && i < g.Partitions; i++ {
		err = h.CheckTags(memberID(g.Seed, i))
	}
	if err != nil {
		return Outcome{Err: err}
	}
	*x = grown
	d := first.WithVersions(h)
	d.First = 0
	created := s.addMembers(x, d, g.Seed)
	for _, st := range created {
		st.Retention, st.Evidence.Enabled = first.Retention, first.Evidence.Enabled
		st.Tier = Tier{Settings: first.Tier.Settings, Generation: first.Tier.Generation}
		for _, c := range first.Consumers {
			if c.Hold > 0 {
				st.Consumers = append(st.Consumers, Consumer{Name: c.Name, Hold: c.Hold, At: s.Clock})
			}
		}
	}
	return Outcome{Created: created, Err: s.link(x)}
}

// checkRouting returns partition.ErrKey if a record of a valid batch belongs to another partition.
func (s *Stream) checkRouting(c command.Command, sent *schema.Schema) (err error) {
	x := s.set
	if x == nil || x.Key == "" {
		return nil
	}
	route := x.routes[c.Version]
	if route == nil {
		if route, err = x.Layout().RouterIn(s.Versions(), sent, nil); err != nil {
			return err
		}
		x.routes[c.Version] = route
	}
	rows, width := c.Body, sent.Width()
	if c.Packed {
		x.rows = packed.AppendRows(x.rows[:0], c.Body, width)
		rows = x.rows
	}
	for at := 0; at < len(rows); at += width {
		if p := route(rows[at : at+width]); p != s.partition {
			return fmt.Errorf("%w: record %d of the batch belongs to partition %d of %d by its %s; "+
				"if the set has grown, open it again",
				partition.ErrKey, at/width, p, x.Partitions, x.Key)
		}
	}
	return nil
}
