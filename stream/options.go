package stream

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Seq is a record's sequence number: each is one above the last, from 0 or from
// Options.FirstSeq on. A record is never renumbered; a number that was durable is never
// used for another record.
type Seq uint64

// Durability is what is on disk when Append returns. It is written to disk:
// never renumber one.
type Durability uint8

const (
	// Commit: a sync covers the batch. It survives power loss.
	Commit Durability = 0
	// Sealed: the batch is in the journal, in the system's page cache. It
	// survives the death of the process; a power loss may take what is not sealed.
	Sealed Durability = 1
	// Os: as Sealed, and sealing doesn't sync either.
	Os Durability = 2
	// Replicated: the records come from a log that a majority of machines has on disk, and
	// that gives back what a power loss takes here. Only package cluster writes such streams.
	Replicated Durability = 3
)

// String is the name that ParseDurability reads.
func (d Durability) String() string {
	if int(d) < len(streamdir.Durabilities) {
		return streamdir.Durabilities[d]
	}
	return fmt.Sprintf("durability(%d)", uint8(d))
}

// ParseDurability reads "commit", "sealed", "os" or "replicated".
func ParseDurability(s string) (Durability, error) {
	for i, n := range streamdir.Durabilities {
		if s == n {
			return Durability(i), nil
		}
	}
	return 0, fmt.Errorf("%w: durability %q is not commit, sealed, os or replicated", ErrOption, s)
}

// Limits of a segment's capacity, in records.
const (
	CapacityDefault = 65536
	CapacityMax     = streamdir.CapacityMax

	// JournalsMin and JournalsMax are the limits of Options.Journals.
	JournalsMin = journal.RingSize
	JournalsMax = journal.Ring

	// firstSeqMax leaves room for more records than anybody will append.
	firstSeqMax = 1 << 62

	// seqEnd is above all numbers that records get: a segment that begins below has
	// room for them.
	seqEnd = math.MaxUint64 - 4*CapacityMax
)

// Options configure a new stream. The zero value but for Schema is a safe
// default: Commit, columns, 65,536 records a segment, keep all.
type Options struct {
	Schema     *schema.Schema   // required
	Capacity   int              // records a segment, 1 to CapacityMax; 0 means CapacityDefault
	Durability Durability       // what is on disk when Append returns
	Layout     segment.Layout   // of sealed segments
	SyncEvery  time.Duration    // Sealed and Os: sync this often; 0 means never. At least 1 ms
	Retention  retention.Policy // standing: applied at open, after each seal and every few seconds
	// Journals is how many segments may be in memory, each with a journal file: the active
	// one, and those that wait to be sealed. Where as many wait, appends do: see
	// WriteStallTimeout. JournalsMin to JournalsMax; 0 means JournalsMin. A burst of
	// Journals × Capacity records can wait, and takes up to Info.MemoryMax bytes.
	Journals int
	// AppendTime lets the engine set each record's ts: to the time of its append, in the
	// schema's unit, and never below that of the record before, also after the stream is
	// opened again. Where the clock is set back, ts stands still until the clock has come
	// to it again.
	AppendTime        bool
	WriteStallTimeout time.Duration // as in OpenOptions; not stored
	Backlog           Backlog       // standing: appends wait for named consumers
	FirstSeq          Seq           // the first record's number, for a stream that goes on with another's

	// Compaction, unless it is zero, keeps only the newest record of each key. It cannot be changed later.
	Compaction Compaction

	Logger  *slog.Logger     // nil discards
	OnEvent func(Event)      // nil for none; called in order, in a goroutine of its own
	Now     func() time.Time // nil means time.Now; for sealed_at and ages

	// OnSync, if not nil, is called after each fdatasync of a journal with the
	// time it took, in the goroutine that waited for it: it must be quick, and
	// not call the stream, which would wait for itself.
	OnSync func(took time.Duration)

	Control func(*Stream) (io.Closer, error)  // as in OpenOptions; not stored
	Tier    func(*Stream, Tier) (Tier, error) // as in OpenOptions; not stored

	Evidence func(*Stream, func(), func(error)) (Evidence, error) // as in OpenOptions; not stored

	// History, if not nil, gives the new stream all schema versions of another one. Schema must be one of them.
	History *schema.History

	// Meanings states how queries read the fields. With nil they go by the fields' names.
	Meanings *schema.Meanings

	FS disk.FS // as in OpenOptions; not stored

	replica *[16]byte // the id of a replicated stream: see replica.go
}

