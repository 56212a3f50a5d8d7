package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// LevelMax is the newest format level that this release knows. A release that gives entries a new
// kind, or files another content, raises it, and does neither before the log has that level.
const LevelMax = LevelTables

// levelPacked is that of streams with layout packed.
const levelPacked = 2

// LevelTexts is that of command.Learn, which stops an older release, and of a ConsumerChange's Moves, which it
// would pass over and so come to another position. A leader logs neither below it.
const LevelTexts = 2

// LevelRows is that of appends whose records are packed.
const LevelRows = 3

// LevelSets adds partition sets and command.Intern.
const LevelSets = 4

// LevelSessions adds producer sessions: command.Claim, command.Release, and an append's Session and New.
const LevelSessions = 5

// LevelTiers adds buckets: command.SetTier, command.Uploaded, command.Expire, and a drop's Tier.
const LevelTiers = 6

// LevelChanges adds schema changes and compaction by key.
const LevelChanges = 7

// LevelEvidence adds tamper evidence: command.Evidence, command.Keys, and a command's Audited.
const LevelEvidence = 8

// LevelExtended adds ID fields and long field names: see metafile.Extended.
const LevelExtended = 9

// LevelCompressed adds compression to the settings of a bucket, and NewTexts.Declare.
const LevelCompressed = 10

// LevelReinstated adds a Progress that lowers the floor of a bucket. An older release would keep the higher one.
const LevelReinstated = 11

// LevelGroups adds appends with a command.Group.
const LevelGroups = 12

// LevelWindows adds command.Declare and Stream.Wide.
const LevelWindows = 13

// LevelKeyRuns stands for saved keys in runs. The log does not differ, so nothing checks this level.
const LevelKeyRuns = 14

// LevelMeanings adds the meanings of a Definition and of a NewSchema, which an older release would ignore.
const LevelMeanings = 15

// LevelPassNulls adds the nulls of a compaction pass. An older release would ignore them, and build another file.
const LevelPassNulls = 16

// LevelParties adds the roles of a trade's parties and their orders, which an older release would refuse to state.
const LevelParties = 17

// LevelReadings adds the time in force and the declaration of a plain table, which an older release would refuse too.
const LevelReadings = 18

// LevelKept adds command.Carry.
const LevelKept = LevelReadings

// LevelTables adds version 2 of kept.json, which an older release cannot read, and Reach.Later, which it would ignore.
const LevelTables = 19

// LevelToState returns the format level that some meanings need, and a name for them in a message.
func LevelToState(m *schema.Meanings) (level uint32, what string) {
	switch {
	case roles.StatesTimeInForce(m):
		return LevelReadings, "a time in force"
	case m != nil && m.Holds == schema.HoldsTable:
		return LevelReadings, "the declaration of a plain table"
	case roles.StatesParties(m):
		return LevelParties, "the roles of a trade's parties"
	}
	return LevelMeanings, "meanings"
}

// levelOf returns the format level below which a command is refused.
func levelOf(c command.Command) uint32 {
	switch {
	case c.Kind >= command.Carry:
		return LevelKept
	case c.Kind >= command.Declare:
		return LevelWindows
	case c.Group != nil:
		return LevelGroups
	case c.Kind >= command.Evidence || c.Audited:
		return LevelEvidence
	case c.Kind >= command.AlterSchema || c.Version != command.Version{}:
		return LevelChanges
	case c.Kind >= command.SetTier:
		return LevelTiers
	case c.Kind >= command.Claim || c.Session.Node != 0 || c.New:
		return LevelSessions
	case c.Kind >= command.CreateSet:
		return LevelSets
	}
	return 0
}

// ErrLevel: a member's release doesn't know the format level.
var ErrLevel = errors.New("state: a node's release doesn't know the format level")

// An Alteration is the body of command.Alter.
type Alteration struct {
	Capacity int `json:"capacity"` // records a segment, from here on
}

// alter changes a stream's settings. The active segment ends here, on all nodes.
func (s *Stream) alter(body []byte) error {
	var x Alteration
	if err := json.Unmarshal(body, &x); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	d := s.Definition
	d.Capacity = x.Capacity
	if err := d.checkStored(); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	s.Definition, s.Sealed = d, s.Next
	return nil
}