// OpenOptions are what an opener chooses; what the stream is was stored by Create.
type OpenOptions struct {
	// Schema, if not nil, must be a version of the stream's schema. The handle appends and reads in that
	// version. With nil it uses the newest, and refuses raw appends if there are several: see ErrSchemaChanged.
	Schema *schema.Schema
	// Durability, if not nil, must be the stored one.
	Durability *Durability
	// WriteStallTimeout bounds how long an append waits where its segment can't be begun
	// because too many wait to be sealed: 0 means as long as it takes, a negative
	// value not at all. Beyond it the append fails with ErrBusy, and nothing of it
	// is appended.
	WriteStallTimeout time.Duration
	// Backlog lets appends wait for named consumers that have much to read. The zero
	// value is the stored one.
	Backlog Backlog

	Logger  *slog.Logger     // nil discards
	OnEvent func(Event)      // nil for none; called in order, in a goroutine of its own
	Now     func() time.Time // nil means time.Now

	// OnSync, if not nil, is called after each fdatasync of a journal with the
	// time it took, in the goroutine that waited for it: it must be quick, and
	// not call the stream, which would wait for itself.
	OnSync func(took time.Duration)

	// Control, if not nil, is called once the stream is open, and what it returns is
	// closed first by Close, which must not wait for anything. control.Serve is one: it
	// lets ledgerctl maintain the stream while it is written. Where it fails the stream is
	// open all the same, and there is an EventNoControl.
	Control func(*Stream) (io.Closer, error)

	// Tier, if not nil, is called for a tiered stream once it is open, and when its tier is
	// altered. What it returns keeps the bucket up to date, confirms what retention drops,
	// and shows snapshots what was dropped. tier.Serve makes one. Without it retention drops
	// nothing of a tiered stream. Where it fails the stream is open all the same, and there
	// is an EventNoTier. last is the Tier that an Alter has closed, or nil; its successor continues the counters.
	Tier func(s *Stream, last Tier) (Tier, error)

	// Evidence, if not nil, is called once a stream with tamper evidence is open, or when that is enabled.
	// evidence.Serve makes one. Without it such a stream accepts appends, but signs nothing, and Alter and
	// retention fail with ErrNoSigner. If it fails, the stream stays open and there is an EventEvidence.
	// The signer calls signed after each checkpoint, which lets retention run, and failed to report an EventEvidence.
	Evidence func(s *Stream, signed func(), failed func(error)) (Evidence, error)

	// Carrier, if not nil, stores positions and open orders before retention drops their records. Package store sets
	// it. Without it, retention drops nothing of a stream that has such checkpoints.
	Carrier Carrier

	// Maintenance keeps the writer from applying the stored retention policy by itself, so that an operator can
	// correct a wrong policy before it deletes records.
	Maintenance bool

	// FS is the file system. Other modules leave it nil, which is the operating system's.
	FS disk.FS

	replica bool // the caller is package cluster
}

// Info describes a stream.
type Info struct {
	Dir        string
	ID         [16]byte
	Schema     *schema.Schema
	Capacity   int
	Durability Durability
	Layout     segment.Layout
	SyncEvery  time.Duration
	Retention  retention.Policy
	Backlog    Backlog
	Journals   int  // JournalsMin to JournalsMax: see Options
	AppendTime bool // the engine sets ts: see Options
	Numbered   bool // producers have appended to it; false until a later Close or Open has noted it
	CreatedAt  time.Time
	// Tier is a JSON object, the settings of package tier, or "". Retention drops segments of
	// a tiered stream only where OpenOptions.Tier confirms that they are in its bucket.
	Tier string
	// History lists the versions of the schema, and is nil if there is only one: see Versions. Schema is the
	// newest version, or in the Info of a Stream or Reader the version of that handle.
	History *schema.History `json:",omitempty"`

	Compaction Compaction `json:",omitzero"` // see Options
	Evidence   bool       `json:",omitzero"` // tamper evidence is enabled: see package evidence

	Meanings *schema.Meanings `json:",omitempty"` // nil if the stream has never stated any; do not change them
}

// MemoryMax is how many bytes the records of all segments may take that are in memory at the
// same time. Snapshots may keep some longer, and each journal file has as many and a little more.
func (i Info) MemoryMax() int64 {
	return int64(i.Journals) * int64(i.Capacity) * int64(i.stored().Width())
}

func (o Options) withDefaults() Options {
	if o.Journals == 0 {
		o.Journals = JournalsMin
	}
	if o.Capacity == 0 {
		o.Capacity = CapacityDefault
	}
	o.Compaction = o.Compaction.withDefaults()
	o.Compaction.Tombstone, _ = o.tombstone() // validate reports an error
	return o
}

// validate reports all problems at once.
func (o Options) validate() error {
	var errs []error
	bad := func(format string, a ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrOption}, a...)...))
	}
	if o.Schema == nil {
		bad("no schema")
	} else if o.Schema.Unit() == 0 {
		bad("the schema is the zero Schema: schema.New makes one")
	}
	width := o.storedWidth()
	if err := streamdir.CheckCapacity(o.Capacity, width); err != nil {
		bad("%v", err)
	} else if width > 0 && journal.Size(o.Capacity, width) > math.MaxInt {
		bad("a segment of %d records of %d bytes is larger than this system can map", o.Capacity, width)
	}
	if o.Journals < JournalsMin || o.Journals > JournalsMax {
		bad("journal count %d must be from %d to %d", o.Journals, JournalsMin, JournalsMax)
	}
	if o.History != nil {
		if _, n := o.History.Find(o.Schema); n == 0 {
			bad("the schema %v is not a version in History", o.Schema)
		}
	}
	if _, err := o.statedMeanings(); err != nil {
		errs = append(errs, err)
	}
	if o.Durability > Replicated {
		bad("durability %d", o.Durability)
	}
	if (o.Durability == Replicated) != (o.replica != nil) {
		bad("a stream is replicated from its creation on, by package cluster")
	}
	if o.Layout > segment.Packed {
		bad("layout %d", o.Layout)
	}
	if o.FirstSeq > firstSeqMax {
		bad("first sequence number %d is above %d", o.FirstSeq, uint64(firstSeqMax))
	}
	switch {
	case o.SyncEvery != 0 && o.Durability != Sealed && o.Durability != Os:
		bad("SyncEvery applies only to Sealed and Os")
	case o.SyncEvery != 0 && o.SyncEvery < time.Millisecond:
		bad("SyncEvery %v must be at least 1ms", o.SyncEvery)
	}
	if o.Backlog.Wait < 0 || o.Backlog.Wait > 0 && o.Backlog.Records == 0 {
		bad("backlog: a wait of %v for consumers that may have %d records to read", o.Backlog.Wait, o.Backlog.Records)
	}
	if err := o.Retention.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("%w: %w", ErrOption, err))
	}
	return errors.Join(append(errs, o.validateCompaction())...)
}

// storedWidth returns the size of new records on disk, or 0 without a schema.
func (o Options) storedWidth() int {
	switch {
	case o.History != nil && o.History.Len() > 0:
		return o.History.Newest().Stored.Width()
	case o.Schema != nil:
		return o.Schema.Width()
	}
	return 0
}

// meta returns the stored form of an Info.
func (i Info) meta() metafile.Stream {
	journals := i.Journals
	if journals == JournalsMin {
		journals = 0
	}
	return metafile.Stream{ID: metafile.FormatID(i.ID), Schema: i.stored(), Schemas: i.History, Capacity: i.Capacity,
		Durability: i.Durability.String(),
		Layout:     i.Layout.String(), SyncEvery: i.SyncEvery, Retention: i.Retention,
		Backlog: metafile.Backlog(i.Backlog), Journals: journals, AppendTime: i.AppendTime,
		Numbered:  i.Numbered && i.Durability != Replicated, // a cluster has a log that knows them
		CreatedAt: i.CreatedAt, Tier: json.RawMessage(i.Tier), Compaction: i.Compaction.stored(),
		Evidence: i.Evidence, Meanings: i.Meanings}
}

// infoOf is the inverse of Info.meta. path is for errors only.
func infoOf(dir, path string, m metafile.Stream) (Info, error) {
	corrupt := func(err error) (Info, error) {
		return Info{}, &CorruptError{Path: path, Offset: -1, Err: err}
	}
	id, err := metafile.ParseID(m.ID)
	if err != nil {
		return corrupt(err)
	}
	d, err := ParseDurability(m.Durability)
	if err != nil {
		return corrupt(err)
	}
	l, err := segment.ParseLayout(m.Layout)
	if err != nil {
		return corrupt(err)
	}
	o := Options{Schema: m.Schema, Capacity: m.Capacity, Durability: d, Layout: l,
		SyncEvery: m.SyncEvery, Retention: m.Retention, Backlog: Backlog(m.Backlog),
		Journals: m.Journals, Compaction: Compaction(m.Compaction), History: m.Schemas}.withDefaults()
	if d == Replicated {
		o.replica = &id
	}
	if err := o.validate(); err != nil {
		return corrupt(err)
	}
	tier, err := tierSettings(string(m.Tier))
	if err != nil {
		return corrupt(err)
	}
	return Info{Dir: dir, ID: id, Schema: m.Schema, Capacity: m.Capacity, Durability: d, Layout: l,
		SyncEvery: m.SyncEvery, Retention: m.Retention, Backlog: Backlog(m.Backlog), Journals: o.Journals,
		AppendTime: m.AppendTime, Numbered: m.Numbered, CreatedAt: m.CreatedAt, Tier: tier,
		Compaction: o.Compaction, Evidence: m.Evidence}.withHistory(m.Versions()), nil
}