// raise changes the format level: the body of command.Level is its number.
func (s *State) raise(body []byte) Outcome {
	var to uint32
	err := json.Unmarshal(body, &to)
	if err == nil {
		err = s.Members.CanRaise(to)
	}
	if err == nil {
		s.Level = max(s.Level, to)
	}
	return Outcome{Kind: command.Level, First: uint64(s.Level), Err: err}
}

// fits returns ErrLevel for a stream that needs a newer format level.
func (s *State) fits(d Definition) error {
	if d.Layout == segment.Packed.String() && s.Level < levelPacked {
		return fmt.Errorf("%w: layout packed needs level %d", ErrLevel, levelPacked)
	}
	if d.Schemas != nil && s.Level < LevelChanges {
		return fmt.Errorf("%w: a stream with several schema versions needs level %d", ErrLevel, LevelChanges)
	}
	if !d.Compaction.IsZero() && s.Level < LevelChanges {
		return fmt.Errorf("%w: compaction needs level %d", ErrLevel, LevelChanges)
	}
	return d.fieldsFit(s.Level)
}

// fieldsFit returns ErrLevel for fields that need a higher format level. An older release refuses them as
// malformed, so all nodes come to the same state.
func (d Definition) fieldsFit(level uint32) error {
	if level < LevelExtended && metafile.Extended(d.Versions()) {
		return fmt.Errorf("%w: %s need level %d", ErrLevel, metafile.ExtendedFields, LevelExtended)
	}
	if needed, what := LevelToState(d.Meanings); level < needed && d.Meanings != nil {
		return fmt.Errorf("%w: %s need level %d", ErrLevel, what, needed)
	}
	return nil
}

// CanRaise returns ErrLevel with the first member that doesn't know a level.
func (m Members) CanRaise(to uint32) error {
	for _, x := range m.All {
		if x.Knows() < to {
			return fmt.Errorf("%w: node %d knows level %d, and not %d", ErrLevel, x.ID, x.Knows(), to)
		}
	}
	return nil
}

// Knows is the newest format level that the member's release knows.
func (m Member) Knows() uint32 { return max(1, m.Level) }

// An Adopted is a stream that was there before the cluster.
type Adopted struct {
	Definition
	CreatedAt time.Time
	Next      uint64 // the number that the next record gets; all before is in sealed files
	Retention retention.Policy
	Consumers []Consumer // by name
	Sidecars  []Sidecar
	Producers []byte // their file
	Tier      Tier
	Passes    Passes
	Evidence  Evidence
	Reach     Reach // of a kept.json among the Sidecars
}

// A Sidecar is a file next to a stream that the engine doesn't read, such as its dictionary.
type Sidecar struct {
	Name    string `json:"name"`
	Content []byte `json:"content"`
}

// Adopt adds a stream to the state of a cluster that is about to begin.
func (s *State) Adopt(a Adopted) error {
	st := &Stream{Definition: a.Definition, Number: uint32(len(s.streams)) + 1, CreatedAt: a.CreatedAt, Next: a.Next,
		Sealed: a.Next, Retention: a.Retention, Consumers: a.Consumers, Sidecars: a.Sidecars, Tier: a.Tier,
		Passes: a.Passes, Evidence: a.Evidence, Carried: Carried{Reach: a.Reach}}
	if a.Evidence.Enabled && s.Level < LevelEvidence {
		return fmt.Errorf("%w: tamper evidence needs level %d", ErrLevel, LevelEvidence)
	}
	if st.KeptFile() != nil && s.Level < LevelKept {
		return fmt.Errorf("%w: kept positions and orders need level %d", ErrLevel, LevelKept)
	}
	if metafile.HasSections(st.KeptFile()) && s.Level < LevelTables {
		return fmt.Errorf("%w: these kept positions and orders need level %d", ErrLevel, LevelTables)
	}
	if a.Tier.Settings != "" && s.Level < LevelTiers {
		return fmt.Errorf("%w: a bucket needs level %d", ErrLevel, LevelTiers)
	}
	if err := errors.Join(st.checkStored(), s.fits(a.Definition)); err != nil {
		return err
	}
	s.add(st)
	if len(a.Producers) == 0 {
		return nil
	}
	t, err := producer.Decode(a.Producers, st.id)
	if err == nil {
		st.producers = *t
		st.producers.SetWide(st.Wide) // as on a node of any release
	}
	return err
}
